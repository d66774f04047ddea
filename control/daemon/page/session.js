// The dashboard as a NATS client: it logs in over WebSocket as any client does. Credentials go to
// the WebSocket port alone. The console and the trace form share one session.

import {h, visible} from './dom.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const {wsScheme: scheme, wsHost: host, wsPort: port} = document.body.dataset;

export const has_websocket = port !== '0';
export const byte_length = text => encoder.encode(text).length;

function server_url() {
  // A secure page may open nothing else; then a proxy in front of the server speaks TLS.
  const used = location.protocol === 'https:' ? 'wss' : scheme;
  return `${used}://${host.includes(':') ? `[${host}]` : host || location.hostname}:${port}`;
}

// One connection. `on`: error(text), close(reason).
class Connection {
  constructor(url, login, on) {
    this.on = on;
    this.info = {};
    this.unread = new Uint8Array();
    this.waiting = [];  // one for each PING that has no PONG yet
    this.error = '';    // since the last PONG
    this.receivers = new Map();
    this.last_sid = 0;
    this.socket = new WebSocket(url);
    this.socket.binaryType = 'arraybuffer';
    this.socket.onmessage = event => this.read(new Uint8Array(event.data));
    this.socket.onclose = event => {
      for (const done of this.waiting.splice(0)) done(false);
      on.close(this.error || event.reason);
    };
    const options = {verbose: false, pedantic: true, headers: true, name: 'dashboard', lang: 'js'};
    this.ready = new Promise(done => { this.socket.onopen = done; })
      .then(() => this.command(`CONNECT ${JSON.stringify({...options, ...login})}`));
  }

  // Sends lines. Resolves to whether the server took them without an error.
  command(...lines) {
    if (this.socket.readyState !== WebSocket.OPEN) return Promise.resolve(false);
    this.send(...lines, 'PING');
    return new Promise(done => this.waiting.push(done));
  }

  // `receiver(subject, payload, headers)`. Resolves to a function that unsubscribes, or null after
  // an error.
  async subscribe(subject, receiver) {
    const sid = String(++this.last_sid);
    this.receivers.set(sid, receiver);
    if (await this.command(`SUB ${subject} ${sid}`))
      return () => this.receivers.delete(sid) && this.command(`UNSUB ${sid}`);
    this.receivers.delete(sid);
    return null;
  }

  send(...lines) {
    this.socket.send(encoder.encode(`${lines.join('\r\n')}\r\n`));
  }

  // An operation may end in a later frame.
  read(piece) {
    let bytes = new Uint8Array(this.unread.length + piece.length);
    bytes.set(this.unread);
    bytes.set(piece, this.unread.length);
    for (let taken; (taken = this.take(bytes)) > 0;) bytes = bytes.subarray(taken);
    this.unread = bytes;
  }

  // Returns the size of the first operation; 0: it is not complete.
  take(bytes) {
    const end = bytes.indexOf(0x0a) + 1;
    const [operation, ...words] = decoder.decode(bytes.subarray(0, end)).trim().split(' ');
    if (operation === 'MSG' || operation === 'HMSG') {
      const payload_end = end + Number(words.at(-1));
      if (bytes.length < payload_end + 2) return 0;
      const header_size = operation === 'HMSG' ? Number(words.at(-2)) : 0;
      this.receivers.get(words[1])?.(words[0], bytes.subarray(end + header_size, payload_end),
        bytes.subarray(end, end + header_size));
      return payload_end + 2;
    }
    if (operation === 'INFO') {
      this.info = JSON.parse(words.join(' '));
    } else if (operation === 'PING') {
      this.send('PONG');
    } else if (operation === 'PONG') {
      this.waiting.shift()?.(!this.error);
      this.error = '';
    } else if (operation === '-ERR') {
      this.error = words.join(' ').slice(1, -1);
      this.on.error(this.error);
    }
    return end;
  }
}

const user = h('input', {id: 'console_user', placeholder: 'User', 'aria-label': 'User',
  autocomplete: 'username'});
const secret = h('input', {id: 'console_secret', type: 'password', autocomplete: 'current-password',
  placeholder: 'Password, or token without a user', 'aria-label': 'Password or token'});
// The second click of a double click would log out again.
const button = h('button', {class: 'primary', onclick: event => event.detail < 2}, 'Log in');
const status = h('p', {id: 'console_state', class: 'note', role: 'status'},
  'Not connected. The dashboard gets the permissions of the user that you log in as.');

// `connection` is null unless logged in. The event `change` follows each login and logout.
// The event `user` says that what the last user has received must no longer be shown.
export const session = Object.assign(new EventTarget(), {connection: null});
let current = null;

export function say(text, is_bad = false) {
  status.textContent = visible(text);
  status.classList.toggle('bad', is_bad);
}

function set_connection(connection) {
  session.connection = connection;
  session.dispatchEvent(new Event('change'));
}

function on_close(reason) {
  if (reason) say(`Not connected: ${reason}`, true);
  else if (session.connection || current.is_leaving) say('Not connected.');
  else say(`Cannot connect to ${server_url()}. Is the origin ${location.origin} allowed?`, true);
  if (current.is_leaving) session.dispatchEvent(new Event('user'));
  current = null;
  button.textContent = 'Log in';
  set_connection(null);
}

async function log_in_or_out() {
  if (current) {
    current.is_leaving = true;
    return current.socket.close();
  }
  const login = user.value ? {user: user.value, pass: secret.value} : {auth_token: secret.value};
  const made = new Connection(server_url(), login,
    {error: text => say(text, true), close: on_close});
  current = made;
  session.dispatchEvent(new Event('user'));
  secret.value = '';
  button.textContent = 'Log out';
  say('Connecting…');
  if (!await made.ready) return;
  set_connection(made);
  say(`Connected to ${server_url()}`);
}

export const form = (id, action, ...fields) => h('form', {id, onsubmit: event => {
  event.preventDefault();
  action();
}}, fields);

// Moves to the view that appends it.
export const login_form =
  h('div', {class: 'body'}, form('console_login', log_in_or_out, user, secret, button), status);
