// The queues of a service, and the jobs of one of them. A click on a job shows all of it.
import { html, nothing, repeat } from './lit.js';
import { brief, showName, visible, write } from './json.js';
import { Listing, idOf } from './listing.js';
import { look } from './lists.js';
import { count, some } from './parts.js';
import { ask, tell } from './question.js';

const states = ['ready', 'taken', 'delayed', 'dead'];

/** Reads a page of the dead jobs or of the others. Below level 8, a group has no pages and gives only the oldest jobs. @param {'dead' | 'peek'} operation */
async function readJobs(group, operation, queue, after) {
  const { result, reasons, next } = await look(group, `${operation}-v3`, { queue, after }).catch(cause =>
    after === undefined && ['not-enabled', 'unknown-operation'].includes(cause.body?.code) ? look(group, operation, { queue }) : Promise.reject(cause));
  return { jobs: result.map((job, i) => ({ ...job, reason: reasons?.[i] })), next: next ?? undefined };
}

class Queues extends Listing {
  static properties = { queue: { state: true }, opened: { state: true } };

  refresh() {
    return this.queue ? this.#look(this.queue.name) : this.load();
  }

  render() {
    const find = event => { event.preventDefault(); this.#look(new FormData(event.target).get('queue')); };
    return html`${this.showFault()}<div class="panel queues">
      <form class="tools" @submit=${find}><label class="field"><span>Queue</span><input name="queue" required autocomplete="off" placeholder="its name"></label>
        <button>Show</button>${this.showFollowBox()}</form>
      <div class=${this.fault ? 'stale' : ''}>${this.queue ? this.#one(this.queue) : this.#all()}</div></div>`;
  }

  #all() {
    const row = item => html`<tr class=${this.fresh.has(idOf(item)) ? 'fresh' : ''} @click=${() => this.#look(item.key)}>
      <th scope="row"><button class="plain code"><span>${showName(item.key)}</span></button></th>
      <td>${count(Number(item.jobs))}</td><td class=${Number(item.dead) ? 'bad' : ''}>${count(Number(item.dead))}</td></tr>`;
    return html`${this.items.length ? html`<table class="list"><thead><tr><th scope="col">Queue</th><th scope="col">Jobs</th><th scope="col">Dead jobs</th></tr></thead>
      <tbody data-rows>${repeat(this.items, idOf, row)}</tbody></table>` : nothing}${this.showEnd('No queue has a job.')}`;
  }

