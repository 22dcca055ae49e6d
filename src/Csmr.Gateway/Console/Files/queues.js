// The queues of a service, one queue with its jobs, or one job. The address is #/data/service/queue/job.
import { html, nothing, repeat } from './lit.js';
import { brief, show, showName, visible } from './json.js';
import { Listing, idOf } from './listing.js';
import { count, distance, facts, moment, some } from './parts.js';
import { ask } from './question.js';
import { readJob, readJobs, readQueue, states, stepMs } from './queue.js';
import { askSettings, showSettings } from './settings.js';
import { showWorkers } from './workers.js';
import './chart.js';

const describeState = ({ state, attempts }) => state === 'dead' ? `failed ${some(Number(attempts), 'time')}`
  : state === 'taken' ? `taken, attempt ${attempts}` : state;

class Queues extends Listing {
  static properties = { queue: { state: true }, job: { state: true } };

  open() {
    [this.queue, this.job] = [this.queue?.name === this.parts[0] ? this.queue : undefined, undefined];
    scrollTo(0, 0);
    this.refresh();
  }

  refresh() {
    const [name, number] = this.parts;
    return number !== undefined ? this.readNewest(() => readJob(this.reader, name, number), job => { this.job = job ?? null; })
      : name !== undefined ? this.readNewest(() => readQueue(this.reader, name, this.queue), queue => { this.queue = queue; })
        : this.load();
  }

  render() {
    const [name, number] = this.parts;
    return html`${this.showRefresh()}<div class="queues ${this.fault ? 'stale' : ''}">
      ${number !== undefined ? this.#oneJob(name, number) : name !== undefined ? this.#oneQueue(name) : this.#all()}</div>`;
  }

