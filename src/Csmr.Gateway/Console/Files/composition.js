// The page Composition: the operations, the picture, and a form that calls the chosen one. A call shows what each of its steps did, and where.
import { html, live, nothing } from './lit.js';
import { makeAddress } from './address.js';
import { Poll, call, newKey, read, readAllGroups, uniqueName } from './api.js';
import { parse, show, showName, visible } from './json.js';
import { Part, count, head, setTitle } from './parts.js';
import { findGroup } from './tree.js';
import './picture.js';

const states = { done: 'done', skipped: 'skipped', 'not-reached': 'not reached', refused: 'refused', faulted: 'failed', undone: 'rolled back' };
const outcomes = { done: 'A part was done', 'not-done': 'Not done', unknown: 'It is not known whether it was done' };

// A longer list shows only the operations of one service at a time.
const unfoldedMax = 40;

const deleting = /^(delete(-all|-many)?|discard|cancel|purge|truncate|unregister|unschedule)$/;

/** What a call does to the data: 'read', 'change' or 'delete'. @param {any} operation */
const effectOf = ({ access, changesNothing, steps }) => access === 'read' || changesNothing ? 'read'
  : steps.some(step => deleting.test(step.operation)) ? 'delete' : 'change';

const effects = {
  read: { note: 'reads', verb: 'Call', look: '' },
  change: { note: '', verb: 'Call and change data', look: 'first' },
  delete: { note: 'deletes', verb: 'Call and delete data', look: 'first danger' },
};

const several = 'Several services';

/** The heading that an operation is listed under: the service that executes it. @param {any} operation */
const headingOf = ({ steps, service }) => steps.some(step => step.service !== steps[0].service) ? several : steps[0]?.service ?? service;

/** The small word beside an operation in the list. @param {any} operation */
const noteOf = operation => headingOf(operation) === several ? `${operation.steps.length} steps` : effects[effectOf(operation)].note;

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

class Composition extends Part {
  static properties = {
    me: { attribute: false }, address: { attribute: false }, operations: { state: true }, composition: { state: true }, groups: { state: true },
    filter: { state: true }, fault: { state: true }, call: { state: true }, isUnfolded: { state: true }, heading: { state: true },
  };

  /** The last call that may have changed something: its operation, its body and its idempotency key. */
  #sent;

  constructor() {
    super();
    [this.filter, this.values, this.isUnfolded] = ['', new Map(), false];
    this.replicas = new Poll(() => this.#load(), 5000, cause => { this.groups = cause ? undefined : this.groups; });
  }

  connectedCallback() {
    super.connectedCallback();
    read('/v1/operations').then(({ operations }) => { this.operations = operations; }, cause => { this.fault = cause.message; });
    if (this.#seesCluster) {
      this.replicas.start();
    }
  }

  disconnectedCallback() {
    super.disconnectedCallback();
    this.replicas.stop();
  }

  get #seesCluster() {
    return this.me.areas.includes('status');
  }

  get name() {
    return this.address.parts[0];
  }

