// The part of the overview about projections: how far each table is behind its entities.
import { html, nothing } from './lit.js';
import { showName } from './json.js';
import { some } from './parts.js';

const lateMs = 60_000;

// A projection that waits for changes reports up to this lag.
const idleMs = 15_000;

function describeLag(lagMs) {
  const [seconds, minutes] = [Math.round(lagMs / 1000), Math.round(lagMs / 60_000)];
  return seconds < 120 ? `${seconds} s` : minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}

/** The headline; empty if all are well. @param {any[]} [projections] from /v1/servers */
export function nameProjectionTrouble(projections = []) {
  const stopped = projections.filter(one => one.problem).length;
  const late = projections.filter(one => !one.problem && one.lagMs > lateMs).length;
  const failed = projections.reduce((sum, one) => sum + one.failedRows, 0);
  return [
    stopped && `${some(stopped, 'projection')} cannot go on`,
    late && `${some(late, 'projection')} ${late === 1 ? 'is' : 'are'} behind`,
    failed && `${some(failed, 'row')} cannot be projected`,
  ].filter(Boolean).join(', and ');
}

function showProjection({ name, lagMs, failedRows, problem, isSilent }) {
  const state = isSilent ? 'No program runs it.' : problem ?? '';
  const lag = lagMs < idleMs && !state ? 'It follows the changes.' : `${describeLag(lagMs)} behind.`;
  const failures = failedRows ? `${some(failedRows, 'row')} cannot be written. The table csmr_projections has the reasons.` : '';
  return html`<li><span class="code">${showName(name)}</span> <span>${lag} ${state} ${failures}</span></li>`;
}

/** @param {any[]} [projections] from /v1/servers */
export const showProjections = projections => !projections ? nothing : html`<section class="part"><header><h2>Projections</h2></header>
  <ul class="panel troubled ready" aria-label="Projections">${projections.map(showProjection)}</ul></section>`;
