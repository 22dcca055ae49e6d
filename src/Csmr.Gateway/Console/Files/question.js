// Questions before something is lost, and short notices after something was done.
import { html, nothing } from './lit.js';
import { visible } from './json.js';
import { Part } from './parts.js';

class Question extends Part {
  static properties = { question: { attribute: false }, typed: { state: true }, picked: { state: true } };

  willUpdate() {
    this.picked ??= this.question.choice?.picked ?? [];
  }

  firstUpdated() {
    this.querySelector('dialog').showModal();
  }

  render() {
    const { title, text, losses = [], word, verb, choice, numbers } = this.question;
    const fault = choice?.findFault(this.picked);
    return html`<dialog class="question" aria-labelledby="question" @close=${event => this.#end(event.target.returnValue === 'yes')}>
      <form method="dialog">
        <h2 id="question">${visible(title)}</h2>
        <p class="quiet">${visible(text)}</p>
        ${losses.length ? html`<ul class="losses">${losses.map(loss => html`<li>${loss}</li>`)}</ul>` : nothing}
        ${choice ? html`<div class="picks">${choice.options.map(option => this.#option(option))}</div><p class="warn" role="status">${fault}</p>` : nothing}
        ${numbers?.map(({ name, label, value, min, usual }) => html`<label class="field"><span>${label}</span>
          <input name=${name} type="number" min=${min} step="1" value=${value ?? ''} placeholder=${usual ?? nothing}></label>`)}
        ${word ? html`<label class="field"><span>To go on, type <b>${word}</b></span><input autocomplete="off" spellcheck="false" autofocus @input=${event => { this.typed = event.target.value; }}></label>` : nothing}
        <div class="actions end"><button type="button" ?autofocus=${!word && !numbers} @click=${() => this.querySelector('dialog').close()}>Cancel</button>
          <button class="first ${choice || numbers ? '' : 'danger'}" value="yes" ?disabled=${fault || (word && this.typed !== word)}>${verb}</button></div>
      </form></dialog>`;
  }

  #option({ name, note }) {
    const pick = event => { this.picked = event.target.checked ? [...this.picked, name] : this.picked.filter(other => other !== name); };
    return html`<label class="tick"><input type="checkbox" .checked=${this.picked.includes(name)} @change=${pick}> ${name} <small class="quiet">${note}</small></label>`;
  }

  #end(isYes) {
    const { answer, choice, numbers } = this.question;
    const typed = [...new FormData(this.querySelector('form'))].filter(([, text]) => text).map(([name, text]) => [name, Number(text)]);
    this.remove();
    answer(isYes && (choice ? this.picked : numbers ? Object.fromEntries(typed) : true));
  }
}

customElements.define('csmr-question', Question);

/** @typedef {{ options: { name: string, note: string }[], picked: string[], findFault: (picked: string[]) => string | undefined }} Choice */

/** @typedef {{ name: string, label: string, value?: number, min: number, usual?: number }} Field */

/**
 * Asks before something is lost. Escape and "Cancel" mean no.
 * @param {{ title: string, text: string, losses?: string[], word?: string, choice?: Choice, numbers?: Field[], verb: string }} question with a word, the caller has to type it
 * @returns {Promise<boolean | string[] | Record<string, number>>} in place of true: the picked names of a choice, or the typed numbers
 */
export const ask = question => new Promise(answer => {
  const element = document.createElement('csmr-question');
  element.question = { ...question, answer };
  document.body.append(element);
});

/**
 * Makes a function that shows a short notice in the place of its last one. The notices of other such functions stay.
 * @param {string} kind the class of the notices
 * @returns {(text: string, isBad?: boolean) => void}
 */
export function makeTeller(kind) {
  let last;
  return (text, isBad = false) => {
    const notice = document.createElement('div');
    notice.className = `${kind} ${isBad ? 'is-bad' : ''}`;
    notice.setAttribute('role', isBad ? 'alert' : 'status');
    notice.textContent = visible(text);
    notice.addEventListener('click', () => notice.remove());
    last?.remove();
    last = notice;
    document.querySelector('.notices').append(notice);
    setTimeout(() => notice.remove(), isBad ? 15_000 : 5_000);
  };
}

/** Tells the result of the user's last action. */
export const tell = makeTeller('notice');
