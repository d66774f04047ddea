// What a view does not know: the nodes that it lacks, and the rows that it has not loaded.

import {sum} from './format.js';

/**
 * @typedef {import('./tier.js').Tier} Tier
 * @typedef {import('./requests.js').TierNode} TierNode
 * @typedef {object} Extent how much of a list a table has got
 * @property {boolean} [is_unknown] no node has answered
 * @property {boolean} [has_gaps] a node has not answered, or has searched only a part of its list
 * @property {number} [unloaded] matching rows that the nodes have left out
 * @property {string} [request] Table.request_key at the time of the request
 */

/**
 * Says which nodes a view lacks.
 * @param {Tier} tier
 * @param {TierNode[]} shown the nodes that the view has asked
 * @param {string[]} [errors] further sentences
 * @returns {string}
 */
export function coverage(tier, shown, errors = []) {
  const sentence = (wanted, cause) => {
    const names = tier.nodes.filter(wanted).map(node => node.label).join(', ');
    return names && `Not shown: ${names}, ${cause}.`;
  };
  const is_mute = node => !node.restricted && !node.via && node.state !== 'left' &&
    !tier.readable.includes(node);
  return [
    sentence(node => node.restricted && !node.needs_login,
      'whose monitoring does not admit your address'),
    sentence(node => node.needs_login, 'whose monitoring needs a login'),
    sentence(is_mute, 'from which there is no answer'),
    sentence(node => tier.readable.includes(node) && !shown.includes(node),
      'because only Wirebird nodes report this'),
    ...errors,
  ].filter(Boolean).join(' ');
}

/**
 * Whether a server of the tier, other than those that were asked, may have rows.
 * @param {Tier} tier
 * @param {TierNode[]} asked
 * @returns {boolean}
 */
export const lacks_nodes = (tier, asked) => tier.nodes.some(node =>
  !asked.includes(node) && node.state !== 'left' && !node.via);

/**
 * @param {import('./requests.js').Answers} result
 * @param {(page: any) => unknown[]} rows_of
 * @param {boolean} lacks_others as lacks_nodes() says
 * @returns {Extent}
 */
export function extent_of({answers, errors}, rows_of, lacks_others) {
  const pages = answers.map(one => one.page);
  return {
    is_unknown: pages.length === 0,
    has_gaps: lacks_others || errors.length > 0 ||
      pages.some(page => page.selection?.complete === false),
    unloaded: sum(pages, page =>
      Math.max(0, (page.selection?.matched ?? page.total ?? 0) - rows_of(page).length)),
  };
}

/**
 * @param {import('./requests.js').Answers} result
 * @returns {string[]} its errors, and a sentence for each node that has searched only in part
 */
export const gaps_of = ({answers, errors}) => [...errors,
  ...answers.filter(({page}) => page.selection?.complete === false)
    .map(({node}) => `${node.label}: only a part of its list was searched and sorted.`)];
