// The settings of one queue.
import { html, nothing } from './lit.js';
import { showName } from './json.js';
import { count, size } from './parts.js';
import { ask } from './question.js';

const all = [
  { name: 'attemptsMax', word: 'Attempts', label: 'The attempts before a job is dead', show: count },
  { name: 'leaseSecondsDefault', word: 'Default lease', label: 'The lease in seconds, if a worker names none', show: n => `${count(n)} s` },
  { name: 'jobsMax', word: 'Most jobs', label: 'The most jobs', show: count },
  { name: 'deadMax', word: 'Most dead jobs', label: 'The most dead jobs', show: count },
  { name: 'bodyBytesMax', word: 'Largest body', label: 'The largest body in bytes', show: size },
];

const findOwn = ({ result, defaults }, name) => result[name] === defaults[name] ? undefined : result[name];

/** Reads them; undefined if the caller may not. @param {string} [group] the queue's group, if it is known */
export async function readSettings(reader, group, queue) {
  return !reader.can('queue-settings') ? undefined
    : reader.search('queue-settings', { queue }, answer => all.some(({ name }) => findOwn(answer, name)), group);
}

/** @param {any} settings from readSettings @param {(() => void) | undefined} change */
export const showSettings = (settings, change) => html`<section class="part settings"><header><h2>Settings</h2>
    ${change ? html`<button class="plain" @click=${change}>Change settings …</button>` : nothing}</header>
  <dl class="panel facts">${all.map(({ name, word, show }) => html`<dt>${word}</dt><dd>${show(settings.result[name])}
    ${findOwn(settings, name) ? html`<small class="quiet">(manifest: ${show(settings.defaults[name])})</small>` : nothing}</dd>`)}</dl>
  </section>`;

/** Asks for new settings. It returns only the changed ones, so that a change of another operator stays. */
export async function askSettings(queue, settings) {
  const typed = await ask({
    title: `Settings of ${showName(queue)}`,
    text: 'They hold at once, for this queue only. An empty field means the value of the manifest.',
    numbers: all.map(({ name, label }) => ({ name, label, value: findOwn(settings, name), min: 1, usual: settings.defaults[name] })),
    verb: 'Change settings',
  });
  const changed = typed && all.filter(({ name }) => typed[name] !== findOwn(settings, name));
  return changed && Object.fromEntries(changed.map(({ name }) => [name, typed[name] ?? 0]));
}
