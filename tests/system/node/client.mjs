// One scenario of the official JavaScript client against a broker: client.mjs SCENARIO URL.
// Ends with code 0 if everything was as expected.

import assert from 'node:assert/strict';
import * as nats from '@nats-io/transport-node';
import { play } from './scenarios.mjs';

const [scenario, url] = process.argv.slice(2);
await play(scenario, { ...nats, assert, url });
