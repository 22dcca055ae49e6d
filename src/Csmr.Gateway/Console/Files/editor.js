// One key of a store. It is added, saved or deleted only at the version that the user has seen. It keeps its time to live, or gets a new one.
import { html, live, nothing } from './lit.js';
import { gatewayTime, isGone } from './api.js';
import { fits, parse, show, showName, sizeOf } from './json.js';
import { readItem } from './lists.js';
import { Part, count, distance, facts, moment, size } from './parts.js';
import { ask, tell } from './question.js';

const ttlSecondsMax = 31_536_000;

/** @typedef {{ value?: unknown, version?: unknown, expiresAtMs?: unknown, text: string, isWhole: boolean }} State of a key; without a version, it does not exist */

/** @returns {State} */
const makeState = (value, version, expiresAtMs) => version === undefined ? { text: '', isWhole: true }
  : { value, version, expiresAtMs, text: show(value), isWhole: fits(value) };

const isSame = (one, other) => String(one.version) === String(other.version);

// Unsaved text stays in this tab while the user looks at another page.
const drafts = new Map();

class Editor extends Part {
  static properties = {
    item: { attribute: false }, view: { attribute: false },
    begun: { state: true }, stored: { state: true }, text: { state: true }, fault: { state: true }, ttl: { state: true }, newKey: { state: true },
  };

  #reads = 0;
  #isBusy = false;

  /** The state that a change may replace: the user has had it on the screen. */
  #seen;

  connectedCallback() {
    super.connectedCallback();
    const draft = drafts.get(this.#draftName);
    this.#begin(draft?.begun ?? makeState(this.item.value, this.item.version));
    [this.text, this.ttl, this.newKey] = [draft?.text ?? this.text, draft?.ttl ?? '', draft?.newKey ?? ''];
    drafts.delete(this.#draftName);
    this.refresh(true);
  }

  disconnectedCallback() {
    super.disconnectedCallback();
    if (this.isEdited) {
      drafts.set(this.#draftName, { begun: this.begun, text: this.text, ttl: this.ttl, newKey: this.newKey });
    }
  }

  firstUpdated() {
    this.querySelector('input[name=key]')?.focus();
  }

  get exposed() {
    return this.view.exposed;
  }

  /** Whether the text has changes that are not saved. */
  get isEdited() {
    return this.text !== this.begun.text;
  }

  /** Forgets the changes that are not saved. */
  discard() {
    this.#begin(this.stored);
  }

  get #draftName() {
    return `${this.view.store.name} ${this.item.key ?? ''}`;
  }

  get #key() {
    return this.item.key ?? this.newKey;
  }

  get #name() {
    return showName(this.#key);
  }

  get #setsExpiry() {
    return this.exposed.takes(this.exposed.find('cas') ? 'cas' : 'put', 'ttlSeconds');
  }

  get #keepsExpiry() {
    return Boolean(this.exposed.find('cas')) || this.exposed.takes('put', 'keepTtl') || (this.#setsExpiry && this.view.reader.can('expiry'));
  }

  /** Begins anew with a state: 'begun' is where the text comes from, and 'stored' is the newest known one. @param {State} state */
  #begin(state) {
    [this.begun, this.stored, this.#seen, this.text] = [state, state, state, state.text];
  }

  /** @returns {Promise<State>} */
  async #read() {
    const [{ reader }, { group, key }] = [this.view, this.item];
    const readValue = async () => reader.can('get') ? reader.search('get', { key }, answer => answer.version !== null, group)
      : readItem(reader, key).then(item => ({ result: item?.value, version: item?.version }));

