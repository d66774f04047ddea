// What needs an operator's attention, as sentences, and the state of the tier in a few words.

import {h, link} from './dom.js';
import {ago, count, percent, plural, rate, span} from './format.js';
import {network_findings} from './network.js';
import {storage_alarm, storage_findings} from './storage_findings.js';
import {is_down} from './tier.js';
import {client_link, node_link, subject_link} from './traffic_tables.js';

// A publisher is named when it has this share of the tier's messages, at this rate or more.
const dominant_share = 0.5;
const dominant_rate_min = 1000;
const recent_ms = 60_000;
const other_rate_min = 10;
const saturated_share = 0.9;
const subjects_named_max = 3;

const finding = (tone, ...content) => ({tone, content});
export const finding_item = ({tone, content}) => h('li', {class: tone}, h('span', {}, content));

function of_rings(node) {
  const overflow = node.status?.ring_overflow;
  if (!overflow) return [];
  return [finding('warn', `The receive ring of worker ${overflow.worker} on `, node_link(node),
    ` overflows: the NIC has just dropped ${plural(overflow.dropped_frames, 'frame')}.`)];
}

const link_kinds = {route: 'route', gateway: 'gateway', leaf: 'leaf connection',
  engine: 'storage engine link'};

function of_refused_interest(node) {
  const links = node.status?.links_with_refused_interest || {};
  return Object.keys(link_kinds).filter(kind => links[kind] > 0).map(kind =>
    finding('bad', 'Node ', node_link(node), ' has ignored subscriptions on',
      ` ${plural(links[kind], link_kinds[kind])}, so`,
      kind === 'engine' ? ' streams and consumers' : ' subscribers on other servers',
      ' can miss messages. Its log names the cause.'));
}

function of_node(node, tier) {
  const name = () => node_link(node);
  const since = span(tier.now - Date.parse(node.since));
  const {stalled_workers = 0, warnings = [], discovery = [], stalling_subscribers = []} =
    node.status || {};
  return [
    node.state === 'lost' && finding('bad', 'Node ', name(), ` was lost ${since} ago.`),
    node.state === 'silent' && finding('bad', 'Node ', name(), ` stopped answering ${since} ago.`),
    node.state === 'leaving' && finding('warn', 'Node ', name(), ' is shutting down.'),
    stalled_workers > 0 &&
      finding('bad', 'Node ', name(), ` has ${plural(stalled_workers, 'stalled worker')}.`),
    ...(is_down(node) ? [] : stalling_subscribers).map(one =>
      finding('warn', client_link({...one, node}), ' on ', name(),
        ` reads slowly and has stalled its publishers for ${span(one.stalled_ms)}.`)),
    ...(is_down(node) ? [] : [...of_rings(node), ...network_findings(node, tier.now)]),
    ...(is_down(node) ? [] : of_refused_interest(node)),
    ...warnings.map(text => finding('warn', name(), `: ${text}`)),
    ...discovery.filter(one => one.error).map(one =>
      finding('warn', 'Discovery on ', name(), ` fails: ${one.source}: ${one.error}`)),
  ].filter(Boolean);
}

function of_routes(node, workers) {
  if (workers.length === 0) return [];
  return [finding('warn', `Routes have saturated worker${workers.length > 1 ? 's' : ''}`,
    ` ${workers.join(', ')} on `, node_link(node), ' in the last minute.',
    ' If clients come through a balancer that ignores their source address, or need no order',
    ' between publishers, raise connections_per_peer to the number of workers',
    ' on the Wirebird servers at both ends.')];
}

function of_workers(node, tier) {
  if (is_down(node)) return [];
  const {imbalance, route_saturations = []} = node.status || {};
  const by_routes = [...route_saturations.keys()].filter(worker =>
    has_risen(node, `routes ${worker}`, route_saturations[worker], tier.now));
  if (!imbalance || by_routes.includes(imbalance.saturated_worker))
    return of_routes(node, by_routes);
  const idle = imbalance.idle_workers;
  return [...of_routes(node, by_routes), finding('warn',
    `Worker ${imbalance.saturated_worker} on `, node_link(node),
    ` is saturated while ${plural(idle, 'worker')} ${idle === 1 ? 'is' : 'are'} idle.`,
    ' A connection stays on one worker: reconnect busy clients, or give them more connections.',
    ' If the server has several NICs, use the address of a NIC with idle workers.')];
}

// A feed sends most messages by design, to many subjects. Such a publisher is named only while its
// node is saturated, or in the first minutes after it has joined other publishers.
function looks_like_a_feed({subject, node, msgs_per_sec}, total, history) {
  const is_surge = total - msgs_per_sec >= other_rate_min &&
    history.lowest_rate_of(node) < msgs_per_sec / 2;
  return !subject && !is_surge && !(node.status?.busiest_worker >= saturated_share);
}

