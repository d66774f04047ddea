// The state of the tier as /tierz and /findingz report it, and rates from counters.

import {sum} from './format.js';
import {is_hidden_subject} from './internal.js';
import {difference, histogram_of, latency_window_ms} from './latency.js';
import {address_of, learn_addresses, node_name} from './names.js';
import {ask, fetch_json} from './requests.js';

export const is_down = node => node.state === 'lost' || node.state === 'silent';

// A node behind a link that is down may well be running.
export const state_name = node => node.cut_off ? 'unreachable' : node.state;
const is_gone = node => node.state === 'lost' || node.state === 'left';

const recent = [];  // the last minute of answers, oldest first

// The rates of a client in those answers in which it was among the busiest.
export function recent_rates(node_id, cid) {
  return recent.map(({time, tier}) => {
    const rate_in = list =>
      tier.by_id.get(node_id)?.traffic?.[list].find(one => one.cid === cid)?.msgs_per_sec;
    return {time, in_rate: rate_in('publishers'), out_rate: rate_in('subscribers')};
  });
}

// The latencies of a node's messages in the last seconds, and since the previous answer. A hidden
// tab reads less often.
function recent_latencies(node) {
  const buckets = one => one?.status?.latency_buckets;
  const earlier = recent.filter(({time}) => Date.now() - time <= 1.1 * latency_window_ms)
    .map(({tier}) => buckets(tier.by_id.get(node.id))).filter(Boolean);
  const since = before =>
    before && buckets(node) ? difference(buckets(node), histogram_of([before])) : [];
  return {latency: since(earlier[0]), latest_latency: since(earlier.at(-1))};
}

// A node with a clustered engine has this suffix on routes.
const label_of = ({name, cluster}) => node_name(cluster ? name.replace(/-wirebird$/, '') : name);

// `answers`: of /trafficz, as {node, page}. `list`: subjects, no_subscriber or refused. A message
// counts at the node of its publisher. What one node gets over links shows the subjects of nodes
// without insight.
export function merged_subjects(answers, list, is_hidden = is_hidden_subject) {
  const merged = new Map();
  for (const {node, page} of answers) {
    for (const one of (page[list] || []).filter(row => !is_hidden(row))) {
      const key = `${one.subject} ${one.account}`;
      if (!merged.has(key)) merged.set(key, {subject: one.subject, account: one.account, at: []});
      merged.get(key).at.push({...one, node,
        age: Date.parse(page.now) - Date.parse(one.last_seen)});
    }
  }
  return [...merged.values()].map(row => {
    const total = key => Math.max(sum(row.at, one => one[key]),
      ...row.at.map(one => one[key] + one[`link_${key}`]));
    const sources = row.at.filter(one => one.cid)
      .sort((left, right) => right.msgs_per_sec - left.msgs_per_sec || left.age - right.age);
    return {...row, sources, msgs_per_sec: total('msgs_per_sec'),
      bytes_per_sec: total('bytes_per_sec'), msgs: sum(row.at, one => one.msgs),
      age: Math.min(...row.at.map(one => one.age))};
  }).sort((left, right) => left.age - right.age);
}

// One answer of /tierz, with that of /findingz in `report`.
export class Tier {
  static async read() {
    const tier =
      new Tier(...await Promise.all([fetch_json('tierz', {auth: 1}), fetch_json('findingz')]));
    if (recent.push({time: tier.time, tier}) > 60) recent.shift();
    return tier;
  }

