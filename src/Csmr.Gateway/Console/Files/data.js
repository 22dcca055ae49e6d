// The data of the services: keys, locks, queues, logs and registrations. It is read from the groups themselves, so services that are not exposed are shown too. It is changed
// by the operations that the composition exposes, with the caller's own rights.
import { html, nothing } from './lit.js';
import { call, read } from './api.js';
import { fits, parse, show, visible } from './json.js';
import { look, pageOf, readPage } from './lists.js';
import { Part, clock, count, head, some } from './parts.js';
import { ask, tell } from './question.js';

const tabsMax = 12;
const keptMax = 2000;
const followEveryMs = 2000;

/** The part of a JSON text that fits one line. @param {unknown} value */
const brief = value => show(value).slice(0, 300).replace(/\s+/g, ' ');

const when = ms => ms === null || ms === undefined ? 'until it is released' : `ends at ${clock(Number(ms))}`;

class Data extends Part {
  static properties = { me: { attribute: false }, path: {}, services: { state: true }, items: { state: true }, find: { state: true }, chosen: { state: true }, text: { state: true }, fault: { state: true }, more: { state: true }, queue: { state: true }, follows: { state: true }, waiting: { state: true } };

  constructor() {
    super();
    [this.items, this.find, this.more, this.follows] = [[], '', false, false];
  }

  disconnectedCallback() {
    super.disconnectedCallback();
    clearTimeout(this.timer);
  }

  async connectedCallback() {
    super.connectedCallback();
    try {
      const [{ services }, { operations }] = await Promise.all([read('/v1/composition'), read('/v1/operations')]);
      [this.operations, this.services] = [operations, services];
    } catch (cause) {
      this.fault = cause.message;
    }
  }

  willUpdate(changed) {
    if (this.services && (changed.has('path') || changed.has('services'))) {
      [this.items, this.find, this.chosen, this.fault, this.queue, this.more] = [[], '', undefined, undefined, undefined, false];
      this.#load();
    }
  }

  /** Reads again and again what is on the screen, until the box is cleared. */
  #follow(isOn) {
    clearTimeout(this.timer);
    this.follows = isOn;
    const next = async () => {
      if (!document.hidden) {
        await (this.queue ? this.#look(this.queue.name) : this.#load());
      }

      if (this.follows && this.isConnected) {
        this.timer = setTimeout(next, followEveryMs);
      }
    };
    if (isOn) {
      next();
    }
  }

  get service() {
    return this.services.find(service => service.name === this.path) ?? this.services[0];
  }

