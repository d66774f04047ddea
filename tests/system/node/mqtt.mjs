// MQTT.js against a server: node mqtt.mjs CA_FILE URL...
import assert from "node:assert/strict";
import { on } from "node:events";
import { readFileSync } from "node:fs";
import mqtt from "mqtt";

const [caFile, ...urls] = process.argv.slice(2);
const common = { ca: readFileSync(caFile), username: "a", password: "a", reconnectPeriod: 0 };

async function check(url, name) {
  const connect = (options) => mqtt.connectAsync(url, { ...common, ...options }, false);
  // Over WebSocket, MQTT.js may report the close before it has parsed the refusal.
  if (url.startsWith("mqtt")) {
    await assert.rejects(connect({ password: "wrong" }), { code: 5 });
    await assert.rejects(connect({ protocolVersion: 5 }), /protocol version/i);
  }

  const subscriber = await connect({ clientId: name, clean: false });
  const publisher = await connect({ will: { topic: `${name}/will`, payload: "gone", qos: 1 } });
  const messages = on(subscriber, "message");
  const expectNext = async (...wanted) => {
    const [topic, payload, packet] = (await messages.next()).value;
    assert.deepEqual([topic, payload.toString(), packet.qos], wanted);
  };
  await subscriber.subscribeAsync(`${name}/+`, { qos: 2 });
  const bodies = Array.from({ length: 20 }, (_, index) => "é".repeat(index ** 4));
  for (const qos of [0, 1, 2]) {
    await Promise.all(bodies.map((body) => publisher.publishAsync(`${name}/t`, body, { qos })));
    for (const body of bodies) await expectNext(`${name}/t`, body, qos);
  }
  await publisher.endAsync(true);
  await expectNext(`${name}/will`, "gone", 1);
  await subscriber.unsubscribeAsync(`${name}/+`);
  await subscriber.endAsync();
}

Promise.all(urls.map((url, index) => check(url, `js${index}`))).then(() => console.log("passed"));
