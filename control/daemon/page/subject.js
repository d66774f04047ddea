// One subject: its traffic, and the subscriptions, streams and links that match it.

import {coverage, lacks_nodes} from './coverage.js';
import {card, facts, h, link, loading, note, patch} from './dom.js';
import {ago, byte_rate, rate} from './format.js';
import {is_escaped_topic, topic_of} from './mqtt.js';
import {is_cut, is_literal} from './names.js';
import {ask_each} from './requests.js';
import {Storage, stream_link} from './storage.js';
import {account_link, client_link, clients_table, node_link} from './traffic_tables.js';
import {tree} from './tree.js';

/**
 * @typedef {import('./tier.js').Tier} Tier
 * @typedef {{kind: string, name: any, detail?: string, tone?: string, children?: Step[]}} Step
 */

const subscriptions_max = 1000;

/**
 * @param {string} pattern
 * @param {string} name
 * @returns {boolean}
 */
function matches(pattern, name) {
  const [wanted, tokens] = [pattern.split('.'), name.split('.')];
  const fits = wanted.at(-1) === '>' ? tokens.length >= wanted.length
    : tokens.length === wanted.length;
  return fits && wanted.every((token, i) => ['*', '>', tokens[i]].includes(token));
}

/**
 * @param {any} page of /subsz
 * @param {any} node
 * @returns {Step[]}
 */
function subscribers_in(page, node) {
  const listed = page.subscriptions_list || [];
  const found = listed.map(one => ({kind: one.qgroup ? `queue group ${one.qgroup}` : 'subscriber',
    tone: 'good', name: client_link({node, cid: one.cid}),
    detail: `${one.subject} in ${one.account || '$G'}`}));
  return listed.length < subscriptions_max ? found
    : [{kind: 'not loaded', name: `Only the first ${subscriptions_max}`}, ...found];
}

/**
 * A node sees the subscribers behind a leaf connection only as the interest of that connection.
 * @param {any} page of /leafz
 * @param {string} name
 * @returns {Step[]}
 */
const leaf_links_in = (page, name) => (page.leafs || []).flatMap(one => {
  const pattern = one.subscriptions_list?.find(each => matches(each, name));
  return pattern ? [{kind: 'leaf connection', tone: 'good', name: one.name || one.ip,
    detail: `${pattern} in ${one.account || '$G'}`}] : [];
});

/**
 * @param {Tier} tier
 * @returns {Step[]} the clusters behind gateways whose servers do not answer this one
 */
const unseen_clusters = tier => tier.nodes.filter(node => node.kind === 'gateway').map(node =>
  ({kind: 'possible cluster', name: node_link(node), detail: 'Its subscribers are not visible.'}));

/**
 * /streamz ends a long list of subjects with an ellipsis.
 * @param {Storage} storage
 * @param {string} name
 * @returns {Step[]}
 */
function streams_of(storage, name) {
  const found = storage.streams.flatMap(row => (row.subjects || [])
    .filter(pattern => matches(pattern, name))
    .map(pattern => ({kind: 'stream', tone: 'good', name: stream_link(row),
      detail: `${pattern} in ${row.account}`})));
  if (found.length > 0) return found;
  return storage.streams.filter(row => row.subjects?.includes('…')).map(row =>
    ({kind: 'possible stream', name: stream_link(row), detail: 'It has unlisted subjects.'}));
}

/**
 * @param {Tier} tier
 * @param {Storage} storage
 * @param {string} name
 * @param {string} account empty for all
 * @returns {Promise<HTMLElement[]>}
 */
async function matching_subscriptions(tier, storage, name, account) {
  if (is_cut(name))
    return [note('The servers keep only the front of this long subject. Trace the whole one.')];
  if (!is_literal(name)) return [note('This name stands for several subjects.')];
  const has_leaf_link = node => tier.links.some(one => one.kind === 'leaf' && one.from === node.id);
  const [clients, leaves] = await Promise.all([
    ask_each(tier.readable, 'subsz', {subs: 1, test: name, acc: account, limit: subscriptions_max}),
    ask_each(tier.readable.filter(has_leaf_link), 'leafz', {subs: 1, acc: account}),
    storage.update(tier)]);
  const on_nodes = tier.readable.flatMap(node => {
    const page_in = ({answers}) => answers.find(one => one.node === node)?.page ?? {};
    const children =
      [...subscribers_in(page_in(clients), node), ...leaf_links_in(page_in(leaves), name)];
    return children.length > 0 ? [{kind: 'node', name: node_link(node), children}] : [];
  });
  const children = [...streams_of(storage, name), ...on_nodes, ...unseen_clusters(tier)];
  const gaps = [...clients.errors, ...leaves.errors, ...storage.gaps];
  const is_known = gaps.length === 0 && !lacks_nodes(tier, tier.readable);
  if (children.length === 0 && !storage.is_loading) {
    children.push(is_known ? {kind: 'no match', name: 'No subscription matches', tone: 'warn'}
      : {kind: 'unknown', name: 'None on the nodes that have answered'});
  }
  return [tree({kind: 'subject', name, children}),
    note('Mappings, imports and permissions are not applied here; a trace applies them. ',
      coverage(tier, tier.readable, gaps))];
}

/**
 * @param {HTMLElement} root
 * @param {{name?: string, account?: string}} parameters
 * @returns {(tier: Tier) => Promise<void>}
 */
export function subject(root, {name = '', account = ''}) {
  const [summary, drawing] = [1, 2].map(() => h('div', {class: 'body'}, loading()));
  const publishers = clients_table('Publishers that mostly use it', false,
    {id: 'publishers', empty: 'None of the busiest publishers mostly uses this subject.'});
  const storage = new Storage({acc: account, limit: 2000});
  const is_this = one => one.subject === name && (!account || one.account === account);
  root.append(card('Summary', link('All subjects', 'subjects'), summary),
    card('Matching subscriptions', link('Trace it', 'trace', {subject: !is_cut(name) && name}),
      drawing), publishers.element);
  return async tier => {
    const [busy, unmatched] = ['subjects', 'no_subscriber'].map(list =>
      tier.subjects(list, () => false).find(is_this));
    const seen = busy || unmatched;
    patch(summary, facts([['Subject', name],
      ['MQTT topic', is_escaped_topic(name) && topic_of(name)],
      ['Account', account_link(account)],
      ['Messages', seen && rate(seen.msgs_per_sec)],
      ['Data', seen && byte_rate(seen.bytes_per_sec)],
      ['Last seen', seen && ago(seen.age)],
      ['Last without a subscriber', unmatched && ago(unmatched.age)]]));
    publishers.set(tier.clients('publishers').filter(is_this));
    patch(drawing, await matching_subscriptions(tier, storage, name, account));
  };
}
