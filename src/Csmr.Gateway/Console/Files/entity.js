// The columns of a list of entities, and the later calls of one entity.
import { html, nothing } from './lit.js';
import { brief, isNumber, membersOf, showName } from './json.js';
import { Part, count, distance, moment, some } from './parts.js';

const columnsMax = 40;
const callsAtFirst = 5;

/** A column for each member that one of the entities has. Entities that different builds have stored can differ. @param {any[]} items */
export function findColumns(items) {
  const hasNumbers = new Map();
  for (const [name, value] of items.flatMap(item => membersOf(item.value))) {
    hasNumbers.set(name, hasNumbers.get(name) || isNumber(value));
  }

  return [...hasNumbers].slice(0, columnsMax).map(([name, isRight]) => ({ name, label: showName(name), look: isRight ? 'number' : '' }));
}

export const showHeads = (columns, hasVersion) => html`<th scope="col">Key</th>
  ${columns.map(({ label, look }) => html`<th scope="col" class=${look} title=${label}>${label}</th>`)}
  ${hasVersion ? html`<th scope="col">Version</th>` : nothing}`;

export function showCells(columns, item) {
  const values = new Map(membersOf(item.value));
  return columns.map(({ name, label, look }) => {
    const text = values.has(name) ? brief(values.get(name), 100) : '';
    return html`<td class="member code ${look}" data-name=${label} title=${text}>${text}</td>`;
  });
}

function showCall(call) {
  const atMs = Number(call.atMs);
  const given = membersOf(call.arguments).map(([name, value]) => `${showName(name)}: ${brief(value, 60)}`).join(', ');
  return html`<li><span class="code">${showName(call.method)}(${given})</span>
    <small class="quiet">${call.failures ? html`<span class="bad">Failed ${some(call.failures, 'time')}.</span> Next attempt: ` : nothing}
      ${moment(atMs)} (${distance(atMs)})</small></li>`;
}

class LaterCalls extends Part {
  static properties = {
    item: { attribute: false }, reader: { attribute: false }, calls: { state: true }, fault: { state: true }, showsAll: { state: true },
  };

  // Each read of the list gives a new item.
  willUpdate(changed) {
    if (changed.has('item') && this.reader.readsGroups) {
      this.#read(this.item);
    }
  }

  async #read(item) {
    const { result, fault } = await this.reader
      .search('entity--later-calls', { key: item.key }, answer => answer.result.length > 0, item.group)
      .catch(cause => ({ fault: cause.message }));
    if (item === this.item) {
      this.calls = result;
      this.fault = fault;
    }
  }

  render() {
    const { calls } = this;
    if (!calls?.length) {
      const why = this.reader.readsGroups ? this.fault ?? (calls ? 'None.' : 'Reading …') : 'You need the area * to see them.';
      return html`<h3>Later calls</h3><p class="quiet">${why}</p>`;
    }

    const shown = this.showsAll ? calls : calls.slice(0, callsAtFirst);
    const failed = calls.slice(shown.length).filter(call => call.failures).length;
    const more = `Show ${count(calls.length - shown.length)} more${failed ? `, ${count(failed)} with failures` : ''}`;
    return html`<h3>Later calls</h3><ol>${shown.map(showCall)}</ol>
      ${shown.length < calls.length ? html`<button @click=${() => { this.showsAll = true; }}>${more}</button>` : nothing}`;
  }
}

customElements.define('csmr-later-calls', LaterCalls);
