// One lock: its holders, and the clients that wait for it.
import { html, nothing } from './lit.js';
import { read } from './api.js';
import { showName } from './json.js';
import { readItem } from './lists.js';
import { Part, count, facts, listSome, moment, some } from './parts.js';
import { ask, tell } from './question.js';

/** The end of a lease in words. @param {{ expiresAtMs?: unknown }} holder */
export const describeLease = ({ expiresAtMs }) => expiresAtMs ? `ends at ${moment(Number(expiresAtMs))}` : 'until it is released';

const nameOf = ({ owner }) => showName(owner ?? 'no name');

class Lock extends Part {
  static properties = { item: { attribute: false }, view: { attribute: false }, now: { state: true }, fault: { state: true } };

  #reads = 0;

  connectedCallback() {
    super.connectedCallback();
    this.refresh();
  }

  get exposed() {
    return this.view.exposed;
  }

  /** Without the operation 'claims', the page shows the oldest holder. */
  async #readClaims() {
    const [{ reader }, { group, key }] = [this.view, this.item];
    const claims = reader.can('claims') && await reader.search('claims', { key }, answer => answer.result.length > 0, group);
    if (claims) {
      return claims;
    }

    const holder = await readItem(reader, key);
    return { result: holder ? [{ ...holder, isHeld: true }] : [], group: holder?.group };
  }

  /** Reads the claims, and asks the gateways for the calls that wait. @returns {Promise<any[] | undefined>} the holders; undefined if they cannot be read */
  async refresh() {
    const [{ key }, number] = [this.item, ++this.#reads];
    try {
      const { result: claims, group } = await this.#readClaims();
      const calls = !this.view.reader.readsGroups ? undefined
        : group ? await read(`/v1/groups/${encodeURIComponent(group)}/waiters?key=${encodeURIComponent(key)}`) : { count: 0, waiters: [] };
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
    const only = holders.length === 1 && holders[0];
    const release = holder => this.exposed.find('release')
      ? html`<button class="plain danger" aria-label="Release … for ${nameOf(holder)}" @click=${() => this.#release(holder)}>Release …</button>` : nothing;
    const row = (client, text, button = nothing) => html`<li><span class="code">${nameOf(client)}</span> <span class="quiet">${text}</span> ${button}</li>`;
    const waiting = now ? (now.calls?.count ?? 0) + now.claimed.length : 0;
    return html`<h2 class="name">${showName(item.key)}</h2>
      ${facts({
        State: now && !holders.length && 'free',
        'Held by': only && nameOf(only),
        Lease: only && describeLease(only),
        Token: only && String(only.token),
        Group: this.view.reader.placeOf(item),
      })}
      ${this.fault ? html`<p class="bad" role="alert">${this.fault}</p>` : nothing}
      ${holders.length > 1 ? html`<h3>${count(holders.length)} clients hold it</h3>
        <ol class="waiters" data-rows>${holders.map(holder => row(holder, describeLease(holder), release(holder)))}</ol>` : nothing}
      ${now?.calls || waiting ? html`<h3>${waiting ? `${some(waiting, 'client')} ${waiting === 1 ? 'waits' : 'wait'}` : 'No client waits'}</h3>` : nothing}
      ${waiting ? html`<ol class="waiters">${now.claimed.map(claim => row(claim, 'has a claim'))}
        ${now.calls?.waiters.map(waiter => row(waiter, `for ${count(waiter.waitedMs / 1000)} s`))}</ol>` : nothing}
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
