// Draws the findings of /findingz. The server decides what needs attention; this file has no rules.

import {h, link, note} from './dom.js';
import {ago, plural, span} from './format.js';

/**
 * @typedef {import('./tier.js').Tier} Tier
 * @typedef {object} Finding
 * @property {string} id
 * @property {string} kind
 * @property {'warning' | 'critical'} severity
 * @property {'active' | 'resolved'} state
 * @property {number} age_seconds
 * @property {string} last_seen
 * @property {{text: string, of?: string}[]} parts
 * @property {string} advice
 * @property {Record<string, any>} subject
 */

export const severity_tones = {ok: 'good', warning: 'warn', critical: 'bad'};

/**
 * For each kind of part: the view that it links to, and the parameters of that view.
 * @type {Map<string, (subject: Record<string, any>, tier: Tier) => [string, object?]>}
 */
const targets = new Map([
  ['node', ({node_id, node}, tier) => ['node', {id: tier.by_id.get(node_id)?.ref ?? node}]],
  ['client', ({node_id, cid}) => ['connection', {node: node_id, cid}]],
  ['subject', ({subject, account}) => ['subject', {name: subject, account}]],
  ['stream', ({scope, account, stream}) => ['stream', {scope, account, stream}]],
  ['consumer', ({scope, account, stream, consumer}) =>
    ['consumer', {scope, account, stream, consumer}]],
  ['streams', () => ['streams']],
  ['service', () => ['services']],
]);

/**
 * @param {Finding} finding
 * @param {Tier} tier
 * @returns {HTMLElement}
 */
function draw_finding({id, state, severity, parts, subject, advice, age_seconds, last_seen}, tier) {
  const is_active = state === 'active';
  const draw_part = ({text, of}) =>
    targets.has(of) ? link(text, ...targets.get(of)(subject, tier)) : text;
  return h('li', {'data-key': id, class: is_active ? severity_tones[severity] : 'resolved'},
    h('span', {}, parts.map(draw_part)), ' ',
    h('time', {}, is_active ? `for ${span(1000 * age_seconds)}`
      : `resolved, last seen ${ago(tier.now - Date.parse(last_seen))}`),
    is_active && advice && h('small', {}, advice));
}

/**
 * @param {Tier} tier
 * @param {'active' | 'resolved'} state
 * @param {(finding: Finding) => boolean} [is_wanted]
 * @returns {HTMLElement[]}
 */
export const finding_items = (tier, state, is_wanted = () => true) => tier.report.findings
  .filter(one => one.state === state && is_wanted(one)).map(one => draw_finding(one, tier));

/**
 * All active findings, or else a sentence on how much is known to be well.
 * @param {Tier} tier
 * @returns {HTMLElement[]}
 */
export function attention_items(tier) {
  const {complete, unchecked = [], omitted = {}} = tier.report;
  const item = (tone, text) => h('li', {class: tone}, h('span', {}, text));
  const items = [...finding_items(tier, 'active'), ...Object.entries(omitted).map(([kind, count]) =>
    item('warn', `The list omits ${plural(count, 'more finding')} of the kind ${kind}.`))];
  if (items.length > 0) return items;
  if (!complete) return [item('resolved', 'Not all nodes have been checked yet.')];
  return [unchecked.length > 0 ? item('resolved', 'The nodes that were checked have no findings.')
    : item('good', 'Nothing needs attention.')];
}

/**
 * @param {Tier} tier
 * @returns {HTMLElement[]}
 */
export const unchecked_notes = tier => (tier.report.unchecked ?? []).map(({node, reason}) =>
  note(`${node} was not checked: ${reason}.`));