  #one({ name, stats, dead, peek }) {
    const redriveAll = () => this.#run('redrive-all', {}, ({ isWhole }) =>
      isWhole === false ? 'The queue is full. Some jobs are still dead' : 'The dead jobs are ready again');
    return html`<div class="tools"><h2 class="code">${showName(name)}</h2>
        <button class="plain" @click=${() => { this.queue = undefined; this.load(); }}>All queues</button>
        ${this.exposed.find('redrive-all') && dead.jobs.length > 1 ? html`<button @click=${redriveAll}>Put all dead jobs back</button>` : nothing}</div>
      <div class="tiles">${states.map(state => html`<div><b class=${state === 'dead' && stats.dead ? 'bad' : ''}>${count(stats[state])}</b> ${state}</div>`)}</div>
      ${dead.jobs.length ? html`<h2 class="inner">Dead jobs</h2>${this.#jobs('dead', stats.dead)}` : nothing}
      <h2 class="inner">Next jobs</h2>
      ${peek.jobs.length ? this.#jobs('peek', stats.ready + stats.taken + stats.delayed) : html`<p class="empty">No job waits here.</p>`}`;
  }

  /** @param {'dead' | 'peek'} operation @param {number} all the number of such jobs in the queue */
  #jobs(operation, all) {
    const { jobs, next } = this.queue[operation];
    return html`<table class="list jobs"><tbody data-rows>${repeat(jobs, job => String(job.job), job => this.#job(job, operation === 'dead'))}</tbody></table>
      ${next !== undefined ? this.showMore(() => this.#lookFurther(operation))
        : jobs.length < all ? html`<p class="empty">Only the oldest ${count(jobs.length)} of ${count(all)} jobs are shown.</p>` : nothing}`;
  }

  #job(job, isDead) {
    const number = String(job.job);
    const isOpen = this.opened === number;
    const state = isDead ? `failed ${some(Number(job.attempts), 'time')}` : job.state;
    const toggle = event => { this.opened = event.target.closest('.buttons button') ? this.opened : isOpen ? undefined : number; };
    return html`<tr aria-selected=${isOpen ? 'true' : 'false'} @click=${toggle}>
      <th scope="row"><button class="plain" aria-label="Job ${number}" aria-expanded=${isOpen ? 'true' : 'false'}>${number}</button></th>
      <td class="code quiet">${brief(job.body)}</td><td class="quiet">${state}${job.reason ? `: ${visible(job.reason.slice(0, 300)).replace(/\s+/g, ' ')}` : ''}</td>
      ${isDead ? html`<td class="buttons">${this.#buttons(job)}</td>` : nothing}</tr>
      ${isOpen ? html`<tr class="whole"><td colspan=${isDead ? 4 : 3}><h3>Body</h3><pre tabindex="0">${write(job.body)}</pre>
        ${job.reason ? html`<h3>Why attempt ${job.attempts} failed</h3>
          <pre tabindex="0">${visible(job.reason.replaceAll('\r\n', '\n'))}</pre>` : nothing}</td></tr>` : nothing}`;
  }

  #buttons({ job, body }) {
    const discard = async () => await ask({ title: `Remove job ${job}?`, text: `Its content is lost: ${brief(body, 120)}`, verb: 'Remove job' })
      && this.#run('discard', { job }, () => `Job ${job} is removed`);
    return html`${this.exposed.find('redrive')
      ? html`<button class="plain" @click=${() => this.#run('redrive', { job }, () => `Job ${job} is ready again`)}>Put back</button>` : nothing}
      ${this.exposed.find('discard') ? html`<button class="plain danger" @click=${discard}>Remove …</button>` : nothing}`;
  }

  /** Calls an operation for the open queue, and reads it again. @param {(answer: any) => string} describe makes the notice after a success */
  async #run(operation, values, describe) {
    try {
      const answer = await this.exposed.call(operation, { queue: this.queue.name, ...values });
      const why = operation === 'redrive' ? 'the job is not dead any more, or the queue is full' : 'the job is not dead any more';
      tell(answer.result === false ? `Nothing was changed: ${why}.` : describe(answer), answer.result === false);
    } catch (cause) {
      tell(cause.message, true);
    }

    await this.refresh();
  }

  /** Reads a queue. If it is open already, as many jobs as are shown. */
  #look(name) {
    const shown = this.queue?.name === name ? this.queue : undefined;
    return this.readNewest(async () => {
      const { group, stats } = await this.#findGroup(name);
      const [dead, peek] = await Promise.all(['dead', 'peek'].map(async operation => {
        let list = await readJobs(group, operation, name);
        while (list.next !== undefined && list.jobs.length < (shown?.[operation].jobs.length ?? 0)) {
          const { jobs, next } = await readJobs(group, operation, name, list.next);
          list = { jobs: [...list.jobs, ...jobs], next };
        }

        return list;
      }));
      return { name, group, stats, dead, peek };
    }, queue => { this.queue = queue; });
  }

  #lookFurther(operation) {
    const { queue } = this;
    return this.readNewest(() => readJobs(queue.group, operation, queue.name, queue[operation].next), ({ jobs, next }) => {
      const known = new Set(jobs.map(job => String(job.job)));
      this.queue = { ...queue, [operation]: { jobs: [...queue[operation].jobs.filter(job => !known.has(String(job.job))), ...jobs], next } };
    });
  }

  /** With partitions, the queue is in one of several groups: the one that knows jobs of it. */
  async #findGroup(name) {
    let found;
    for (const group of this.service.groups) {
      const { result: ready, ...others } = await look(group, 'stats', { queue: name });
      found = { group, stats: { ready, ...others } };
      if (states.some(state => found.stats[state] > 0)) {
        break;
      }
    }

    return found;
  }
}

customElements.define('csmr-queues', Queues);
