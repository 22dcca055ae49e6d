// The frame of the console: navigation, theme and sign-in. The address behind # names the page.
import { html, nothing, svg } from './lit.js';
import { readAddress } from './address.js';
import { Problem, hasKey, read, setKey } from './api.js';
import { Part, head, setCluster } from './parts.js';
import { showWorkflows } from './workflows.js';
import './composition.js';
import './data.js';
import './once.js';
import './operate.js';
import './overview.js';

const icons = {
  overview: 'M2.5 2.5h4.5v6h-4.5zM9 2.5h4.5v3H9zM9 7.5h4.5v6H9zM2.5 10.5h4.5v3h-4.5z',
  composition: 'M1.5 6h4v4h-4zM10.5 1.5h4v4h-4zM10.5 10.5h4v4h-4zM5.5 8H8M10.5 3.5H8v9h2.5',
  data: 'M2.5 3.5h11M2.5 8h11M2.5 12.5h7',
  workflows: 'M2 2.5h4v4H2zM10 9.5h4v4h-4zM6 4.5h6v5M2 11.5h8',
  operate: 'M2 5h6M12 5h2M2 11h2M8 11h6M8 5a2 2 0 104 0 2 2 0 10-4 0M4 11a2 2 0 104 0 2 2 0 10-4 0',
  api: 'M5.5 3.5L2 8l3.5 4.5M10.5 3.5L14 8l-3.5 4.5',
};

const themes = { auto: 'System', light: 'Light', dark: 'Dark' };

/** The browser may not allow storage. Then the theme holds for this page. */
function keepTheme(theme) {
  try {
    localStorage.setItem('csmr-theme', theme);
  } catch {
    // See above.
  }
}

function keptTheme() {
  try {
    return localStorage.getItem('csmr-theme') ?? 'auto';
  } catch {
    return 'auto';
  }
}

class Frame extends Part {
  static properties = { me: { state: true }, cluster: { state: true }, fault: { state: true }, asks: { state: true }, theme: { state: true }, address: { state: true } };

  constructor() {
    super();
    this.#setTheme(keptTheme());
    this.address = readAddress();
    addEventListener('hashchange', () => { this.address = readAddress(); });
    addEventListener('csmr-unauthenticated', event => { this.asks = event.detail ?? ''; });
    addEventListener('keydown', event => this.#press(event));
    this.#enter();
  }

  async #enter() {
    try {
      this.me = await read('/v1/me');
      setCluster(this.me.cluster);
      [this.fault, this.asks] = [undefined, undefined];
    } catch (cause) {
      if (!(cause instanceof Problem && cause.status === 401)) {
        this.fault = cause.message;
        setTimeout(() => this.#enter(), 2000);
      }
    }
  }

  #setTheme(theme) {
    this.theme = theme in themes ? theme : 'auto';
    document.documentElement.dataset.theme = this.theme;
  }

  // The key "/" goes to the search box, as on other consoles.
  #press(event) {
    if (event.key === '/' && !event.ctrlKey && !event.metaKey && !/^(INPUT|TEXTAREA|SELECT)$/.test(document.activeElement?.tagName ?? '')) {
      const box = this.querySelector('input[type=search]');
      if (box) {
        event.preventDefault();
        box.focus();
      }
    }
  }

  render() {
    const { me, address } = this;
    const page = address.page === 'operations' ? 'composition' : address.page || this.#firstPage;
    return html`
      <a class="skip" href="#main" @click=${event => { event.preventDefault(); this.querySelector('main').focus(); }}>Skip to the content</a>
      <header class="side">
        <div class="brand"><img src="mark.svg" alt="" width="22" height="22"><div><span>${me?.cluster ?? 'CSMR'}</span>
          ${me?.composition ? html`<small>${me.composition === me.cluster ? '' : `${me.composition}, `}version ${me.version}</small>` : nothing}</div></div>
        <nav aria-label="Main">${this.#link('overview', 'Overview', page)}${this.#link('composition', 'Composition', page)}
          ${me?.stores.length ? this.#link('data', 'Data', page) : nothing}
          ${me?.workflows ? this.#link('workflows', 'Workflows', page) : nothing}${this.#link('operate', 'Operate', page)}
          ${me?.apiPage ? html`<a href="..${me.apiPage}/index.html">${this.#icon('api')}API</a>` : nothing}</nav>
        <div class="foot">
          <label><span>Theme</span> <select aria-label="Theme" @change=${event => { this.#setTheme(event.target.value); keepTheme(this.theme); }}>${Object.entries(themes).map(([id, text]) => html`<option value=${id} ?selected=${id === this.theme}>${text}</option>`)}</select></label>
          ${this.me?.name ? html`<div class="who"><span>${this.me.name}</span><button class="plain" @click=${() => { setKey(''); location.reload(); }}>Sign out</button></div>` : nothing}
        </div>
      </header>
      <main id="main" tabindex="-1">${this.#content(page)}</main>
      ${this.asks === undefined ? nothing : this.#signIn()}`;
  }

  /** The first page that has something for the caller. */
  get #firstPage() {
    const { me } = this;
    return !me || me.areas.includes('status') ? 'overview' : me.stores.length ? 'data' : me.operations.length ? 'composition'
      : me.workflows && me.areas.includes('workflows') ? 'workflows' : 'overview';
  }

  #link(id, text, page) {
    return html`<a href="#/${id}" aria-current=${id === page ? 'page' : nothing}>${this.#icon(id)}${text}</a>`;
  }

  #icon(id) {
    return html`<svg width="16" height="16" aria-hidden="true">${svg`<path d=${icons[id]}></path>`}</svg>`;
  }

  #content(page) {
    if (!this.me) {
      return this.asks === undefined && this.fault ? head('The gateway does not answer', `${this.fault} The console tries again.`, 'bad') : nothing;
    }

    if (page === 'composition') {
      return html`<csmr-composition .me=${this.me} .address=${this.address}></csmr-composition>`;
    }

    if (page === 'data') {
      return html`<csmr-data .me=${this.me} .address=${this.address}></csmr-data>`;
    }

    if (page === 'workflows' && this.me.workflows) {
      return showWorkflows(this.me, this.address);
    }

    if (page !== 'overview' && page !== 'operate') {
      return head('There is no such page', 'Choose one in the menu.');
    }

    const isOperate = page === 'operate';
    return this.me.areas.includes('status') ? isOperate ? html`<csmr-operate .me=${this.me}></csmr-operate>` : html`<csmr-overview .me=${this.me}></csmr-overview>`
      : head(isOperate ? 'Operate' : 'Overview', `${this.me.name} may not see the cluster. A role with the area status allows it.`);
  }

  #signIn() {
    const enter = event => {
      event.preventDefault();
      setKey(new FormData(event.target).get('key').trim());
      this.#enter();
    };
    return html`<div class="veil"><form class="question" role="dialog" aria-modal="true" aria-labelledby="sign-in" @submit=${enter}>
      <h2 id="sign-in">Sign in</h2>
      <p>This cluster knows its callers. Enter an API key or a token. It stays in this tab.</p>
      <label class="field"><span>Key or token</span><input name="key" type="password" autocomplete="off" required autofocus></label>
      ${hasKey() ? html`<p class="bad" role="alert">${this.asks || 'The key is not accepted.'}</p>` : nothing}
      <div class="actions"><button class="first">Sign in</button></div>
    </form></div>`;
  }
}

customElements.define('csmr-console', Frame);
