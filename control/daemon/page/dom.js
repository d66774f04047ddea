// Builds and updates elements. Text from servers and clients only ever becomes a text node or an
// attribute value, never markup.

import {address} from './location.js';

// Spells out the characters that change the direction of text, as the log does. They would hide
// what a name really is, and reverse the sentence around it.
export const visible = text => text.replace(/\p{Bidi_Control}/gu,
  control => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`);

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element[name] = value;
    else if (name === 'style') element.style.cssText = value;  // the CSP forbids the attribute
    else if (name === 'title' && value) element.setAttribute(name, visible(String(value)));
    else if (value === true) element.setAttribute(name, '');
    else if (value !== false && value !== undefined) element.setAttribute(name, value);
  }
  element.append(...present(children));
  return element;
}

const present = children =>
  children.flat(Infinity).filter(child => child === 0 || Boolean(child))
    .map(child => typeof child === 'string' ? visible(child) : child);

export const h = (tag, attributes = {}, ...children) =>
  fill(document.createElement(tag), attributes, children);

export const svg = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);

function copy_attributes(to, from) {
  for (const name of to.getAttributeNames()) if (!from.hasAttribute(name)) to.removeAttribute(name);
  for (const {name, value} of from.attributes) {
    if (to.getAttribute(name) === value) continue;
    if (name === 'style') to.style.cssText = value;
    else to.setAttribute(name, value);
  }
}

// Pairs each wanted child with an old one that may become it: the one with the same `data-key`, or
// without keys the one in the same place.
function counterparts(parent, wanted) {
  const by_key = Map.groupBy(parent.childNodes, child => child.dataset?.key);
  return wanted.map(next => {
    const old = by_key.get(next.dataset?.key)?.shift();
    return old?.nodeName === next.nodeName ? old : null;
  });
}

// Replaces the content of `parent`, and changes only what differs, so that a refresh disturbs no
// click, focus or selected text. The new content must have no event handlers.
export function patch(parent, ...content) {
  const wanted = present(content).map(child => child instanceof Node ? child : new Text(child));
  const children = counterparts(parent, wanted).map((old, i) => {
    const next = wanted[i];
    if (old instanceof Text) {
      if (old.data !== next.data) old.data = next.data;
    } else if (old) {
      copy_attributes(old, next);
      patch(old, ...next.childNodes);
    }
    return old ?? next;
  });
  const kept = new Set(children);
  for (const child of [...parent.childNodes]) if (!kept.has(child)) child.remove();
  let place = parent.firstChild;
  for (const child of children) {
    // An element that moves loses the focus, so the others move around the one that has it.
    if (child === place || child.contains(document.activeElement)) place = child.nextSibling;
    else parent.insertBefore(child, place);
  }
}

// A long text may be shortened where space is scarce.
export const link = (text, view, parameters) => h('a',
  {href: address(view, parameters), ...text.length > 20 && {class: 'long', title: text}}, text);

// `tone`: good, warn, bad, or nothing.
export const badge = (text, tone = '') => h('span', {class: `badge ${tone}`}, text);

export const note = (...content) => h('p', {class: 'note'}, content);

// A view that fails replaces the text of each element with this class.
export const loading = () => h('p', {class: 'note loading'}, 'Loading…');

export const card = (title, tools, ...content) => h('section', {class: 'card'},
  h('div', {class: 'head'}, h('h2', {}, title), h('div', {class: 'tools'}, tools)), content);

export const columns = (...cards) => h('div', {class: 'columns'}, cards);

export const tile = (label, value, detail, tone = '') => h('div', {class: `tile ${tone}`},
  h('span', {}, label), h('b', {}, value), h('small', {}, detail));

// Pairs of a label and a value. Those without a value are left out.
export const facts = pairs => h('dl', {}, pairs.filter(([, value]) => value === 0 || value)
  .map(([label, value]) => h('div', {class: value.length > 40 && 'wide'},
    h('dt', {}, label), h('dd', {}, value))));

// A value with a bar below it. `share`: 0 to 1.
export const with_bar = (text, share) => h('span', {class: 'bar'}, text,
  h('i', {style: `width: ${Math.round(100 * Math.min(1, share || 0))}%`}));

// `options`: pairs of a value and its label.
export function choice(label, options, chosen, on_change) {
  return h('select', {'aria-label': label, onchange: event => on_change(event.target.value)},
    options.map(([value, text]) => h('option', {value, selected: value === chosen}, text)));
}
