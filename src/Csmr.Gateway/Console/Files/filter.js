// Finds entities by an index. The address has the index as 'by', and the fields of the form as 'find'.
import { html, nothing, repeat, live } from './lit.js';
import { makeAddress } from './address.js';
import { parse } from './json.js';
import { mergePages, pageOf, readParts } from './lists.js';

const examples = { 'date-time': '2030-01-31T12:00:00Z', date: '2030-01-31', time: '12:00:00' };

/** The indexes that the caller may use. @param {import('./reader.js').Reader} reader */
export const findIndexes = reader => (reader.store.indexes ?? []).filter(index => reader.can(index.find));

/** The menu of the indexes. @param {any} [chosen] @param {boolean} offersKeys */
export function showIndexes(reader, chosen, offersKeys) {
  const indexes = findIndexes(reader);
  const choose = event => { location.hash = makeAddress(['data', reader.store.name], { by: event.target.value }); };
  return !indexes.length ? nothing : html`<select aria-label="Index" @change=${choose}>
    ${offersKeys ? html`<option value="" .selected=${live(!chosen)}>By key</option>` : nothing}
    ${indexes.map(index => html`<option value=${index.name} .selected=${live(index === chosen)}>By ${index.name}</option>`)}</select>`;
}

/** The gateway says what is wrong with a text that is no number. */
function toValue({ type, text }) {
  try {
    return type === 'string' ? text : parse(text);
  } catch {
    return text;
  }
}

function toField(argument, given) {
  const schema = JSON.parse(argument.schema ?? '{}');
  const choices = argument.type === 'bool' ? ['true', 'false'] : schema.enum;
  const text = given.get(argument.name) ?? (argument.isOptional ? undefined : choices?.[0]);
  return { ...argument, choices, text, example: examples[schema.format] };
}

function showField({ name, summary, isOptional, choices, text = '', example }, sorting) {
  const label = { from: `${sorting} from`, to: `${sorting} below`, isNull: `${sorting} is null` }[name] ?? name;
  const options = choices && (isOptional ? ['', ...choices] : choices);
  return html`<label class="field" title=${summary}>${label}${options
    ? html`<select name=${name}>${options.map(one => html`<option value=${one} .selected=${one === text}>${one}</option>`)}</select>`
    : html`<input name=${name} .value=${text} placeholder=${example ?? nothing} autocomplete="off" autocapitalize="off">`}</label>`;
}

export class Filter {
  /** @param {import('./reader.js').Reader} reader @param {any} index @param {string} find */
  constructor(reader, index, find) {
    const given = new URLSearchParams(find);
    Object.assign(this, { reader, index, find, descending: Boolean(given.get('descending')) });
    this.fields = index.arguments.map(argument => toField(argument, given));
    this.missing = this.fields.find(field => !field.isOptional && field.text === undefined);
  }

  /** Asks each group, and returns all answers. */
  async #ask(operation, paging) {
    const { reader } = this;
    const values = Object.fromEntries(this.fields.filter(field => field.text !== undefined).map(field => [field.name, toValue(field)]));
    const read = async (group, at) => ({ ...await reader.look(group, operation, { ...values, ...paging }, at), group, at });
    return (await Promise.all(reader.groupsFor(operation).map(group => readParts(reader, group, at => read(group, at))))).flat();
  }

  /** @param {string} [after] the cursor of the last item that is shown */
  async readPage(after) {
    const answers = this.missing ? [] : await this.#ask(this.index.find, { descending: this.descending, after, limit: pageOf });
    const toPart = ({ result, next, group, at }) => ({ items: result.map(item => ({ ...item, group, at })), isMore: next !== null });
    return mergePages(answers.map(toPart), 'cursor', this.descending);
  }

  /** The number is 0 if the caller cannot count. */
  async count() {
    const answers = await this.#ask(this.index.count).catch(() => []);
    return { number: answers.reduce((sum, { result }) => sum + result, 0), isWhole: true };
  }

  explainEmpty() {
    return this.missing ? `Enter ${this.missing.name}, and choose Find.` : 'No entity has these values.';
  }

  /** @param {() => void} readAgain is called if the form is sent unchanged */
  showForm(readAgain) {
    const sorting = this.fields[this.fields.findIndex(field => field.name === 'from') - 1].name;
    const send = event => {
      event.preventDefault();
      const isRequired = name => this.fields.some(field => field.name === name && !field.isOptional);
      const find = new URLSearchParams([...new FormData(event.target)].filter(([name, text]) => text || isRequired(name))).toString();
      if (find === this.find) {
        readAgain();
      } else {
        location.hash = makeAddress(['data', this.reader.store.name], { by: this.index.name, find });
      }
    };
    return html`<form class="filter" aria-label="Filter" @submit=${send}>
      ${repeat(this.fields, field => `${this.index.name} ${field.name}`, field => showField(field, sorting))}
      <label class="field">Sorted<select name="descending"><option value="" .selected=${!this.descending}>Ascending</option>
        <option value="true" .selected=${this.descending}>Descending</option></select></label>
      <button>Find</button></form>`;
  }
}
