// The replicas of one group on the page Operate. Each function takes that page.
import { html, live, nothing } from './lit.js';
import { send } from './api.js';
import { count, mark, some } from './parts.js';
import { ask, tell } from './question.js';

const pathOf = group => `/v1/groups/${encodeURIComponent(group.group)}`;

/** Says how many failures a group bears with these voters. Those that are down count against it. */
function describeSpare(voters) {
  const down = voters.filter(replica => ['down', 'stopped', 'emptied', 'starting'].includes(replica.state)).length;
  const spare = Math.floor((voters.length - 1) / 2) - down;
  const already = down ? `${count(down)} of them ${down === 1 ? 'is' : 'are'} down already. ` : '';
  return spare < 0 ? `${already}The others are no majority.`
    : voters.length === 1 ? 'While it is down, calls fail. If its disk is lost, the data are lost.'
      : spare === 0 ? `${already}If one ${down ? 'more' : 'of them'} fails, calls fail.`
        : `${already}Calls go on if ${count(spare)} ${down ? 'more' : 'of them'} ${spare === 1 ? 'fails' : 'fail'}.`;
}

async function remove(page, group, replica) {
  const voters = group.replicas.filter(other => other !== replica && other.votes !== false);
  if (!voters.length) {
    tell(`${replica.replica} on ${replica.node} is the last replica of ${group.group} that votes. Add another one first.`, true);
  } else if (await ask({
    title: `Remove the replica of ${group.group} on ${replica.node}?`,
    text: `${group.group} then has ${some(voters.length, 'voting replica')}. ${describeSpare(voters)} To keep it as safe as now, add one on another node first.`,
    verb: 'Remove replica',
  })) {
    await page.change(`${replica.node} has no replica of ${group.group} any more`, () => send(`${pathOf(group)}/replicas/${replica.replica}`, { method: 'DELETE' }));
  }
}

function showRow(page, group, replica) {
  const lead = () => page.change(`${replica.node} leads ${group.group}`, () => page.post(`${pathOf(group)}/leader`, { node: replica.node }));
  return html`<tr><th scope="row">${replica.node}</th><td>${mark(replica, true)}</td><td class="buttons">${page.mayChange ? html`
    ${replica.state === 'follower' ? html`<button class="plain" @click=${lead}>Make leader</button>` : nothing}
    <button class="plain danger" @click=${() => remove(page, group, replica)}>Remove …</button>` : nothing}</td></tr>`;
}

export function showMembers(page) {
  const { groups, nodes } = page.now;
  const group = groups.find(one => one.group === page.group) ?? groups[0];
  const free = nodes.filter(node => !group.replicas.some(replica => replica.node === node.node));
  const add = event => {
    event.preventDefault();
    const node = new FormData(event.target).get('node');
    page.change(`${node} has a replica of ${group.group}`, () => page.post(`${pathOf(group)}/replicas`, { node }));
  };
  return html`<section class="part"><header><h2>Replicas of a group</h2></header><div class="panel">
    <div class="tools"><select aria-label="Group" @change=${event => { page.group = event.target.value; }}>
      ${groups.map(one => one.group).sort().map(name => html`<option .selected=${live(name === group.group)}>${name}</option>`)}</select></div>
    <table class="narrow"><thead><tr><th scope="col">Node</th><th scope="col">Role</th><td></td></tr></thead>
      <tbody>${group.replicas.map(replica => showRow(page, group, replica))}</tbody></table>
    ${page.mayChange && free.length ? html`<form class="tools" @submit=${add}>
      <label class="field"><span>Add a replica on</span><select name="node">${free.map(node => html`<option>${node.node}</option>`)}</select></label>
      <button ?disabled=${page.busy}>Add</button></form>` : nothing}
  </div></section>`;
}
