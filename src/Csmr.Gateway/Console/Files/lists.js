// Reads the data of a store a page at a time, or one item of it.
import { groupOf } from './reader.js';

export const pageOf = 100;

const isMoved = cause => cause.body?.code === 'keys-moved';

/** The operations that list a store and that read one of its items. @param {{ machine: string, isEntity?: boolean }} store */
export const findOperations = ({ machine, isEntity }) => isEntity ? { list: `list-${machine}`, one: `read-${machine}` } : {
  kv: { list: 'range', one: 'get' },
  lock: { list: 'list', one: 'query' },
  registry: { list: 'list', one: 'find' },
  log: { list: 'retrieve', one: 'retrieve' },
  queue: { list: 'queues', one: 'stats' },
  schedule: { list: 'schedule-queues', one: 'schedules' },
  counter: { list: 'get', one: 'get' },
}[machine] ?? {};

/** The first and the last index of a log. A read behind its end shows them too. */
async function readBounds(reader, group) {
  const far = Number.MAX_SAFE_INTEGER;
  const { result, start = result, end } = await (reader.can('bounds') ? reader.look(group, 'bounds') : reader.look(group, 'retrieve', { first: far, last: far }));
  return { start, end };
}

/** A page of a log, the newest entry first. @param {number} [before] the oldest index that is shown */
async function readTail(reader, group, before = Infinity) {
  const { start, end } = await readBounds(reader, group);
  const [last, items] = [Math.min(end, before - 1), []];
  const oldest = Math.max(start, last - pageOf + 1);
  for (let first = oldest; first !== null && first <= last;) {
    try {
      const { result, next } = await reader.look(group, 'retrieve', { first, last });
      items.push(...result.map((value, i) => ({ key: first + i, value, group })));
      first = next;
    } catch (cause) {
      // A restore leaves a gap of very many indexes, and the refusal names its borders.
      const gap = cause.body?.code === 'log.truncated' && /Entries (\d+) to (\d+) are gone/.exec(cause.body.detail);
      if (!gap) {
        throw cause;
      }

      if (Number(gap[2]) >= last) {
        return readTail(reader, group, Number(gap[1]));
      }

      first = Number(gap[2]) + 1;
    }
  }

  return { items: items.reverse(), isMore: oldest > start && items.length > 0 };
}

async function readPart(reader, group, prefix, last, at) {
  const { list } = findOperations(reader.store);

  // A range without 'prefix' also works before an upgrade is finished.
  const isRange = reader.store.isEntity || list === 'range';
  const { result, next } = await reader.look(group, list, isRange ? { from: last ?? prefix, limit: pageOf + 1 } : { prefix, after: last, limit: pageOf }, at);
  const items = result.map(item => ({ key: item.queue, ...item, group, at })).filter(item => item.key.startsWith(prefix) && item.key !== last);
  const isMore = next !== null && next.startsWith(prefix);

  // A long value fills an answer alone.
  return isMore && !items.length ? readFrom(reader, list, group, prefix, next, at) : { items, isMore };
}

async function readFrom(reader, range, group, prefix, from, at) {
  const { result, next } = await reader.look(group, range, { from, limit: 1 }, at);
  return { items: result.filter(item => item.key.startsWith(prefix)).map(item => ({ ...item, group, at })), isMore: next?.startsWith(prefix) ?? false };
}

/** If keys of the group were moved, each group with the same machine may have some. @param {(at?: string) => Promise<any>} read */
export async function readParts(reader, group, read) {
  try {
    return [await read()];
  } catch (cause) {
    if (!isMoved(cause) || !reader.readsGroups) {
      throw cause;
    }

    const stores = reader.me.stores.filter(other => other.machine === reader.store.machine);
    const alike = new Set(stores.flatMap(store => store.groups.map(shard => groupOf(store, shard))));
    const first = groupOf(reader.store, group);
    const parts = [...alike].map(at => read(at).catch(other => at !== first && isMoved(other) ? [] : Promise.reject(other)));
    return (await Promise.all(parts)).flat();
  }
}

/**
 * Reads the next items of a store, in the order of their keys. The pages of its groups are merged.
 * @param {import('./reader.js').Reader} reader @param {string} prefix @param {string | number} [last] the last key that is shown
 * @returns {Promise<{ items: any[], isMore: boolean }>}
 */
export async function readPage(reader, prefix, last) {
  const groups = reader.groupsFor(findOperations(reader.store).list);
  if (reader.store.machine === 'log') {
    const tails = await Promise.all(groups.map(group => readTail(reader, group, last)));
    return { items: tails.flatMap(tail => tail.items), isMore: tails.length === 1 && tails[0].isMore };
  }

  const parts = await Promise.all(groups.map(group => readParts(reader, group, at => readPart(reader, group, prefix, last, at))));
  return mergePages(parts.flat(), 'key');
}

/** Makes the first page of all parts. @param {{ items: any[], isMore: boolean }[]} parts @param {string} by the member that sorts them */
export function mergePages(parts, by, isDescending = false) {
  const compare = (one, other) => (one[by] < other[by] ? -1 : one[by] > other[by] ? 1 : 0) * (isDescending ? -1 : 1);

  // A part with more items is only known up to its last one.
  const end = parts.filter(part => part.isMore && part.items.length).map(part => part.items.at(-1)).sort(compare)[0];
  const found = parts.flatMap(part => part.items).filter(item => end === undefined || compare(item, end) <= 0).sort(compare);
  return { items: found.slice(0, pageOf), isMore: found.length > pageOf || end !== undefined };
}

/** Reads one item as a list has it; undefined if there is none. @param {import('./reader.js').Reader} reader @param {string} key */
export async function readItem(reader, key) {
  const { list, one } = findOperations(reader.store);
  if (reader.store.machine === 'log') {
    const index = Number(key);
    const { result = [], group } = Number.isSafeInteger(index) && index > 0
      ? await reader.search(one, { first: index, last: index }, answer => answer.result.length > 0) : {};
    return result.length ? { key: index, value: result[0], group } : undefined;
  }

  const page = reader.can(list) && await readPage(reader, key)
    .catch(cause => reader.can(one) && isMoved(cause) ? undefined : Promise.reject(cause));
  if (page) {
    return page.items.find(item => item.key === key);
  }

  const has = ({ result }) => one === 'query' ? result : result !== null;
  const answer = await reader.search(one, { key }, has);
  return has(answer) ? { ...answer, key, value: answer.result } : undefined;
}

/** Counts the keys of a store; undefined if it cannot. @returns {Promise<{ number: number, isWhole: boolean } | undefined>} */
export async function countKeys(reader, prefix) {
  const groups = reader.groupsFor('range');
  if (reader.store.machine !== 'kv' || reader.groupsFor('count').join() !== groups.join()) {
    return undefined;
  }

  const answers = await Promise.all(groups.map(group => reader.look(group, 'count', { prefix: prefix || undefined }))).catch(() => undefined);
  return answers && { number: answers.reduce((sum, { result }) => sum + result, 0), isWhole: answers.every(({ next }) => next === null) };
}
