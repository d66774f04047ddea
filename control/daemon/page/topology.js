// Draws the nodes, grouped by cluster, and the links between them.

import {svg} from './dom.js';
import {plural, rate} from './format.js';
import {distinct_links} from './link_table.js';
import {address} from './location.js';
import {engine_fault} from './storage.js';
import {is_down, state_name} from './tier.js';

const box = {width: 138, height: 58};
const gap = 12;
const title_height = 26;
const group_gap = 56;
const drawn_max = 24;    // nodes of one group; those that are down come first
const labelled_max = 12;  // with more links, their labels would cover each other

export const kind_names = {wirebird: 'Wirebird', 'nats-server': 'nats-server', leaf: 'leaf node',
  hub: 'hub', gateway: 'remote cluster', unknown: 'server'};

// The far end of a link that has no node in /tierz. It leads to the node that dials it.
const placeholder = ({kind, from, to}) => ({...to, ref: from.ref, state: 'lost', cut_off: true,
  kind: {route: 'unknown', gateway: 'gateway', leaf: 'hub'}[kind]});

function groups_of(tier, placeholders) {
  const has_link = (node, wanted) => tier.links.some(link =>
    wanted.includes(link.kind) && (link.from === node.id || link.to === node.id));
  const title_of = node => {
    if (node.is_unlisted) return 'Not connected';
    if (node.kind === 'hub') return 'Hubs';
    if (node.kind === 'leaf') return 'Leaf nodes';
    // A leaf node outside any cluster reports its own name as that of its cluster.
    const is_alone = !node.cluster || node.cluster === node.name && node.kind !== 'gateway';
    if (!is_alone) return `Cluster ${node.cluster}`;
    return !node.is_self && has_link(node, ['leaf']) ? 'Leaf nodes' : 'No cluster';
  };
  const groups = new Map([[title_of(tier.self), []]]);
  for (const node of [...tier.nodes, ...placeholders])
    groups.set(title_of(node), [...groups.get(title_of(node)) || [], node]);
  return [...groups].map(([title, nodes]) => ({
    is_mesh: title.startsWith('Cluster'),
    title: nodes.length > drawn_max ? `${title}, ${drawn_max} of ${nodes.length}` : title,
    nodes: nodes.length > drawn_max
      ? [...nodes].sort((left, right) => is_down(right) - is_down(left)).slice(0, drawn_max)
      : nodes,
  })).sort((left, right) => (left.title.startsWith('Leaf') - right.title.startsWith('Leaf')));
}

// On a ring, no route passes behind a third node. Returns null if the nodes do not fit.
function on_ring(count, width) {
  if (count < 2) return null;
  const down = count === 2 ? 0 : 28 * count;
  const first = count === 2 ? Math.PI : -Math.PI / 2;
  const angles = Array.from({length: count}, (_, i) => first + 2 * Math.PI * i / count);
  const widest = Math.max(...angles.map(Math.cos));
  const across = Math.min((width - box.width) / 2 / widest, 90 + 30 * count);
  const places = angles.map(angle => ({x: across * Math.cos(angle), y: down * Math.sin(angle)}));
  const overlap = (a, b) => a !== b &&
    Math.abs(a.x - b.x) < box.width + 4 && Math.abs(a.y - b.y) < box.height + 4;
  return places.some(a => places.some(b => overlap(a, b))) ? null : places;
}

function on_grid(count, width) {
  const per_row = Math.max(1, Math.floor((width + gap) / (box.width + gap)));
  return Array.from({length: count}, (_, i) =>
    ({x: i % per_row * (box.width + gap), y: Math.floor(i / per_row) * (box.height + gap)}));
}

// Gives the group a size, and its nodes their centres within it.
function arrange(group, width) {
  const inner = width - 2 * gap;
  const count = group.nodes.length;
  const places = group.is_mesh && on_ring(count, inner) || on_grid(count, inner);
  const [xs, ys] = [places.map(one => one.x), places.map(one => one.y)];
  const [left, top] = [Math.min(...xs), Math.min(...ys)];
  return {...group,
    width: Math.max(...xs) - left + box.width + 2 * gap,
    height: Math.max(...ys) - top + box.height + 2 * gap + title_height,
    places: places.map(({x, y}) => ({x: x - left + gap + box.width / 2,
      y: y - top + gap + title_height + box.height / 2}))};
}

