// Small parts that several pages use.
import { LitElement, html, nothing } from './lit.js';
import { gatewayTime } from './api.js';
import { keepOneStop } from './rows.js';

/** A part of the page. It has no styles of its own: the style sheets have all. */
export class Part extends LitElement {
  createRenderRoot() {
    return this;
  }

  updated() {
    this.querySelectorAll('[data-rows]').forEach(keepOneStop);
  }
}

const whole = new Intl.NumberFormat('en-GB', { maximumFractionDigits: 0 });

/** A number with separators. @param {number} number */
export const count = number => whole.format(number);

/** A measured number, with two digits that mean something. @param {number} number */
export const measure = number => number >= 10 ? whole.format(number) : Number(number.toPrecision(2)).toString();

/** The time of day. @param {number} ms */
export const clock = ms => new Date(ms).toLocaleTimeString('en-GB');

/** The time of day, with the date if it is not today. @param {number} ms */
export function moment(ms) {
  const date = new Date(ms);
  return date.toDateString() === new Date().toDateString() ? clock(ms) : `${date.toLocaleDateString('en-GB', { dateStyle: 'medium' })}, ${clock(ms)}`;
}

/** "in 5 min", "3 h ago". @param {number} ms */
export function distance(ms) {
  const seconds = Math.abs(ms - gatewayTime()) / 1000;
  const [length, unit] = [[86_400, 'days'], [3600, 'h'], [60, 'min']].find(([one]) => seconds >= 2 * one) ?? [1, 's'];
  return ms > gatewayTime() ? `in ${count(seconds / length)} ${unit}` : `${count(seconds / length)} ${unit} ago`;
}

/** "52 bytes", "1.5 MiB". @param {number} bytes */
export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return power ? `${measure(bytes / 1024 ** power)} ${'KMGT'[power - 1]}iB` : some(bytes, 'byte');
}

/** "a", "a and b", "a, b and c". @param {string[]} names */
export const list = names => names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

/** "a and b", or "a, b, c, d and 7 more". @param {string[]} names @param {number} [number] of all, if only some are given */
export const listSome = (names, number = names.length) => list(number > 4 ? [...names.slice(0, 4), `${count(number - 4)} more`] : names);

/** "1 group", "2 groups". @param {number} number @param {string} thing */
export const some = (number, thing) => `${count(number)} ${thing}${number === 1 ? '' : 's'}`;

const words = {
  leader: 'leader', follower: 'follower', witness: 'witness', behind: 'lags', starting: 'starting', stopped: 'stopped', down: 'down',
  hanging: 'hangs', emptied: 'no data',
};

/**
 * The mark of a replica: a full square leads, an open one follows. Only a problem has a word beside it, and the lanes that it leads.
 * @param {{ state: string, lag?: number, lanes?: number[] } | undefined} replica
 * @param {boolean} [isNamed] whether the word is visible in any case
 */
export function mark(replica, isNamed = false) {
  if (!replica) {
    return html`<span class="replica none" aria-label="no replica">·</span>`;
  }

  const isProblem = !['leader', 'follower', 'witness'].includes(replica.state);
  const word = replica.state === 'behind' && replica.lag ? `${count(replica.lag)} behind` : words[replica.state];
  const lanes = replica.lanes ? html`<small>${replica.lanes.length === 1 ? 'lane' : 'lanes'} ${replica.lanes.join(', ')}</small>` : nothing;
  return html`<span class="replica ${replica.state}" title=${word}><i></i><span class=${isProblem || isNamed ? '' : 'unseen'}>${word}</span>${lanes}</span>`;
}

/** Names with their values. A name without a value is left out. @param {Record<string, unknown>} values */
export const facts = values => html`<dl class="facts">${Object.entries(values).filter(([, value]) => value).map(([name, value]) =>
  html`<dt>${name}</dt><dd>${value}</dd>`)}</dl>`;

let cluster = 'CSMR';

/** Names the cluster in all later titles. @param {string} name */
export const setCluster = name => { cluster = name; };

/** Sets the title of the browser's tab. @param {string} text */
export const setTitle = text => { document.title = `${text} · ${cluster}`; };

/** The head of a page. @param {string} title @param {unknown} text @param {string} [kind] @param {unknown} [actions] */
export const head = (title, text, kind = '', actions = nothing) => html`
  <div class="top ${kind}"><h1>${title}</h1>${text ? html`<p>${text}</p>` : nothing}${actions === nothing ? nothing : html`<div class="actions">${actions}</div>`}</div>`;