  async #load() {
    this.composition ??= await read('/v1/composition');
    this.groups = new Map((await readAllGroups()).groups.map(group => [group.group, group]));
  }

  willUpdate(changed) {
    if (changed.has('address')) {
      [this.call, this.fault, this.heading] = [undefined, undefined, undefined];
      if (this.address.query.has('key')) {
        this.values.set(`${this.name}.key`, this.address.query.get('key'));
      }
    }
  }

  updated(changed) {
    super.updated();

    // Only the list scrolls. On a phone, the page would jump.
    const [list, link] = [this.querySelector('.choices'), this.querySelector('.choices [aria-current]')];
    if (link && (changed.has('operations') || changed.has('address'))) {
      const top = link.getBoundingClientRect().top - list.getBoundingClientRect().top;
      list.scrollTop += top < 0 || top > list.clientHeight - 40 ? top - list.clientHeight / 2 : 0;
    }
  }

  /** The operations that the caller may call, in the order of the list. */
  get allowed() {
    const names = new Set(this.me.operations);
    const rank = operation => `${headingOf(operation) === several ? '' : headingOf(operation)} ${Object.keys(effects).indexOf(effectOf(operation))}`;
    return this.operations.filter(operation => names.has(uniqueName(operation)))
      .map(operation => [rank(operation), operation]).sort(([one], [other]) => one < other ? -1 : one > other ? 1 : 0).map(([, operation]) => operation);
  }

  render() {
    if (!this.operations) {
      return head(this.fault ? 'The console cannot read the operations' : 'Reading the operations …', this.fault ?? '', this.fault ? 'bad' : '');
    }

    const { allowed, composition } = this;
    const chosen = this.name ? allowed.find(operation => uniqueName(operation) === this.name) : allowed[0];
    const none = `${this.me.name ?? 'This key'} may call no operation. A role in the access file allows it.`;
    setTitle(chosen ? `${uniqueName(chosen)} · composition` : 'Composition');
    if (!allowed.length && !this.#seesCluster) {
      return head('Composition', none);
    }

    const unfold = html`<button @click=${() => { this.isUnfolded = !this.isUnfolded; }}>${this.isUnfolded ? 'Fold' : 'Unfold all'}</button>`;
    return html`<div class="titled">${head('Composition', '', '', composition?.services.length > 12 ? unfold : nothing)}</div>
      <div class="panel composition ${this.#seesCluster ? '' : 'bare'}">
        <nav class="choices" aria-label="Operations" data-rows>
          <input type="search" placeholder="Find an operation" aria-label="Find an operation" .value=${this.filter}
            @input=${event => { this.filter = event.target.value; }}>
          ${allowed.length ? this.#list(allowed, chosen) : nothing}
        </nav>
        <div class="call">${chosen ? html`<div class="form">${this.#form(chosen)}</div><div class="answer" aria-live="polite">${this.#answer(chosen)}</div>`
          : html`<p class="quiet">${this.name && allowed.length ? `There is no operation “${showName(this.name)}” that you may call.` : none}</p>`}</div>
        ${this.#seesCluster ? html`<div class="picture" tabindex="0" role="region" aria-label="Picture">${composition ? html`
          <csmr-picture .composition=${composition} .groups=${this.groups} .operation=${chosen} .isUnfolded=${this.isUnfolded}
            .reached=${this.call?.steps?.map(step => step.group)}></csmr-picture>` : nothing}</div>` : nothing}
      </div>`;
  }

  #list(allowed, chosen) {
    const filter = this.filter.trim().toLowerCase();
    const found = allowed.filter(operation => `${headingOf(operation)}.${uniqueName(operation)}`.toLowerCase().includes(filter));
    const headings = Map.groupBy(found, headingOf);
    const [isFolding, open] = [found.length > unfoldedMax && headings.size > 1, this.heading ?? (chosen && headingOf(chosen))];
    const link = operation => html`<li><a href=${makeAddress(['composition', uniqueName(operation)])} aria-current=${operation === chosen ? 'true' : nothing}>
      <span>${operation.name}</span><small>${noteOf(operation)}</small></a></li>`;
    const fold = (heading, { length }) => html`<li><button class="plain" aria-expanded=${String(heading === open)}
      @click=${() => { this.heading = heading === open ? '' : heading; }}><span>${heading}</span><small>${length}</small></button></li>`;
    return !found.length ? html`<p class="quiet note">No operation has “${this.filter}” in its name.</p>` : [...headings].map(([heading, operations]) => isFolding
      ? html`<ul>${fold(heading, operations)}${heading === open ? operations.map(link) : nothing}</ul>`
      : html`<h2>${heading}</h2><ul>${operations.map(link)}</ul>`);
  }

  #form(operation) {
    const { verb, look } = effects[effectOf(operation)];
    return html`<form @submit=${event => { event.preventDefault(); this.#run(operation); }}>
      <div><h2 class="name">${uniqueName(operation)}</h2><p class="quiet">${operation.summary}</p></div>
      ${operation.arguments.map(argument => this.#field(operation, argument))}
      ${this.fault ? html`<p class="bad" role="alert">${this.fault}</p>` : nothing}
      <div class="actions"><button class=${look} ?disabled=${this.call?.isOpen}>${verb}</button>
        ${this.#sent?.operation === operation && !this.call?.isOpen && !operation.changesNothing
          ? html`<button type="button" @click=${() => this.#run(operation, true)}>Do it once more</button>` : nothing}</div>
    </form>`;
  }

  #field(operation, argument) {
    const id = `${uniqueName(operation)}.${argument.name}`;
    const set = event => this.values.set(id, event.target.value);
    const value = this.values.get(id) ?? '';
    return html`<label class="field ${['string', 'long', 'bool'].includes(argument.type) ? 'half' : ''}" title=${argument.summary}>
      <span><b>${argument.name}</b> <small>${argument.optional ? 'optional' : argument.type}</small></span>
      ${argument.type === 'bool' ? html`<select .value=${live(value)} @change=${set}><option value="">${argument.optional ? 'not given' : 'choose'}</option><option>true</option><option>false</option></select>`
        : argument.type === 'string' || argument.type === 'long' ? html`<input .value=${live(value)} inputmode=${argument.type === 'long' ? 'numeric' : 'text'} autocomplete="off" spellcheck="false" @input=${set}>`
          : html`<textarea rows="2" spellcheck="false" .value=${live(value)} @input=${set}></textarea>`}</label>`;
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

  /**
   * Calls the operation. If no answer comes, the same call with the same key is sent again until it is known whether it was done.
   * The form keeps that key while its input stays, so a second submit shows the first answer.
   */
  async #run(operation, isAnother = false) {
    let body;
    try {
      [body, this.fault] = [this.#body(operation), undefined];
    } catch (cause) {
      this.fault = cause.message;
      return;
    }

    const isSame = !isAnother && !operation.changesNothing && this.#sent?.operation === operation && this.#sent.body === body;
    const sent = this.#sent = isSame ? this.#sent : { operation, body, key: newKey() };
    const made = { operation, isOpen: true, tries: 0 };
    this.call = made;
    try {
      const answer = await call(`/v1/services/${operation.service}/${operation.name}?explain=true`, body, () => {
        made.tries++;
        this.requestUpdate();
        return this.isConnected && this.call === made;
      }, sent.key);
      const { steps, ...result } = parse(await answer.text());
      const times = Object.fromEntries([...(answer.headers.get('Server-Timing') ?? '').matchAll(/\bs(\d+);dur=([\d.]+)/g)].map(([, step, ms]) => [step - 1, ms]));
      Object.assign(made, { isOpen: false, result, steps, times, isReplayed: isSame && answer.headers.has('Idempotency-Replayed') });
    } catch (cause) {
      Object.assign(made, { isOpen: false, cause, steps: cause.body?.steps });
      if (cause.body?.outcome === 'not-done' && !made.tries && !isSame && this.#sent === sent) {
        this.#sent = undefined;
      }
    }

    this.requestUpdate();
  }

  /** Before a call: the steps, and the meaning of the arguments. */
  #plan({ steps, consistency, arguments: all }) {
    const name = shards => shards.map(shard => findGroup(this.composition, shard)).join(' or ');
    const where = ({ groups, conditional }) =>
      `${conditional ? 'On a condition, in' : 'In'} ${groups.length > 4 ? `one of ${groups.length} groups` : name(groups)}`;
    const explained = all.filter(argument => argument.summary);
    return html`<h3>${steps.length < 2 ? 'Step' : `Steps, ${consistency === 'atomic' ? 'all or nothing' : 'one after the other'}`}</h3>
      <ol class="planned">${steps.slice(0, 20).map((step, i) => html`<li><b class="number">${i + 1}</b>
        <span class="code">${step.service}.${step.operation}</span><small>${where(step)}</small></li>`)}</ol>
      ${steps.length > 20 ? html`<p class="quiet note">It has up to ${count(steps.length)} steps.</p>` : nothing}
      ${explained.length ? html`<h3>Arguments</h3><dl class="meanings">${explained.map(({ name, type, summary }) =>
        html`<dt><span class="code">${name}</span> <small>${type}</small></dt><dd>${summary}</dd>`)}</dl>` : nothing}`;
  }

  #answer(operation) {
    const { call } = this;
    if (!call) {
      return this.#plan(operation);
    }

    if (call.isOpen) {
      return call.tries ? html`<h2 class="warn">Nobody knows yet whether it was done</h2><p>The console asks again with the same key, so it is done once at most.</p>` : html`<p class="quiet">Calling …</p>`;
    }

    const { cause } = call;
    const longest = Math.max(0, ...Object.values(call.times ?? {}).map(Number));
    return html`
      ${cause ? html`<h2 class="bad">${outcomes[cause.body?.outcome] ?? (cause.status < 500 ? 'Not done' : outcomes.unknown)}</h2>
        <p>${visible(cause.message)}</p>${cause.body?.code ? html`<p class="quiet code">${cause.body.code}</p>` : nothing}`
        : html`<h2>Answer</h2><pre>${show(call.result)}</pre>`}
      ${call.isReplayed ? html`<p class="quiet note">This call was done before. It was not done again.</p>` : nothing}
      ${call.steps?.length ? html`<h2>What each step did</h2><ol class="steps">${call.steps.map((step, i) => html`<li>
        <b class="number">${i + 1}</b><span class="code" title=${step.step}>${step.call ?? step.step}</span><span class=${['refused', 'faulted'].includes(step.state) ? 'bad' : 'quiet'}>${states[step.state] ?? step.state}</span>
        ${call.times?.[i] && longest ? html`<progress max=${longest} value=${call.times[i]} aria-hidden="true"></progress>` : nothing}
        <small>${step.group ? `${step.group}${step.slot ? `, entry ${count(Number(step.slot))}` : ''}${call.times?.[i] ? `, after ${call.times[i]} ms` : ''}` : ''}${step.detail && step.detail !== cause?.message ? `${step.group ? '. ' : ''}${visible(step.detail)}` : ''}</small>
        ${step.answer === undefined ? nothing : html`<pre>${show(step.answer)}</pre>`}</li>`)}</ol>` : nothing}`;
  }
}

customElements.define('csmr-composition', Composition);
