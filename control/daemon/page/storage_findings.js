// What needs attention in JetStream.

import {link} from './dom.js';
import {exact, plural} from './format.js';
import {consumer_link, engine_fault, stream_link, tier_storage, tone_of} from './storage.js';
import {node_link} from './traffic_tables.js';

const named_max = 3;

const engine_texts = {
  'engine down': ' is not running, or is still recovering its streams.',
  'engine silent': ' does not answer. It is restarted if it hangs.',
  'disk full': ' has a full disk, and refuses messages.',
};
const limit_texts = {account: 'the storage limit of its account',
  server: 'the storage limit of its server'};

const missing_replicas = row =>
  row.replicas.filter(one => !one.reachable).map(one => one.name).join(', ');

// For each state: how a sentence about one row ends, and one about further rows.
const troubles = {
  unavailable: [row => `is unavailable: ${row.node.label} does not serve it`, 'unavailable'],
  no_quorum: [row => `has lost its quorum, and ${row.consumer ? 'delivers' : 'takes'} no messages`,
    'without a quorum'],
  full: [row => 'is full, and refuses messages: it has reached ' +
    (limit_texts[row.reached_limit] || row.reached_limit), 'full'],
  behind: [row => `is falling behind: ${exact(row.pending)} messages wait`, 'falling behind'],
  degraded: [row => `lacks its replica on ${missing_replicas(row)}`, 'without a replica'],
};

// Returns nothing for a stream or consumer that is well.
export const asset_finding = row => troubles[row.state] && {tone: tone_of(row), content: [
  row.consumer ? ['Consumer ', consumer_link(row), ' of '] : 'Stream ', stream_link(row),
  row.account !== '$G' && ` in ${row.account}`, ` ${troubles[row.state][0](row)}.`]};

const of_assets = (rows, noun) => Object.entries(troubles).flatMap(([state, [, summary]]) => {
  const found = rows.filter(row => row.state === state);
  if (found.length <= named_max + 1) return found.map(asset_finding);
  return [...found.slice(0, named_max).map(asset_finding), {tone: tone_of(found[0]), content: [
    link(plural(found.length - named_max, `more ${noun}`), 'streams'), ` are ${summary}.`]}];
});

export const service_findings = tier => [
  ...[...tier_storage.groups].filter(([, meta]) => !meta.has_quorum).map(([domain]) =>
    ({tone: 'bad', content: [link('JetStream', 'streams'), domain && ` in the domain ${domain}`,
      ' has lost its quorum: streams and consumers cannot be created or changed.']})),
  ...tier.nodes.filter(engine_fault).map(node => ({tone: 'bad',
    content: ['The storage engine of ', node_link(node), engine_texts[engine_fault(node)]]})),
];

// A consumer that shares the trouble of its stream is left out.
export function storage_findings(tier) {
  const {streams, consumers} = tier_storage;
  const key = row => JSON.stringify([row.scope, row.account, row.stream, row.state]);
  const named = new Set(streams.map(key));
  return [...service_findings(tier), ...of_assets(streams, 'stream'),
    ...of_assets(consumers.filter(row => !named.has(key(row))), 'consumer')];
}

// The worst trouble in a few words, or nothing.
export function storage_alarm(tier) {
  const {groups, streams} = tier_storage;
  const count = state => streams.filter(row => row.state === state).length;
  if ([...groups.values()].some(meta => !meta.has_quorum) || count('no_quorum')) return 'no quorum';
  return tier.nodes.map(engine_fault).find(Boolean) ||
    (count('full') > 0 && `${plural(count('full'), 'stream')} full`);
}
