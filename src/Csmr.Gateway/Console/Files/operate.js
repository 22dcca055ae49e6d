// What operators do: checkpoints, members of groups, moves of keys, the end of an upgrade. Everything that runs shows its progress.
import { html, nothing } from './lit.js';
import { Poll, newKey, read, readAllGroups, send } from './api.js';
import { Part, clock, count, head, list, mark, some } from './parts.js';
import { ask, tell } from './question.js';

const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

/** A size for people. @param {number} bytes */
function size(bytes) {
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${count(bytes / 2 ** (10 * unit))} ${units[unit]}`;
}

const day = text => text ? new Date(text).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' }) : '';
const kinds = { create: 'Making checkpoint', verify: 'Checking checkpoint', restore: 'Restoring', move: 'Moving keys' };

class Operate extends Part {
  static properties = { me: { attribute: false }, now: { state: true }, jobs: { state: true }, checkpoints: { state: true }, upgrade: { state: true }, group: { state: true }, fault: { state: true }, busy: { state: true } };

  constructor() {
    super();
    [this.jobs, this.checkpoints, this.busy] = [[], undefined, ''];
    this.poll = new Poll(() => this.#load(), 2000, cause => { this.fault = cause?.message; });
  }

  get mayKeep() {
    return this.me.areas.includes('checkpoints');
  }

  get mayChange() {
    return this.me.areas.includes('members');
  }

  connectedCallback() {
    super.connectedCallback();
    document.title = 'Operate';
    this.poll.start();
  }

  disconnectedCallback() {
    super.disconnectedCallback();
    this.poll.stop();
  }

  async #load() {
    const [now, upgrade, { jobs }, { checkpoints }] = await Promise.all([
      readAllGroups(),
      read('/v1/upgrade'),
      this.mayKeep ? read('/v1/jobs') : { jobs: [] },
      this.mayKeep ? read('/v1/checkpoints').catch(cause => ({ checkpoints: cause.message })) : {},
    ]);
    this.group ??= now.groups.map(group => group.group).sort()[0];
    [this.now, this.upgrade, this.jobs, this.checkpoints] = [now, upgrade, jobs, checkpoints];
  }

  /** Sends a change and tells how it ended. @param {string} what @param {() => Promise<unknown>} change */
  async #change(what, change) {
    this.busy = what;
    try {
      await change();
      tell(what);
    } catch (cause) {
      tell(cause.message, true);
    }

    this.busy = '';
    this.poll.now();
  }

  #post = (path, body = {}, headers = {}) => send(path, { method: 'POST', headers: { 'Content-Type': 'application/json', ...headers }, body: JSON.stringify(body) });

  render() {
    if (!this.now) {
      return this.fault ? head('The console cannot read the cluster', this.fault, 'bad') : head('Reading the cluster …', '');
    }

    return html`${head('Operate', this.mayKeep && this.mayChange ? '' : `To ${[!this.mayKeep && 'see checkpoints', !this.mayChange && 'change groups'].filter(Boolean).join(' or ')}, ${this.me.name} needs a role with the area ${list([!this.mayKeep && 'checkpoints', !this.mayChange && 'members'].filter(Boolean))}.`)}
      ${this.fault ? html`<p class="bad" role="status">${this.fault} The figures are of the last answer.</p>` : nothing}
      ${this.busy ? html`<p class="quiet" role="status"><progress aria-label="The cluster makes the change"></progress> The cluster makes the change …</p>` : nothing}
      ${this.mayKeep ? html`${this.#running()}${this.#kept()}` : nothing}
      <div class="columns">${this.#members()}<div>${this.mayChange ? this.#moves() : nothing}${this.#upgrade()}</div></div>`;
  }

  #running() {
    const running = this.jobs.filter(job => job.state === 'running');
    const failed = this.jobs.filter(job => job.state === 'failed' && Date.now() - Date.parse(job.endedAt) < 3_600_000);
    return running.length + failed.length === 0 ? nothing : html`<section class="part"><header><h2>Jobs</h2></header><div class="panel">
      ${running.map(job => html`<div class="job"><b>${kinds[job.kind] ?? job.kind} ${job.keys ?? job.checkpoint}</b><span class="quiet">${size(job.bytesDone)}${job.bytesTotal ? ` of ${size(job.bytesTotal)}` : ''}</span>
        <progress aria-label=${`${job.kind} ${job.checkpoint ?? ''}`} max=${job.bytesTotal || nothing} value=${job.bytesTotal ? job.bytesDone : nothing}></progress></div>`)}
      ${failed.map(job => html`<div class="job"><b>${kinds[job.kind] ?? job.kind} ${job.keys ?? job.checkpoint}</b><span class="bad">failed at ${clock(Date.parse(job.endedAt))}</span><p class="quiet">${job.error}</p></div>`)}
    </div></section>`;
  }

  #kept() {
    const all = this.checkpoints;
    return html`<section class="part"><header><h2>Checkpoints</h2>
      <button class="first" ?disabled=${typeof all === 'string'} @click=${() => this.#change('A checkpoint is being made', () => this.#post('/v1/checkpoints'))}>Make a checkpoint</button></header>
      <div class="panel">${!all ? html`<p class="empty">Reading the checkpoints …</p>` : typeof all === 'string' ? html`<p class="empty">${all}</p>`
        : all.length === 0 ? html`<p class="empty">There is no checkpoint yet. It holds the data of all services at one moment. Make one before you upgrade or move keys.</p>`
          : html`<table class="narrow"><thead><tr><th scope="col">Name</th><th scope="col">Made</th><th scope="col">Kept by</th><th scope="col" class="number">Size</th><td></td></tr></thead><tbody>${all.map(kept => html`<tr>
            <th scope="row"><b>${kept.checkpoint}</b>${kept.damage ? html` <small class="bad">damaged</small>` : nothing}</th><td class="quiet">${day(kept.createdAt)}</td><td class="quiet">${kept.silo}</td><td class="number quiet">${size(kept.bytes)}</td>
            <td class="buttons"><button class="plain" @click=${() => this.#download(kept)}>Download</button><button class="plain danger" ?disabled=${kept.damage} @click=${() => this.#restore(kept)}>Restore …</button>
              <button class="plain danger" @click=${() => this.#delete(kept)}>Delete …</button></td></tr>`)}</tbody></table>`}</div></section>`;
  }

  async #download(kept) {
    const path = `/v1/checkpoints/${encodeURIComponent(kept.checkpoint)}/content`;
    const link = document.createElement('a');
    link.download = `${kept.checkpoint}.checkpoint`;
    if (!this.me.accessControl) {
      link.href = `..${path}`;
      link.click();
      return;
    }

    // A link cannot carry the key, so the file passes through the page.
    await this.#change(`${kept.checkpoint} is downloaded`, async () => {
      link.href = URL.createObjectURL(await (await send(path)).blob());
      link.click();
      setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
    });
  }

  async #delete(kept) {
    if (await ask({ title: `Delete ${kept.checkpoint}?`, text: `Its file at ${kept.silo} is deleted. Copies that you have downloaded stay.`, verb: 'Delete checkpoint' })) {
      await this.#change(`${kept.checkpoint} is deleted`, () => send(`/v1/checkpoints/${encodeURIComponent(kept.checkpoint)}`, { method: 'DELETE' }));
    }
  }

  async #restore(kept) {
    const slots = new Map(this.now.groups.map(group => [group.group, group.lastSlot]));
    const lost = kept.groups.reduce((sum, group) => sum + Math.max(0, (slots.get(group.group) ?? 0) - group.slot), 0);
    const isSure = await ask({
      title: `Restore ${kept.checkpoint}?`,
      text: `The services go back to their state of ${day(kept.createdAt)}. Calls are served meanwhile.`,
      losses: [`All changes since then are lost: about ${count(lost)} log entries in ${some(kept.groups.length, 'group')}.`, 'The console makes a checkpoint of the present state first, so that you can go back.'],
      word: this.now.composition,
      verb: 'Restore',
    });
    if (isSure) {
      await this.#change(`${kept.checkpoint} is being restored`, async () => {
        await this.#finish(await (await this.#post('/v1/checkpoints')).json());
        await this.#post(`/v1/checkpoints/${encodeURIComponent(kept.checkpoint)}/restore`, {}, { 'Idempotency-Key': newKey() });
      });
    }
  }

  /** Waits for the end of a job. */
  async #finish({ job }) {
    for (;;) {
      const now = await read(`/v1/jobs/${job}`);
      if (now.state === 'done') {
        return;
      }

      if (now.state !== 'running') {
        throw new Error(`Nothing was restored, because the present state could not be saved: ${now.error}`);
      }

      await new Promise(resolve => setTimeout(resolve, 500));
    }
  }

  #members() {
    const names = this.now.groups.map(group => group.group).sort();
    const group = this.now.groups.find(one => one.group === this.group) ?? this.now.groups[0];
    const free = this.now.nodes.filter(node => !group.replicas.some(replica => replica.node === node.node));
    const path = `/v1/groups/${encodeURIComponent(group.group)}`;
    return html`<section class="part"><header><h2>Replicas of a group</h2></header><div class="panel">
      <div class="tools"><select aria-label="Group" @change=${event => { this.group = event.target.value; }}>${names.map(name => html`<option ?selected=${name === group.group}>${name}</option>`)}</select></div>
      <table class="narrow"><thead><tr><th scope="col">Node</th><th scope="col">Role</th><td></td></tr></thead><tbody>${group.replicas.map(replica => html`<tr><th scope="row">${replica.node}</th><td>${mark(replica, true)}</td>
        <td class="buttons">${!this.mayChange ? nothing : html`
          ${replica.state === 'follower' ? html`<button class="plain" @click=${() => this.#change(`${replica.node} leads ${group.group}`, () => this.#post(`${path}/leader`, { node: replica.node }))}>Make leader</button>` : nothing}
          <button class="plain danger" @click=${() => this.#remove(group, replica, path)}>Remove …</button>`}</td></tr>`)}</tbody></table>
      ${this.mayChange && free.length ? html`<form class="tools" @submit=${event => {
        event.preventDefault();
        const node = new FormData(event.target).get('node');
        this.#change(`${node} has a replica of ${group.group}`, () => this.#post(`${path}/replicas`, { node }));
      }}><label class="field"><span>Add a replica on</span><select name="node">${free.map(node => html`<option>${node.node}</option>`)}</select></label><button ?disabled=${this.busy}>Add</button></form>` : nothing}
    </div></section>`;
  }

  async #remove(group, replica, path) {
    const left = group.replicas.length - 1;
    if (await ask({
      title: `Remove the replica of ${group.group} on ${replica.node}?`,
      text: `${group.group} then has ${some(left, 'replica')}, and serves while ${count(Math.floor((left - 1) / 2))} of them ${left > 4 ? 'are' : 'is'} down. Add one on another node first, if it should stay as safe as now.`,
      verb: 'Remove replica',
    })) {
      await this.#change(`${replica.node} has no replica of ${group.group} any more`, () => send(`${path}/replicas/${replica.replica}`, { method: 'DELETE' }));
    }
  }

  #moves() {
    const names = this.now.groups.map(group => group.group).sort();
    return names.length < 2 ? nothing : html`<section class="part"><header><h2>Move keys</h2></header><form class="panel form-panel" @submit=${event => {
      event.preventDefault();
      const { of, into, from, to } = Object.fromEntries(new FormData(event.target));
      this.#change(`Keys of ${of} are being moved`, () => this.#post(`/v1/groups/${encodeURIComponent(of)}/moves`, { into, ...from && { from }, ...to && { to } }));
    }}>
      <div class="pair"><label class="field"><span>Keys of</span><select name="of">${names.map(name => html`<option>${name}</option>`)}</select></label>
        <label class="field"><span>Into</span><select name="into">${names.toReversed().map(name => html`<option>${name}</option>`)}</select></label></div>
      <div class="pair"><label class="field"><span>From key</span><input name="from" placeholder="the first" autocomplete="off"></label><label class="field"><span>Before key</span><input name="to" placeholder="the end" autocomplete="off"></label></div>
      <div class="actions"><button ?disabled=${this.busy}>Move</button></div>
      <p class="quiet">Both groups serve meanwhile. Calls on keys that are just being moved wait for some milliseconds.</p></form></section>`;
  }

  #upgrade() {
    const { upgrade } = this;
    const programs = [...new Set(upgrade.silos.map(silo => silo.program))];
    return html`<section class="part"><header><h2>Upgrade</h2></header><div class="panel form-panel">
      <p>${programs.length === 1 ? `All servers run version ${programs[0]}.` : `The servers run the versions ${list(programs)}.`}</p>
      ${upgrade.isFinished ? html`<p class="quiet">No upgrade is under way.</p>` : html`
        <p>The cluster still works as the older version does, so you can go back. New operations are not available yet.${upgrade.finishesInSeconds ? ` It finishes by itself in ${count(Math.ceil(upgrade.finishesInSeconds / 3600))} h.` : ''}</p>
        ${upgrade.obstacles.length ? html`<ul class="losses">${upgrade.obstacles.map(obstacle => html`<li>${obstacle}</li>`)}</ul>` : nothing}
        ${this.mayChange ? html`<div class="actions"><button ?disabled=${upgrade.obstacles.length > 0} @click=${() => this.#finishUpgrade()}>Finish upgrade …</button></div>` : nothing}`}
    </div></section>`;
  }

  async #finishUpgrade() {
    if (await ask({
      title: 'Finish the upgrade?',
      text: 'New operations become available.',
      losses: ['The servers cannot run the older version any more. The only way back is a checkpoint, restored into a new cluster.'],
      word: this.now.composition,
      verb: 'Finish upgrade',
    })) {
      await this.#change('The upgrade is finished', () => this.#post('/v1/upgrade/finish'));
    }
  }
}

customElements.define('csmr-operate', Operate);
