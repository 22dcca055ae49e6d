// The workers of one queue, as all gateways have seen them.
import { html, nothing } from './lit.js';
import { gatewayTime, read } from './api.js';
import { showName } from './json.js';
import { count, distance, list } from './parts.js';

// A worker that waits asks every 5 s. A busy .NET worker renews its lease every 30 s at least.
const silentMs = 60_000;

/** @param {string[]} groups those that may have the queue @param {string} queue */
export async function readWorkers(groups, queue) {
  try {
    const answers = await Promise.all(groups.map(group =>
      read(`/v1/groups/${encodeURIComponent(group)}/workers?queue=${encodeURIComponent(queue)}`)));
    return { ...answers.find(answer => answer.count > 0) ?? answers[0], atMs: gatewayTime() };
  } catch (cause) {
    return { fault: cause.message };
  }
}

const isSilent = worker => worker.seenAgeMs > silentMs;

function showWorker(worker, atMs) {
  const { name, gateway, askedAgeMs, seenAgeMs } = worker;
  const renewal = askedAgeMs - seenAgeMs < 1000 ? '' : `renewed a lease ${distance(atMs - seenAgeMs)}`;
  const request = askedAgeMs === undefined ? '' : `asked for a job ${distance(atMs - askedAgeMs)}`;
  return html`<tr><th scope="row">${name ? html`<span class="code">${showName(name)}</span>` : 'Workers without a name'}</th>
    <td class=${isSilent(worker) ? 'warn' : 'quiet'}>${[request, renewal].filter(Boolean).join(', ')}</td>
    <td class="quiet wide">${gateway}</td></tr>`;
}

/** @param {any} answer from readWorkers */
export function showWorkers({ workers = [], silent = [], count: all, atMs, fault }) {
  const sorted = workers.toSorted((one, other) => isSilent(one) - isSilent(other) || one.name.localeCompare(other.name));
  const none = fault ? `The workers cannot be read. ${fault}` : 'No running gateway has seen a worker of this queue in the last hour.';
  const notes = [
    all > workers.length && `Only the latest ${count(workers.length)} of ${count(all)} workers are shown.`,
    silent.length && `Without the workers at ${list(silent)}, which did not answer.`,
  ].filter(Boolean);
  return html`<section class="part workers"><header><h2>Workers</h2></header>
    <div class="panel" tabindex=${workers.length > 4 ? 0 : nothing}>${workers.length ? html`<table class="narrow"><thead><tr>
        <th scope="col">Worker</th><th scope="col">Latest calls</th><th scope="col">Gateway</th></tr></thead>
        <tbody>${sorted.map(worker => showWorker(worker, atMs))}</tbody></table>` : html`<p class="empty">${none}</p>`}</div>
    ${notes.length ? html`<p class="quiet note">${notes.join(' ')}</p>` : nothing}</section>`;
}
