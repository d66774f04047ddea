// A table that sorts by any column, filters by text and shows a page of rows at a time. Its filter,
// order and length are parameters in the page's address.
//
// A table with all rows of its list filters and sorts them itself. For a list that the servers may
// cut, the option `is_served` leaves the search to them: each server sends its first rows for
// request(), and the table merges those.

import {card, h, patch} from './dom.js';
import {exact, missing} from './format.js';
import {recall, remember} from './location.js';

const collator = new Intl.Collator(undefined, {numeric: true});
// More rows than are shown, because rates and merged rows can change the order of the servers.
const loaded_rows_min = 250;
// So many rows fit into the answer of another node.
const served_rows_max = 1000;

// A column has a `title` and `value(row)`, by which it sorts and filters. Optional: `show(value,
// row)` makes the cell; `is_number` aligns it right and sorts it downwards first; `is_minor` hides
// it where the table is narrow; `is_absent(row)` sorts a row last although it has a value.
// In a served table, `field` is the servers' name for the column, and a column without one cannot
// be sorted by; `is_node` marks the column of the node, which needs none.
export const text_column = (title, value, more) => ({title, value, ...more});
export const number_column = (title, value, show, more) =>
  ({title, value, show, is_number: true, ...more});
export const minor = column => ({...column, is_minor: true});
export const by = (field, column) => ({...column, field});

const classes = column =>
  `${column.is_number ? 'number' : ''} ${column.is_minor ? 'minor' : ''}`;
const slug = title => title.toLowerCase().replace(/[^a-z0-9]+/g, '_');
const is_figure = column => Boolean(column.is_number || column.is_time);

export class Table {
  // Options: `id`, which begins the names of its parameters; `sort`, the title of the first column
  // to sort by; `empty`, the text for no rows; `page`, the rows shown at first; `tools`, elements
  // beside the filter; `is_brief`, a fixed number of rows without a filter; `is_served`;
  // `tone(row)`, the class of a row; `key(row)`, its identity if its first link is none.
  constructor(title, columns, options = {}) {
    this.options = {id: slug(title), empty: 'Nothing to show.', page: 25, ...options};
    this.rows = null;
    this.extent = {};
    this.shown = Math.max(this.options.page, Number(this.recall('rows')) || 0);
    this.filter = h('input', {type: 'search', placeholder: 'Filter', maxlength: 200,
      'aria-label': `Filter ${title}`, value: this.recall('filter'),
      oninput: () => this.remember('filter', this.filter.value)});
    this.head = h('tr');
    this.body = h('tbody');
    this.status = h('span');
    this.more = h('button', {type: 'button', onclick: () => this.show_more()}, 'Show more');
    this.foot = h('div', {class: 'foot'}, this.status, this.more);
    this.element = card(title, [options.tools, !options.is_brief && this.filter],
      h('div', {class: 'scroll'}, h('table', {'aria-label': title},
        h('thead', {}, this.head), this.body)), this.foot);
    this.set_columns(columns, options.sort);
  }

  recall(name) {
    return recall(`${this.options.id}.${name}`);
  }

  remember(name, value) {
    remember({[`${this.options.id}.${name}`]: value});
    this.draw();
  }

  // The rows belong to the old columns, so they go. `sort`: as in the options.
  set_columns(columns, sort) {
    const can_sort = column => !this.options.is_served || column.field || column.is_node;
    const [, sign, name] = this.recall('sort').match(/^(-?)(.*)$/s);
    const recalled = columns.find(column => slug(column.title) === name && can_sort(column));
    this.columns = columns;
    this.sorted_by = recalled || columns.find(column => column.title === sort) || columns[0];
    this.is_descending = recalled ? sign === '-' : is_figure(this.sorted_by);
    this.head.replaceChildren(...columns.map(column => h('th',
      {scope: 'col', class: classes(column)}, !can_sort(column) ? column.title
        : h('button', {type: 'button', onclick: () => this.sort_by(column)}, column.title))));
    this.set(null);
  }

  // `extent`: see coverage.js.
  set(rows, extent = {}) {
    this.rows = rows;
    this.extent = extent;
    this.draw();
  }

