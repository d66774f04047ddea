// The official JavaScript client over WebSocket: websocket.mjs node|chromium. Plays each line
// `SCENARIO URL` of its input and says `done`; ends with code 1 at the first fault.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import * as nats from '@nats-io/nats-core';
import { Chromium } from './chromium.mjs';
import { install, live_page } from './in_browser.mjs';
import { in_time, play } from './scenarios.mjs';

const here = (path) => new URL(path, import.meta.url);
const entries = {
  '@nats-io/nats-core': '@nats-io/nats-core/lib/mod.js',
  '@nats-io/nkeys': '@nats-io/nkeys/lib/mod.js',
  '@nats-io/nuid': '@nats-io/nuid/lib/mod.js',
  tweetnacl: 'tweetnacl/nacl-fast.js',
};

function library_sources() {
  const paths = Object.values(entries).map(dirname).flatMap((folder) =>
    readdirSync(here(`node_modules/${folder}`)).map((name) => `${folder}/${name}`));
  return Object.fromEntries(paths.filter((path) => path.endsWith('.js'))
    .map((path) => [path, readFileSync(here(`node_modules/${path}`), 'utf8')]));
}

async function for_each_line(action) {
  for await (const line of createInterface({ input: process.stdin })) {
    await action(...line.split(' '));
    console.log('done');
  }
}

if (process.argv[2] === 'node') {
  await for_each_line((name, url) => play(name, { ...nats, connect: nats.wsconnect, assert, url }));
} else {
  const browser = new Chromium();
  try {
    await browser.start();
    await browser.visit(here('.').href);  // a page of this machine may reach private addresses
    await browser.run(install, library_sources(), entries,
      readFileSync(here('scenarios.mjs'), 'utf8'));
    await for_each_line(async (name, url) => {
      if (name !== 'live_page') return browser.run((...all) => globalThis.play(...all), name, url);
      await browser.visit(url);
      return in_time(name, browser.run(live_page));
    });
  } finally {
    await browser.close();
  }
}
process.exit(0);
