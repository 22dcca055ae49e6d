// The part of the overview about the application: dead jobs, and jobs that no worker takes.
import { html, nothing } from './lit.js';
import { makeAddress } from './address.js';
import { showName } from './json.js';
import { some } from './parts.js';

/** The headline; empty if all jobs are well. @param {{ dead: number, untaken: number }} [jobs] from /v1/servers */
export function nameTrouble({ dead, untaken } = {}) {
  const died = dead && `${some(dead, 'job')} ${dead === 1 ? 'is' : 'are'} dead`;
  const waiting = untaken && `${some(untaken, 'job')} ${untaken === 1 ? 'has' : 'have'} no worker`;
  return [died, waiting].filter(Boolean).join(', and ');
}

function showQueue({ group, queue, dead, untaken, isPaused }, me) {
  const [store] = me.stores.filter(one => one.groups.includes(group)).sort((one, other) => other.groups.length - one.groups.length);
  const name = queue === undefined ? 'A queue' : html`<span class="code">${showName(queue)}</span>`;
  const address = store && makeAddress(['data', store.name, ...queue === undefined ? [] : [queue]]);
  const advice = isPaused ? 'The queue is paused.' : 'Start a worker for this queue.';
  return html`<li><span>${address ? html`<a href=${address}>${name}</a>` : name} <small class="quiet">in ${group}</small></span>
    <span>${dead ? `${some(dead, 'dead job')}. ` : ''}${untaken ? `${some(untaken, 'job')} that no worker takes. ${advice}` : ''}</span>
    </li>`;
}

/** The queues with the most such jobs. @param {any} jobs from /v1/servers @param {any} me the document of /v1/me */
export function showTrouble(jobs, me) {
  if (!jobs?.queues.length) {
    return nothing;
  }

  const more = jobs.queueCount - jobs.queues.length;
  return html`<ul class="panel troubled" aria-label="Queues that need attention">${jobs.queues.map(queue => showQueue(queue, me))}
    ${more > 0 ? html`<li class="quiet">and ${some(more, 'more queue')}</li>` : nothing}</ul>`;
}
