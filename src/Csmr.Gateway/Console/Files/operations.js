// The operations: each with a form for its arguments. A call shows what each of its steps did, and where.
import { html, live, nothing } from './lit.js';
import { call, read, uniqueName } from './api.js';
import { parse, show, showName, visible } from './json.js';
import { Part, count, head } from './parts.js';
import './picture.js';

const states = { done: 'done', skipped: 'skipped', 'not-reached': 'not reached', refused: 'refused', faulted: 'failed', undone: 'taken back' };
const outcomes = { done: 'A part was done', 'not-done': 'Not done', unknown: 'It is not known whether it was done' };

/** The text of a JSON value for an argument. @param {any} argument @param {string} text */
function toJson(argument, text) {
  if (argument.type === 'string') {
    return JSON.stringify(text);
  }

  if (argument.type === 'long' && !/^\s*-?\d+\s*$/.test(text)) {
    throw new Error(`${argument.name} is a whole number.`);
  }

  try {
    JSON.parse(text);
  } catch {
    throw new Error(`${argument.name} is no JSON. A text needs quotes: ${JSON.stringify(text.slice(0, 40))}.`);
  }

  return text.trim();
}

class Operations extends Part {
  static properties = { me: { attribute: false }, name: {}, operations: { state: true }, composition: { state: true }, filter: { state: true }, fault: { state: true }, call: { state: true } };

  constructor() {
    super();
    [this.filter, this.values] = ['', new Map()];
  }

  connectedCallback() {
    super.connectedCallback();
    read('/v1/operations').then(({ operations }) => { this.operations = operations; }, cause => { this.fault = cause.message; });
    if (this.me.areas.includes('status')) {
      read('/v1/composition').then(composition => { this.composition = composition; }, () => {});
    }
  }

  willUpdate(changed) {
    if (changed.has('name')) {
      [this.call, this.fault] = [undefined, undefined];
    }
  }

  get allowed() {
    return (this.operations ?? []).filter(operation => this.me.operations.includes(uniqueName(operation)));
  }

  render() {
    if (!this.operations) {
      return head(this.fault ? 'The console cannot read the operations' : 'Reading the operations …', this.fault ?? '', this.fault ? 'bad' : '');
    }

    const allowed = this.allowed;
    if (!allowed.length) {
      return head('Operations', `${this.me.name ?? 'This key'} may call no operation. A role in the access file allows it.`);
    }

    const chosen = this.name ? allowed.find(operation => uniqueName(operation) === this.name) : allowed[0];
    if (!chosen) {
      document.title = 'Operations';
      return head('Operations', html`There is no operation “${showName(this.name)}” that you may call. <a href="#/operations">Show all operations</a>`);
    }

    document.title = `${uniqueName(chosen)} · operations`;
    return html`${head('Operations', 'Calls here are real calls. They change data like those of any other client.')}
      <csmr-picture .composition=${this.composition} .operation=${chosen} .reached=${this.call?.operation === chosen ? this.call.steps?.map(step => step.group) : undefined}></csmr-picture>
      <div class="panel split">
        <nav class="choices" aria-label="Operations" data-rows>
          <input type="search" placeholder="Find" aria-label="Find an operation" .value=${this.filter} @input=${event => { this.filter = event.target.value; }}>
          ${this.#list(allowed, chosen)}
        </nav>
        <div class="form">${this.#form(chosen)}</div>
        <div class="answer" aria-live="polite">${this.#answer()}</div>
      </div>`;
  }

