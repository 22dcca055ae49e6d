// What operators do: checkpoints, members of groups, the balancer, moves of keys, the end of an upgrade. This file has the page; each task has its own.
import { html, nothing } from './lit.js';
import { Poll, gatewayTime, isGone, read, readAllGroups, send } from './api.js';
import { showBalance } from './balance.js';
import { showCheckpoints } from './checkpoints.js';
import { follow, listJobs } from './jobs.js';
import { showMembers } from './members.js';
import { showMoves } from './moves.js';
import { Part, head, list, moment, setTitle } from './parts.js';
import { tell } from './question.js';
import { showUpgrade } from './upgrade.js';

class Operate extends Part {
  static properties = {
    me: { attribute: false }, now: { state: true }, group: { state: true }, home: { state: true }, fault: { state: true }, busy: { state: true },
  };

  constructor() {
    super();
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
    setTitle('Operate');
    this.poll.start();
  }

  disconnectedCallback() {
    super.disconnectedCallback();
    this.poll.stop();
  }

  async #load() {
    const [now, composition, upgrade, balance, moves, { jobs }, { checkpoints, unreachable }] = await Promise.all([
      readAllGroups(),
      this.composition ?? read('/v1/composition'),
      read('/v1/upgrade'),
      read('/v1/cluster/balance').catch(cause => cause.message),
      read('/v1/moves'),
      this.mayKeep ? read('/v1/jobs') : { jobs: [] },
      this.mayKeep ? read('/v1/checkpoints').catch(cause => ({ checkpoints: cause.message })) : {},
    ]);
    this.group ??= now.groups.map(group => group.group).sort()[0];
    Object.assign(this, { now, composition, upgrade, balance, moves, jobs, checkpoints, unreachable, readAt: Date.now() });
  }

  /** Sends a change and tells how it ended. @param {string} done the notice after a success; empty for none @param {() => Promise<unknown>} change */
  async change(done, change) {
    this.busy = true;
    try {
      await change();
      if (done) {
        tell(done);
      }
    } catch (cause) {
      tell(isGone(cause) ? `${cause.message} The change may have been made: look before you repeat it.` : cause.message, true);
    }

    this.busy = false;
    this.poll.now();
  }

  /** Sends a request with a body. @param {string} path */
  post(path, body = {}, headers = {}) {
    return send(path, { method: 'POST', headers: { 'Content-Type': 'application/json', ...headers }, body: JSON.stringify(body) });
  }

  /** Begins a job, and tells its end. @param {string} path */
  begin(path, body = {}, headers = {}) {
    return this.change('', async () => {
      follow(await (await this.post(path, body, headers)).json()).then(() => this.isConnected && this.poll.now());
    });
  }

  render() {
    if (!this.now) {
      return this.fault ? head('The console cannot read the cluster', this.fault, 'bad') : head('Reading the cluster …', '');
    }

    const lacking = [!this.mayKeep && ['see checkpoints', 'checkpoints'], !this.mayChange && ['change groups', 'members']].filter(Boolean);
    const hint = `To ${lacking.map(([task]) => task).join(' or ')}, ${this.me.name} needs a role with the area ${list(lacking.map(([, area]) => area))}.`;
    return html`${head('Operate', lacking.length ? hint : '')}
      ${this.fault ? html`<p class="bad" role="status">${this.fault} You see the figures of ${moment(this.readAt)}.</p>` : nothing}
      ${this.busy ? html`<p class="quiet" role="status"><progress aria-label="The cluster makes the change"></progress> The cluster makes the change …</p>` : nothing}
      <div class=${this.fault ? 'stale' : ''}>
        ${this.mayKeep ? html`${showCheckpoints(this)}${listJobs(this.jobs, gatewayTime())}` : nothing}
        <div class="columns">${showMembers(this)}<div>${showMoves(this)}${showUpgrade(this)}</div></div>
        ${showBalance(this)}
      </div>`;
  }
}

customElements.define('csmr-operate', Operate);