  constructor({now, nodes, links, down_links, events}, report) {
    this.time = Date.now();  // of the answer, on the browser's clock
    this.report = report;
    this.now = Date.parse(now);
    learn_addresses(nodes);
    this.nodes = nodes.map(node => ({...node, label: label_of(node),
      ...recent_latencies(node), all_subscriptions: node.subscriptions,
      uptime_ms: this.now - Date.parse(node.start),
      subscriptions: node.status?.client_subscriptions ?? node.subscriptions}))
      .sort((left, right) => left.label.localeCompare(right.label, undefined, {numeric: true}));
    this.by_id = new Map(this.nodes.map(node => [node.id, node]));
    const by_name = Map.groupBy(this.nodes, node => address_of(node) ?? node.label);
    this.by_name = new Map([...by_name].flatMap(([name, all]) => {
      const present = all.length > 1 ? all.filter(node => !is_gone(node)) : all;
      return present.length === 1 ? [[name, present[0]]] : [];
    }));
    // A node gets a new id when it restarts, so addresses of views have its name if that is unique.
    for (const node of this.nodes) node.ref = node.id;
    for (const [name, node] of this.by_name) node.ref = name;
    this.links = links;
    this.down_links = down_links;
    this.events = events;
    this.self = this.nodes.find(node => node.is_self);
    // The nodes that answer and admit this viewer, and those of them with traffic insight.
    this.readable = this.nodes.filter(node => node.connections !== undefined);
    this.insightful = this.readable.filter(node => node.traffic);
  }

  // `ref`: the name or the id of a node.
  find(ref) {
    return this.by_id.get(ref) ?? this.by_name.get(ref);
  }

  rate(name) {
    return sum(this.readable, node => node.rates?.[name]);
  }

  // The servers whose history can no longer be read, as {id, label, time}. Each may have carried
  // traffic until its `time`, which is on the browser's clock. Only the events still know a server
  // that has returned under a new id.
  departures() {
    const ago = time => Date.now() - (this.now - Date.parse(time));
    const listed = this.nodes.filter(node => !node.via && (is_down(node) || node.state === 'left'))
      .map(({id, label, state, since}) =>
        ({id, label, time: state === 'silent' ? Date.now() : ago(since)}));
    const replaced = this.events
      .filter(({type, node_id}) => /^node_(lost|left)$/.test(type) && !this.by_id.has(node_id))
      .map(({node_id, node, time}) =>
        ({id: node_id, label: label_of({name: node, cluster: true}), time: ago(time)}))
      .filter(({label}) => this.nodes.some(node => !node.via && node.label === label));
    return [...listed, ...replaced];
  }

  // `list`: publishers or subscribers.
  clients(list) {
    return this.insightful.flatMap(node => node.traffic[list].map(one => ({...one, node})));
  }

  // As merged_subjects().
  subjects(list, is_hidden) {
    return merged_subjects(this.insightful.map(node => ({node, page: node.traffic})), list,
      is_hidden);
  }
}

// Counts the subscriptions of a node's clients by account. The server's own counts include its
// internal subscriptions and the interest of its links. Resolves to nothing if the node has too
// many subscribers to list.
const counted = new Map();
export function client_subscriptions(node) {
  const [limit, lifetime_ms] = [2000, 3000];
  const count = ({connections = [], total}) => {
    if (total > connections.length && connections.at(-1)?.subscriptions) return undefined;
    const clients = connections.filter(one => one.kind !== 'Leafnode');
    const by_account = new Map();
    for (const {account = '$G', subscriptions} of clients)
      by_account.set(account, (by_account.get(account) || 0) + subscriptions);
    return by_account;
  };
  for (const [id, {time}] of counted) if (Date.now() - time > lifetime_ms) counted.delete(id);
  if (!counted.has(node.id)) {
    counted.set(node.id, {time: Date.now(),
      counts: ask(node, 'connz', {sort: 'subs', auth: 1, limit}).then(count, () => undefined)});
  }
  return counted.get(node.id).counts;
}

// Turns counters that are read again and again into rates.
export class Rates {
  constructor() {
    this.known = new Map();
    this.kept = new Map();
  }

  // Returns the rates of `counts` since a reading at least `interval_ms` ago; none at first.
  of(key, time, counts, interval_ms = 500) {
    let entry = this.known.get(key) || {time, counts, rates: {}};
    if (time - entry.time >= interval_ms) {
      const seconds = (time - entry.time) / 1000;
      const rate = name => Math.max(0, counts[name] - entry.counts[name]) / seconds;
      entry = {time, counts,
        rates: Object.fromEntries(Object.keys(counts).map(name => [name, Math.round(rate(name))]))};
    }
    this.kept.set(key, entry);
    return entry.rates;
  }

  // Forgets the keys that were not read since the last call.
  finish() {
    [this.known, this.kept] = [this.kept, new Map()];
  }
}
