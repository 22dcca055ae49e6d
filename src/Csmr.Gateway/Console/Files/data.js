// The page Data: a tab for each kind of store. Its address is #/data/store/item.
import { html, nothing, repeat } from './lit.js';
import { makeAddress } from './address.js';
import { read, uniqueName } from './api.js';
import { Exposed } from './exposed.js';
import { findIndexes } from './filter.js';
import { showName } from './json.js';
import { findOperations } from './lists.js';
import { Part, head, setTitle } from './parts.js';
import { Reader } from './reader.js';
import './counters.js';
import './entries.js';
import './queues.js';
import './schedules.js';

const kinds = {
  kv: 'Keys', entity: 'Entities', lock: 'Locks', queue: 'Queues', schedule: 'Schedules', log: 'Logs', registry: 'Registry', counter: 'Counters', other: 'Others',
};

const kindOf = ({ machine, isEntity }) => isEntity ? 'entity' : Object.hasOwn(kinds, machine) ? machine : 'other';

/** Whether the menu leaves a store out: it is a part of a larger one, and callers reach it only through that one. */
function isPart(store, stores, direct) {
  const whole = stores.find(other => other.groups.length > store.groups.length && store.groups.every(group => other.groups.includes(group)));
  return whole && !direct.some(({ steps: [{ groups }] }) =>
    store.homes.every(group => groups.includes(group)) && !whole.homes.every(group => groups.includes(group)));
}

class Data extends Part {
  static properties = { me: { attribute: false }, address: { attribute: false }, views: { state: true }, fault: { state: true } };

  async connectedCallback() {
    super.connectedCallback();
    try {
      const [{ me }, { operations }] = [this, await read('/v1/operations')];
      const names = new Set(me.direct);
      const direct = operations.filter(operation => names.has(uniqueName(operation)));
      const views = me.stores.map(store => ({ store, reader: new Reader(me, operations, store), exposed: new Exposed(me, direct, store) }))
        .filter(({ store, reader }) => reader.readsGroups || findIndexes(reader).length
          || [...Object.values(findOperations(store)), 'peek', 'dead'].some(own => reader.can(own)));
      this.views = views.map(view => ({ ...view, isPart: isPart(view.store, views.map(other => other.store), direct) }));
    } catch (cause) {
      this.fault = cause.message;
    }
  }

  render() {
    if (!this.views) {
      return head(this.fault ? 'The console cannot read the services' : 'Reading the services …', this.fault ?? '', this.fault ? 'bad' : '');
    }

    if (!this.views.length) {
      return head('Data', `${this.me.name} may not read data. A role with an operation such as get or range allows it.`);
    }

    const [name] = this.address.parts;
    const listed = this.views.filter(view => !view.isPart);
    const firsts = Object.keys(kinds).map(kind => listed.find(view => kindOf(view.store) === kind)).filter(Boolean);
    const view = name ? this.views.find(one => one.store.name === name) : firsts[0];
    setTitle(view ? `${view.store.name} · data` : 'Data');

    // Each store gets a new element, so nothing of another store stays on the screen.
    return html`${head('Data', '')}<nav class="tabs" aria-label="Kinds of data">${firsts.map(({ store }) => html`
        <a href=${makeAddress(['data', store.name])} aria-current=${view && kindOf(view.store) === kindOf(store) ? 'true' : nothing}>${kinds[kindOf(store)]}</a>`)}</nav>
      ${view ? repeat([view], one => one.store.name, one => this.#content(one))
        : html`<p class="bad" role="alert">There is no service “${showName(name)}” that you may read. Choose a tab.</p>`}`;
  }

  updated() {
    // On a phone, the tabs scroll sideways.
    const tab = this.querySelector('.tabs [aria-current]');
    tab?.parentElement.scrollTo(tab.offsetLeft + tab.offsetWidth - tab.parentElement.clientWidth + 32, 0);
  }

  #content(view) {
    const kind = kindOf(view.store);
    const others = this.views.filter(other => kindOf(other.store) === kind && (!other.isPart || other === view)).map(other => other.store);
    const { address } = this;
    return kind === 'queue' ? html`<csmr-queues .view=${view} .others=${others} .address=${address}></csmr-queues>`
      : kind === 'schedule' ? html`<csmr-schedules .view=${view} .others=${others} .address=${address}></csmr-schedules>`
        : kind === 'counter' ? html`<csmr-counters .view=${view} .others=${others} .address=${address}></csmr-counters>`
          : kind === 'other' ? html`<div class="panel"><p class="empty">The console cannot list the state of
              ${others.map(store => `${store.name} (${store.machine})`).join(', ')}. <a href="#/composition">Call an operation</a> to read it.</p></div>`
            : html`<csmr-entries .view=${view} .others=${others} .address=${address}></csmr-entries>`;
  }
}

customElements.define('csmr-data', Data);
