// Draws the way of a message as a tree: from left to right, or downwards on a narrow screen.

import {h} from './dom.js';

const children_max = 50;

// A step has a `kind` (its caption), a `name`, and perhaps a `detail`, a `tone` and `children`.
function draw_step({kind, name, detail, tone = '', children = []}) {
  const shown = children.length <= children_max ? children : [...children.slice(0, children_max),
    {kind: 'not drawn', name: `${children.length - children_max} more`}];
  return h('li', {},
    h('div', {class: `step ${tone}`}, h('small', {}, kind), h('b', {}, name),
      detail && h('span', {}, detail)),
    shown.length > 0 && h('ul', {}, shown.map(draw_step)));
}

export const tree = step => h('div', {class: 'scroll'}, h('ul', {class: 'tree'}, draw_step(step)));
