// A list of a service's data that is read in pages, and again and again on request. The views of keys and of queues extend it.
import { html, nothing } from './lit.js';
import { write } from './json.js';
import { pageOf, readPage } from './lists.js';
import { Part, moment } from './parts.js';

const keptMax = 2000;
const followEveryMs = 2000;

/** What tells an item from all others of its list. */
export const idOf = item => `${item.group} ${item.key}`;

const stateOf = item => String(item.version ?? write(item));

export class Listing extends Part {
  static properties = {
    service: { attribute: false }, services: { attribute: false }, exposed: { attribute: false },
    items: { state: true }, find: { state: true }, fault: { state: true }, more: { state: true }, follows: { state: true }, isLoading: { state: true },
  };

  #reads = 0;
  #following;

  constructor() {
    super();
    [this.items, this.find, this.more, this.follows, this.fresh] = [[], '', false, false, new Set()];
  }

  connectedCallback() {
    super.connectedCallback();
    this.load();
  }

  /** Reads what is on the screen again. @param {boolean} isAsked whether the user has asked for it */
  async refresh(isAsked) {
    await this.load();
  }

  /**
   * Reads something for the screen. Only the newest read counts, so a slow answer never replaces a newer one.
   * @template T @param {() => Promise<T>} read @param {(answer: T) => void} show
   */
  async readNewest(read, show) {
    const number = ++this.#reads;
    this.isLoading = true;
    const [answer, fault] = await read().then(found => [found], cause => [undefined, cause.message]);
    if (number === this.#reads) {
      [this.isLoading, this.fault] = [false, fault];
      if (!fault) {
        this.readAt = Date.now();
        show(answer);
      }
    }
  }

  /** Reads the first page, or the next one. Partitions are read together, and their items put in order. */
  load(isNext = false) {
    const [kept, find] = [isNext ? this.items : [], this.find];
    return this.readNewest(() => readPage(this.service, this.services, find, kept.at(-1)?.key), ({ items, isMore }) => {
      const before = this.follows && !isNext && find === this.found ? new Map(this.items.map(item => [idOf(item), stateOf(item)])) : undefined;
      this.fresh = new Set(before ? items.filter(item => before.get(idOf(item)) !== stateOf(item)).map(idOf) : []);
      [this.items, this.more, this.found] = [[...kept, ...items].slice(-keptMax), isMore, find];
    });
  }

  async #follow(isOn) {
    const following = this.#following = {};
    this.follows = isOn;
    while (isOn && this.#following === following && this.isConnected) {
      if (!document.hidden) {
        await this.refresh(false);
      }

      await new Promise(resolve => setTimeout(resolve, followEveryMs));
    }
  }

  showFollowBox() {
    return html`<label class="tick"><input type="checkbox" .checked=${this.follows} @change=${event => this.#follow(event.target.checked)}> Follow changes</label>`;
  }

  showFault() {
    return this.fault ? html`<p class="bad fault" role="alert">${this.fault}${this.readAt ? ` You see the data of ${moment(this.readAt)}.` : ''}</p>` : nothing;
  }

  /** The end of the list: why it is empty, or the button for more. @param {string} empty the text for a list that was read and has no item */
  showEnd(empty) {
    const isRead = this.found === this.find;
    return !this.items.length ? this.fault ? nothing : html`<p class="empty">${isRead ? empty : 'Reading …'}</p>`
      : this.more && isRead ? this.showMore(() => this.load(true)) : nothing;
  }

  /** The button for the next page. @param {() => void} load */
  showMore(load) {
    // The second click of a double click would skip the reader past a page.
    const click = event => {
      if (event.detail < 2) {
        this.#follow(false);
        load();
      }
    };
    return html`<div class="pages"><button @click=${click}>Show ${pageOf} more</button></div>`;
  }
}