    const readExpiry = async () => reader.can('expiry') ? reader.search('expiry', { key }, answer => answer.result, group) : {};
    const [{ result, version }, { expiresAtMs }] = await Promise.all([readValue(), readExpiry()]);
    return makeState(result, version ?? undefined, expiresAtMs ?? undefined);
  }

  /** Shows the stored state. Typed text stays. @param {boolean} isAsked whether the user waits for it, and so sees it */
  async refresh(isAsked) {
    if (this.item.isNew) {
      return;
    }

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
    const detail = { item: { key: this.#key }, now: version && { value, version }, isClosed };
    this.dispatchEvent(new CustomEvent('csmr-changed', { bubbles: true, detail }));
  }

  render() {
    const { begun, stored, exposed, item } = this;
    const [exists, canSave] = [stored.version !== undefined, begun.isWhole && exposed.canSave];
    const end = Number(stored.expiresAtMs);
    return html`<form @submit=${event => { event.preventDefault(); this.#change(() => this.#save()); }}>
      ${item.isNew ? html`<h2>Add a key</h2><label class="field"><span>Key</span><input name="key" class="code" required autocomplete="off" spellcheck="false"
        .value=${live(this.newKey)} @input=${event => { this.newKey = event.target.value; }}></label>`
        : html`<h2 class="name">${this.#name}</h2>${exists ? facts({
          Version: count(Number(stored.version)),
          Group: this.view.reader.placeOf(item),
          Size: size(this.#measure(stored)),
          Expires: end ? `${moment(end)} (${distance(end)})` : this.view.reader.can('expiry') && 'never',
        }) : html`<p class="quiet">The key does not exist.</p>`}`}
      ${this.fault ? html`<p class="bad" role="alert">${this.fault}</p>` : nothing}
      ${canSave ? this.#fields() : exists ? html`<pre tabindex="0">${this.text}</pre>` : nothing}
      <div class="actions">
        ${canSave ? html`<button class="first">${item.isNew ? 'Add key' : 'Save'}</button>` : nothing}
        ${isSame(begun, stored) ? nothing : html`<button type="button" @click=${() => this.discard()}>Discard my text</button>`}
        ${exists && exposed.find('delete')
          ? html`<button type="button" class="plain danger last" @click=${() => this.#change(() => this.#delete())}>Delete …</button>` : nothing}
      </div></form>`;
  }

  /** A long value is measured once, not for each typed character. */
  #measure(state) {
    return state.bytes ??= sizeOf(state.value);
  }

  #fields() {
    const { begun, stored } = this;
    const exists = stored.version !== undefined;
    const mayExpire = exists && this.ttl === '' && (stored.expiresAtMs || !this.view.reader.can('expiry'));
    const expiry = !mayExpire ? nothing : this.#keepsExpiry ? 'It keeps its time to live.' : html`<b class="warn">It loses its time to live.</b>`;
    return html`<label class="field"><span>${isSame(begun, stored) ? 'Value, as JSON' : 'Your value, as JSON'}</span>
        <textarea rows="8" spellcheck="false" .value=${live(this.text)} @input=${event => { this.text = event.target.value; }}></textarea></label>
      ${isSame(begun, stored) ? nothing : this.#conflict()}
      ${this.#setsExpiry ? html`<label class="field"><span>${exists ? 'New time to live' : 'Time to live'}, in seconds</span>
        <input name="ttl" type="number" min="0" max=${ttlSecondsMax} step="1" placeholder=${mayExpire && this.#keepsExpiry ? 'as it is; 0 for no end' : 'no end'}
          .value=${live(this.ttl)} @input=${event => { this.ttl = event.target.value; }}></label>` : nothing}
      <p class="quiet note">It is saved only if the key ${exists ? `still has version ${count(Number(stored.version))}` : 'does not exist'}. ${expiry}</p>`;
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
    if (version === undefined && this.item.isNew) {
      tell(`${this.#name} exists already. Nothing is saved.`, true);
      return;
    }

    if (version === undefined) {
      await this.#refuse('Nothing is saved. Your text is still here.');
      return;
    }

    // The user may have typed on.
    const [saved, text] = [makeState(value, version, this.stored.expiresAtMs), this.text];
    this.#begin(saved);
    [this.text, this.ttl] = [text === typed ? saved.text : text, ''];
    this.#tellList(saved);
    tell(`${this.#name} is saved`);
    await this.refresh(false);
  }

  /** Writes a value if the key still has a version. Without 'cas', a transaction checks that. @returns {Promise<unknown>} the new version; undefined if it has not */
  async #write(value, version) {
    const [key, ttl] = [this.#key, this.ttl === '' ? undefined : Number(this.ttl)];
    if (this.exposed.find('cas')) {
      const answer = await this.exposed.call('cas', { key, value, expectedVersion: version ?? 0, ttlSeconds: ttl });
      return answer.result ? answer.version : undefined;
    }

    if (ttl !== undefined || version === undefined || this.exposed.takes('put', 'keepTtl')) {
      const keepTtl = ttl === undefined && version !== undefined ? true : undefined;
      return (await this.exposed.callAt('put', { key, value, ttlSeconds: ttl, keepTtl }, version))?.version;
    }

    // 'put' ends the time to live, unless it gets the rest of it.
    const { expiresAtMs } = this.#keepsExpiry ? await this.#read() : {};
    const ttlSeconds = expiresAtMs && Math.min(ttlSecondsMax, Math.max(1, Math.ceil((Number(expiresAtMs) - gatewayTime()) / 1000)));
    return (await this.exposed.callAt('put', { key, value, ttlSeconds }, version))?.version;
  }

  async #delete() {
    const seen = this.stored;
    const isGuarded = this.exposed.takes('delete', 'expectedVersion') || this.exposed.canGuard('delete');
    if (!await ask({
      title: `Delete ${this.#name}?`,
      text: 'The key and its value are gone for everybody. Only a checkpoint can bring them back.',
      losses: isGuarded ? [] : ['The console checks the version just before. Without transactions and the operation get, a write in that same moment is lost too.'],
      verb: 'Delete key',
    })) {
      return;
    }

    if (await this.#deleteAt(seen)) {
      this.discard();
      tell(`${this.#name} is deleted`);
      this.#tellList({}, true);
    } else {
      await this.#refuse('Nothing is deleted.');
    }
  }

  /** Deletes the key if it still has the version of a state. @returns {Promise<unknown>} a false value if it has not */
  async #deleteAt(seen) {
    const [{ exposed }, { key }] = [this, this.item];
    if (exposed.takes('delete', 'expectedVersion')) {
      return exposed.call('delete', { key, expectedVersion: seen.version })
        .then(answer => answer.result, cause => cause.body?.code === 'kv.other-version' ? false : Promise.reject(cause));
    }

    return exposed.canGuard('delete') ? exposed.callAt('delete', { key }, seen.version)
      : isSame(await this.#read(), seen) && (await exposed.call('delete', { key })).result;
  }
}

customElements.define('csmr-editor', Editor);
