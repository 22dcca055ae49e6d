// Decides what the picture of a composition shows: which compositions are unfolded, and the path of an operation.

// The picture has room for so many tall rows, and for so many flat ones.
export const [tallRowsMax, flatRowsMax] = [12, 20];

/** @typedef {{ name: string, parts: string[], share?: string, made?: any, service?: any }} Node */

/** @param {any} composition the document of /v1/composition @returns {Map<string, Node>} */
export function readNodes({ compositions, services }) {
  const nodes = new Map([
    ...services.map(service => [service.name, { name: service.name, parts: [], service }]),
    ...compositions.map(made => [made.name, { name: made.name, parts: [...new Set(made.parts.map(part => part.service))], made }]),
  ]);
  for (const { service, share } of compositions.filter(made => made.kind === 'partition').flatMap(made => made.parts)) {
    nodes.get(service).share = [nodes.get(service).share, share].filter(Boolean).join(', ');
  }

  return nodes;
}

/** The services below some names. @param {Map<string, Node>} nodes @param {string[]} names */
export function findServices(nodes, names) {
  const all = new Set(names);
  all.forEach(name => nodes.get(name).parts.forEach(part => all.add(part)));
  return [...all].map(name => nodes.get(name)).filter(node => node.service);
}

/** The shortest way down from one name to another; undefined if there is none. */
function findWay(nodes, from, to) {
  const ways = new Map([[from, [from]]]);
  ways.forEach((way, name) => nodes.get(name).parts.filter(part => !ways.has(part)).forEach(part => ways.set(part, [...way, part])));
  return ways.get(to);
}

/** Steps and checkpoints name the shards of a service. These have the names of their groups, unless the groups are shared. */
const shardsOf = service => service.shards ?? service.groups;

/** The group of a shard. @param {{ services: any[] } | undefined} composition @param {string} shard */
export function findGroup(composition, shard) {
  const service = composition?.services.find(one => one.shards?.includes(shard));
  return service ? service.groups[service.shards.indexOf(shard)] : shard;
}

/**
 * Finds the path of an operation. An operation of several steps is defined in an extension, so the path passes there.
 * @param {Map<string, Node>} nodes @param {any} [operation] @param {string[]} [reached] the groups of its last call
 * @returns {{ on: Set<string>, numbers: Map<string, number[]> }} the names and the lines ("from to") on the path, and the steps at each name
 */
export function findPath(nodes, operation, reached) {
  const [on, numbers] = [new Set(), new Map()];
  if (!nodes.has(operation?.service)) {
    return { on, numbers };
  }

  const all = [...nodes.values()];
  const ends = operation.steps.map(step => {
    const possible = all.filter(node => node.service && shardsOf(node.service).some(shard => step.groups.includes(shard)));
    const used = possible.filter(node => node.service.groups.some(group => reached?.includes(group)));
    return (used.length ? used : possible).map(node => node.name);
  });
  const leadsToAll = node => node.made?.kind === 'extend' && findWay(nodes, operation.service, node.name) && ends.flat().every(end => findWay(nodes, node.name, end));
  const start = operation.steps.length < 2 ? operation.service : all.filter(leadsToAll).map(node => findWay(nodes, operation.service, node.name))
    .sort((one, other) => other.length - one.length)[0]?.at(-1) ?? operation.service;
  const add = way => way?.forEach((name, i) => on.add(name).add(`${way[i - 1]} ${name}`));
  add(findWay(nodes, operation.service, start));
  operation.steps.forEach((step, i) => {
    const called = nodes.has(step.service) && findWay(nodes, start, step.service) ? step.service : start;
    add(findWay(nodes, start, called));
    ends[i].forEach(end => add(findWay(nodes, called, end)));
    (called === start ? ends[i] : [called]).forEach(name => numbers.set(name, [...numbers.get(name) ?? [], i + 1]));
  });
  return { on, numbers: operation.steps.length > 1 ? numbers : new Map() };
}

/**
 * Makes the boxes, parents first. A shared service has one box, below the outermost composition that has it.
 * @param {(name: string) => boolean} isOpen @param {(parent: string, parts: string[]) => string[]} findHidden the parts that one box stands for
 */
function makeBoxes(nodes, roots, isOpen, findHidden) {
  const boxes = new Map();
  let rows = 0;
  const addAll = (parent, names, depth, outer) => {
    const free = names.filter(name => !boxes.has(name) && !outer.has(name));
    const [hidden, own] = [findHidden(parent, free), []];
    for (const name of free.filter(one => !hidden.includes(one))) {
      if (!boxes.has(name)) {
        const node = nodes.get(name);
        const box = { ...node, depth, isOpen: node.parts.length > 0 && isOpen(name) };
        boxes.set(name, box);
        box.own = box.isOpen ? addAll(name, node.parts, depth + 1, new Set([...outer, ...names])) : [];
        box.row = box.own.length ? undefined : rows++;
        own.push(box);
      }
    }

    if (hidden.length) {
      own.push({ name: `${parent}+`, parts: hidden, isRest: true, depth, own: [], row: rows++ });
      boxes.set(`${parent}+`, own.at(-1));
    }

    return own;
  };
  addAll('', roots, 0, new Set());
  boxes.forEach(box => { box.shown = box.isOpen ? [...box.parts, `${box.name}+`].map(name => boxes.get(name)).filter(Boolean) : []; });
  return { boxes: [...boxes.values()], rows };
}

/**
 * Unfolds the path, and then level by level while the rows fit. If there are still too many, one box stands for the parts beside the path.
 * @param {Map<string, Node>} nodes @param {string[]} roots @param {Set<string>} on @param {Map<string, boolean>} wishes what the user has folded or unfolded
 */
export function unfold(nodes, roots, on, wishes) {
  const depths = new Map(roots.map(name => [name, 0]));
  depths.forEach((depth, name) => nodes.get(name).parts.forEach(part => depths.has(part) || depths.set(part, depth + 1)));
  const isUsual = levels => name => on.has(name) || depths.get(name) < levels;
  const countRows = levels => makeBoxes(nodes, roots, isUsual(levels), () => []).rows;
  let levels = Math.max(...depths.values()) + 1;
  while (levels > (roots.length > 1 ? 0 : 1) && countRows(levels) > tallRowsMax + 2) {
    levels--;
  }

  const isCrowded = countRows(levels) > flatRowsMax;
  return makeBoxes(nodes, roots, name => wishes.get(name) ?? isUsual(levels)(name), (parent, parts) => {
    const beside = parts.filter(part => !on.has(part));
    return isCrowded && beside.length > 2 && !wishes.get(`${parent}+`) && !wishes.get(parent) ? beside : [];
  });
}
