// One intention is one request. After the first click of a double click, the button may mean something else, or be another one.
// So no button gets the second click, and none gets the repeats of a held key. Only the buttons that turn pages do.

/** @param {Event} event @param {string} selector */
function drop(event, selector) {
  if (event.target.closest?.(selector) && !event.target.closest('.pages')) {
    event.preventDefault();
    event.stopImmediatePropagation();
  }
}

addEventListener('click', event => event.detail > 1 && drop(event, 'button'), { capture: true });
addEventListener('keydown', event => event.repeat && event.key === 'Enter' && drop(event, 'button, input'), { capture: true });
