// Reads the data of one store. A caller with the area * reads its groups. Other callers use the exposed operations that they may call.
import { read, uniqueName } from './api.js';
import { parse, write } from './json.js';

// In a group, the names of these operations end in -v3.
const replaced = ['peek', 'dead', 'schedules'];

const post = (path, values) => read(path, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: write(values) }, parse);

/** A store lists its shards. A shard has the name of its group, unless that is shared. @param {any} store @param {string} [shard] */
export const groupOf = ({ sharedGroups = {} }, shard) => Object.hasOwn(sharedGroups, shard) ? sharedGroups[shard] : shard;

export class Reader {
  /** @param {any} me the document of /v1/me @param {any[]} operations @param {{ groups: string[], homes: string[] }} store */
  constructor(me, operations, store) {
    Object.assign(this, { me, store, readsGroups: me.areas.includes('*') });
    const reads = new Set(me.reads);
    this.reads = operations.filter(operation => reads.has(uniqueName(operation)));
  }

  #find(own, group) {
    return this.reads.find(({ steps }) => steps.some(step => step.operation === own && step.groups.includes(group)));
  }

  /** Whether the caller may read a group by an operation. @param {string} own @param {string} group */
  reaches(own, group) {
    return this.readsGroups || this.#find(own, group) !== undefined;
  }

  /** The groups to ask for an operation. An exposed operation that finds the group by itself is asked once. @param {string} own */
  groupsFor(own) {
    const found = this.store.homes.map(group => this.#find(own, group));
    return this.store.homes.filter((_, i) => this.readsGroups || (found[i] && found.indexOf(found[i]) === i));
  }

  /** Whether the caller may read by this operation. @param {string} own */
  can(own) {
    return this.groupsFor(own).length > 0;
  }

  /** The group that has an item; undefined if it is not known. @param {{ group?: string, at?: string }} item */
  placeOf({ group, at }) {
    return this.readsGroups || this.store.groups.length === 1 ? at || groupOf(this.store, group) : undefined;
  }

  /** @param {string} group @param {string} own @param {object} [values] @param {string} [at] the group that has a part of the keys after a move */
  async look(group, own, values = {}, at = '') {
    if (!this.readsGroups) {
      const operation = this.#find(own, group) ?? this.#find(own, this.groupsFor(own)[0]);
      const known = Object.entries(values).filter(([name]) => operation.arguments.some(argument => argument.name === name));
      return post(`/v1/services/${operation.service}/${operation.name}`, Object.fromEntries(known));
    }

    const name = replaced.includes(own) ? `${own}-v3` : own;
    return post(`/v1/groups/${encodeURIComponent(group)}/data/${name}${at && `?at=${encodeURIComponent(at)}`}`, values);
  }

  /**
   * Asks the groups that may have a key, and returns the first answer that has it, else the last one.
   * @param {string} own @param {object} values @param {(answer: any) => boolean} has @param {string} [known] the key's group
   */
  async search(own, values, has, known) {
    const groups = known && this.readsGroups ? [known] : this.groupsFor(own);
    const answers = await Promise.all(groups.map(async group => ({ ...await this.look(group, own, values), group })));
    return answers.find(has) ?? { ...answers.at(-1), group: groups.length === 1 ? groups[0] : undefined };
  }
}
