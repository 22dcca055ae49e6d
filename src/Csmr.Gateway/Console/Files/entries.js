// The list of keys, locks, registrations or log entries, with all of the chosen one beside it.
import { html, repeat } from './lit.js';
import { brief, show, showName } from './json.js';
import { Listing, idOf } from './listing.js';
import { pageOf } from './lists.js';
import { describeLease } from './lock.js';
import { count } from './parts.js';
import { ask } from './question.js';
import './editor.js';

// For each machine: the heads of the columns, and the cells of an item.
const tables = {
  kv: [['Key', 'Value', 'Version'], item => [showName(item.key), brief(item.value), count(Number(item.version))]],
  lock: [['Lock', 'Held by', 'Lease'], item => [showName(item.key), showName(item.owner ?? 'no name'), describeLease(item)]],
  registry: [['Name', 'Value', ''], item => [showName(item.key), brief(item.value), '']],
  log: [['Entry', 'Content', ''], item => [count(item.key), brief(item.value), '']],
};

class Entries extends Listing {
  static properties = { chosen: { state: true } };

  get #details() {
    return this.querySelector('csmr-editor, csmr-lock');
  }

  async refresh(isAsked) {
    await Promise.all([this.load(), this.#details?.refresh(isAsked)]);
  }

  render() {
    const { machine } = this.service;
    const [heads, findCells] = tables[this.service.isEntity ? 'kv' : machine];
    const search = event => { this.find = event.target.value; this.load(); };
    return html`${this.showFault()}<div class="panel split data">
      <div>
        <form class="tools" @submit=${event => { event.preventDefault(); this.refresh(true); }}>
          ${machine === 'log' ? html`<span class="quiet">The last ${count(pageOf)} entries, the newest first</span>`
            : html`<input type="search" placeholder="Names that begin with …" aria-label="Names that begin with" .value=${this.find} @input=${search}>`}
          <button>Read again</button>${this.showFollowBox()}</form>
        <table class="list ${this.service.isEntity ? 'kv' : machine} ${this.fault ? 'stale' : ''}"><thead><tr>${heads.map(text => text ? html`<th scope="col">${text}</th>` : html`<td></td>`)}</tr></thead>
          <tbody data-rows>${repeat(this.items, idOf, item => this.#row(item, findCells(item)))}</tbody></table>
        ${this.showEnd(this.find ? `No name begins with “${showName(this.find)}”. Capitals count.` : 'There is nothing here yet.')}
      </div>
      <div class="answer" @csmr-changed=${this.#note}>${this.chosen ? repeat([this.chosen], idOf, item => this.#show(item))
        : html`<p class="quiet">Choose ${machine === 'log' ? 'an entry' : 'a name'} to see all of it.</p>`}</div>
    </div>`;
  }

  #row(item, [name, content, last]) {
    return html`<tr class=${this.fresh.has(idOf(item)) ? 'fresh' : ''} aria-selected=${this.#isChosen(item) ? 'true' : 'false'} @click=${() => this.#choose(item)}>
      <th scope="row"><button class="plain code" title=${name}><span>${name}</span></button></th><td class="code quiet">${content}</td><td class="quiet">${last}</td></tr>`;
  }

  #isChosen(item) {
    return this.chosen !== undefined && idOf(item) === idOf(this.chosen);
  }

  #show(chosen) {
    const item = this.items.find(one => this.#isChosen(one)) ?? chosen;
    return this.service.machine === 'kv' ? html`<csmr-editor .item=${item} .exposed=${this.exposed}></csmr-editor>`
      : this.service.machine === 'lock' ? html`<csmr-lock .item=${item} .exposed=${this.exposed}></csmr-lock>`
        : html`<h2 class="code">${showName(String(item.key))}</h2><p class="quiet">In ${item.at ?? item.group}</p><pre tabindex="0">${show(item.value)}</pre>`;
  }

  async #choose(item) {
    if (this.#isChosen(item)) {
      this.#details?.refresh(true);
    } else if (!this.#details?.isEdited
      || await ask({ title: `Discard your changes to ${showName(this.chosen.key)}?`, text: 'They are not saved.', verb: 'Discard changes' })) {
      this.chosen = item;
    } else {
      return;
    }

    // On a phone, the details are below the list.
    await this.updateComplete;
    await this.#details?.updateComplete;
    this.querySelector('.answer').scrollIntoView({ block: 'nearest' });
  }

  /** The details have seen another state of their item. The list keeps its place. */
  #note({ detail: { item, now, isClosed } }) {
    this.items = this.items.flatMap(one => idOf(one) !== idOf(item) ? [one] : now ? [{ ...one, ...now }] : []);
    if (isClosed && this.#isChosen(item)) {
      this.chosen = undefined;
    }
  }
}

customElements.define('csmr-entries', Entries);
