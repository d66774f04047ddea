// The part of the root page that is a NATS client: it logs in over WebSocket as any client does,
// subscribes and publishes. Credentials go to the WebSocket port alone.

const rows_max = 50;
const shown_bytes_max = 300;  // of a payload
const draw_interval_ms = 100;

const part = name => document.getElementById('console_' + name);
const encoder = new TextEncoder();
const decoder = new TextDecoder();

function server_url() {
  const { scheme, host, port } = document.getElementById('console').dataset;
  // A secure page may open nothing else; then a proxy in front of the server speaks TLS.
  const used = location.protocol === 'https:' ? 'wss' : scheme;
  return `${used}://${host.includes(':') ? `[${host}]` : host || location.hostname}:${port}`;
}

// One connection. `on`: message(subject, payload), error(text), close(reason).
class Connection {
  #socket;
  #on;
  #unread = new Uint8Array();
  #waiting = [];  // one for each PING that has no PONG yet
  #error = '';    // since the last PONG

  constructor(url, login, on) {
    this.#on = on;
    this.#socket = new WebSocket(url);
    this.#socket.binaryType = 'arraybuffer';
    this.#socket.onmessage = event => this.#read(new Uint8Array(event.data));
    this.#socket.onclose = event => on.close(this.#error || event.reason);
    const options = { verbose: false, pedantic: true, name: 'live page', lang: 'js', ...login };
    this.ready = new Promise(done => { this.#socket.onopen = done; })
      .then(() => this.command(`CONNECT ${JSON.stringify(options)}`));
  }

  // Sends lines. Resolves to whether the server took them without an error.
  command(...lines) {
    this.#send(...lines, 'PING');
    return new Promise(done => this.#waiting.push(done));
  }

  close() { this.#socket.close(); }

  #send(...lines) { this.#socket.send(encoder.encode(lines.join('\r\n') + '\r\n')); }

  // An operation may end in a later frame.
  #read(piece) {
    let bytes = new Uint8Array(this.#unread.length + piece.length);
    bytes.set(this.#unread);
    bytes.set(piece, this.#unread.length);
    for (let taken; (taken = this.#take(bytes)) > 0;) bytes = bytes.subarray(taken);
    this.#unread = bytes;
  }

  // Returns the size of the first operation; 0: it is not complete.
  #take(bytes) {
    const end = bytes.indexOf(0x0a) + 1;
    const [operation, ...words] = decoder.decode(bytes.subarray(0, end)).trim().split(' ');
    if (operation === 'MSG') {
      const payload_end = end + Number(words.at(-1));
      if (bytes.length < payload_end + 2) return 0;
      this.#on.message(words[0], bytes.subarray(end, payload_end));
      return payload_end + 2;
    }
    if (operation === 'PING') {
      this.#send('PONG');
    } else if (operation === 'PONG') {
      this.#waiting.shift()?.(!this.#error);
      this.#error = '';
    } else if (operation === '-ERR') {
      this.#error = words.join(' ').slice(1, -1);
      this.#on.error(this.#error);
    }
    return end;
  }
}

let connection = null;
let last_sid = 0;
const undrawn = [];  // messages, oldest first

function say(text, is_bad = false) {
  part('state').textContent = text;
  part('state').classList.toggle('bad', is_bad);
}

function draw() {
  const table = part('messages');
  for (const { at, subject, payload } of undrawn.splice(0)) {
    const text = decoder.decode(payload.subarray(0, shown_bytes_max)) +
      (payload.length > shown_bytes_max ? '…' : '');
    const row = table.insertRow(0);
    for (const cell of [at.toLocaleTimeString(), subject, payload.length, text])
      row.insertCell().textContent = cell;
  }
  while (table.rows.length > rows_max) table.deleteRow(-1);
}

function on_message(subject, payload) {
  if (undrawn.length === 0) setTimeout(draw, draw_interval_ms);
  if (undrawn.push({ at: new Date(), subject, payload }) > rows_max) undrawn.shift();
}

function on_close(reason) {
  if (reason) say(`Not connected: ${reason}`, true);
  else if (!part('online').disabled) say('Not connected.');
  else say(`Cannot connect to ${server_url()}. Is the origin ${location.origin} allowed?`, true);
  connection = null;
  part('online').disabled = true;
  part('connect').textContent = 'Connect';
  part('subscriptions').replaceChildren();
}

async function login() {
  if (connection) return connection.close();
  const [user, secret] = [part('user').value, part('secret').value];
  connection = new Connection(server_url(), user ? { user, pass: secret } : { auth_token: secret },
    { message: on_message, error: text => say(text, true), close: on_close });
  part('secret').value = '';
  part('connect').textContent = 'Disconnect';
  say('Connecting…');
  await connection.ready;
  part('online').disabled = false;
  say(`Connected to ${server_url()}`);
}

async function subscribe() {
  const [subject, sid] = [part('pattern').value, ++last_sid];
  if (!await connection.command(`SUB ${subject} ${sid}`)) return;
  const item = part('subscriptions').appendChild(document.createElement('li'));
  const button = item.appendChild(document.createElement('button'));
  button.textContent = `${subject} ✕`;
  button.title = 'Unsubscribe';
  button.onclick = async () => {
    item.remove();
    if (await connection.command(`UNSUB ${sid}`)) say(`Unsubscribed from ${subject}`);
  };
  say(`Subscribed to ${subject}`);
}

async function publish() {
  const [subject, text] = [part('subject').value, part('payload').value];
  if (await connection.command(`PUB ${subject} ${encoder.encode(text).length}`, text))
    say(`Published to ${subject}`);
}

for (const [form, action] of Object.entries({ login, subscribe, publish })) {
  part(form).onsubmit = event => {
    event.preventDefault();
    action();
  };
}
