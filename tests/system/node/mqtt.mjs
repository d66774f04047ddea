// MQTT.js against a server: node mqtt.mjs VERSION CA_FILE URL...
import assert from "node:assert/strict";
import { on } from "node:events";
import { readFileSync } from "node:fs";
import mqtt from "mqtt";

const [version, caFile, ...urls] = process.argv.slice(2);
const protocolVersion = Number(version);
const common = { ca: readFileSync(caFile), username: "a", password: "a", reconnectPeriod: 0 };

async function check(url, name) {
  const connect = (options) =>
    mqtt.connectAsync(url, { ...common, protocolVersion, ...options }, false);
  // Over WebSocket, MQTT.js may report the close before it has parsed the refusal.
  if (url.startsWith("mqtt")) {
    const code = protocolVersion === 5 ? 0x87 : 5;
    await assert.rejects(connect({ password: "wrong" }), { code });
  }

  const subscriber = await connect({ clientId: name, clean: false });
  const publisher = await connect({ will: { topic: `${name}/will`, payload: "gone", qos: 1 } });
  const messages = on(subscriber, "message");
  const expectNext = async (...wanted) => {
    const [topic, payload, packet] = (await messages.next()).value;
    assert.deepEqual([topic, payload.toString(), packet.qos], wanted);
    return packet;
  };
  await subscriber.subscribeAsync(`${name}/+`, { qos: 2 });
  const bodies = Array.from({ length: 20 }, (_, index) => "é".repeat(index ** 4));
  for (const qos of [0, 1, 2]) {
    await Promise.all(bodies.map((body) => publisher.publishAsync(`${name}/t`, body, { qos })));
    for (const body of bodies) await expectNext(`${name}/t`, body, qos);
  }
  if (protocolVersion === 5) {
    const properties = { contentType: "a/b", responseTopic: "r" };
    await publisher.publishAsync(`${name}/t`, "x", { qos: 1, properties });
    assert.deepEqual((await expectNext(`${name}/t`, "x", 1)).properties, properties);
  }
  await publisher.endAsync(true);
  await expectNext(`${name}/will`, "gone", 1);
  await subscriber.unsubscribeAsync(`${name}/+`);
  await subscriber.endAsync();
}

Promise.all(urls.map((url, index) => check(url, `js${index}`))).then(() => console.log("passed"));
