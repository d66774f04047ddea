// The busiest subjects and clients, and the subjects whose messages reach no subscriber.

import {coverage, extent_of, gaps_of, lacks_nodes} from './coverage.js';
import {note, patch} from './dom.js';
import {ask_each} from './requests.js';
import {ask_for_table} from './served.js';
import {merged_subjects} from './tier.js';
import {clients_table, subjects_table, unmatched_table} from './traffic_tables.js';

const first_rows = 250;

function rows_of(list, answers) {
  if (list !== 'publishers' && list !== 'subscribers') return merged_subjects(answers, list);
  return answers.flatMap(({node, page}) => page[list].map(one => ({...one, node})));
}

// Adds the tables of the insight, of one `account` or of all. Returns their update.
export function traffic_tables(root, account) {
  const options = {page: 10, is_served: true};
  const tables = new Map([
    ['subjects', subjects_table('Busiest subjects', options)],
    ['no_subscriber', unmatched_table('Subjects without a subscriber', options)],
    ['refused', unmatched_table('Publishes that permissions refused', options)],
    ['publishers', clients_table('Busiest publishers', true, options)],
    ['subscribers', clients_table('Busiest subscribers', false, options)],
  ]);
  const lacking = note();
  root.append(...tables.values().map(table => table.element), lacking);
  return async tier => {
    const parameters = {auth: 1, acc: account};
    // One answer of each node has all lists in their first order.
    const shared = await ask_each(tier.insightful, 'trafficz', {...parameters, limit: first_rows});
    const gaps = await Promise.all(tables.entries().map(async ([list, table]) => {
      const nodes = tier.insightful.filter(node => node.traffic[list]);
      const lacks_others =
        lacks_nodes(tier, tier.readable) || nodes.length < tier.insightful.length;
      const is_cut = shared.answers.some(({page}) => page[list]?.length === first_rows);
      const result = table.is_untouched && !is_cut
        ? {...shared, extent: extent_of(shared, () => [], lacks_others)}
        : await ask_for_table(table,
          {nodes, lacks_others, endpoint: 'trafficz', list, parameters: () => parameters});
      table.set(rows_of(list, result.answers), result.extent);
      return gaps_of(result);
    }));
    patch(lacking, 'These lists have only what each node has sampled, and under load the rates of ',
      'subjects are estimates. ', coverage(tier, tier.insightful, new Set(gaps.flat())));
  };
}

export const subjects = root => traffic_tables(root);
