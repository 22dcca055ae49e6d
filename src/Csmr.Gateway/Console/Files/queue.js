// Reads one queue, or one job of it.
import { gatewayTime, read } from './api.js';
import { readSettings } from './settings.js';
import { readWorkers } from './workers.js';

export const states = ['ready', 'taken', 'delayed', 'dead'];
export const stepMs = 20_000;

// The chart has an hour. It has less if the gateways have measured for a shorter time, but at least five minutes.
const [stepCount, stepCountMin] = [180, 16];

/** Reads a page of the dead jobs or of the others. @param {'dead' | 'peek'} operation */
export async function readJobs(reader, group, operation, queue, after) {
  const { result = [], reasons, next, group: found } = reader.can(operation)
    ? await reader.search(operation, { queue, after }, answer => answer.result.length > 0, group) : {};
  return { jobs: result.map((job, i) => ({ state: 'dead', ...job, reason: reasons?.[i], group: found })), next: next ?? undefined };
}

/** The lengths of a queue in each step of the last hour. A measurement holds until the next one, and the last step has the present numbers. */
async function readLengths(groups, queue, stats) {
  const answers = await Promise.all(groups.map(one =>
    read(`/v1/groups/${encodeURIComponent(one)}/lengths?queue=${encodeURIComponent(queue)}`).catch(() => ({ lengths: [] }))));
  const endsAt = gatewayTime();
  const series = (member, now) => Array.from({ length: stepCount }, (_, i) => {
    const known = answers.map(({ lengths }) => lengths.findLast(length => length.atMs <= endsAt - (stepCount - 1 - i) * stepMs)).filter(Boolean);
    return i === stepCount - 1 ? now : known.length ? known.reduce((sum, length) => sum + length[member], 0) : null;
  });
  const [jobs, dead] = [series('jobs', stats.ready + stats.taken + stats.delayed), series('dead', stats.dead)];
  const first = Math.min(jobs.findIndex(value => value !== null), stepCount - stepCountMin);
  return { endsAt, jobs: jobs.slice(first), dead: dead.slice(first) };
}

/** Reads a queue. With partitions, it is in the group that knows jobs of it. @param {any} [shown] an earlier answer: as many jobs are read again */
export async function readQueue(reader, name, shown) {
  const isKnown = answer => answer.result > 0 || states.some(state => answer[state] > 0) || Number.isInteger(answer.takenMax ?? answer.takesPerSecond);
  const { result: ready, group, ...others } = reader.can('stats') ? await reader.search('stats', { queue: name }, isKnown) : {};
  const stats = ready === undefined ? undefined : { ready, ...others };
  const readList = async operation => {
    let list = await readJobs(reader, group, operation, name);
    while (list.next !== undefined && list.jobs.length < (shown?.[operation].jobs.length ?? 0)) {
      const { jobs, next } = await readJobs(reader, group, operation, name, list.next);
      list = { jobs: [...list.jobs, ...jobs], next };
    }

    return list;
  };
  const groups = reader.readsGroups && group ? [group] : reader.store.homes.filter(home => reader.reaches('stats', home));
  const [dead, peek, settings, lengths, workers] = await Promise.all([
    readList('dead'), readList('peek'), readSettings(reader, group, name),
    stats && readLengths(groups, name, stats), stats && readWorkers(groups, name),
  ]);
  return { name, group, stats, dead, peek, settings, lengths, workers };
}

/** Reads a job; undefined if the queue does not have it. @param {string} number */
export async function readJob(reader, queue, number) {
  if (!/^[1-9]\d{0,17}$/.test(number)) {
    return undefined;
  }

  const job = BigInt(number);
  const found = reader.can('find-job') && await reader.search('find-job', { queue, job }, answer => answer.result !== null);
  if (found) {
    return found.result === null ? undefined : { ...found, job: number, state: found.result };
  }

  const lists = await Promise.all(['dead', 'peek'].map(operation => readJobs(reader, undefined, operation, queue, job > 1n ? job - 1n : undefined)));
  return lists.flatMap(list => list.jobs).find(one => String(one.job) === number);
}
