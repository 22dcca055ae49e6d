// The part of the overview about the messages of entities that have failed.
import { html, nothing } from './lit.js';
import { read } from './api.js';
import { showName, visible } from './json.js';
import { Part, listSome, moment, some } from './parts.js';
import { ask, tell } from './question.js';

const route = '/v1/cluster/messages';
const messagesOfPage = 5;

/** The headline; empty if all messages are well. @param {{ dead: number, lateGroups: string[] }} [messages] from /v1/servers */
export function nameMessageTrouble({ dead, lateGroups = [] } = {}) {
  return dead ? `${some(dead, 'message')} ${dead === 1 ? 'is' : 'are'} dead`
    : lateGroups.length ? `${listSome(lateGroups)} ${lateGroups.length === 1 ? 'has' : 'have'} late messages` : '';
}

/** Each read is in the audit log, so the list is read only if the headline changes, and after a click. */
class Messages extends Part {
  static properties = { headline: {}, page: { state: true }, after: { state: true }, failure: { state: true } };

  willUpdate(changed) {
    if (changed.has('headline') || changed.has('after')) {
      this.#load();
    }
  }

  render() {
    const { groups = [], failed = [], next } = this.page ?? {};
    return html`<section class="messages" aria-label="Failed messages">
      <ul class="panel">
        ${this.failure ? html`<li class="warn">${this.failure}</li>` : nothing}
        ${groups.filter(one => one.problem || one.waiting).map(({ group, problem, waiting }) =>
          html`<li class=${problem ? 'warn' : ''}>${group}: ${problem ?? some(waiting, 'waiting message')}</li>`)}
        ${failed.map(message => this.#show(message))}
        ${this.page && !failed.length ? html`<li class="quiet">No ${this.after ? 'further ' : ''}message has failed.</li>` : nothing}
      </ul>
      <div class="pages"><button @click=${() => this.#load()}>Refresh</button>
        ${this.after ? html`<button @click=${() => { this.after = ''; }}>First</button>` : nothing}
        ${next ? html`<button @click=${() => { this.after = next; }}>Next</button>` : nothing}</div>
    </section>`;
  }

  #show(message) {
    const { service, key, toMachine, toKey, method, body, sentAtMs, attempts, reason, dead } = message;
    return html`<li>
      <div>
        <div>${service} <b class="code">${showName(key)}</b> to ${toMachine} <b class="code">${showName(toKey)}</b></div>
        <div class="code quiet">${method ?? ''} ${visible(body)}</div>
        <div class="warn">${visible(reason)}</div>
        <small class="quiet">Sent ${moment(sentAtMs)}. ${dead ? 'Dead' : 'Waits for a retry'} after ${some(attempts, 'attempt')}.</small>
      </div>
      ${dead ? html`<div class="actions">
        <button @click=${() => this.#end('resend', message, 'The message is sent again')}>Send again</button>
        <button class="danger" @click=${() => this.#drop(message)}>Drop</button></div>` : nothing}
    </li>`;
  }

  async #load() {
    try {
      this.page = await read(`${route}?limit=${messagesOfPage}${this.after ? `&after=${this.after}` : ''}`);
      this.failure = '';
    } catch (cause) {
      this.failure = cause.message;
    }
  }

  async #drop(message) {
    const text = `${message.toMachine} ${message.toKey} will never get it.`;
    if (await ask({ title: `Drop the message of ${message.key}?`, text, verb: 'Drop' })) {
      await this.#end('drop', message, 'The message is dropped');
    }
  }

  async #end(verb, { service, key, number }, notice) {
    const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ service, key, number }) };
    try {
      const { count } = await read(`${route}/${verb}`, request);
      tell(count ? notice : 'The message is not dead any more');
    } catch (cause) {
      tell(cause.message, true);
    }

    await this.#load();
  }
}

customElements.define('csmr-messages', Messages);

/** @param {any} messages from /v1/servers @param {any} me the document of /v1/me */
export const showMessages = (messages, me) => !messages ? nothing
  : me.areas.includes('*') ? html`<csmr-messages headline=${nameMessageTrouble(messages)}></csmr-messages>`
    : html`<p class="messages quiet">Only a role with all areas of administration can see the messages.</p>`;
