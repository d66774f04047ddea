// One page of a headless Chromium, driven over the DevTools protocol on a pair of pipes.

import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export class Chromium {
  #profile = mkdtempSync(join(tmpdir(), 'wirebird-chromium-'));
  #heard = new EventEmitter();  // answers by their id, events by their name
  #last_id = 0;
  #child;
  #session;

  // What the page logs goes to our standard output.
  async start() {
    this.#child = spawn('chromium', ['--headless=new', '--no-sandbox', '--disable-gpu',
      '--disable-dev-shm-usage', '--no-first-run', '--no-proxy-server', '--remote-debugging-pipe',
      '--disable-background-networking', '--disable-background-timer-throttling',
      '--ignore-certificate-errors', `--user-data-dir=${this.#profile}`, '--no-startup-window'],
    { stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'] });
    let rest = '';
    this.#child.stdio[4].setEncoding('utf8').on('data', (piece) => {
      const texts = (rest + piece).split('\0');
      rest = texts.pop();
      for (const message of texts.map((text) => JSON.parse(text)))
        this.#heard.emit(`${message.id ?? message.method}`, message);
    });
    this.#heard.on('Runtime.consoleAPICalled', ({ params }) => console.log(params.args[0].value));
    const { targetId } = await this.call('Target.createTarget', { url: 'about:blank' });
    const attached = await this.call('Target.attachToTarget', { targetId, flatten: true });
    this.#session = attached.sessionId;
    await this.call('Runtime.enable');
    await this.call('Page.enable');
  }

  async call(method, params = {}) {
    const id = ++this.#last_id;
    const text = JSON.stringify({ id, method, params, sessionId: this.#session });
    this.#child.stdio[3].write(`${text}\0`);
    const [{ result, error }] = await once(this.#heard, `${id}`);
    const fault = error ?? result.errorText ?? result.exceptionDetails;
    if (fault) throw new Error(`${method}: ${JSON.stringify(fault)}`);
    return result;
  }

  async visit(url) {
    await this.call('Page.navigate', { url });
    await this.run(() => document.readyState === 'complete' ||
      new Promise((done) => addEventListener('load', done)));
  }

  // Calls the function in the page; it sees nothing of this program but `values`.
  run(action, ...values) {
    const expression = `(${action})(...${JSON.stringify(values)})`;
    return this.call('Runtime.evaluate', { expression, awaitPromise: true });
  }

  async close() {
    this.#child.kill();
    await once(this.#child, 'exit');
    rmSync(this.#profile, { recursive: true, force: true, maxRetries: 20 });
  }
}
