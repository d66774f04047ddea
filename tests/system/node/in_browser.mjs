// Functions that websocket.mjs runs in a page. Each is sent there as text and stands alone.

// Makes `play(scenario, url)`. `sources`: CommonJS modules by their path below node_modules.
export async function install(sources, entries, scenarios_text) {
  const loaded = {};
  const load = (path) => {
    if (!(path in loaded)) {
      const module = loaded[path] = { exports: {} };
      const require = (name) => load(entries[name] ??
        new URL(name.replace(/(\.js)?$/, '.js'), `file:///${path}`).pathname.slice(1));
      new Function('module', 'exports', 'require', sources[path])(module, module.exports, require);
    }
    return loaded[path].exports;
  };
  const ok = (is_true, text) => { if (!is_true) throw new Error(text); };
  const assert = {
    ok,
    equal: (found, wanted) => ok(found === wanted, `${found} is not ${wanted}`),
    deepEqual: (found, wanted) => assert.equal(JSON.stringify(found), JSON.stringify(wanted)),
    rejects: (promise, fits) => promise.then(() => ok(false, 'not rejected'),
      (error) => ok(fits.prototype ? error instanceof fits : fits(error), `${error}`)),
  };
  const nats = load(entries['@nats-io/nats-core']);
  const { play } = await import(`data:text/javascript,${encodeURIComponent(scenarios_text)}`);
  globalThis.play = (name, url) => play(name, { ...nats, connect: nats.wsconnect, assert, url });
}

// A person at the live page, against users.hh. The judge publishes once we are ready.
export async function live_page() {
  const part = (name) => document.getElementById(`console_${name}`);
  const shows = async (name, text) => {
    while (!part(name).textContent.includes(text)) await new Promise((go) => setTimeout(go, 10));
  };
  const submit = (form, fields, answer) => {
    for (const [name, value] of Object.entries(fields)) part(name).value = value;
    part(form).querySelector('button').click();
    return shows('state', answer);
  };
  await submit('login', { user: 'limited', secret: 'no' }, 'Not connected: Authorization Viol');
  await submit('login', { secret: 'word' }, 'Connected to');
  await submit('subscribe', { pattern: 'open.*' }, 'Subscribed to open.*');
  await submit('publish', { subject: 'open.a', payload: '<b>ü</b>' }, 'Published');
  await shows('messages', 'open.a9<b>ü</b>');
  await submit('subscribe', { pattern: 'secret' }, 'Permissions Violation for Subscription');
  await submit('publish', { subject: 'secret' }, 'Permissions Violation for Publish');
  console.log('ready');
  await shows('messages', 'open.b100000x');
  await submit('subscriptions', {}, 'Unsubscribed from open.*');
  await submit('login', {}, 'Not connected.');
}
