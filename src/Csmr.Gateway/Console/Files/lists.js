// Reads the data of a service from its groups, a page at a time.
import { read } from './api.js';
import { parse } from './json.js';

export const pageOf = 100;

/** Reads from one group. @param {string} group @param {string} operation @param {object} [values] @param {string} [at] the group that has a part of the keys after a move */
export const look = (group, operation, values = {}, at = '') => read(
  `/v1/groups/${encodeURIComponent(group)}/data/${operation}${at && `?at=${encodeURIComponent(at)}`}`,
  { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(values) },
  parse);

const isMoved = cause => cause.body?.code === 'keys-moved';

/** The end of a log, the newest entry first. */
async function readTail(group) {
  const { result: start, end } = await look(group, 'bounds');
  const items = [];
  for (let first = Math.max(start, end - pageOf + 1); first !== null && first <= end;) {
    try {
      const { result, next } = await look(group, 'retrieve', { first, last: end });
      items.push(...result.map((value, i) => ({ key: first + i, value, group })));
      first = next;
    } catch (cause) {
      // After a restore, some indexes have no entry.
      if (cause.body?.code !== 'log.truncated') {
        throw cause;
      }

      first++;
    }
  }

  return items.reverse();
}

/** The operation that lists keys and values as 'range' does; undefined for other machines. */
const findRange = ({ machine, isEntity }) => isEntity ? `list-${machine}` : machine === 'kv' ? 'range' : undefined;

async function readPart(service, group, prefix, last, at) {
  const [{ machine }, range] = [service, findRange(service)];

  // A range without 'prefix' also works before an upgrade is finished.
  const [operation, values] = range ? [range, { from: last ?? prefix, limit: pageOf + 1 }] : [machine === 'queue' ? 'queues' : 'list', { prefix, after: last, limit: pageOf }];
  const { result, next } = await look(group, operation, values, at);
  const items = result.map(item => ({ key: item.queue, ...item, group, at })).filter(item => item.key.startsWith(prefix) && item.key !== last);
  const isMore = next !== null && next.startsWith(prefix);

  // A long value fills an answer alone.
  return isMore && !items.length ? readFrom(range, group, prefix, next, at) : { items, isMore };
}

async function readFrom(range, group, prefix, from, at) {
  const { result, next } = await look(group, range, { from, limit: 1 }, at);
  return { items: result.filter(item => item.key.startsWith(prefix)).map(item => ({ ...item, group, at })), isMore: next?.startsWith(prefix) ?? false };
}

/** If keys of the group were moved, each group with the same machine may have some. */
async function readParts(service, group, prefix, last, alike) {
  try {
    return [await readPart(service, group, prefix, last)];
  } catch (cause) {
    if (!isMoved(cause)) {
      throw cause;
    }

    return Promise.all(alike.map(at => readPart(service, group, prefix, last, at).catch(other => at !== group && isMoved(other) ? { items: [] } : Promise.reject(other))));
  }
}

/**
 * Reads the next items of a service, in the order of their keys.
 * @param {{ machine: string, groups: string[] }} service @param {typeof service[]} services all services @param {string} prefix @param {string} [last] the last key that is shown
 * @returns {Promise<{ items: any[], isMore: boolean }>}
 */
export async function readPage(service, services, prefix, last) {
  const { machine, groups } = service;
  if (machine === 'log') {
    return { items: (await Promise.all(groups.map(readTail))).flat(), isMore: false };
  }

  const alike = services.filter(other => other.machine === machine).flatMap(other => other.groups);
  const parts = (await Promise.all(groups.map(group => readParts(service, group, prefix, last, alike)))).flat();

  // A part with more items is only known up to its last key.
  const end = parts.filter(part => part.isMore && part.items.length).map(part => part.items.at(-1).key).sort()[0];
  const found = parts.flatMap(part => part.items).filter(item => end === undefined || item.key <= end).sort((one, other) => one.key < other.key ? -1 : one.key > other.key ? 1 : 0);
  return { items: found.slice(0, pageOf), isMore: found.length > pageOf || end !== undefined };
}
