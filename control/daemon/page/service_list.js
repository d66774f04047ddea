// Merges the lists of /servicez of several nodes. A catalogue knows the announced instances on all
// nodes, but only the node of a client has its address and its response times.

import {sum} from './format.js';

/**
 * @typedef {Record<string, any>} Entry a service, an instance or a responder of /servicez
 * @typedef {import('./requests.js').Answers['answers']} Answers
 */

// A node knows that a queue group has members behind a link, but only their node counts for them.
const is_placeholder = (/** @type {Entry} */ instance) => instance.id.startsWith('rid-');

/**
 * @param {Entry[]} rows
 * @param {string} key
 * @param {(values: number[]) => number} combine
 * @returns {number | undefined} nothing if no row has the key
 */
function combined(rows, key, combine) {
  const values = rows.map(one => one[key]).filter(Number.isFinite);
  return values.length > 0 ? combine(values) : undefined;
}

const total = (/** @type {number[]} */ values) => sum(values, value => value);
const highest = (/** @type {number[]} */ values) => Math.max(...values);

/**
 * Percentiles cannot be added, so the slowest part stands for all.
 * @param {Entry[]} parts
 * @returns {Entry}
 */
const figures_of = parts => ({
  rate: combined(parts, 'requests_per_sec', total),
  unanswered: combined(parts, 'unanswered', total),
  median_ms: combined(parts, 'median_ms', highest), p99_ms: combined(parts, 'p99_ms', highest)});

/**
 * @param {Answers} answers
 * @returns {Map<string, Entry[]>} the measured subscriptions of each announced instance
 */
const responders_by_instance = answers => Map.groupBy(
  answers.flatMap(({node, page}) => (page.responders || []).map(one => ({...one, server: node}))),
  one => JSON.stringify([one.account, one.service, one.instance]));

/**
 * @param {string} key of the service
 * @param {Entry[]} listings the service as each node lists it, with that node in `server`
 * @param {Map<string, Entry[]>} responders
 * @param {Set<string>} answering the names of the nodes that have answered
 * @returns {Entry[]}
 */
function instances_of(key, listings, responders, answering) {
  const [{name, kind, account}] = listings;
  const is_announced = kind === 'nats' || kind === 'http';
  const all = listings.flatMap(({instances, server}) => instances.map(one =>
    ({...one, server: one.cid || !(is_announced || is_placeholder(one)) ? server : undefined})))
    .filter(one => !is_placeholder(one) || !answering.has(one.node));
  const identity = one => is_announced ? one.id : `${one.node} ${one.server ? one.id : ''}`;
  return [...Map.groupBy(all, identity)].map(([id, copies]) => {
    const one = copies.find(each => each.cid) ?? copies[0];
    const measured = responders.get(JSON.stringify([account, name, one.id])) ?? [];
    const {cid, client, ip, port, server} = one.cid ? one : measured[0] ?? one;
    return {...one, key: `${key} ${id}`, name, kind, cid, client, ip, port, server,
      requests: is_placeholder(one) ? undefined : one.requests,
      ...figures_of(one.responses ? [one.responses] : measured.map(each => each.responses))};
  });
}

/**
 * @param {Answers} answers
 * @returns {Entry[]} each service once, with its instances on all nodes
 */
export function merged_services(answers) {
  const responders = responders_by_instance(answers);
  // On routes, a node with a clustered storage engine has a suffix.
  const answering = new Set(
    answers.flatMap(({node}) => [node.name, node.label, `${node.name}-wirebird`]));
  const listings = answers.flatMap(({node, page}) =>
    (page.services || []).map(one => ({...one, server: node})));
  return [...Map.groupBy(listings, one => JSON.stringify([one.name, one.kind, one.account]))]
    .map(([key, copies]) => {
      const instances = instances_of(key, copies, responders, answering);
      return {...copies[0], key, instances, ...figures_of(instances),
        subjects: [...new Set(copies.flatMap(one => one.subjects))],
        requests: combined(instances, 'requests', total),
        errors: combined(instances, 'errors', total)};
    });
}
