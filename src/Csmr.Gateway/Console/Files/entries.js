// The list of keys, entities, locks, registrations or log entries, with all of the chosen one beside it.
import { html, nothing, repeat } from './lit.js';
import { makeAddress } from './address.js';
import { uniqueName } from './api.js';
import { findColumns, showCells, showHeads } from './entity.js';
import { Filter, findIndexes, showIndexes } from './filter.js';
import { brief, show, showName, sizeOf } from './json.js';
import { Listing, idOf } from './listing.js';
import { countKeys, findOperations, readItem } from './lists.js';
import { describeLease } from './lock.js';
import { count, facts, size, some } from './parts.js';
import { ask } from './question.js';
import './editor.js';

// The details are narrow, and a member's name stands before its value.
const stateWidth = 24;

const versioned = item => [showName(item.key), brief(item.value), item.version === undefined ? '' : count(Number(item.version))];

// For each kind: the words for its items, the heads of the columns, and the cells of an item.
const tables = {
  kv: { things: 'Keys', thing: 'key', heads: ['Key', 'Value', 'Version'], cells: versioned },
  entity: { things: 'Keys', thing: 'key', heads: ['Key', 'State', 'Version'], cells: versioned },
  lock: {
    things: 'Locks', thing: 'lock', heads: ['Lock', 'Held by', 'Lease'], cells: item => [showName(item.key), showName(item.owner ?? 'no name'), describeLease(item)],
  },
  registry: { things: 'Names', thing: 'name', heads: ['Name', 'Value'], cells: item => [showName(item.key), brief(item.value)] },
  log: { things: 'Entries', thing: 'entry', heads: ['Entry', 'Content'], cells: item => [count(item.key), brief(item.value)] },
};

class Entries extends Listing {
  static properties = { chosen: { state: true }, total: { state: true } };

  #opened = 0;

  /** Undefined if the list is by key. @type {Filter | undefined} */
  #filter;

