// The state of an upgrade on the page Operate. Each function takes that page.
import { html, nothing } from './lit.js';
import { count, list } from './parts.js';
import { ask } from './question.js';

async function finish(page) {
  if (await ask({
    title: 'Finish the upgrade?',
    text: 'New operations become available.',
    losses: ['The servers cannot run the older version any more. The only way back is a checkpoint, restored into a new cluster.'],
    word: page.now.composition,
    verb: 'Finish upgrade',
  })) {
    await page.change('The upgrade is finished', () => page.post('/v1/upgrade/finish'));
  }
}

function describeVersions(silos) {
  const programs = [...new Set(silos.map(silo => silo.program).filter(Boolean))];
  const silent = silos.filter(silo => !silo.program).map(silo => silo.name);
  const versions = programs.length === 1 ? `${silent.length ? 'The servers that answer' : 'All servers'} run version ${programs[0]}.`
    : programs.length ? `The servers run the versions ${list(programs)}.` : '';
  return `${versions}${silent.length ? ` There is no answer from ${list(silent)}.` : ''}`;
}

function describeState({ isKnown, level, newest, silos, finishesInSeconds }) {
  // A server that has agreed to the newest level does not start with an older version.
  return isKnown === false ? 'It is not known whether an upgrade is under way, because some groups do not answer.'
    : level < newest && silos.some(silo => silo.level >= newest) ? 'The upgrade is being finished. The servers cannot run the older version any more.'
      : `The cluster still works as the older version does, so you can go back. New operations are not available yet.${finishesInSeconds
        ? ` It finishes by itself in ${count(Math.ceil(finishesInSeconds / 3600))} h.` : ''}`;
}

export function showUpgrade(page) {
  const { upgrade } = page;
  return html`<section class="part"><header><h2>Upgrade</h2></header><div class="panel form-panel">
    <p>${describeVersions(upgrade.silos)}</p>
    ${upgrade.isFinished ? html`<p class="quiet">No upgrade is under way.</p>` : html`<p>${describeState(upgrade)}</p>`}
    ${upgrade.isFinished || upgrade.isKnown === false ? nothing : html`
      ${upgrade.obstacles.length ? html`<ul class="losses">${upgrade.obstacles.map(obstacle => html`<li>${obstacle}</li>`)}</ul>` : nothing}
      ${page.mayChange ? html`<div class="actions">
        <button ?disabled=${upgrade.obstacles.length > 0} @click=${() => finish(page)}>Finish upgrade …</button></div>` : nothing}`}
  </div></section>`;
}
