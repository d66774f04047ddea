// Publishes and subscribes as the user of the session. Subscriptions outlive a change of view.

import {card, h} from './dom.js';
import {clock} from './format.js';
import {is_literal} from './names.js';
import {byte_length, form, login_form, say, session} from './session.js';

const rows_max = 50;
const shown_bytes_max = 300;  // of a payload
const draw_interval_ms = 100;

const decoder = new TextDecoder();
const field = (id, placeholder, more) =>
  h('input', {id: `console_${id}`, placeholder, 'aria-label': placeholder, ...more});
const one_word = {required: true, pattern: '\\S+'};
const pattern = field('pattern', 'Subject to subscribe to, such as orders.>', one_word);
const subject = field('subject', 'Subject to publish to', one_word);
const payload = field('payload', 'Message');
const subscriptions = h('ul', {id: 'console_subscriptions', class: 'chips'});
const messages = h('tbody', {id: 'console_messages'});
const undrawn = [];  // messages, oldest first
const subscribed = new Set();

const shown_text = bytes => decoder.decode(bytes.subarray(0, shown_bytes_max)) +
  (bytes.length > shown_bytes_max ? '…' : '');

// The first line of the headers says nothing unless it has a status.
const header_lines = bytes =>
  shown_text(bytes).split('\r\n').filter(line => line && line !== 'NATS/1.0');

function draw() {
  for (const {at, name, to, bytes, headers} of undrawn.splice(0)) {
    const cells = [clock(at), name, to, bytes.length,
      [header_lines(headers).map(line => h('small', {}, line)), shown_text(bytes)]];
    messages.prepend(h('tr', {}, cells.map(cell => h('td', {}, cell))));
  }
  while (messages.rows.length > rows_max) messages.deleteRow(-1);
}

function on_message(name, to, bytes, headers) {
  if (undrawn.length === 0) setTimeout(draw, draw_interval_ms);
  if (undrawn.push({at: Date.now(), name, to, bytes, headers}) > rows_max) undrawn.shift();
}

async function subscribe() {
  const name = pattern.value;
  if (subscribed.has(name)) return say(`Already subscribed to ${name}`);
  subscribed.add(name);
  const unsubscribe = await session.connection.subscribe(name, on_message.bind(null, name));
  if (!unsubscribe) return subscribed.delete(name);
  const item = h('li', {}, h('button', {title: 'Unsubscribe', onclick: async () => {
    item.remove();
    subscribed.delete(name);
    if (await unsubscribe()) say(`Unsubscribed from ${name}`);
  }}, `${name} ✕`));
  subscriptions.append(item);
  say(`Subscribed to ${name}`);
}

async function publish() {
  const [name, text] = [subject.value, payload.value];
  // A server reports such a subject as invalid, but delivers the message.
  if (!is_literal(name))
    return say('Not published: the subject has a wildcard or an empty token.', true);
  if (await session.connection.command(`PUB ${name} ${byte_length(text)}`, text))
    say(`Published to ${name}`);
}

const online = h('fieldset', {class: 'body', disabled: true},
  form('console_subscribe', subscribe, pattern, h('button', {}, 'Subscribe')),
  form('console_publish', publish, subject, payload, h('button', {}, 'Publish')), subscriptions);

session.addEventListener('change', () => {
  online.disabled = !session.connection;
  subscriptions.replaceChildren();
  subscribed.clear();
});

session.addEventListener('user', () => {
  undrawn.length = 0;
  messages.replaceChildren();
});

export function nats_console(root) {
  const head = h('tr', {},
    ['Time', 'Subscription', 'Subject', 'Bytes', 'Message'].map(one => h('th', {}, one)));
  root.append(card('Login', null, login_form), card('Publish and subscribe', null, online),
    card('Messages', null,
      h('div', {class: 'scroll'}, h('table', {}, h('thead', {}, head), messages))));
  return () => {};
}
