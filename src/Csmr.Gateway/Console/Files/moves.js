// The moves of keys on the page Operate. Each function takes that page.
import { html, live, nothing } from './lit.js';
import { showName } from './json.js';
import { ask } from './question.js';

/** "all keys of early", "the keys of early from “a” before “g”". */
const describe = ({ home, from, to }) => from || to
  ? `the keys of ${home}${from ? ` from “${showName(from)}”` : ''}${to ? ` before “${showName(to)}”` : ''}`
  : `all keys of ${home}`;

const begin = (page, { home, from, to }, into) => page.begin(`/v1/groups/${encodeURIComponent(home)}/moves`, { into, ...from && { from }, ...to && { to } });

async function move(page, event) {
  event.preventDefault();
  const { of: home, into, from, to } = Object.fromEntries(new FormData(event.target));
  if (await ask({
    title: `Move ${describe({ home, from, to })} into ${into}?`,
    text: 'Both groups serve meanwhile, and clients call as before.',
    losses: [`No checkpoint of ${home} can be restored until the keys are back.`],
    verb: 'Move keys',
  })) {
    await begin(page, { home, from, to }, into);
  }
}

function showForm(page, homes) {
  const home = homes.includes(page.home) ? page.home : homes[0];
  const targets = page.moves.sets.find(set => set.groups.includes(home)).groups.filter(group => group !== home);
  return html`<form class="form-panel" @submit=${event => move(page, event)}>
    <div class="pair"><label class="field"><span>Keys of</span><select name="of" @change=${event => { page.home = event.target.value; }}>
      ${homes.map(name => html`<option .selected=${live(name === home)}>${name}</option>`)}</select></label>
      <label class="field"><span>Into</span><select name="into">${targets.map(name => html`<option>${name}</option>`)}</select></label></div>
    <div class="pair"><label class="field"><span>From key</span><input name="from" placeholder="the first" autocomplete="off"></label>
      <label class="field"><span>Before key</span><input name="to" placeholder="the end" autocomplete="off"></label></div>
    <div class="actions"><button ?disabled=${page.busy}>Move …</button></div>
    <p class="quiet">Both groups serve meanwhile. Calls on keys that are just being moved wait for some milliseconds.</p></form>`;
}

export function showMoves(page) {
  const { sets, moved } = page.moves;
  const homes = page.mayChange ? sets.flatMap(set => set.homes).sort() : [];
  const showMoved = keys => html`<div class="job moved"><span>${keys.group} has ${describe(keys)}</span>
    ${page.mayChange ? html`<button class="plain" ?disabled=${page.busy} @click=${() => begin(page, keys, keys.home)}>Move back</button>` : nothing}</div>`;
  return homes.length + moved.length === 0 ? nothing : html`<section class="part"><header><h2>Move keys</h2></header>
    <div class="panel">${homes.length ? showForm(page, homes) : nothing}${moved.map(showMoved)}</div></section>`;
}
