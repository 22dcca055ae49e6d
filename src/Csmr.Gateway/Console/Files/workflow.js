// One instance of a workflow: its failure, its history as a timeline, and what an operator can do.
import { html, nothing } from './lit.js';
import { makeAddress } from './address.js';
import { read } from './api.js';
import { showName, visible } from './json.js';
import { Part, facts, head, moment, setTitle, some } from './parts.js';
import { ask, tell } from './question.js';

export const route = '/v1/cluster/workflows';

const [eventsOfPage, briefMax, textMax] = [500, 160, 64 * 1024];

/** @param {{ name: string, version?: string }} one */
export const nameWorkflow = ({ name, version }) => showName(version ? `${name} version ${version}` : name);

/** @param {string} status */
export const showStatus = status => html`<span class=${{ failed: 'bad', suspended: 'warn' }[status] ?? ''}>${status}</span>`;

const cut = (text, max) => visible(text.length <= max ? text : `${text.slice(0, max)} …`);

const link = key => html`<a class="code" href=${makeAddress(['workflows', key])}>${showName(key)}</a>`;

const showData = text => text === undefined ? undefined : text.length <= briefMax ? html`<div class="code quiet">${visible(text)}</div>`
  : html`<details><summary class="code quiet">${cut(text, briefMax)}</summary><pre tabindex="0">${cut(text, textMax)}</pre></details>`;

const showFailure = ({ errorType = '', errorMessage = '', stackTrace, innerFailure }) => html`
  <div><span class="code bad">${cut(errorType, briefMax)}</span> ${cut(errorMessage, textMax)}</div>
  ${stackTrace ? html`<details><summary>Stack trace</summary><pre tabindex="0">${cut(stackTrace, textMax)}</pre></details>` : nothing}
  ${innerFailure ? html`<small class="quiet">caused by</small>${showFailure(innerFailure)}` : nothing}`;

const describeState = ({ state, nextAtMs }) =>
  state === 'paused' ? `It pauses until ${moment(nextAtMs)}` : state === 'ready' ? 'It waits for a worker' : 'It is running';

/** A turn or a task without a result. @param {any} work @param {boolean} [namesInstance] */
export const showOpenWork = (work, namesInstance) => html`<li>
  <span><span class="code">${nameWorkflow(work)}</span> <small class="quiet">${work.kind}</small>
    ${namesInstance ? html` of ${link(work.instance)}` : nothing}</span>
  <span>${describeState(work)}. It was offered at ${moment(work.sinceMs)}, and has had ${some(work.takes, 'take')}.
    ${work.reason ? html`<span class="warn">${work.failedTakes} without a result:</span> ${visible(work.reason)}` : nothing}</span></li>`;

/** The sentence of an event. A result has only the number of its task. @param {any} step @param {Map<number, string>} names */
function describe({ type, id, name, instance, dueMs, status }, names) {
  const named = html`<b>${showName(name ?? names.get(id) ?? `Step ${id}`)}</b>`;
  switch (type) {
    case 'started': return html`${named} is started`;
    case 'task-scheduled': return html`${named} is called`;
    case 'task-completed': return html`${named} has answered`;
    case 'task-failed': return html`${named} has failed`;
    case 'child-started': return html`${named} is started as ${link(instance)}`;
    case 'child-completed': return html`${named} has completed as ${link(instance)}`;
    case 'child-failed': return html`${named} has failed as ${link(instance)}`;
    case 'timer-created': return `A timer is set for ${moment(dueMs)}`;
    case 'timer-fired': return 'A timer has fired';
    case 'event-raised': return html`The event ${named} has arrived`;
    case 'event-sent': return html`The event ${named} is sent to ${link(instance)}`;
    case 'ended': return html`It has ended as ${showStatus(status)}`;
    default: return `It is ${type}`;
  }
}

function showTimeline(events) {
  const names = new Map(events.filter(one => ['task-scheduled', 'child-started'].includes(one.type)).map(one => [one.id, one.name]));
  return html`<ol class="panel timeline">${events.filter(one => one.type !== 'turn').map(step => html`
    <li class=${step.failure && !step.undone ? 'failed' : ''}><time>${step.atMs ? moment(step.atMs) : ''}</time>
      <div><div>${describe(step, names)}${step.undone ? html` <small class="quiet">rewound</small>` : nothing}</div>
        ${showData(step.data)}
        ${step.failure && (step.type !== 'ended' || step.undone) ? showFailure(step.failure) : nothing}</div></li>`)}</ol>`;
}

/** Each read is in the audit log, so the instance is read only if the address changes, and after a click. */
class Workflow extends Part {
  static properties = { key: {}, from: {}, page: { state: true }, fault: { state: true }, isBusy: { state: true } };

  #loads = 0;

  willUpdate(changed) {
    if (changed.has('key') || changed.has('from')) {
      [this.page, this.fault] = [undefined, undefined];
      this.#load();
    }
  }