  #all() {
    const row = item => html`<tr class=${this.fresh.has(idOf(item)) ? 'fresh' : ''} @click=${() => { location.hash = this.addressOf(item.key); }}>
      <th scope="row"><button class="plain code"><span>${showName(item.key)}</span></button></th>
      <td class="number">${count(Number(item.jobs))}</td><td class="number ${Number(item.dead) ? 'bad' : 'quiet'}">${count(Number(item.dead))}</td></tr>`;
    const empty = this.find ? `No queue with jobs begins with “${showName(this.find)}”. Press Enter to open the queue of this name.`
      : 'No queue has a job. Enter the name of a queue to see its workers and settings.';
    return html`<div class="panel"><div class="tools">${this.showStores()}${this.showSearch('Queues', 'The name of a queue')}</div>
      ${this.items.length ? html`<table class="list counts"><thead><tr><th scope="col">Queue</th>
        <th scope="col" class="number">Jobs</th><th scope="col" class="number">Dead jobs</th></tr></thead>
        <tbody data-rows>${repeat(this.items, idOf, row)}</tbody></table>` : nothing}
      ${this.mayList ? this.showEnd(empty) : html`<p class="empty">You may not list ${this.store.name}. Enter the name of a queue to read it.</p>`}</div>`;
  }

  #reading() {
    return this.fault ? nothing : html`<p class="empty">Reading …</p>`;
  }

  #oneQueue(name) {
    const { queue, exposed } = this;
    const { stats, dead, peek, settings, lengths, workers } = queue ?? {};
    const find = event => { event.preventDefault(); location.hash = this.addressOf(name, new FormData(event.target).get('job').trim()); };
    const redriveAll = () => this.run('redrive-all', { queue: name }, () => 'The dead jobs are ready again');
    const purge = (isDead, label) => exposed.find('purge') ? html`<button class="plain danger" @click=${() => this.#purge(isDead)}>${label}</button>` : nothing;
    return html`<div class="panel"><div class="tools">
        <div class="path"><a href=${this.addressOf()}>All queues</a><h2 class="name">${showName(name)}</h2></div>
        <form role="search" class="last short" @submit=${find}>
          <input type="search" name="job" required inputmode="numeric" placeholder="Go to job" aria-label="Go to job"></form>
        ${stats && exposed.find('purge-results')
          ? html`<button class="plain danger" @click=${() => this.#purgeResults()}>Remove all results …</button>` : nothing}
        ${stats && exposed.find('set-limits') ? html`<button @click=${() => this.#limit()}>Set limits …</button>` : nothing}</div>
        ${!queue ? this.#reading() : stats ? html`<div class="figures"><div>
          <div class="tiles">${states.map(state => html`<div><b class=${state === 'dead' && stats.dead ? 'bad' : ''}>${count(stats[state])}</b> ${state}</div>`)}</div>
          ${facts({
            'Oldest job': stats.oldestAtMs && `due ${distance(Number(stats.oldestAtMs))}`,
            'Taken at once': stats.takenMax === 0 ? html`<span class="warn">none: the queue is paused</span>` : stats.takenMax && `at most ${count(stats.takenMax)}`,
            'Takes a second': stats.takesPerSecond && `at most ${count(stats.takesPerSecond)}`,
            Dropped: stats.dropped && some(stats.dropped, 'dead job'),
            Group: this.reader.placeOf(queue),
          })}</div>
          <csmr-chart heading="Length" .series=${[{ name: 'jobs', values: lengths.jobs }, { name: 'dead', values: lengths.dead }]}
            .endsAt=${lengths.endsAt} .stepMs=${stepMs}></csmr-chart></div>` : nothing}</div>
      <div class="beside">${workers ? showWorkers(workers) : nothing}
        ${settings ? showSettings(settings, exposed.find('configure-queue') && (() => this.#configure())) : nothing}</div>
      ${dead?.jobs.length ? html`<section class="part"><header><h2>Dead jobs</h2><div class="actions">${purge(true, 'Remove all dead jobs …')}
        ${exposed.find('redrive-all') && dead.jobs.length > 1 ? html`<button @click=${redriveAll}>Put all dead jobs back</button>` : nothing}</div></header>
        <div class="panel">${this.#jobs('dead', stats?.dead)}</div></section>` : nothing}
      ${queue && this.reader.can('peek') ? html`<section class="part"><header><h2>Next jobs</h2>${peek.jobs.length ? purge(false, 'Remove all waiting jobs …') : nothing}</header>
        <div class="panel">${peek.jobs.length ? this.#jobs('peek', stats && stats.ready + stats.taken + stats.delayed) : html`<p class="empty">No job waits here.</p>`}</div>
        </section>` : nothing}`;
  }

  /** @param {'dead' | 'peek'} operation @param {number} [all] the number of such jobs in the queue */
  #jobs(operation, all) {
    const { jobs, next } = this.queue[operation];
    const row = job => {
      const open = event => event.target.closest('.buttons button') || (location.hash = this.addressOf(this.queue.name, job.job));
      return html`<tr @click=${open}><th scope="row"><button class="plain" aria-label="Job ${job.job}">${String(job.job)}</button></th>
        <td class="code quiet">${brief(job.body)}</td>
        <td class="quiet">${describeState(job)}${job.reason ? `: ${visible(job.reason.slice(0, 300)).replace(/\s+/g, ' ')}` : ''}</td>
        <td class="buttons">${this.#buttons(job, 'plain')}</td></tr>`;
    };
    return html`<table class="list jobs"><thead><tr><th scope="col">Job</th><th scope="col">Body</th>
        <th scope="col">${operation === 'dead' ? 'Why' : 'State'}</th><th scope="col"><span class="unseen">Actions</span></th></tr></thead>
        <tbody data-rows>${repeat(jobs, job => String(job.job), row)}</tbody></table>
      ${next !== undefined ? this.showMore(() => this.#lookFurther(operation))
        : jobs.length < all ? html`<p class="empty">Only the oldest ${count(jobs.length)} of ${count(all)} jobs are shown.</p>` : nothing}`;
  }

  #oneJob(name, number) {
    const { job } = this;
    const until = { taken: 'Lease ends', delayed: 'Ready at', done: 'Kept until' }[job?.state] ?? 'Until';
    const text = (title, content) => html`<h3>${title}</h3><pre tabindex="0">${content}</pre>`;
    return html`<div class="panel"><div class="tools">
        <div class="path"><a href=${this.addressOf()}>All queues</a><a class="code" href=${this.addressOf(name)}>${showName(name)}</a>
          <h2 class="name">Job ${showName(number)}</h2></div>
        ${job ? html`<div class="actions last">${this.#buttons(job, '')}</div>` : nothing}</div>
      ${job === undefined ? this.#reading() : !job ? html`<p class="empty">The queue does not have this job. It may be completed or removed.</p>`
        : html`<div class="whole">${facts({
          State: html`<span class=${job.state === 'dead' ? 'bad' : ''}>${job.state}</span>`,
          Attempts: job.attempts !== null && count(Number(job.attempts)),
          [until]: job.untilMs && `${moment(Number(job.untilMs))} (${distance(Number(job.untilMs))})`,
          Id: job.id && showName(job.id),
          Priority: job.priority && String(job.priority),
          'Order key': job.orderKey && showName(job.orderKey),
          Group: this.reader.placeOf(job),
        })}<div>${job.body === null ? nothing : text('Body', show(job.body))}
          ${job.reason ? text('Why the last attempt failed', visible(job.reason.replaceAll('\r\n', '\n'))) : nothing}
          ${job.value === null || job.value === undefined ? nothing : text('Result', show(job.value))}</div></div>`}</div>`;
  }

  /** @param {string} look the class of the buttons */
  #buttons({ job, body, state }, look) {
    const values = { queue: this.parts[0], job: BigInt(String(job)) };
    const remove = (own, why) => {
      const click = async () => await ask({ title: `Remove job ${job}?`, text: `Its content is lost: ${brief(body, 120)}`, verb: 'Remove job' })
        && this.run(own, values, () => `Job ${job} is removed`, why);
      return this.exposed.find(own) ? html`<button class="plain danger" @click=${click}>Remove …</button>` : nothing;
    };
    const redrive = () => this.run('redrive', values, () => `Job ${job} is ready again`, 'the job is not dead any more, or the queue is full');
    return state === 'dead' ? html`${this.exposed.find('redrive') ? html`<button class=${look} @click=${redrive}>Put back</button>` : nothing}
        ${remove('discard', 'the job is not dead any more')}`
      : state === 'ready' || state === 'delayed' ? remove('cancel', 'the job does not wait any more') : nothing;
  }

  async #purge(isDead) {
    const { name, stats } = this.queue;
    const which = isDead ? 'dead' : 'ready and delayed';
    if (await ask({
      title: `Remove all ${which} jobs of ${showName(name)}?`,
      text: `${stats ? `The queue has ${count(isDead ? stats.dead : stats.ready + stats.delayed)} of them. ` : ''}Only a checkpoint can bring them back.`,
      verb: 'Remove jobs',
    })) {
      await this.run('purge', { queue: name, dead: isDead }, ({ result }) => `${some(Number(result), 'job')} ${result === 1 ? 'is' : 'are'} removed`);
    }
  }

  async #purgeResults() {
    const { name } = this.queue;
    if (await ask({
      title: `Remove the results of all completed jobs of ${showName(name)}?`,
      text: 'Only a checkpoint can bring them back.',
      verb: 'Remove results',
    })) {
      const tell = ({ result }) => `${some(Number(result), 'result')} ${result === 1 ? 'is' : 'are'} removed`;
      await this.run('purge-results', { queue: name }, tell);
    }
  }

  async #limit() {
    const { name, stats } = this.queue;
    const numbers = await ask({
      title: `Limits of ${showName(name)}`,
      text: 'They hold for all workers together. An empty field means no limit.',
      numbers: [
        { name: 'takenMax', label: 'The most jobs that are taken at once; 0 pauses the queue', value: stats.takenMax, min: 0 },
        { name: 'takesPerSecond', label: 'The most takes a second', value: stats.takesPerSecond, min: 1 },
      ],
      verb: 'Set limits',
    });
    if (numbers) {
      await this.run('set-limits', { queue: name, ...numbers }, () => 'The limits are set');
    }
  }

  async #configure() {
    const { name, settings } = this.queue;
    const changed = await askSettings(name, settings);
    if (changed) {
      await this.run('configure-queue', { queue: name, ...changed }, () => 'The settings are changed');
    }
  }

  #lookFurther(operation) {
    const { queue } = this;
    return this.readNewest(() => readJobs(this.reader, queue.group, operation, queue.name, queue[operation].next), ({ jobs, next }) => {
      const known = new Set(jobs.map(job => String(job.job)));
      this.queue = { ...queue, [operation]: { jobs: [...queue[operation].jobs.filter(job => !known.has(String(job.job))), ...jobs], next } };
    });
  }
}

customElements.define('csmr-queues', Queues);