  /** The exposed operation that passes its arguments on to one of the service's own, if the caller may call it. @param {string} operation */
  #exposed(operation) {
    return this.operations.find(({ name, steps: [first] }) => this.me.direct.includes(name) && first.operation === operation && first.groups.some(group => this.service.groups.includes(group)));
  }

  /** Calls an operation once at most, and returns its answer. @param {string} path @param {string} body */
  async #call(path, body) {
    const answer = await call(path, body, () => {
      tell('The gateway has not said whether it was done. The console asks again.', true);
      return this.isConnected;
    });
    return answer.json();
  }

  /** Reads the next page. Partitions are read together, and their items put in order. */
  async #load(isNext = false) {
    const { service, find } = this;
    const last = isNext ? this.items.at(-1)?.key : undefined;
    try {
      const { items, isMore } = await readPage(service, this.services, find, last);
      if (service !== this.service || find !== this.find) {
        return;
      }

      const before = this.follows && !isNext && this.items.length ? new Map(this.items.map(item => [item.key, show(item)])) : undefined;
      this.items = [...isNext ? this.items : [], ...items].slice(-keptMax);
      this.fresh = new Set(before ? this.items.filter(item => before.get(item.key) !== show(item)).map(item => item.key) : []);
      this.#renew();
      [this.more, this.fault] = [isMore, undefined];
      await this.#findWaiters();
    } catch (cause) {
      this.fault = cause.message;
    }
  }

  /** Shows the new state of what is chosen, unless its text was changed here. */
  #renew() {
    const now = this.chosen && this.items.find(item => item.key === this.chosen.key && item.group === this.chosen.group);
    if (now && (this.text === undefined || this.text === show(this.chosen.value))) {
      [this.chosen, this.text] = [now, now.value === undefined ? undefined : show(now.value)];
    }
  }

  /** Reads the claims of the chosen lock, and asks the gateways for the calls that wait for it. */
  async #findWaiters() {
    const { chosen } = this;
    if (chosen && this.service.machine === 'lock') {
      const [calls, { result: claims }] = await Promise.all([
        read(`/v1/groups/${encodeURIComponent(chosen.group)}/waiters?key=${encodeURIComponent(chosen.key)}`), look(chosen.group, 'claims', { key: chosen.key })]);
      if (chosen.key === this.chosen?.key) {
        this.waiting = { ...calls, claims };
      }
    }
  }

  #waiters() {
    const { count: calls, waiters, claims } = this.waiting;
    const [holders, claimed] = [claims.filter(claim => claim.isHeld), claims.filter(claim => !claim.isHeld)];
    const number = calls + claimed.length;
    const row = (owner, text) => html`<li><span class="code">${visible(owner ?? 'no name')}</span> <span class="quiet">${text}</span></li>`;
    return html`${holders.length > 1 ? html`<h2>${count(holders.length)} clients hold it</h2><ol class="waiters">${holders.map(claim => row(claim.owner, when(claim.expiresAtMs)))}</ol>` : nothing}
      <h2>${number ? `${some(number, 'client')} ${number === 1 ? 'waits' : 'wait'}` : 'No client waits'}</h2>
      ${number ? html`<ol class="waiters">${claimed.map(claim => row(claim.owner, 'has a claim'))}${waiters.map(({ owner, waitedMs }) => row(owner, `for ${count(waitedMs / 1000)} s`))}</ol>` : nothing}`;
  }

  render() {
    if (!this.services) {
      return head(this.fault ? 'The console cannot read the services' : 'Reading the services …', this.fault ?? '', this.fault ? 'bad' : '');
    }

    const { service } = this;
    document.title = `${service.name} · data`;
    return html`${head('Data', '')}
      ${this.services.length > tabsMax ? html`<div class="tabs"><select aria-label="Service" @change=${event => { location.hash = `#/data/${encodeURIComponent(event.target.value)}`; }}>${this.services.map(one => html`
        <option value=${one.name} ?selected=${one === service}>${one.name} (${one.machine})</option>`)}</select></div>` : html`<nav class="tabs" aria-label="Services">${this.services.map(one => html`<a href="#/data/${encodeURIComponent(one.name)}" aria-current=${one === service ? 'true' : nothing}>${one.name} <small>${one.machine}</small></a>`)}</nav>`}
      ${this.fault ? html`<p class="bad" role="alert">${this.fault}</p>` : nothing}
      ${service.machine === 'queue' ? this.#queue() : ['kv', 'lock', 'registry', 'log'].includes(service.machine) ? this.#list(service)
        : html`<p class="quiet">The console does not know how to show a state machine of the type ${service.machine}. Call its operations instead.</p>`}`;
  }

  #list(service) {
    const heads = { kv: ['Key', 'Value', 'Version'], lock: ['Lock', 'Held by', 'Lease'], registry: ['Name', 'Value', ''], log: ['Entry', 'Content', ''] }[service.machine];
    const row = { kv: item => [item.key, brief(item.value), count(Number(item.version))], lock: item => [item.key, visible(item.owner ?? 'no name'), when(item.expiresAtMs)], registry: item => [item.key, brief(item.value), ''], log: item => [count(item.key), brief(item.value), ''] }[service.machine];
    return html`<div class="panel split data">
      <div>
        <form class="tools" @submit=${event => { event.preventDefault(); this.#load(); }}>
          ${service.machine === 'log' ? html`<span class="quiet">The last ${count(pageOf)} entries, the newest first</span>` : html`<input type="search" placeholder="Names that begin with …" aria-label="Names that begin with" .value=${this.find} @input=${event => { this.find = event.target.value; this.#load(); }}>`}
          <button>Read again</button>${this.#followBox()}</form>
        <table class="list"><thead><tr>${heads.map(text => html`<th scope="col">${text}</th>`)}</tr></thead><tbody>${this.items.map(item => {
          const [name, content, last] = row(item);
          return html`<tr class=${this.fresh?.has(item.key) ? 'fresh' : ''} aria-selected=${item.key === this.chosen?.key && item.group === this.chosen.group ? 'true' : 'false'}><th scope="row"><button class="plain code" @click=${() => this.#choose(item)}>${visible(name)}</button></th><td class="code quiet">${content}</td><td class="quiet">${last}</td></tr>`;
        })}</tbody></table>
        ${this.items.length ? nothing : html`<p class="empty">${this.find ? `No name begins with “${this.find}”. Capitals count.` : 'There is nothing here yet.'}</p>`}
        ${this.more ? html`<div class="pages"><button @click=${() => { this.#follow(false); this.#load(true); }}>Show ${pageOf} more</button></div>` : nothing}
      </div>
      <div class="answer">${this.chosen ? this.#detail(service) : html`<p class="quiet">Choose ${service.machine === 'log' ? 'an entry' : 'a name'} to see all of it.</p>`}</div>
    </div>`;
  }

  #followBox() {
    return html`<label class="tick"><input type="checkbox" .checked=${this.follows} @change=${event => this.#follow(event.target.checked)}> Follow changes</label>`;
  }

  #choose(item) {
    [this.chosen, this.waiting] = [item, undefined];
    this.#findWaiters().catch(cause => { this.fault = cause.message; });
    this.text = item.value === undefined ? undefined : show(item.value);
    // On a phone, the details are below the list.
    this.updateComplete.then(() => this.querySelector('.answer').scrollIntoView({ block: 'nearest' }));
  }

  #detail(service) {
    const { chosen } = this;
    const save = service.machine === 'kv' && fits(chosen.value) && (this.#exposed('cas') || (this.me.transactions && this.#exposed('get') && this.#exposed('put')));
    const remove = service.machine === 'kv' && this.#exposed('delete');
    const release = service.machine === 'lock' && this.#exposed('release');
    return html`<h2 class="code">${visible(String(chosen.key))}</h2>
      <p class="quiet">${chosen.version === undefined ? '' : `Version ${count(Number(chosen.version))}, in `}${chosen.group}${chosen.owner ? `, held by ${visible(chosen.owner)}, ${when(chosen.expiresAtMs)}` : ''}</p>
      ${this.text === undefined ? nothing : save ? html`<label class="field"><span>Value, as JSON</span><textarea rows="10" spellcheck="false" .value=${this.text} @input=${event => { this.text = event.target.value; }}></textarea></label>` : html`<pre>${this.text}</pre>`}
      ${save ? html`<p class="quiet">It is saved only if the key still has version ${count(Number(chosen.version))}. So you never overwrite what you have not seen.</p>` : nothing}
      ${service.machine === 'lock' && this.waiting ? this.#waiters() : nothing}
      <div class="actions">
        ${save ? html`<button class="first" @click=${() => this.#save(chosen)}>Save</button>` : nothing}
        ${remove ? html`<button class="plain danger" @click=${() => this.#run(remove, { key: chosen.key }, `${chosen.key} is deleted`, { title: `Delete ${chosen.key}?`, text: 'The key and its value are gone for everybody. Only a checkpoint can bring them back.', verb: 'Delete key' })}>Delete …</button>` : nothing}
        ${release ? html`<button class="plain danger" @click=${() => this.#run(release, { key: chosen.key, ...chosen.owner && { owner: chosen.owner }, token: chosen.token }, `${chosen.key} is free`, { title: `Release ${chosen.key}?`, text: `${chosen.owner ?? 'Its holder'} may still be at work, and does not notice at once. Writes with its old token are refused where the token is checked.`, verb: 'Release lock' })}>Release …</button>` : nothing}
      </div>`;
  }

  /** Calls an exposed operation, and reads the list again. */
  async #run(operation, values, done, question) {
    if (question && !await ask(question)) {
      return;
    }

    try {
      const { result } = await this.#call(`/v1/services/${operation.service}/${operation.name}`, JSON.stringify(values));
      tell(result === false ? 'Nothing was changed: it is not as you saw it any more.' : done, result === false);
      this.chosen = undefined;
    } catch (cause) {
      tell(cause.message, true);
    }

    await (this.queue ? this.#look(this.queue.name) : this.#load());
  }

  // The value goes out as it was typed, so that whole numbers keep all their digits.
  async #save({ key, version }) {
    try {
      JSON.parse(this.text);
    } catch (cause) {
      tell(`This is no JSON: ${cause.message}`, true);
      return;
    }

    try {
      const [typed, now] = [this.text, await this.#write(key, version)];
      tell(now ? `${key} is saved` : `${key} has a newer version. Read it again before you save. Your text is still here.`, !now);
      if (now) {
        this.chosen = this.chosen?.key === key ? { ...this.chosen, value: parse(typed), version: now } : this.chosen;
        await this.#load();
      }
    } catch (cause) {
      tell(cause.message, true);
    }
  }

  /** Writes the typed value if the key still has a version. Without 'cas', a transaction checks that. @returns {Promise<number | undefined>} the new version */
  async #write(key, version) {
    const [cas, get, put] = ['cas', 'get', 'put'].map(name => this.#exposed(name));
    const values = `{"key":${JSON.stringify(key)},"value":${this.text},"expectedVersion":${version}}`;
    if (cas) {
      const answer = await this.#call(`/v1/services/${cas.service}/${cas.name}`, values);
      return answer.result ? answer.version : undefined;
    }

    const steps = [
      { id: 'seen', call: get.name, with: { key: '$in.key' }, require: { equals: ['$seen.version', '$in.expectedVersion'] } },
      { id: 'put', call: put.name, with: { key: '$in.key', value: '$in.value' } },
      { id: 'now', call: get.name, with: { key: '$in.key' } },
    ];
    return this.#call('/v1/transactions', `{"in":${values},"steps":${JSON.stringify(steps)}}`)
      .then(({ result }) => result.now.version, cause => cause.body?.code === 'step.not-met' ? undefined : Promise.reject(cause));
  }

  #queue() {
    const find = event => { event.preventDefault(); this.#look(new FormData(event.target).get('queue').trim()); };
    const { queue } = this;
    const [redrive, redriveAll, discard] = ['redrive', 'redrive-all', 'discard'].map(name => this.#exposed(name));
    return html`<div class="panel">
      <form class="tools" @submit=${find}><label class="field"><span>Queue</span><input name="queue" required autocomplete="off" placeholder="its name"></label><button>Show</button>${this.#followBox()}</form>
      ${queue ? html`<div class="tools"><h2 class="code">${visible(queue.name)}</h2><button class="plain" @click=${() => { this.queue = undefined; this.#load(); }}>All queues</button>
        ${redriveAll && queue.dead.length > 1 ? html`<button @click=${() => this.#run(redriveAll, { queue: queue.name }, 'The dead jobs are ready again, as far as the queue has room')}>Put all dead jobs back</button>` : nothing}</div><div class="tiles">${['ready', 'taken', 'delayed', 'dead'].map(state => html`<div><b class=${state === 'dead' && Number(queue.stats[state]) ? 'bad' : ''}>${count(Number(queue.stats[state]))}</b> ${state}</div>`)}</div>
        ${queue.dead.length ? html`<h2 class="inner">Dead jobs</h2><table class="list"><tbody>${queue.dead.map(job => html`<tr><th scope="row">${count(Number(job.job))}</th><td class="code quiet">${brief(job.body)}</td><td class="quiet">failed ${some(Number(job.attempts), 'time')}${job.reason ? `: ${visible(job.reason.slice(0, 300))}` : ''}</td>
          <td class="buttons">${redrive ? html`<button class="plain" @click=${() => this.#run(redrive, { queue: queue.name, job: job.job }, `Job ${job.job} is ready again`)}>Put back</button>` : nothing}
          ${discard ? html`<button class="plain danger" @click=${() => this.#run(discard, { queue: queue.name, job: job.job }, `Job ${job.job} is removed`, { title: `Remove job ${job.job}?`, text: `Its content is lost: ${brief(job.body).slice(0, 120)}`, verb: 'Remove job' })}>Remove …</button>` : nothing}</td></tr>`)}</tbody></table>` : nothing}
        <h2 class="inner">Next jobs</h2>${queue.jobs.length ? html`<table class="list"><tbody>${queue.jobs.map(job => html`<tr><th scope="row">${count(Number(job.job))}</th><td class="code quiet">${brief(job.body)}</td><td class="quiet">${job.state}</td></tr>`)}</tbody></table>` : html`<p class="empty">No job waits here.</p>`}`
        : this.items.length ? html`<table class="list"><thead><tr><th scope="col">Queue</th><th scope="col">Jobs</th><th scope="col">Dead jobs</th></tr></thead><tbody>${this.items.map(item => html`
          <tr class=${this.fresh?.has(item.key) ? 'fresh' : ''}><th scope="row"><button class="plain code" @click=${() => this.#look(item.key)}>${visible(item.key)}</button></th><td>${count(Number(item.jobs))}</td><td class=${Number(item.dead) ? 'bad' : ''}>${count(Number(item.dead))}</td></tr>`)}</tbody></table>
          ${this.more ? html`<div class="pages"><button @click=${() => { this.#follow(false); this.#load(true); }}>Show ${pageOf} more</button></div>` : nothing}`
          : html`<p class="empty">Enter the name of a queue to see its jobs.</p>`}
    </div>`;
  }

  async #look(name) {
    try {
      const group = await this.#groupOf(name);
      const [{ result: ready, ...stats }, { result: jobs }, { result: dead, reasons }] = await Promise.all(['stats', 'peek', 'dead'].map(operation => look(group, operation, { queue: name })));
      [this.queue, this.fault] = [{ name, stats: { ready, ...stats }, jobs, dead: dead.map((job, i) => ({ ...job, reason: reasons?.[i] })) }, undefined];
    } catch (cause) {
      this.fault = cause.message;
    }
  }

  /** With partitions, the queue is in one of several groups: the one that knows jobs of it. */
  async #groupOf(name) {
    for (const group of this.service.groups.slice(1)) {
      const { result, ...others } = await look(group, 'stats', { queue: name });
      if ([result, others.taken, others.delayed, others.dead].some(number => Number(number) > 0)) {
        return group;
      }
    }

    return this.service.groups[0];
  }
}

customElements.define('csmr-data', Data);
