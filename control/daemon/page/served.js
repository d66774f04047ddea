// Fills a table from the lists that several servers have searched and sorted for it.

import {extent_of} from './coverage.js';
import {ask_each} from './requests.js';

/**
 * @typedef {import('./requests.js').TierNode} TierNode
 * @typedef {import('./requests.js').Answers} Answers
 * @typedef {import('./requests.js').Parameters} Parameters
 * @typedef {object} Source
 * @property {TierNode[]} nodes
 * @property {boolean} lacks_others other nodes may have rows too
 * @property {string} endpoint
 * @property {string} list its name for the parameter `list`, and its key in an answer
 * @property {(node: TierNode) => Parameters} [parameters] these replace those of the table
 */

/**
 * @param {import('./table.js').Table} table
 * @param {Source} source
 * @returns {Promise<Answers & {extent: import('./coverage.js').Extent}>}
 */
export async function ask_for_table(table, {nodes, lacks_others, endpoint, list, parameters}) {
  const request = table.request_key;
  const result = await ask_each(nodes, endpoint,
    node => ({list, ...table.request(node), ...parameters?.(node)}));
  return {...result,
    extent: {...extent_of(result, page => page[list] || [], lacks_others), request}};
}