// Places the groups in centred rows; leaf nodes get a row of their own. Returns the height.
function place(groups, width) {
  const rows = [];
  const width_of = row => row.reduce((all, one) => all + one.width + 2 * group_gap, -2 * group_gap);
  for (const group of groups) {
    const fits = rows.length > 0 && width_of([...rows.at(-1), group]) <= width;
    if (fits && !group.title.startsWith('Leaf')) rows.at(-1).push(group);
    else rows.push([group]);
  }
  let y = 1;
  for (const row of rows) {
    const height = Math.max(...row.map(group => group.height));
    let x = (width - width_of(row)) / 2;
    for (const group of row) {
      Object.assign(group, {x, y: y + (height - group.height) / 2});
      x += group.width + 2 * group_gap;
    }
    y += height + group_gap;
  }
  return y - group_gap + 1;
}

function draw_link(link, centres, has_label) {
  const [a, b] = [centres.get(link.from.id), centres.get(link.to.id)];
  const messages = link.is_down ? 0 : link.in_msgs_per_sec + link.out_msgs_per_sec;
  const [x, y] = [(a.x + b.x) / 2, (a.y + b.y) / 2];
  const is_free = [...centres.values()].every(one =>
    Math.abs(one.x - x) > box.width / 2 + 24 || Math.abs(one.y - y) > box.height / 2 + 18);
  return [
    svg('line', {x1: a.x, y1: a.y, x2: b.x, y2: b.y, class: link.is_down ? 'down' : link.kind,
      'stroke-width': (1.5 + Math.log10(1 + messages) / 2).toFixed(1)}),
    has_label && is_free && !link.is_down &&
      svg('text', {x, y: y + 4, class: 'label'}, rate(messages)),
  ];
}

function draw_node(node, {x, y}) {
  const cut = (text, length) => text.length > length ? `${text.slice(0, length - 1)}…` : text;
  // Addresses differ at their ends.
  const name = /:\d+$/.test(node.label) && node.label.length > 13 ? `…${node.label.slice(-12)}`
    : cut(node.label, 13);
  const load = node.connections === undefined ? ''
    : `${plural(node.connections, 'client')}, ${rate(node.rates?.in_msgs)}`;
  const state = engine_fault(node) ? 'silent' : node.state;
  return svg('a', {href: address('node', {id: node.ref}), class: `node ${state}`,
    'data-key': node.id},
    svg('title', {}, node.label),
    svg('g', {transform: `translate(${x - box.width / 2} ${y - box.height / 2})`},
      svg('rect', {...box, rx: 8, class: node.is_self ? 'self' : undefined}),
      svg('circle', {cx: 14, cy: 16, r: 4}),
      svg('text', {x: 24, y: 20, class: 'name'}, name),
      svg('text', {x: 10, y: 36}, kind_names[node.kind], node.is_self && ', this one'),
      svg('text', {x: 10, y: 50, class: 'load'},
        state === 'up' ? cut(load, 21) : engine_fault(node) || state_name(node))));
}

export function topology(tier, width) {
  const all_links = distinct_links(tier);
  const placeholders = new Map(all_links.filter(link => link.to.is_unlisted)
    .map(link => [link.to.id, placeholder(link)]));
  const groups = groups_of(tier, placeholders.values()).map(group => arrange(group, width - 2));
  const height = place(groups, width);
  const centres = new Map(groups.flatMap(group => group.nodes.map((node, i) =>
    [node.id, {x: group.x + group.places[i].x, y: group.y + group.places[i].y}])));
  const links = all_links.filter(link => centres.has(link.from.id) && centres.has(link.to.id));
  const drawn = links.map(link => draw_link(link, centres, links.length <= labelled_max));
  return svg('svg', {class: 'topology', viewBox: `0 0 ${width} ${height}`, role: 'group',
    'aria-label': 'Nodes and the links between them'},
  groups.map(({x, y, width: w, height: h}) =>
    svg('rect', {x, y, width: w, height: h, rx: 12, class: 'group'})),
  drawn.map(([line]) => line), drawn.map(([, label]) => label),
  groups.map(({x, y, title}) => svg('text', {x: x + gap, y: y + 22, class: 'title'}, title)),
  groups.map(group => group.nodes.map(node => draw_node(node, centres.get(node.id)))));
}
