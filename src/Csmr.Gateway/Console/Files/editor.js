// One key of a store. It is saved or deleted only at the version that the user has seen, and keeps its time to live.
import { html, live, nothing } from './lit.js';
import { gatewayTime, isGone } from './api.js';
import { fits, parse, show, showName } from './json.js';
import { look } from './lists.js';
import { Part, count, moment } from './parts.js';
import { ask, tell } from './question.js';

const ttlSecondsMax = 31_536_000;

/** @typedef {{ value?: unknown, version?: unknown, expiresAtMs?: unknown, text: string, isWhole: boolean }} State of a key; without a version, it does not exist */

/** @returns {State} */
const makeState = (value, version, expiresAtMs) => version === undefined ? { text: '', isWhole: true }
  : { value, version, expiresAtMs, text: show(value), isWhole: fits(value) };

const isSame = (one, other) => String(one.version) === String(other.version);

class Editor extends Part {
  static properties = {
    item: { attribute: false }, exposed: { attribute: false }, begun: { state: true }, stored: { state: true }, text: { state: true }, fault: { state: true },
  };

  #reads = 0;
  #isBusy = false;

  /** The state that a change may replace: the user has had it on the screen. */
  #seen;

  connectedCallback() {
    super.connectedCallback();
    this.#begin(makeState(this.item.value, this.item.version));
    this.refresh(true);
  }

  /** Whether the text has changes that are not saved. */
  get isEdited() {
    return this.text !== this.begun.text;
  }

