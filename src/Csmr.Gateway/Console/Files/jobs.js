// Jobs: checkpoints, restores and moves of keys. They go on at the servers, so the console tells when they end.
import { html, nothing } from './lit.js';
import { read } from './api.js';
import { visible } from './json.js';
import { count, moment } from './parts.js';
import { makeTeller } from './question.js';

const [shownMs, shownMax, followEveryMs, missesMax] = [3_600_000, 5, 2000, 15];
const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

/** A size for people. @param {number} bytes */
export function size(bytes) {
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${count(bytes / 2 ** (10 * unit))} ${units[unit]}`;
}

/** The state of a job in a sentence. A caller without the area checkpoints gets no names. @param {{ kind: string, state: string, checkpoint?: string, keys?: string }} job */
export function describeJob({ kind, state, checkpoint, keys }) {
  const plural = { move: 'Keys', erase: 'Deleted data', export: 'Rows' }[kind];
  const is = plural ? 'are' : 'is';
  const verb = { running: `${is} being`, done: is, failed: plural ? 'could not all be' : 'could not be' }[state] ?? 'may or may not be';
  const noun = kind === 'backup' ? 'Backup' : 'Checkpoint';
  const done = { create: 'made', backup: 'made', verify: 'checked', restore: 'restored' }[kind] ?? kind;
  return plural ? `${plural} ${verb} ${{ move: 'moved', erase: 'erased', export: 'exported' }[kind]}${keys ? `: ${visible(keys)}` : ''}`
    : `${checkpoint ? `${noun} ${checkpoint}` : `A ${noun.toLowerCase()}`} ${verb} ${done}`;
}

/** Tells that a job has begun, and later how it ended, on whichever page is open then. @returns {Promise<void>} completes at its end */
export async function follow(begun) {
  // A job ends at any time, so it must not take away a notice such as "Nothing is saved".
  const tell = makeTeller('job-notice');
  let [job, misses] = [begun, 0];
  tell(describeJob({ ...job, state: 'running' }));
  do {
    await new Promise(resolve => setTimeout(resolve, followEveryMs));
    try {
      [job, misses] = [await read(`/v1/jobs/${job.job}`), 0];
    } catch (cause) {
      job = ++misses < missesMax ? job : { ...job, state: 'unknown', error: cause.message };
    }
  } while (job.state === 'running');

  if (job.state !== 'done') {
    tell(`${describeJob(job)}: ${job.error}`, true);
  } else {
    tell(describeJob(job));
  }
}

/** The jobs that run, those of the last hour that went wrong, and the last ones that are done. @param {any[]} jobs the newest first @param {number} nowMs */
export function listJobs(jobs, nowMs) {
  const recent = jobs.filter(job => job.state === 'running' || nowMs - Date.parse(job.endedAt) < shownMs);
  const hidden = recent.filter(job => job.state === 'done').slice(shownMax);
  const row = job => job.state === 'running'
    ? html`<span class="quiet">${size(job.bytesDone)}${job.bytesTotal ? ` of ${size(job.bytesTotal)}` : ''}</span>
      <progress aria-label=${describeJob(job)} max=${job.bytesTotal || nothing} value=${job.bytesTotal ? job.bytesDone : nothing}></progress>`
    : html`<span class=${job.state === 'done' ? 'quiet' : 'bad'}>${job.state} at ${moment(Date.parse(job.endedAt))}</span>
      ${job.error ? html`<p class="quiet">${visible(job.error)}</p>` : job.savedAs ? html`<p class="quiet">The state before it is in ${job.savedAs}.</p>` : nothing}`;
  return recent.length ? html`<section class="part"><header><h2>Jobs</h2></header><div class="panel">
    ${recent.filter(job => !hidden.includes(job)).map(job => html`<div class="job"><b>${describeJob(job)}</b>${row(job)}</div>`)}</div></section>` : nothing;
}