  async #load() {
    const load = ++this.#loads;
    const query = new URLSearchParams({ key: this.key, from: this.from ?? 0, limit: eventsOfPage });
    const [page, fault] = await read(`${route}/instance?${query}`).then(one => [one], cause => [undefined, cause.message]);
    if (load === this.#loads) {
      [this.page, this.fault] = [page, fault];
    }
  }

  render() {
    setTitle(`${showName(this.key)} · workflows`);
    const back = html`<a class="back" href="#/workflows">All workflows</a>`;
    const refresh = html`<button @click=${() => this.#load()}>Refresh</button>`;
    if (!this.page) {
      const note = visible(this.fault ?? 'Reading the workflow …');
      return html`${back}${head(showName(this.key), note, '', this.fault ? refresh : nothing)}`;
    }

    const { instance, events, next, work } = this.page;
    const isAlive = ['pending', 'running', 'suspended'].includes(instance.status);
    const text = html`${nameWorkflow(instance)}, ${showStatus(instance.status)}`;
    return html`
      ${back}${head(showName(instance.key), text, '', html`${refresh}${this.#actions(instance.status, isAlive)}`)}
      ${instance.failure ? html`<section class="panel failure" aria-label="Failure">${showFailure(instance.failure)}</section>` : nothing}
      ${work ? html`<ul class="panel troubled ready" aria-label="Open work">${work.map(one => showOpenWork(one))}</ul>` : nothing}
      <div class="two">
        <section><h2>History</h2>
          ${events.length ? showTimeline(events) : html`<p class="panel empty">No worker has run a step of it yet.</p>`}
          <div class="pages">
            ${this.from ? html`<a class="button" href=${makeAddress(['workflows', this.key])}>First</a>` : nothing}
            ${next ? html`<a class="button" href=${makeAddress(['workflows', this.key], { from: next })}>Next</a>` : nothing}
          </div>
        </section>
        <div><section><h2>Details</h2>${this.#facts(instance)}</section>${isAlive ? this.#eventForm() : nothing}</div>
      </div>`;
  }

  #facts({ createdAtMs, updatedAtMs, startAtMs, parent, tags = {}, input, customStatus, output }) {
    return html`<div class="panel form-panel">${facts({
      Started: moment(createdAtMs),
      Begins: startAtMs && moment(startAtMs),
      Changed: moment(updatedAtMs),
      Parent: parent && link(parent),
      Tags: cut(Object.entries(tags).map(pair => pair.join(': ')).join(', '), textMax),
      Input: showData(input),
      'Custom status': showData(customStatus),
      Output: showData(output),
    })}</div>`;
  }

  #actions(status, isAlive) {
    const button = (text, act) => html`<button ?disabled=${this.isBusy} @click=${act}>${text}</button>`;
    const pause = status === 'suspended' ? button('Resume', () => this.#change('resume', {}, 'The workflow goes on'))
      : button('Suspend', () => this.#change('suspend', {}, 'The workflow is suspended'));
    const rewind = status === 'failed' ? button('Rewind', () => this.#rewind()) : nothing;
    return isAlive ? html`${pause}${button('Terminate', () => this.#terminate())}` : html`${rewind}${button('Purge', () => this.#purge())}`;
  }

  #eventForm() {
    return html`<section><h2>Raise an event</h2><form class="panel form-panel" @submit=${event => this.#raise(event)}>
      <label class="field"><span>Name</span><input name="name" required autocomplete="off" spellcheck="false"></label>
      <label class="field"><span>Data as JSON, if it has any</span><textarea name="data" spellcheck="false"></textarea></label>
      <div class="actions"><button class="first" ?disabled=${this.isBusy}>Raise</button></div>
    </form></section>`;
  }

  async #raise(event) {
    event.preventDefault();
    const form = event.target;
    const { name, data } = Object.fromEntries(new FormData(form));
    if (await this.#change('raise', { name, data: data.trim() || undefined }, 'The event is raised')) {
      form.reset();
    }
  }

  async #terminate() {
    const picked = await ask({
      title: `Terminate ${this.key}?`,
      text: 'It ends at once, and runs no further step, also none that would undo its work. Running activities go on.',
      choice: { options: [{ name: 'Its children too', note: '' }], picked: [], findFault: () => undefined },
      verb: 'Terminate',
    });
    if (picked) {
      await this.#change('terminate', { recursive: picked.length > 0 }, 'The workflow is terminated');
    }
  }

  async #rewind() {
    const text = 'It retries the steps that have failed, and goes on. Steps that are done stay done. Repair the cause first.';
    if (await ask({ title: `Rewind ${this.key}?`, text, verb: 'Rewind' })) {
      await this.#change('rewind', {}, 'The workflow goes on');
    }
  }

  async #purge() {
    if (await ask({ title: `Purge ${this.key}?`, text: 'This deletes the instance and its history. Its children stay.', verb: 'Purge' })) {
      await this.#change('purge', {}, 'The workflow is purged');
    }
  }

  /** Returns whether the gateway has served the request. */
  async #change(verb, members, notice) {
    const body = JSON.stringify({ key: this.key, ...members });
    this.isBusy = true;
    try {
      const { changed } = await read(`${route}/${verb}`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body });
      tell(changed ? notice : 'Nothing was changed, because the workflow has another status by now', !changed);
    } catch (cause) {
      tell(cause.message, true);
      return false;
    } finally {
      this.isBusy = false;
    }

    if (verb === 'purge') {
      location.hash = '#/workflows';
    } else {
      await this.#load();
    }

    return true;
  }
}

customElements.define('csmr-workflow', Workflow);
