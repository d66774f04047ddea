// Reads /streamz of all nodes, and merges the replicas of each stream and consumer.

import {badge, link} from './dom.js';
import {ask} from './requests.js';
import {is_down} from './tier.js';

const pause_min_ms = 1500;
// A node without /streamz lists everything for each request, in one message of up to 2 MiB.
const foreign_assets_max = 1500;
const foreign_pause_per_asset_ms = 5;

// Worst first. `unavailable`: no node with a replica answers.
const state_tones = new Map([['unavailable', 'bad'], ['no_quorum', 'bad'], ['full', 'bad'],
  ['behind', 'warn'], ['degraded', 'warn'], ['paused', ''], ['ok', 'good']]);
const state_order = [...state_tones.keys()];
const bucket_kinds = [['KV_', 'key-value'], ['OBJ_', 'objects']];

export const tone_of = row => state_tones.get(row.state);
export const state_rank = row => state_order.indexOf(row.state);
export const state_name = row => row.state.replace('_', ' ');
export const asset_badge = row => badge(state_name(row), tone_of(row));

// Returns the name and the kind of the bucket that a stream holds, or nothing.
export function bucket_of({stream}) {
  const [prefix, kind] = bucket_kinds.find(([each]) => stream.startsWith(each)) || [];
  return prefix && {name: stream.slice(prefix.length), kind};
}

export const stream_link = ({scope, account, stream}, text = stream) =>
  link(text, 'stream', {scope, account, stream});
// The name of an MQTT consumer is random, and its description names the device.
export const consumer_name = ({stream, consumer, description}) =>
  stream.startsWith('$MQTT_') && description || consumer;
export const consumer_link = row => link(consumer_name(row), 'consumer',
  {scope: row.scope, account: row.account, stream: row.stream, consumer: row.consumer});

// Only a leader knows how its followers are.
export function replicas_of(row) {
  const follower = one => one.reachable ? {...one, state: 'follower', tone: 'good'}
    : {...one, state: 'unreachable', tone: 'bad'};
  if (row.is_leader && row.state !== 'unavailable')
    return [{name: row.leader, state: 'leader', tone: 'good'}, ...row.replicas.map(follower)];
  const names = new Set([row.server, row.leader, ...row.replicas.map(one => one.name)]);
  const has_leader = row.leader && (row.answering.includes(row.leader) ||
    row.unread.includes(row.leader));
  const state = row.leader ? 'answering' : 'without a leader';
  return [...names].filter(Boolean).map(name => {
    if (row.answering.includes(name)) return {name, state, tone: has_leader ? '' : 'warn'};
    return row.unread.includes(name) ? {name, state: 'not visible', tone: '', is_unknown: true}
      : {name, state: 'no report', tone: 'bad'};
  });
}

export const is_away = node => is_down(node) || node.state === 'left';

// A few words on why the storage engine of a node does not work, or nothing.
export function engine_fault(node) {
  const engine = node.status?.engine;
  if (!engine || node.state !== 'up') return '';
  if (!engine.ready) return 'engine down';
  if (engine.silent) return 'engine silent';
  return engine.disk_full ? 'disk full' : '';
}

// Names are unique in an account of one JetStream: a domain, or a server without a cluster.
const scope_of = ({node, page}) => page.meta ? page.domain || '' : `node ${node.name}`;

// The leader of a quorum knows best.
const authority = row =>
  4 * (row.state !== 'unavailable') + 2 * (row.state !== 'no_quorum') + row.is_leader;

// `unread`: the names of nodes that work as far as is known, but whose streams we do not see.
function merge(answers, list, unread) {
  const best = new Map();
  const answering = answers.filter(({page}) => !page.stale).map(({page}) => page.name);
  for (const answer of answers) {
    const {node, page, offset} = answer;
    for (const one of page[list]) {
      const row = {...one.details, ...one, node, offset, scope: scope_of(answer),
        is_clustered: Boolean(page.meta), state: page.stale ? 'unavailable' : one.state,
        pending: one.is_leader ? one.pending : undefined, server: page.name, answering, unread};
      const key = JSON.stringify([row.scope, row.account, row.stream, row.consumer]);
      if (!best.has(key) || authority(row) > authority(best.get(key))) best.set(key, row);
    }
  }
  return [...best.values()];
}

