// The checkpoints on the page Operate. Each function takes that page.
import { html, nothing } from './lit.js';
import { newKey, send } from './api.js';
import { size } from './jobs.js';
import { count, list, listSome, some } from './parts.js';
import { ask, tell } from './question.js';
import { findGroup } from './tree.js';

const day = text => text ? new Date(text).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' }) : '';
const pathOf = kept => `/v1/checkpoints/${encodeURIComponent(kept.checkpoint)}`;
const countGroups = services => new Set(services.flatMap(service => service.groups)).size;

/** The services that a checkpoint has if none is named. */
const findUsual = ({ services }) => services.every(service => service.isInMemory) ? services : services.filter(service => !service.isInMemory);

function make(page) {
  return countGroups(findUsual(page.composition)) > page.composition.checkpointGroupsMax ? makeOfSome(page) : page.begin('/v1/checkpoints');
}

async function makeOfSome(page) {
  const { services, checkpointGroupsMax: max } = page.composition;
  const fitting = findUsual(page.composition).reduce((taken, service) => countGroups([...taken, service]) <= max ? [...taken, service] : taken, []);
  const findFault = picked => {
    const groups = countGroups(services.filter(service => picked.includes(service.name)));
    return groups === 0 ? 'Choose a service.' : groups > max ? `These services have ${count(groups)} groups. Choose fewer.` : undefined;
  };
  const options = services.map(({ name, groups, isInMemory }) => ({ name, note: `${some(groups.length, 'group')}${isInMemory ? ', in memory' : ''}` }));
  const picked = await ask({
    title: 'Make a checkpoint of some services',
    text: `A checkpoint holds at most ${max} groups. It has the services that you choose, and no others.`,
    choice: { options, picked: fitting.map(service => service.name), findFault },
    verb: 'Make checkpoint',
  });
  if (picked) {
    await page.begin('/v1/checkpoints', { services: picked });
  }
}

async function download(page, kept) {
  const link = document.createElement('a');
  link.download = `${kept.checkpoint}.checkpoint`;
  if (!page.me.accessControl) {
    link.href = `..${pathOf(kept)}/content`;
    link.click();
    return;
  }

  // A link cannot carry the key, so the file passes through the page. A large one may take any time.
  await page.change(`${kept.checkpoint} is downloaded`, async () => {
    link.href = URL.createObjectURL(await (await send(`${pathOf(kept)}/content`, { signal: null })).blob());
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  });
}

async function remove(page, kept) {
  if (await ask({ title: `Delete ${kept.checkpoint}?`, text: `Its file at ${kept.silo} is deleted. Copies that you have downloaded stay.`, verb: 'Delete checkpoint' })) {
    await page.change(`${kept.checkpoint} is deleted`, () => send(pathOf(kept), { method: 'DELETE' }));
  }
}

/** Says how much a restore takes back. Only leaders know the ends of their logs, and the checkpoint may be of another cluster. */
function describeLoss(page, kept) {
  const groups = new Map(page.now.groups.map(group => [group.group, group]));
  const slots = new Map(kept.groups.map(({ group, slot }) => [findGroup(page.composition, group), slot]));
  const silent = [...slots.keys()].filter(name => groups.get(name)?.problem === 'no-leader');
  const since = [...slots].map(([group, slot]) => (groups.get(group)?.lastSlot ?? -1) - slot);
  const entries = since.reduce((sum, number) => sum + number, 0);
  return silent.length ? `All changes since then are lost. Their number is not known, because no leader answers for ${listSome(silent)}.`
    : page.fault || entries === 0 || since.some(number => number < 0) ? 'All changes since then are lost.'
      : `All changes since then are lost: about ${count(entries)} log ${entries === 1 ? 'entry' : 'entries'} `
        + `in ${some(slots.size, 'group')}.`;
}

async function restore(page, kept) {
  const services = [...new Set(kept.groups.map(group => group.service))];
  const groups = page.composition.services.filter(service => services.includes(service.name)).flatMap(service => service.groups);
  const away = page.moves.moved.filter(keys => groups.includes(keys.home));
  if (away.length) {
    tell(`Move the keys back before a restore: ${list([...new Set(away.map(keys => `keys of ${keys.home} are in ${keys.group}`))])}.`, true);
  } else if (await ask({
    title: `Restore ${kept.checkpoint}?`,
    text: `The data of ${listSome(services)} go back to their state of ${day(kept.createdAt)}. Calls are served meanwhile.`,
    losses: [describeLoss(page, kept), 'The present state is saved in a new checkpoint first, so that you can go back. No old checkpoint is deleted for it.'],
    word: page.now.composition,
    verb: 'Restore',
  })) {
    await page.begin(`${pathOf(kept)}/restore`, { saveFirst: true }, { 'Idempotency-Key': newKey() });
  }
}

function showRow(page, kept) {
  const services = new Set(kept.groups?.map(group => group.service));
  const isPart = !kept.damage && findUsual(page.composition).some(service => !services.has(service.name));
  return html`<tr>
    <th scope="row"><b>${kept.checkpoint}</b>
      ${kept.damage ? html`<small class="bad">damaged</small>` : isPart ? html`<small>only ${listSome([...services])}</small>` : nothing}</th>
    <td class="quiet">${day(kept.createdAt)}</td><td class="quiet">${kept.silo}</td><td class="number quiet">${size(kept.bytes)}</td>
    <td class="buttons"><button class="plain" @click=${() => download(page, kept)}>Download</button>
      <button class="plain danger" ?disabled=${kept.damage} @click=${() => restore(page, kept)}>Restore …</button>
      <button class="plain danger" @click=${() => remove(page, kept)}>Delete …</button></td></tr>`;
}

export function showCheckpoints(page) {
  const { checkpoints: all, unreachable } = page;
  const isOff = typeof all === 'string';
  return html`<section class="part"><header><h2>Checkpoints</h2><div class="actions">
    ${page.composition.services.length > 1 ? html`<button ?disabled=${isOff} @click=${() => makeOfSome(page)}>Choose services …</button>` : nothing}
    <button class="first" ?disabled=${isOff} @click=${() => make(page)}>Make a checkpoint</button></div></header>
    <div class="panel">${isOff ? html`<p class="empty">${all}</p>`
      : all.length ? html`<table class="narrow">
        <thead><tr><th scope="col">Name</th><th scope="col">Made</th><th scope="col">Kept by</th><th scope="col" class="number">Size</th><td></td></tr></thead>
        <tbody data-rows>${all.map(kept => showRow(page, kept))}</tbody></table>`
        : unreachable ? nothing
          : html`<p class="empty">There is no checkpoint yet. It holds the data of all services at one moment. Make one before you upgrade or move keys.</p>`}
      ${unreachable ? html`<p class="empty">The list lacks the checkpoints of ${list(unreachable)}, which did not answer.</p>` : nothing}</div></section>`;
}