  sort_by(column) {
    this.is_descending = column === this.sorted_by ? !this.is_descending : is_figure(column);
    this.sorted_by = column;
    this.remember('sort', (this.is_descending ? '-' : '') + slug(column.title));
  }

  show_more() {
    this.shown = Math.min(2 * this.shown, this.options.is_served ? served_rows_max : Infinity);
    this.remember('rows', this.shown);
  }

  get words() {
    return this.filter.value.toLowerCase().split(/\s+/).filter(Boolean);
  }

  // The parameters with which a server sends the first rows of this table. A word in the name of
  // the `node` matches all its rows, if the table shows that name.
  request(node) {
    const label = node && this.columns.some(one => one.is_node) ? node.label.toLowerCase() : '';
    const {field} = this.sorted_by;
    return {search: this.words.filter(word => !label.includes(word)).join(' '),
      order: field && (this.is_descending ? '-' : '') + field,
      limit: Math.min(Math.max(loaded_rows_min, this.shown), served_rows_max)};
  }

  // Whether it has its first order and no filter.
  get is_untouched() {
    return !this.recall('sort') && this.words.length === 0;
  }

  // Changes whenever request() does.
  get request_key() {
    return JSON.stringify(this.request());
  }

  matches(row) {
    const text = this.columns.filter(column => !is_figure(column))
      .map(column => column.value(row) || '').join(' ').toLowerCase();
    return this.words.every(word => text.includes(word));
  }

  // Rows without a value come last in both directions, as on the servers.
  sorted(rows) {
    const {value, is_absent} = this.sorted_by;
    const is_numeric = is_figure(this.sorted_by);
    const sign = this.is_descending ? -1 : 1;
    return rows.map(row => {
      const key = value(row);
      const has_key = is_numeric ? Number.isFinite(key) : Boolean(key);
      return {row, key, rank: !has_key ? 2 : Number(Boolean(is_absent?.(row)))};
    }).sort((left, right) => left.rank - right.rank || (left.rank === 2 ? 0
      : sign * (is_numeric ? left.key - right.key : collator.compare(left.key, right.key))))
      .map(one => one.row);
  }

  draw_row(row) {
    const drawn = h('tr', {class: this.options.tone && this.options.tone(row)},
      this.columns.map(column => {
        const value = column.value(row);
        const content = column.show ? column.show(value, row) : value;
        return h('td', {class: classes(column)}, content === 0 || content ? content : missing);
      }));
    drawn.dataset.key = this.options.key?.(row) ??
      drawn.querySelector('a')?.getAttribute('href') ?? drawn.cells[0].textContent;
    return drawn;
  }

  // Says that there are no rows only if every node has said so. `matching`: the number of rows.
  status_text(matching) {
    const {is_unknown, has_gaps, unloaded = 0, request = this.request_key} = this.extent;
    if (!this.rows) return 'Loading…';
    if (request !== this.request_key) return 'Searching…';
    if (matching + unloaded > this.shown && !this.options.is_brief)
      return `${exact(Math.min(matching, this.shown))} of ${exact(matching + unloaded)} rows`;
    if (matching > 0) return '';
    if (is_unknown) return 'Unknown, because no node has answered.';
    if (has_gaps || unloaded > 0) return 'No rows are known, but this list is incomplete.';
    return this.words.length > 0 ? 'No row matches the filter.' : this.options.empty;
  }

  draw() {
    const direction = this.is_descending ? 'descending' : 'ascending';
    [...this.head.cells].forEach((header, i) =>
      header.setAttribute('aria-sort', this.columns[i] === this.sorted_by ? direction : 'none'));
    const {is_served, is_brief} = this.options;
    const rows = this.sorted((this.rows || []).filter(row => is_served || this.matches(row)));
    patch(this.body, rows.slice(0, this.shown).map(row => this.draw_row(row)));
    const text = this.status_text(rows.length);
    patch(this.status, text);
    this.status.classList.toggle('loading', text.endsWith('…'));
    this.more.hidden = Boolean(is_brief) || (is_served && this.shown >= served_rows_max) ||
      rows.length + (this.extent.unloaded || 0) <= this.shown;
    this.foot.hidden = !text;
  }
}
