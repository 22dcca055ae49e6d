// One lock: its holders, and the clients that wait for it.
import { html, nothing } from './lit.js';
import { read } from './api.js';
import { showName } from './json.js';
import { look } from './lists.js';
import { Part, count, listSome, moment, some } from './parts.js';
import { ask, tell } from './question.js';

/** The end of a lease in words. @param {{ expiresAtMs?: unknown }} holder */
export const describeLease = ({ expiresAtMs }) => expiresAtMs ? `ends at ${moment(Number(expiresAtMs))}` : 'until it is released';

const nameOf = ({ owner }) => showName(owner ?? 'no name');

class Lock extends Part {
  static properties = { item: { attribute: false }, exposed: { attribute: false }, now: { state: true }, fault: { state: true } };

  #reads = 0;

  connectedCallback() {
    super.connectedCallback();
    this.refresh();
  }

  /** Reads the claims, and asks the gateways for the calls that wait. @returns {Promise<any[] | undefined>} the holders; undefined if they cannot be read */
  async refresh() {
    const [{ group, key }, number] = [this.item, ++this.#reads];
    try {
      const [calls, { result: claims }] = await Promise.all([
        read(`/v1/groups/${encodeURIComponent(group)}/waiters?key=${encodeURIComponent(key)}`), look(group, 'claims', { key })]);
      const holders = claims.filter(claim => claim.isHeld);
      if (number === this.#reads) {
        [this.now, this.fault] = [{ calls, holders, claimed: claims.filter(claim => !claim.isHeld) }, undefined];
      }

      return holders;
    } catch (cause) {
      this.fault = cause.message;
    }
  }

  render() {
    const { item, now } = this;
    const holders = now?.holders ?? [];
    const state = holders.length === 1 ? `, held by ${nameOf(holders[0])}, ${describeLease(holders[0])}` : now && !holders.length ? ', free' : '';
    const release = holder => this.exposed.find('release')
      ? html`<button class="plain danger" aria-label="Release … for ${nameOf(holder)}" @click=${() => this.#release(holder)}>Release …</button>` : nothing;
    const row = (client, text, button = nothing) => html`<li><span class="code">${nameOf(client)}</span> <span class="quiet">${text}</span> ${button}</li>`;
    const waiting = now ? now.calls.count + now.claimed.length : 0;
    return html`<h2 class="code">${showName(item.key)}</h2>
      <p class="quiet">In ${item.at ?? item.group}${state}</p>
      ${this.fault ? html`<p class="bad" role="alert">${this.fault}</p>` : nothing}
      ${holders.length > 1 ? html`<h2>${count(holders.length)} clients hold it</h2>
        <ol class="waiters" data-rows>${holders.map(holder => row(holder, describeLease(holder), release(holder)))}</ol>` : nothing}
      ${now ? html`<h2>${waiting ? `${some(waiting, 'client')} ${waiting === 1 ? 'waits' : 'wait'}` : 'No client waits'}</h2>` : nothing}
      ${waiting ? html`<ol class="waiters">${now.claimed.map(claim => row(claim, 'has a claim'))}
        ${now.calls.waiters.map(waiter => row(waiter, `for ${count(waiter.waitedMs / 1000)} s`))}</ol>` : nothing}
      ${holders.length === 1 ? html`<div class="actions">${release(holders[0])}</div>` : nothing}`;
  }

  async #release({ owner, token }) {
    const [{ item }, name, holder] = [this, showName(this.item.key), owner ? showName(owner) : 'Its holder'];
    const others = this.now.holders.length > 1 ? ' The other holders keep the lock.' : '';
    if (!await ask({
      title: `Release ${name}${others ? ` for ${holder}` : ''}?`,
      text: `${holder} may still be at work, and does not notice at once. Writes with its old token are refused where the token is checked.${others}`,
      verb: 'Release lock',
    })) {
      return;
    }

    try {
      const { result } = await this.exposed.call('release', { key: item.key, owner: owner ?? undefined, token });
      const holders = await this.refresh();
      const rest = holders?.length ? ` It is held by ${listSome(holders.map(nameOf))}.` : '';
      tell(!result ? `Nothing was changed: ${name} is not as you saw it any more.${rest}`
        : holders?.length === 0 ? `${name} is free` : `${holder} does not hold ${name} any more.${rest}`, !result);
      if (holders) {
        this.dispatchEvent(new CustomEvent('csmr-changed', { bubbles: true, detail: { item, now: holders[0], isClosed: !holders.length } }));
      }
    } catch (cause) {
      tell(cause.message, true);
    }
  }
}

customElements.define('csmr-lock', Lock);
