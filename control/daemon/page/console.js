// Publishes and subscribes as the user of the session. Subscriptions outlive a change of view.

import {card, h} from './dom.js';
import {clock} from './format.js';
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

function draw() {
  for (const {at, to, bytes} of undrawn.splice(0)) {
    const text = decoder.decode(bytes.subarray(0, shown_bytes_max)) +
      (bytes.length > shown_bytes_max ? '…' : '');
    const cells = [clock(at), to, bytes.length, text];
    messages.prepend(h('tr', {}, cells.map(cell => h('td', {}, cell))));
  }
  while (messages.rows.length > rows_max) messages.deleteRow(-1);
}

function on_message(to, bytes) {
  if (undrawn.length === 0) setTimeout(draw, draw_interval_ms);
  if (undrawn.push({at: Date.now(), to, bytes}) > rows_max) undrawn.shift();
}

async function subscribe() {
  const name = pattern.value;
  const unsubscribe = await session.connection.subscribe(name, on_message);
  if (!unsubscribe) return;
  const item = h('li', {}, h('button', {title: 'Unsubscribe', onclick: async () => {
    item.remove();
    if (await unsubscribe()) say(`Unsubscribed from ${name}`);
  }}, `${name} ✕`));
  subscriptions.append(item);
  say(`Subscribed to ${name}`);
}

async function publish() {
  const [name, text] = [subject.value, payload.value];
  if (await session.connection.command(`PUB ${name} ${byte_length(text)}`, text))
    say(`Published to ${name}`);
}

const online = h('fieldset', {class: 'body', disabled: true},
  form('console_subscribe', subscribe, pattern, h('button', {}, 'Subscribe')),
  form('console_publish', publish, subject, payload, h('button', {}, 'Publish')), subscriptions);

session.addEventListener('change', () => {
  online.disabled = !session.connection;
  subscriptions.replaceChildren();
});

export function nats_console(root) {
  const head = h('tr', {}, ['Time', 'Subject', 'Bytes', 'Message'].map(one => h('th', {}, one)));
  root.append(card('Login', null, login_form), card('Publish and subscribe', null, online),
    card('Messages', null,
      h('div', {class: 'scroll'}, h('table', {}, h('thead', {}, head), messages))));
  return () => {};
}
