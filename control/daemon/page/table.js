// A table that sorts by any column, filters by text and shows a page of rows at a time.

import {card, h, patch} from './dom.js';
import {exact, missing} from './format.js';

const collator = new Intl.Collator(undefined, {numeric: true});

// A column has a `title` and `value(row)`, by which it sorts and filters. Optional: `show(value,
// row)` makes the cell; `is_number` aligns it right and sorts it downwards first; `is_minor` hides
// it where the table is narrow.
export const text_column = (title, value, more) => ({title, value, ...more});
export const number_column = (title, value, show, more) =>
  ({title, value, show, is_number: true, ...more});
export const minor = column => ({...column, is_minor: true});

const classes = column =>
  `${column.is_number ? 'number' : ''} ${column.is_minor ? 'minor' : ''}`;

export class Table {
  // Options: `sort`, the title of the first column to sort by; `empty`, the text for no rows;
  // `page`, the rows shown at first; `tools`, elements beside the filter; `is_brief`, a fixed
  // number of rows without a filter; `tone(row)`, the class of a row; `on_sort()`.
  constructor(title, columns, options = {}) {
    this.columns = columns;
    this.options = {empty: 'Nothing to show.', page: 25, ...options};
    this.rows = null;
    this.shown = this.options.page;
    this.sorted_by = columns.find(column => column.title === options.sort) || columns[0];
    this.is_descending = Boolean(this.sorted_by.is_number || this.sorted_by.is_time);
    this.filter = h('input', {type: 'search', placeholder: 'Filter',
      'aria-label': `Filter ${title}`, oninput: () => this.draw()});
    this.headers = columns.map(column => h('th', {scope: 'col', class: classes(column)},
      h('button', {type: 'button', onclick: () => this.sort_by(column)}, column.title)));
    this.body = h('tbody');
    this.status = h('span');
    this.more = h('button', {type: 'button', onclick: () => this.show_more()}, 'Show more');
    this.foot = h('div', {class: 'foot'}, this.status, this.more);
    this.element = card(title, [options.tools, !options.is_brief && this.filter],
      h('div', {class: 'scroll'}, h('table', {'aria-label': title},
        h('thead', {}, h('tr', {}, this.headers)), this.body)), this.foot);
    this.draw();
  }

  set(rows) {
    this.rows = rows;
    this.draw();
  }

  sort_by(column) {
    this.is_descending = column === this.sorted_by
      ? !this.is_descending : Boolean(column.is_number || column.is_time);
    this.sorted_by = column;
    this.draw();
    if (this.options.on_sort) this.options.on_sort();
  }

  show_more() {
    this.shown *= 2;
    this.draw();
  }

  matching() {
    const words = this.filter.value.toLowerCase().split(/\s+/).filter(Boolean);
    const texts = this.columns.filter(column => !column.is_number && !column.is_time);
    const matches = row => {
      const text = texts.map(column => column.value(row) || '').join(' ').toLowerCase();
      return words.every(word => text.includes(word));
    };
    const {value, is_number, is_time} = this.sorted_by;
    const number = row => Number.isFinite(value(row)) ? value(row) : -1;
    const compare = is_number || is_time
      ? (left, right) => number(left) - number(right)
      : (left, right) => collator.compare(value(left) || '', value(right) || '');
    return (this.rows || []).filter(matches)
      .sort((left, right) => this.is_descending ? compare(right, left) : compare(left, right));
  }

  draw_row(row) {
    return h('tr', {class: this.options.tone && this.options.tone(row)},
      this.columns.map(column => {
        const value = column.value(row);
        const content = column.show ? column.show(value, row) : value;
        return h('td', {class: classes(column)}, content === 0 || content ? content : missing);
      }));
  }

  draw() {
    const direction = this.is_descending ? 'descending' : 'ascending';
    this.headers.forEach((header, i) =>
      header.setAttribute('aria-sort', this.columns[i] === this.sorted_by ? direction : 'none'));
    const rows = this.matching();
    patch(this.body, rows.slice(0, this.shown).map(row => this.draw_row(row)));
    this.more.hidden = rows.length <= this.shown || Boolean(this.options.is_brief);
    this.foot.hidden = this.more.hidden && rows.length > 0;
    if (!this.rows) this.status.textContent = 'Loading…';
    else if (this.rows.length === 0) this.status.textContent = this.options.empty;
    else if (rows.length === 0) this.status.textContent = 'No row matches the filter.';
    else this.status.textContent = `${exact(this.shown)} of ${exact(rows.length)} rows`;
  }
}
