// The data of the services: keys, locks, queues, logs and registrations. It is read from the groups themselves, so services that are not exposed are shown too.
// This file has the page with the choice of a service.
import { html, live, nothing, repeat } from './lit.js';
import { read } from './api.js';
import { Exposed } from './exposed.js';
import { showName } from './json.js';
import { Part, head } from './parts.js';
import './entries.js';
import './queues.js';

const tabsMax = 12;

const addressOf = name => `#/data/${encodeURIComponent(name)}`;

class Data extends Part {
  static properties = { me: { attribute: false }, path: {}, services: { state: true }, fault: { state: true } };

  async connectedCallback() {
    super.connectedCallback();
    try {
      const [{ services }, { operations }] = await Promise.all([read('/v1/composition'), read('/v1/operations')]);
      [this.operations, this.services] = [operations, services];
    } catch (cause) {
      this.fault = cause.message;
    }
  }

  render() {
    if (!this.services) {
      return head(this.fault ? 'The console cannot read the services' : 'Reading the services …', this.fault ?? '', this.fault ? 'bad' : '');
    }

    const service = this.path ? this.services.find(one => one.name === this.path) : this.services[0];
    document.title = service ? `${service.name} · data` : 'Data';

    // Each service gets a new element, so nothing of another service stays on the screen.
    return html`${head('Data', '')}${this.services.length > tabsMax ? this.#menu(service) : this.#tabs(service)}
      ${service ? repeat([service], one => one.name, one => this.#content(one))
        : html`<p class="bad" role="alert">There is no service “${showName(this.path)}”. Choose one above.</p>`}`;
  }

  #menu(service) {
    return html`<div class="tabs"><select aria-label="Service" @change=${event => { location.hash = addressOf(event.target.value); }}>
      <option disabled hidden .selected=${live(!service)}>Choose a service</option>
      ${this.services.map(one => html`<option value=${one.name} .selected=${live(one === service)}>${one.name} (${one.machine})</option>`)}</select></div>`;
  }

  #tabs(service) {
    return html`<nav class="tabs" aria-label="Services">${this.services.map(one => html`
      <a href=${addressOf(one.name)} aria-current=${one === service ? 'true' : nothing}>${one.name}
        ${one.machine === one.name ? nothing : html`<small>${one.machine}</small>`}</a>`)}</nav>`;
  }

  #content(service) {
    const exposed = new Exposed(this.me, this.operations, service);
    return service.machine === 'queue' ? html`<csmr-queues .service=${service} .services=${this.services} .exposed=${exposed}></csmr-queues>`
      : service.isEntity || ['kv', 'lock', 'registry', 'log'].includes(service.machine)
        ? html`<csmr-entries .service=${service} .services=${this.services} .exposed=${exposed}></csmr-entries>`
        : html`<p class="quiet">The console does not know how to show a state machine of the type ${service.machine}. Call its operations instead.</p>`;
  }
}

customElements.define('csmr-data', Data);