  #list(allowed, chosen) {
    const found = allowed.filter(operation => uniqueName(operation).toLowerCase().includes(this.filter.trim().toLowerCase()));
    const services = [...new Set(found.map(operation => operation.service))];
    return found.length ? services.map(service => html`<h2>${service}</h2><ul>${found.filter(operation => operation.service === service).map(operation => html`
      <li><a href="#/operations/${encodeURIComponent(uniqueName(operation))}" aria-current=${operation === chosen ? 'true' : nothing}>${operation.name}</a></li>`)}</ul>`)
      : html`<p class="quiet">No operation has “${this.filter}” in its name.</p>`;
  }

  #form(operation) {
    const groups = [...new Set(operation.steps.flatMap(step => step.groups))];
    return html`<form @submit=${event => { event.preventDefault(); this.#run(operation); }}>
      <h2 class="code">${uniqueName(operation)}</h2>
      <p>${operation.summary}</p>
      ${operation.arguments.map(argument => this.#field(operation, argument))}
      ${this.fault ? html`<p class="bad" role="alert">${this.fault}</p>` : nothing}
      <div class="actions"><button class="first" ?disabled=${this.call?.isOpen}>Call ${operation.name}</button></div>
      <p class="quiet">${operation.steps.length > 1 ? `${count(operation.steps.length)} steps, ${operation.consistency === 'atomic' ? 'all or nothing' : 'one after the other'}. ` : ''}It runs in ${groups.length > 4 ? `some of ${groups.length} groups` : groups.length > 1 && operation.steps.length === 1 ? `one of ${groups.join(', ')}, by its key` : groups.join(', ')}.</p>
    </form>`;
  }

  #field(operation, argument) {
    const id = `${uniqueName(operation)}.${argument.name}`;
    const set = event => this.values.set(id, event.target.value);
    const value = this.values.get(id) ?? '';
    return html`<label class="field"><span><b>${argument.name}</b> ${argument.type}${argument.optional ? ', optional' : ''}</span>
      ${argument.type === 'bool' ? html`<select .value=${live(value)} @change=${set}><option value="">${argument.optional ? 'not given' : 'choose'}</option><option>true</option><option>false</option></select>`
        : argument.type === 'string' || argument.type === 'long' ? html`<input .value=${live(value)} inputmode=${argument.type === 'long' ? 'numeric' : 'text'} autocomplete="off" spellcheck="false" @input=${set}>`
          : html`<textarea rows="2" spellcheck="false" .value=${live(value)} @input=${set}></textarea>`}
      <small>${argument.summary}</small></label>`;
  }

  // A text may be empty: an argument that must be there is sent, also as "".
  #body(operation) {
    const given = operation.arguments
      .map(argument => [argument, this.values.get(`${uniqueName(operation)}.${argument.name}`) ?? ''])
      .filter(([argument, text]) => text !== '' || (!argument.optional && argument.type === 'string'));
    const missing = operation.arguments.find(argument => !argument.optional && !given.some(([other]) => other === argument));
    if (missing) {
      throw new Error(`${missing.name} is missing.`);
    }

    return `{${given.map(([argument, text]) => `${JSON.stringify(argument.name)}:${toJson(argument, text)}`).join(',')}}`;
  }

  /** Calls the operation. If no answer comes, the same call with the same key is sent again until it is known whether it was done. */
  async #run(operation) {
    let body;
    try {
      [body, this.fault] = [this.#body(operation), undefined];
    } catch (cause) {
      this.fault = cause.message;
      return;
    }

    const made = { operation, isOpen: true, tries: 0 };
    this.call = made;
    try {
      const answer = await call(`/v1/services/${operation.service}/${operation.name}?explain=true`, body, () => {
        made.tries++;
        this.requestUpdate();
        return this.isConnected && this.call === made;
      });
      const { steps, ...result } = parse(await answer.text());
      const times = Object.fromEntries([...(answer.headers.get('Server-Timing') ?? '').matchAll(/\bs(\d+);dur=([\d.]+)/g)].map(([, step, ms]) => [step - 1, ms]));
      Object.assign(made, { isOpen: false, result, steps, times });
    } catch (cause) {
      Object.assign(made, { isOpen: false, cause, steps: cause.body?.steps });
    }

    this.requestUpdate();
  }

  #answer() {
    const { call } = this;
    if (!call) {
      return html`<p class="quiet">The answer appears here, with the group and the log entry of each step.</p>`;
    }

    if (call.isOpen) {
      return call.tries ? html`<h2 class="warn">Nobody knows yet whether it was done</h2><p>The console asks again with the same key, so it is done once at most.</p>` : html`<p class="quiet">Calling …</p>`;
    }

    const { cause } = call;
    return html`
      ${cause ? html`<h2 class="bad">${outcomes[cause.body?.outcome] ?? (cause.status < 500 ? 'Not done' : outcomes.unknown)}</h2>
        <p>${visible(cause.message)}</p>${cause.body?.code ? html`<p class="quiet code">${cause.body.code}</p>` : nothing}`
        : html`<h2>Answer</h2><pre>${show(call.result)}</pre>`}
      ${call.steps?.length ? html`<h2>Steps</h2><ol class="steps">${call.steps.map((step, i) => html`<li>
        <b class="number">${i + 1}</b><span><span class="code">${step.step}</span> ${step.call ?? ''}</span><span class=${['refused', 'faulted'].includes(step.state) ? 'bad' : 'quiet'}>${states[step.state] ?? step.state}</span>
        <small>${step.group ? `${step.group}${step.slot ? `, entry ${count(Number(step.slot))}` : ''}${call.times?.[i] ? `, after ${call.times[i]} ms` : ''}` : ''}${step.detail && step.detail !== cause?.message ? `${step.group ? '. ' : ''}${visible(step.detail)}` : ''}</small>
        ${step.answer === undefined ? nothing : html`<pre>${show(step.answer)}</pre>`}</li>`)}</ol>` : nothing}`;
  }
}

customElements.define('csmr-operations', Operations);
