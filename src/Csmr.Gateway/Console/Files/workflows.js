// The page Workflows. Its address is #/workflows?status=failed for a list, and #/workflows/id for an instance.
import { html, nothing } from './lit.js';
import { makeAddress } from './address.js';
import { read } from './api.js';
import { showName } from './json.js';
import { Part, count, distance, head, moment, setTitle, some } from './parts.js';
import { nameWorkflow, route, showOpenWork, showStatus } from './workflow.js';

const instancesOfPage = 50;

const advice = {
  workflow: 'Start a worker for this workflow.',
  activity: 'Start a worker for this activity.',
  operation: 'It needs a worker or a gateway with --workflow-port, and groups that serve.',
};

/** The headline; empty if all workflows are well. @param {any} [trouble] from /v1/servers */
export function nameWorkflowTrouble({ failed, untaken, stuck, work = [] } = {}) {
  const names = new Set(work.map(one => one.name));
  const owner = names.size === 1 && work[0].name.length <= 40 ? showName(work[0].name) : 'workflows';
  return [
    failed && `${some(failed, 'workflow')} ${failed === 1 ? 'has' : 'have'} failed`,
    stuck && `${some(stuck.count, 'step')} of workflows ${stuck.count === 1 ? 'is' : 'are'} stuck`,
    untaken && `${some(untaken, 'step')} of ${owner} ${untaken === 1 ? 'has' : 'have'} no worker`,
  ].filter(Boolean).join(', and ');
}

const showWork = (work, text) => html`<li>
  <span><span class="code">${nameWorkflow(work)}</span> <small class="quiet">${work.kind}</small></span>
  <span>${some(work.count, 'step')} ${work.count === 1 ? 'waits' : 'wait'} for a worker, the first since ${moment(work.sinceMs)}.
    ${text}</span></li>`;

/** The part of the overview. @param {any} [trouble] from /v1/servers */
export const showWorkflowTrouble = trouble => !trouble ? nothing : html`
  <ul class="panel troubled" aria-label="Workflows that need attention">
    ${trouble.failed ? html`<li><a href=${makeAddress(['workflows'], { status: 'failed' })}>${some(trouble.failed, 'failed workflow')}</a>
      <span>Read the failures. Then rewind the instances, or purge them.</span></li>` : nothing}
    ${trouble.stuck ? html`<li><a href="#/workflows">${some(trouble.stuck.count, 'stuck step')}</a>
      <span>Workers take ${[...new Set(trouble.stuck.oldest.map(nameWorkflow))].join(', ')} again and again, without a result.</span>
    </li>` : nothing}
    ${trouble.work.map(work => showWork(work, advice[work.kind]))}
  </ul>`;

/** Each read is in the audit log, so the list is read only if the address changes, and after a click. */
class Workflows extends Part {
  static properties = { query: { attribute: false }, page: { state: true }, fault: { state: true } };

  #loads = 0;

  willUpdate(changed) {
    if (changed.has('query')) {
      this.#load();
    }
  }

  get #filter() {
    return { status: this.query.get('status'), prefix: this.query.get('prefix') };
  }

  async #load() {
    const load = ++this.#loads;
    const given = Object.entries({ ...this.#filter, from: this.query.get('from'), limit: instancesOfPage }).filter(([, value]) => value);
    const [page, fault] = await read(`${route}?${new URLSearchParams(given)}`).then(one => [one], cause => [undefined, cause.message]);
    if (load === this.#loads) {
      [this.page, this.fault] = [page, fault];
    }
  }

  render() {
    setTitle('Workflows');
    const refresh = html`<button @click=${() => this.#load()}>Refresh</button>`;
    if (!this.page) {
      return this.fault ? head('The console cannot read the workflows', this.fault, 'bad', refresh) : head('Reading the workflows …', '');
    }

    const { counts, ready, stuck, instances, next } = this.page;
    const all = Object.values(counts).reduce((sum, one) => sum + one, 0);
    return html`
      <div class="titled">${head('Workflows', '', '', refresh)}</div>
      <nav class="tabs" aria-label="Statuses">${this.#tab(null, all)}${Object.entries(counts).map(pair => this.#tab(...pair))}</nav>
      ${stuck ? html`<ul class="panel troubled ready" aria-label="Stuck work">${stuck.oldest.map(work => showOpenWork(work, true))}</ul>`
        : nothing}
      ${ready.length ? html`<ul class="panel troubled ready" aria-label="Ready work">${ready.map(work => showWork(work))}</ul>` : nothing}
      <div class="panel">
        <div class="tools"><form role="search" @submit=${event => this.#find(event)}>
          <input name="prefix" type="search" aria-label="The beginning of an id" placeholder="The beginning of an id"
            .value=${this.#filter.prefix ?? ''}><button>Find</button></form></div>
        ${instances.length ? this.#table(instances) : html`<p class="empty">${all ? 'No instance fits.' : 'There is no instance.'}</p>`}
      </div>
      <div class="pages">
        ${this.query.get('from') ? html`<a class="button" href=${makeAddress(['workflows'], this.#filter)}>First</a>` : nothing}
        ${next ? html`<a class="button" href=${makeAddress(['workflows'], { ...this.#filter, from: next })}>Next</a>` : nothing}
      </div>`;
  }

  #tab(status, number) {
    const isChosen = status === this.#filter.status;
    return !number && status && !isChosen && !['running', 'failed'].includes(status) ? nothing : html`
      <a href=${makeAddress(['workflows'], { ...this.#filter, status })} aria-current=${isChosen ? 'page' : nothing}
        >${status ?? 'all'} <span class=${status === 'failed' && number ? 'bad' : 'quiet'}>${count(number)}</span></a>`;
  }

  #table(instances) {
    return html`<table class="instances narrow">
      <thead><tr><th>Id</th><th>Status</th><th>Workflow</th><th>Started</th><th class="wide">Changed</th></tr></thead>
      <tbody data-rows>${instances.map(one => html`<tr>
        <th scope="row"><a class="code" href=${makeAddress(['workflows', one.key])}>${showName(one.key)}</a></th>
        <td>${showStatus(one.status)}</td><td>${nameWorkflow(one)}</td>
        <td class="quiet">${moment(one.createdAtMs)}</td><td class="quiet wide">${distance(one.updatedAtMs)}</td></tr>`)}</tbody>
    </table>`;
  }

  #find(event) {
    event.preventDefault();
    location.hash = makeAddress(['workflows'], { ...this.#filter, prefix: new FormData(event.target).get('prefix') });
  }
}

customElements.define('csmr-workflows', Workflows);

/** The whole page. @param {any} me the document of /v1/me @param {{ parts: string[], query: URLSearchParams }} address */
export const showWorkflows = (me, { parts: [key], query }) =>
  !me.areas.includes('workflows') ? head('Workflows', `${me.name} may not see workflows. A role with the area workflows allows it.`)
    : key === undefined ? html`<csmr-workflows .query=${query}></csmr-workflows>`
      : html`<csmr-workflow .key=${key} .from=${query.get('from')}></csmr-workflow>`;
