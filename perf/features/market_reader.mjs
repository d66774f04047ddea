// The slow reader of market_load.cc with nats.js: market_reader.mjs MODULES PORT MILLISECONDS.
// MODULES is a directory that has node_modules.

import { createRequire } from 'node:module';

const [modules, port, length_ms] = process.argv.slice(2);
const { connect } = createRequire(`${modules}/`)('@nats-io/transport-node');
const work_per_message_ns = 500_000n;

const nc = await connect({ servers: `127.0.0.1:${port}` });
const prices = nc.subscribe('px.>');
await nc.flush();
console.log('ready');

const ages_us = [];
let end;
for await (const tick of prices) {
  const now = process.hrtime.bigint();
  end = end || now + BigInt(length_ms) * 1_000_000n;
  if (now >= end) break;
  ages_us.push(Number((now - BigInt(tick.string())) / 1000n));
  while (process.hrtime.bigint() < now + work_per_message_ns);
}
console.log(JSON.stringify({ ages_us }));
await nc.close();