// The streams and consumers that `parameters` of /streamz select. Each node is asked by itself, so
// that a slow one delays nothing.
export class Storage {
  constructor(parameters = {}) {
    this.parameters = parameters;
    this.by_node = new Map();
    this.working = [];
    this.combine();
  }

  async read(entry) {
    entry.due = Infinity;
    let pause = pause_min_ms;
    try {
      if (!entry.node.status?.engine && !is_away(entry.node)) {
        const {streams = 0, consumers = 0} = await ask(entry.node, 'jsz');
        if (streams + consumers > foreign_assets_max) throw new Error('too many streams to list');
        pause += foreign_pause_per_asset_ms * (streams + consumers);
      }
      const page = await ask(entry.node, 'streamz', this.parameters);
      Object.assign(entry, {page, offset: Date.now() - Date.parse(page.now), error: ''});
    } catch (error) {
      entry.error = entry.page ? `The figures of ${entry.node.label} are old: ${error.message}.`
        : `The streams of ${entry.node.label} are unknown: ${error.message}.`;
    }
    entry.due = performance.now() + pause;
    this.combine();
  }

  // Resolves when the nodes have answered, or after a moment.
  update(tier) {
    const known = this.by_node;
    const readings = [];
    this.working = tier.nodes.filter(node => node.state === 'up' && !engine_fault(node));
    this.has_hidden_nodes = tier.nodes.some(node =>
      !node.via && node.jetstream === undefined && node.state !== 'left');
    this.by_node = new Map();
    for (const node of tier.nodes) {
      const entry = Object.assign(known.get(node.id) || {due: 0}, {node});
      // After a restart of wirebird-control, a frozen node is linked, but of an unknown kind.
      if ((is_away(node) || node.kind === 'unknown') && entry.page) entry.page.stale = true;
      else if (!node.jetstream) continue;
      else if (performance.now() >= entry.due) readings.push(this.read(entry));
      this.by_node.set(node.id, entry);
    }
    this.combine();
    return Promise.race([Promise.all(readings), new Promise(end => { setTimeout(end, 300); })]);
  }

  combine() {
    const entries = [...this.by_node.values()];
    const answers = entries.filter(one => one.page);
    const unloaded = ({page}) => page.selection
      ? page.selection.matched - page.streams.length - page.consumers.length
      : page.total_streams - page.streams.length + page.total_consumers - page.consumers.length;
    const is_cut = one => one.page.partial || one.page.selection?.complete === false ||
      (!one.page.selection && unloaded(one) > 0);
    this.nodes = entries.map(one => one.node);
    this.is_loading = entries.some(one => !one.page && !one.error);
    const unread = this.working.filter(node => !this.by_node.get(node.id)?.page)
      .map(node => node.label);
    this.streams = merge(answers, 'streams', unread);
    this.consumers = merge(answers, 'consumers', unread);
    this.gaps = [...entries.map(one => one.error), ...answers.filter(is_cut).map(({node}) =>
      `${node.label} has more streams or consumers than are shown.`)].filter(Boolean);
    // Replicas are listed by several nodes, so the rows that they have left out do not add up.
    this.extent = {is_unknown: answers.length === 0 && entries.length > 0,
      has_gaps: this.gaps.length > 0 || this.is_loading || this.has_hidden_nodes,
      unloaded: Math.max(0, ...answers.filter(({page}) => page.selection).map(unloaded))};
    // The meta group of each domain.
    this.groups = new Map();
    for (const answer of answers.filter(({page}) => page.meta && !page.stale)) {
      const domain = scope_of(answer);
      if (!this.groups.get(domain)?.has_quorum) this.groups.set(domain, answer.page.meta);
    }
  }
}
