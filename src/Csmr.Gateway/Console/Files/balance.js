// The balancer on the page Operate.
import { html, nothing } from './lit.js';
import { count, listSome, moment } from './parts.js';

const nextMax = 5;
const doneMax = 5;

const showNode = node => html`<tr><th scope="row">${node.node}${!node.answers ? html` <span class="bad">down</span>`
  : node.drained ? html` <span class="quiet">drained</span>` : nothing}</th><td>${node.zone ?? ''}</td>
  <td class="number">${count(node.replicas)}</td><td class="number">${count(node.leaders)}</td>
  <td class="number">${node.load === undefined ? '' : count(node.load)}</td></tr>`;

const showStep = step => html`<li>${step.atMs ? html`<span class="quiet">${moment(step.atMs)}</span> ` : nothing}<b>${step.group}</b>: ${step.action}
  <span class="quiet">(${step.reason})</span>${step.error ? html` <span class="bad">Failed: ${step.error}</span>` : nothing}</li>`;

const showList = (title, items, more = 0) => items.length
  ? html`<h3>${title}</h3><ul>${items}${more > 0 ? html`<li class="quiet">and ${count(more)} more</li>` : nothing}</ul>` : nothing;

function describe({ isOn, server, running, next, obstacles }) {
  return !isOn ? 'The balancer is off. Turn it on with “balance” in the manifest.'
    : `${server} runs the balancer.${running.length + next.length + obstacles.length ? '' : ' There is nothing to do.'}`;
}

function showSteps(balance) {
  const { running, next, obstacles, done, zoneRisks } = balance;
  return html`<p>${describe(balance)}</p>
    ${zoneRisks.length ? html`<p class="bad">The loss of one zone would stop ${listSome(zoneRisks)}.</p>` : nothing}
    ${showList('Blocked', obstacles.slice(0, nextMax).map(text => html`<li class="bad">${text}</li>`), obstacles.length - nextMax)}
    ${showList('Under way', running.map(text => html`<li>${text}</li>`))}
    ${showList(balance.isOn ? 'Next' : 'It would do this', next.slice(0, nextMax).map(showStep), next.length - nextMax)}
    ${showList('Done', done.slice(0, doneMax).map(showStep))}`;
}

export function showBalance({ balance }) {
  return html`<section class="part balance"><header><h2>Balance</h2></header>${typeof balance === 'string'
    ? html`<div class="panel form-panel"><p class="quiet">The console cannot show the balancer: ${balance}</p></div>`
    : html`<div class="columns"><div class="panel"><table class="narrow"><thead><tr><th scope="col">Node</th><th scope="col">Zone</th>
        ${['Replicas', 'Leaders', 'Load'].map(name => html`<th scope="col" class="number">${name}</th>`)}</tr></thead>
        <tbody>${balance.nodes.map(showNode)}</tbody></table></div>
      <div class="panel form-panel">${showSteps(balance)}</div></div>`}</section>`;
}