  get #kind() {
    return this.store.isEntity ? 'entity' : this.store.machine;
  }

  get #details() {
    return this.querySelector('csmr-editor, csmr-lock');
  }

  get mayList() {
    return Boolean(this.#filter) || super.mayList;
  }

  get #mayReadStates() {
    return Object.values(findOperations(this.store)).some(own => this.reader.can(own));
  }

  addressOf(...parts) {
    return makeAddress(['data', this.store.name, ...parts], { by: this.#filter?.index.name, find: this.find });
  }

  readItems(find, last) {
    return this.#filter ? this.#filter.readPage(last && this.items.at(-1).cursor) : super.readItems(find, last);
  }

  /** Takes the filter of the address. Returns whether it has another index. */
  #chooseIndex() {
    const indexes = findIndexes(this.reader);
    const index = indexes.find(one => one.name === this.address.query.get('by')) ?? (this.#mayReadStates ? undefined : indexes[0]);
    const isOther = index !== this.#filter?.index;
    this.#filter = index && new Filter(this.reader, index, this.find);
    return isOther;
  }

  async open(isNewSearch) {
    // The rows of one filter must not stand under another one.
    const isNewFilter = this.#chooseIndex() || (this.#filter && isNewSearch);
    if (isNewFilter) {
      Object.assign(this, { items: [], more: false, found: undefined, total: undefined, readAt: undefined });
    }

    const [[key], number] = [this.parts, ++this.#opened];
    const listed = this.#filter ? undefined : this.items.find(item => String(item.key) === key);
    if (isNewSearch || isNewFilter) {
      this.load();
    }

    this.chosen = this.address.query.has('add') && this.#mayAdd ? { isNew: true } : listed;
    if (key !== undefined && !listed) {
      await this.#readChosen(key, number);
    }

    // On a phone, the details are below the list.
    await this.updateComplete;
    await this.#details?.updateComplete;
    if (this.chosen) {
      this.querySelector('tr[aria-selected=true]')?.scrollIntoView({ block: 'nearest' });
      this.querySelector('.answer')?.scrollIntoView({ block: 'nearest' });
    }
  }

  async #readChosen(key, number) {
    const refusal = `You may find entities, but not read their states. A role with ${findOperations(this.store).one} allows it.`;
    const read = this.#mayReadStates ? readItem(this.reader, key) : Promise.reject(new Error(refusal));
    const item = await read.then(found => found ?? { key, isGone: true }, cause => ({ key, isGone: true, fault: cause.message }));
    this.chosen = number === this.#opened ? item : this.chosen;
  }

  async load(isNext = false) {
    const { find } = this;
    await super.load(isNext);

    // A count without an index reads all keys, so it is not repeated for each change.
    if (this.more && this.found === find && (this.#filter || this.total?.find !== find)) {
      const asked = this.total = { ...this.#filter && this.total, find };
      const total = await (this.#filter ? this.#filter.count() : countKeys(this.reader, find));
      this.total = this.total === asked ? { ...total, find } : this.total;
    }
  }

  async refresh(isAsked) {
    this.total = isAsked ? undefined : this.total;
    const other = () => this.chosen && this.#readChosen(String(this.chosen.key), this.#opened);
    await Promise.all([this.load(), this.#details ? this.#details.refresh(isAsked) : other()]);
  }

  get #mayAdd() {
    return this.#kind === 'kv' && this.exposed.canSave;
  }

  render() {
    const { things, thing, heads, cells } = tables[this.#kind];
    const columns = this.store.isEntity ? findColumns(this.items) : [];
    const longest = Math.max(0, ...this.items.map(item => String(item.key).length));
    const add = makeAddress(['data', this.store.name], { find: this.find, add: 'key' });
    const empty = this.#filter ? this.#filter.explainEmpty()
      : !this.mayList ? `You may not list ${this.store.name}. Enter a ${thing} to read it.`
      : this.find && this.#kind !== 'log' ? `No ${thing} begins with “${showName(this.find)}”. Capitals count.` : 'There is nothing here yet.';
    return html`${this.showRefresh()}<div class="panel data">
      <div class="listed">
        <div class="tools">${this.showStores()}${showIndexes(this.reader, this.#filter?.index, this.#mayReadStates)}
          ${this.#filter ? nothing
            : this.#kind === 'log' ? this.showSearch(things, 'Go to entry', true) : this.showSearch(things, `The whole ${thing}`)}
          <small class="quiet total">${this.#total(thing)}</small>
          ${this.#mayAdd ? html`<button class="last" @click=${() => this.#go(add)}>Add a key</button>` : nothing}
          ${this.#filter?.showForm(() => this.refresh(true))}</div>
        <div class="rows">
          <table class="list ${this.#kind} ${longest > 34 ? 'long' : longest > 18 ? 'medium' : ''} ${this.fault ? 'stale' : ''}
            ${this.#filter ? 'filtered' : ''}">
            <thead><tr>${columns.length || this.#filter ? showHeads(columns, !this.#filter)
              : heads.map(text => html`<th scope="col">${text}</th>`)}</tr></thead>
            <tbody data-rows>${repeat(this.items, idOf, item => this.#row(item, cells(item), columns))}</tbody></table>
          ${this.mayList ? this.showEnd(empty) : html`<p class="empty">${empty}</p>`}</div>
      </div>
      <div class="answer" @csmr-changed=${this.#note}>${this.chosen ? repeat([this.chosen], item => item.key ?? 0, item => this.#show(item))
        : html`<p class="quiet">Choose ${thing === 'entry' ? 'an' : 'a'} ${thing} to see all of it.</p>`}</div>
    </div>`;
  }

  #total(thing) {
    const { total, items } = this;
    return this.#kind === 'log' ? 'The newest first' : !this.mayList || this.found !== this.find ? ''
      : !this.more ? items.length < 2000 ? some(items.length, thing) : ''
        : total?.find === this.find && total.number ? `${total.isWhole ? '' : 'over '}${some(total.number, thing)}` : `over ${some(items.length, thing)}`;
  }

  #row(item, [name, content, last], columns) {
    const choose = () => this.#isChosen(item) ? this.#details?.refresh(true) : this.#go(this.addressOf(item.key));
    return html`<tr class=${this.fresh.has(idOf(item)) ? 'fresh' : ''} aria-selected=${this.#isChosen(item) ? 'true' : 'false'} @click=${choose}>
      <th scope="row"><button class="plain code" title=${name}><span>${name}</span></button></th>
      ${columns.length ? showCells(columns, item) : html`<td class="code quiet">${content}</td>`}
      ${last === undefined || this.#filter ? nothing : html`<td class="quiet">${last}</td>`}</tr>`;
  }

  #isChosen(item) {
    return item.key === this.chosen?.key;
  }

  #show(chosen) {
    const item = this.#filter ? chosen : this.items.find(one => this.#isChosen(one)) ?? chosen;
    const title = html`<h2 class="name">${this.#kind === 'log' ? 'Entry ' : ''}${showName(String(item.key))}</h2>`;
    return item.fault ? html`${title}<p class="bad" role="alert">${item.fault}</p>`
      : this.#kind === 'kv' ? html`<csmr-editor .item=${item} .view=${this.view}></csmr-editor>`
        : this.#kind === 'lock' ? html`<csmr-lock .item=${item} .view=${this.view}></csmr-lock>`
          : item.isGone ? html`${title}<p class="quiet">There is no such ${tables[this.#kind].thing}.</p>`
            : html`${title}${facts({
              Entity: this.store.isEntity && this.store.machine,
              Version: item.version && count(Number(item.version)),
              Group: this.reader.placeOf(item),
              Size: size(sizeOf(item.value)),
            })}<pre tabindex="0">${show(item.value, this.store.isEntity ? stateWidth : undefined)}</pre>
            ${this.store.isEntity ? html`<csmr-later-calls .item=${item} .reader=${this.reader}></csmr-later-calls>
              ${this.#methods(item)}` : nothing}`;
  }

  /** An entity is changed by its methods. Each link opens the form of one, with the key filled in. */
  #methods({ key }) {
    const reads = [...Object.values(findOperations(this.store)), ...(this.store.indexes ?? []).flatMap(one => [one.find, one.count])];
    const methods = this.exposed.operations.filter(({ steps: [step] }) => !reads.includes(step.operation));
    return methods.length ? html`<h3>Call a method</h3><div class="actions">${methods.map(method => html`
      <a class="button code" href=${makeAddress(['composition', uniqueName(method)], { key })}>${method.name}</a>`)}</div>` : nothing;
  }

  async #go(address) {
    const details = this.#details;
    const what = this.chosen?.isNew ? 'the new key' : `your changes to ${showName(String(this.chosen?.key))}`;
    if (address !== location.hash && (!details?.isEdited || await ask({ title: `Discard ${what}?`, text: 'They are not saved.', verb: 'Discard changes' }))) {
      details?.discard?.();
      location.hash = address;
    }
  }

  /** The details have seen another state of their item. The list keeps its place. */
  async #note({ detail: { item, now, isClosed } }) {
    if (now && !this.items.some(one => one.key === item.key)) {
      if (this.chosen?.isNew) {
        location.hash = this.addressOf(item.key);
      }

      if (this.chosen?.isNew || this.chosen?.isGone) {
        this.total = undefined;
        await this.load();
      }

      return;
    }

    this.items = this.items.flatMap(one => one.key !== item.key ? [one] : now ? [{ ...one, ...now }] : []);
    if (isClosed && this.#isChosen(item)) {
      location.replace(this.addressOf());
    } else if (this.chosen?.isNew) {
      location.hash = this.addressOf(item.key);
    }
  }
}

customElements.define('csmr-entries', Entries);
