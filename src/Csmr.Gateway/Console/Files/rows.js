// The keyboard in a list with the attribute data-rows: Tab stops in one row only, and the arrows, Home and End go to other rows.

const controls = 'a, button';
const findRows = list => [...list.querySelectorAll('tr, li')].filter(row => row.querySelector(controls));

/** Leaves the controls of one row in the order of Tab: the row with the focus, else the chosen one, else the first. @param {Element} list */
export function keepOneStop(list) {
  const rows = findRows(list);
  const stop = rows.find(row => row.contains(document.activeElement)) ?? rows.find(row => row.matches('[aria-selected=true], :has([aria-current])')) ?? rows[0];
  for (const row of rows) {
    row.querySelectorAll(controls).forEach(control => { control.tabIndex = row === stop ? 0 : -1; });
  }
}

addEventListener('focusin', ({ target }) => {
  const list = target.closest?.('[data-rows]');
  if (list) {
    keepOneStop(list);
  }
});

addEventListener('keydown', event => {
  const list = event.target.closest?.('[data-rows]');
  if (!list || event.altKey || event.ctrlKey || event.metaKey || !event.target.matches(controls)) {
    return;
  }

  const rows = findRows(list);
  const at = rows.findIndex(row => row.contains(event.target));
  const to = { ArrowDown: at + 1, ArrowUp: at - 1, PageDown: at + 10, PageUp: at - 10, Home: 0, End: rows.length }[event.key];
  if (to !== undefined) {
    event.preventDefault();
    rows[Math.max(0, Math.min(rows.length - 1, to))].querySelector(controls).focus();
  }
});
