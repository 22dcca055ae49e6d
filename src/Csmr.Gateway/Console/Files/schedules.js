// The schedules of one queue, with all of the chosen one beside them. The address is #/data/service/queue/schedule.
import { html, live, nothing, repeat } from './lit.js';
import { makeAddress } from './address.js';
import { gatewayTime } from './api.js';
import { show, showName, visible } from './json.js';
import { Listing, idOf } from './listing.js';
import { pageOf, readPage } from './lists.js';
import { count, distance, facts, moment, some } from './parts.js';
import { ask } from './question.js';

const missedTimes = { once: 'one run for all of them', all: 'one run for each', skip: 'skipped' };

/** When the next run is due, in words. */
function describeRun({ dueAtMs, attempts, problem, isPaused }) {
  const due = Number(dueAtMs);
  return problem ? html`<span class="bad">cannot be computed</span>` : isPaused ? html`<span class="warn">paused</span>` : !due ? 'not planned yet'
    : due > gatewayTime() ? distance(due) : `due ${distance(due)}${Number(attempts) ? `, attempt ${count(Number(attempts))}` : ''}`;
}

class Schedules extends Listing {
  static properties = { queues: { state: true }, queue: { state: true } };

  async open() {
    const [queue, name] = this.parts;
    if (queue === undefined || queue !== this.queue) {
      [this.items, this.found, this.queue] = [[], undefined, queue];
      await this.refresh();
    } else if (name !== undefined) {
      await this.#choose();
    }

    await this.updateComplete;
    if (name !== undefined) {
      this.querySelector('.answer')?.scrollIntoView({ block: 'nearest' });
    }
  }

  async refresh() {
    await this.readNewest(() => this.mayList ? readPage(this.reader, '') : Promise.resolve({ items: [], isMore: true }), queues => { this.queues = queues; });
    if (!this.fault) {
      this.queue = this.parts[0] ?? this.queues?.items[0]?.key;
      await this.load();
      await this.#choose();
    }
  }

  async readItems(_, after) {
    if (this.queue === undefined || !this.reader.can('schedules')) {
      return { items: [], isMore: false };
    }

    const { result, next, group } = await this.reader.search('schedules', { queue: this.queue, after, limit: pageOf }, answer => answer.result.length > 0);
    return { items: result.map(item => ({ ...item, key: item.name, group })), isMore: next !== null };
  }

  /** The address may name a schedule of a later page. */
  async #choose() {
    const [, name] = this.parts;
    while (name !== undefined && this.more && !this.fault && this.items.at(-1)?.key < name) {
      await this.load(true);
    }
  }

  render() {
    const chosen = this.items.find(item => item.key === this.parts[1]);
    const empty = this.queue !== undefined ? `The queue “${showName(this.queue)}” has no schedule.`
      : this.queues?.isMore ? 'Enter the name of a queue to see its schedules.' : 'There is no schedule yet.';
    const row = item => html`<tr class=${this.fresh.has(idOf(item)) ? 'fresh' : ''} aria-selected=${item === chosen ? 'true' : 'false'}
      @click=${() => { location.hash = this.addressOf(this.queue, item.key); }}>
      <th scope="row"><button class="plain code"><span>${showName(item.key)}</span></button></th>
      <td class="quiet"><span class="code">${visible(item.cron)}</span> <small>${visible(item.timeZone ?? 'UTC')}</small></td>
      <td class="quiet">${describeRun(item)}</td></tr>`;
    return html`${this.showRefresh()}<div class="panel data">
      <div class="listed"><div class="tools">${this.showStores()}${this.#queues()}</div>
        <div class="rows"><table class="list schedule medium ${this.fault ? 'stale' : ''}">
          <thead><tr><th scope="col">Schedule</th><th scope="col">Times</th><th scope="col">Next run</th></tr></thead>
          <tbody data-rows>${repeat(this.items, idOf, row)}</tbody></table>${this.showEnd(empty)}</div></div>
      <div class="answer">${chosen ? this.#one(chosen) : html`<p class="quiet">${this.parts[1] !== undefined && !this.isLoading
        ? `There is no schedule “${showName(this.parts[1])}”.` : 'Choose a schedule to see all of it.'}</p>`}</div></div>`;
  }

  #queues() {
    const { queues, queue } = this;
    const go = name => { location.hash = makeAddress(['data', this.store.name, name]); };
    if (queues?.isMore) {
      return html`<form role="search" @submit=${event => { event.preventDefault(); go(new FormData(event.target).get('queue')); }}>
        <input type="search" name="queue" required placeholder="The name of a queue" aria-label="Queue" .value=${queue ?? ''}><button>Show</button></form>`;
    }

    const options = !queues || queue === undefined || queues.items.some(item => item.key === queue) ? queues?.items : [...queues.items, { key: queue, schedules: 0 }];
    return options?.length ? html`<select aria-label="Queue" @change=${event => go(options[event.target.selectedIndex].key)}>${options.map(item => html`
      <option .selected=${live(item.key === queue)}>${showName(item.key)} (${some(Number(item.schedules), 'schedule')})</option>`)}</select>` : nothing;
  }

  #one(item) {
    const [values, name] = [{ queue: this.queue, name: item.key }, showName(item.key)];
    const why = 'the schedule does not exist any more';
    const button = (own, label, done) => this.exposed.find(own)
      ? html`<button @click=${() => this.run(own, values, () => done, why)}>${label}</button>` : nothing;
    const remove = async () => await ask({ title: `Remove ${name}?`, text: 'The schedule and its run are gone. It gets no further runs.', verb: 'Remove schedule' })
      && this.run('unschedule', values, () => `${name} is removed`, why);
    return html`<h2 class="name">${name}</h2>
      ${facts({
        Times: html`<span class="code">${visible(item.cron)}</span>`,
        'Time zone': visible(item.timeZone ?? 'UTC'),
        State: item.isPaused && html`<span class="warn">paused</span>`,
        'Next run': item.dueAtMs && `${moment(Number(item.dueAtMs))} (${distance(Number(item.dueAtMs))})`,
        'Extra run': item.extraAtMs && `waits since ${moment(Number(item.extraAtMs))}`,
        Attempts: Number(item.attempts) && count(Number(item.attempts)),
        'Missed times': `${missedTimes[item.missed] ?? item.missed}${item.graceSeconds ? ` after ${count(Number(item.graceSeconds))} s` : ''}`,
        Group: this.reader.placeOf(item),
      })}
      ${item.problem ? html`<p class="bad">${visible(item.problem)}</p>` : nothing}
      ${item.body === null ? nothing : html`<h3>Body</h3><pre tabindex="0">${show(item.body)}</pre>`}
      <div class="actions">${button('run-now', 'Run now', `A run of ${name} is due`)}
        ${item.isPaused ? button('resume-schedule', 'Resume', `${name} runs again`) : button('pause-schedule', 'Pause', `${name} is paused`)}
        ${this.exposed.find('unschedule') ? html`<button class="plain danger last" @click=${remove}>Remove …</button>` : nothing}</div>`;
  }
}

customElements.define('csmr-schedules', Schedules);