  get #name() {
    return showName(this.item.key);
  }

  get #keepsExpiry() {
    return Boolean(this.exposed.find('cas') || this.exposed.find('put')?.arguments.some(argument => argument.name === 'ttlSeconds'));
  }

  /** Begins anew with a state: 'begun' is where the text comes from, and 'stored' is the newest known one. @param {State} state */
  #begin(state) {
    [this.begun, this.stored, this.#seen, this.text] = [state, state, state, state.text];
  }

  /** @returns {Promise<State>} */
  async #read() {
    const { group, key } = this.item;

    // Before the end of an upgrade from the first release, a group has no operation 'expiry', and no key expires.
    const [{ result, version }, { expiresAtMs }] = await Promise.all([
      look(group, 'get', { key }), look(group, 'expiry', { key }).catch(cause => cause.body?.code === 'not-enabled' ? {} : Promise.reject(cause))]);
    return makeState(result, version ?? undefined, expiresAtMs ?? undefined);
  }

  /** Shows the stored state. Typed text stays. @param {boolean} isAsked whether the user waits for it, and so sees it */
  async refresh(isAsked) {
    const number = ++this.#reads;
    const [state, fault] = await this.#read().then(found => [found], cause => [undefined, cause.message]);
    if (number !== this.#reads) {
      return;
    }

    this.fault = fault;
    if (state && !this.isEdited) {
      this.#begin(state);
    } else if (state) {
      [this.stored, this.#seen] = [state, isAsked ? state : this.#seen];
    }

    if (state && !isSame(state, this.item)) {
      this.#tellList(state);
    }
  }

  #tellList({ value, version }, isClosed = false) {
    this.dispatchEvent(new CustomEvent('csmr-changed', { bubbles: true, detail: { item: this.item, now: version && { value, version }, isClosed } }));
  }

  render() {
    const { begun, stored, exposed } = this;
    const exists = stored.version !== undefined;
    const canSave = begun.isWhole && (exposed.find('cas') || exposed.canGuard('put'));
    const expiry = stored.expiresAtMs ? `. It expires at ${moment(Number(stored.expiresAtMs))}` : '';
    return html`<h2 class="code">${this.#name}</h2>
      <p class="quiet">${exists ? `Version ${count(Number(stored.version))}, in ${this.item.at ?? this.item.group}${expiry}` : 'The key does not exist any more.'}</p>
      ${this.fault ? html`<p class="bad" role="alert">${this.fault}</p>` : nothing}
      ${canSave ? html`<label class="field"><span>${isSame(begun, stored) ? 'Value, as JSON' : 'Your value, as JSON'}</span>
        <textarea rows="10" spellcheck="false" .value=${live(this.text)} @input=${event => { this.text = event.target.value; }}></textarea></label>`
        : exists ? html`<pre tabindex="0">${this.text}</pre>` : nothing}
      ${isSame(begun, stored) ? nothing : this.#conflict()}
      ${canSave ? html`<p class="quiet">It is saved only if the key ${exists ? `still has version ${count(Number(stored.version))}` : 'still does not exist'}.
        ${stored.expiresAtMs ? this.#keepsExpiry ? 'It keeps its time to live.' : html`<b class="warn">It loses its time to live.</b>` : nothing}</p>` : nothing}
      <div class="actions">
        ${canSave ? html`<button class="first" @click=${() => this.#change(() => this.#save())}>Save</button>` : nothing}
        ${isSame(begun, stored) ? nothing : html`<button @click=${() => this.#begin(stored)}>Discard my text</button>`}
        ${exists && exposed.find('delete') ? html`<button class="plain danger" @click=${() => this.#change(() => this.#delete())}>Delete …</button>` : nothing}
      </div>`;
  }

  #conflict() {
    return html`<div class="conflict">${this.stored.version === undefined ? html`<p class="warn">The key was deleted, or has expired. Save creates it again.</p>`
      : html`<p class="warn">Another client has stored this value. Save replaces it.</p><pre tabindex="0">${this.stored.text}</pre>`}</div>`;
  }

  /** Makes one change at a time: the second click of a double click would conflict with the first. */
  async #change(change) {
    if (!this.#isBusy) {
      this.#isBusy = true;
      await change().catch(cause => tell(isGone(cause) ? `${cause.message} Read the key again to see its state.` : cause.message, true));
      this.#isBusy = false;
    }
  }

  /** Shows what another client has done, and tells that nothing was changed. @param {string} result */
  async #refuse(result) {
    await this.refresh(true);
    tell(`${this.#name} ${this.stored.version === undefined ? 'does not exist any more' : 'has a newer version'}. ${result}`, true);
  }

  async #save() {
    const typed = this.text;
    let value;
    try {
      value = parse(typed);
    } catch (cause) {
      tell(`This is no JSON: ${cause.message}`, true);
      return;
    }

    const version = await this.#write(value, this.#seen.version);
    if (version === undefined) {
      await this.#refuse('Nothing is saved. Your text is still here.');
      return;
    }

    // The user may have typed on.
    const [saved, text] = [makeState(value, version, this.stored.expiresAtMs), this.text];
    this.#begin(saved);
    this.text = text === typed ? saved.text : text;
    this.#tellList(saved);
    tell(`${this.#name} is saved`);
    await this.refresh(false);
  }

  /** Writes a value if the key still has a version. Without 'cas', a transaction checks that. @returns {Promise<unknown>} the new version; undefined if it has not */
  async #write(value, version) {
    const { key } = this.item;
    if (this.exposed.find('cas')) {
      const answer = await this.exposed.call('cas', { key, value, expectedVersion: version ?? 0 });
      return answer.result ? answer.version : undefined;
    }

    // 'put' ends the time to live, unless it gets the rest of it.
    const { expiresAtMs } = this.#keepsExpiry ? await this.#read() : {};
    const ttlSeconds = expiresAtMs && Math.min(ttlSecondsMax, Math.max(1, Math.ceil((Number(expiresAtMs) - gatewayTime()) / 1000)));
    return (await this.exposed.callAt('put', { key, value, ttlSeconds }, version))?.version;
  }

  async #delete() {
    const [{ key }, seen, isGuarded] = [this.item, this.stored, this.exposed.canGuard('delete')];
    if (!await ask({
      title: `Delete ${this.#name}?`,
      text: 'The key and its value are gone for everybody. Only a checkpoint can bring them back.',
      losses: isGuarded ? [] : ['The console checks the version just before. Without transactions and the operation get, a write in that same moment is lost too.'],
      verb: 'Delete key',
    })) {
      return;
    }

    if (isGuarded ? await this.exposed.callAt('delete', { key }, seen.version) : isSame(await this.#read(), seen) && (await this.exposed.call('delete', { key })).result) {
      tell(`${this.#name} is deleted`);
      this.#tellList({}, true);
    } else {
      await this.#refuse('Nothing is deleted.');
    }
  }
}

customElements.define('csmr-editor', Editor);
