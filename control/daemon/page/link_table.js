// The links between nodes, with those that are down or have never connected.

import {badge} from './dom.js';
import {bytes, duration, exact, nanoseconds, rate, span} from './format.js';
import {Table, minor, number_column, text_column} from './table.js';
import {is_down} from './tier.js';
import {node_link} from './traffic_tables.js';

/**
 * @typedef {object} Link as in /tierz, but with nodes at its ends
 * @property {'route' | 'gateway' | 'leaf'} kind
 * @property {any} from
 * @property {any} to has `is_unlisted` if it is only the name that `from` dials
 * @property {boolean} is_down
 */

/**
 * Both ends may report a link, and then this server's report counts.
 * @param {import('./tier.js').Tier} tier
 * @returns {Link[]}
 */
export function distinct_links(tier) {
  const reported = [...tier.links, ...tier.down_links.map(link => ({...link, is_down: true}))];
  const is_own = link => link.from === tier.self.id;
  const links = new Map();
  for (const link of [...reported.filter(is_own), ...reported]) {
    const from = tier.by_id.get(link.from);
    const to = tier.by_id.get(link.to) ??
      {id: `${link.kind} ${link.name}`, label: link.name, is_unlisted: true};
    const key = [from.id, to.id].sort().join(' ') + link.kind;
    if (links.has(key)) continue;
    links.set(key, {...link, key, from, to, is_down: link.is_down || is_down(from) || is_down(to)});
  }
  return [...links.values()];
}

/**
 * @param {Link & {is_silent?: boolean}} link
 * @returns {string}
 */
const state_of = link => link.is_down ? 'down' : link.is_silent ? 'silent' : 'up';

/**
 * @param {string} empty the text for no links
 * @returns {{element: HTMLElement, update: (links: Link[], now: number, extent?: object) => void}}
 */
export function links_table(empty) {
  const end = (title, key) => text_column(title, link => link[key].label,
    {show: (label, link) => link[key].is_unlisted ? label : node_link(link[key])});
  // The last figures of a link that is down would pass for current ones.
  const figure = (title, value, format) =>
    number_column(title, link => link.is_down ? undefined : value(link), format);
  const table = new Table('Links', [
    end('From', 'from'), end('To', 'to'), minor(text_column('Kind', link => link.kind)),
    text_column('State', link => `${state_of(link)} ${link.error ?? ''}`, {show: (_, link) => [
      badge(state_of(link), state_of(link) === 'up' ? 'good' : 'bad'),
      link.down_ms >= 0 && ` for ${span(link.down_ms)}`, link.error && `: ${link.error}`]}),
    figure('Sent', link => link.out_msgs_per_sec, rate),
    minor(figure('Received', link => link.in_msgs_per_sec, rate)),
    minor(figure('Pending', link => link.pending, bytes)),
    minor(figure('Connections', link => link.route_connections, exact)),
    minor(figure('Waits', link => link.waits, exact)),
    minor(figure('Round trip', link => nanoseconds(link.rtt), duration)),
  ], {empty, key: link => link.key, tone: link => link.is_down && 'bad'});
  return {element: table.element, update: (links, now, extent) =>
    table.set(links.map(link => ({...link, down_ms: now - Date.parse(link.since)})), extent)};
}