function of_publishers(tier, history) {
  const total = tier.rate('in_msgs');
  return tier.clients('publishers')
    .filter(one => one.msgs_per_sec >= Math.max(dominant_rate_min, dominant_share * total))
    .filter(one => !looks_like_a_feed(one, total, history))
    .map(one => finding('warn', client_link(one), ' on ', node_link(one.node),
      ` publishes ${count(one.msgs_per_sec)} messages a second`,
      one.subject ? [', mostly to ', subject_link(one)] : ' to several subjects',
      `: ${percent(100 * Math.min(1, one.msgs_per_sec / total))} of the tier's traffic.`));
}

// Left out are replies that came too late, and subjects that have found a subscriber since.
function of_subjects(tier) {
  const published = tier.subjects('subjects');
  const is_served = one => published.some(each =>
    each.subject === one.subject && each.account === one.account && each.age < one.age - 2000);
  const recent = tier.subjects('no_subscriber')
    .filter(one => one.age < recent_ms && !one.subject.endsWith('.>') && !is_served(one))
    .sort((left, right) => right.msgs_per_sec - left.msgs_per_sec);
  const more = recent.length - subjects_named_max;
  return [
    ...recent.slice(0, subjects_named_max).map(one =>
      finding('warn', 'Messages to ', subject_link(one), ' find no subscriber',
        ` (${one.msgs_per_sec > 0 ? rate(one.msgs_per_sec) : `last seen ${ago(one.age)}`}).`)),
    ...more > 0
      ? [finding('warn', link(plural(more, 'more subject'), 'subjects'), ' without a subscriber.')]
      : [],
  ];
}

// When each node's counters last rose while this page was open.
const rises = new Map();

function has_risen(node, name, value, now) {
  if (value === undefined) return false;
  const key = `${node.id} ${name}`;
  const before = rises.get(key) || {value};
  rises.set(key, {value, time: value > before.value ? now : before.time});
  return now - rises.get(key).time < recent_ms;
}

function of_losses(node, tier) {
  return [
    has_risen(node, 'slow', node.slow_consumers, tier.now) &&
      finding('warn', node_link(node), ' has had a slow consumer in the last minute; see its ',
        link('closed connections', 'connections', {node: node.id, state: 'closed'}), '.'),
    has_risen(node, 'dropped', node.status?.dropped_msgs, tier.now) &&
      finding('warn', node_link(node), ' has dropped messages in the last minute.'),
  ].filter(Boolean);
}

// `history`: the History of the tier's nodes.
export function findings(tier, history) {
  const all = [...tier.nodes.flatMap(node => of_node(node, tier)), ...storage_findings(tier),
    ...tier.nodes.flatMap(node => of_workers(node, tier)), ...of_publishers(tier, history),
    ...of_subjects(tier), ...tier.nodes.flatMap(node => of_losses(node, tier))];
  if (all.length === 0) all.push(finding('good', 'Nothing needs attention.'));
  const first = tone => all.filter(one => (one.tone === 'bad') === tone);
  return [...first(true), ...first(false)].map(finding_item);
}

// Returns a text and its tone.
export function health(tier) {
  const down = tier.nodes.filter(is_down).length;
  if (down > 0) return [`${plural(down, 'node')} down`, 'bad'];
  if (tier.nodes.some(node => node.status?.stalled_workers)) return ['worker stalled', 'bad'];
  if (tier.nodes.some(node => node.status?.silent_gateways?.length))
    return ['IP gateway down', 'bad'];
  if (tier.nodes.some(node => of_refused_interest(node).length > 0))
    return ['subscriptions ignored', 'bad'];
  const alarm = storage_alarm(tier);
  if (alarm) return [alarm, 'bad'];
  return [`${plural(tier.nodes.filter(node => node.state !== 'left').length, 'node')} up`, 'good'];
}

// Says which nodes a view lacks. `shown`: the nodes that it has asked.
export function coverage(tier, shown, errors = []) {
  const names = wanted => tier.nodes.filter(wanted).map(node => node.label).join(', ');
  const restricted = names(node => node.restricted && !node.needs_login);
  const locked = names(node => node.needs_login);
  const others = names(node => tier.readable.includes(node) && !shown.includes(node));
  return [
    restricted && `Not shown: ${restricted}, whose monitoring does not admit your address.`,
    locked && `Not shown: ${locked}, whose monitoring needs a login.`,
    others && `Not shown: ${others}, because only Wirebird nodes report this.`,
    ...errors,
  ].filter(Boolean).join(' ');
}
