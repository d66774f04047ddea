// Keys and tokens from the official JavaScript libraries, for tests/harness/minting.py.
// Reads one JSON request a line, [operation, ...arguments], and writes one JSON response a line.
import { createPrivateKey, sign } from 'node:crypto';
import { createInterface } from 'node:readline';
import * as jwt from '@nats-io/jwt';
import * as nkeys from '@nats-io/nkeys';

const bytes = (text) => new TextEncoder().encode(text);
const text = (data) => new TextDecoder().decode(data);
const fromHex = (hex) => new Uint8Array(Buffer.from(hex, 'hex'));
const toHex = (data) => (data ? Buffer.from(data).toString('hex') : null);

// The Ed25519 of @nats-io/nkeys is written in JavaScript and takes up to 100 ms a signature. This
// key pair has the same interface, and signs with Node's OpenSSL.
function fastPair(made) {
  const [publicKey, seed] = [made.getPublicKey(), made.getSeed()];
  const digit = (letter) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(letter);
  const number = [...text(seed)].reduce((sum, letter) => sum * 32n + BigInt(digit(letter)), 0n);
  const secret = (number >> 18n).toString(16).slice(-64); // without the checksum and the prefix
  const key = createPrivateKey(
    { key: Buffer.from(`302e020100300506032b657004220420${secret}`, 'hex'), format: 'der',
      type: 'pkcs8' });
  return {
    getPublicKey: () => publicKey,
    getSeed: () => seed,
    getPrivateKey: () => key,
    sign: (data) => new Uint8Array(sign(null, data, key)),
  };
}

const pairs = new Map(); // by seed
const pair = (seed) => pairs.get(seed) ?? seed;

const creators = {
  O: nkeys.createOperator, A: nkeys.createAccount, U: nkeys.createUser, N: nkeys.createServer,
  X: nkeys.createCurve,
};

const operations = {
  key(role) {
    const made = creators[role]();
    const seed = text(made.getSeed());
    pairs.set(seed, role === 'X' ? made : fastPair(made));
    return [pair(seed).getPublicKey(), seed];
  },
  sign: (seed, message) => Buffer.from(pair(seed).sign(bytes(message))).toString('base64url'),
  seal: (seed, hex, recipient) => toHex(pair(seed).seal(fromHex(hex), recipient)),
  open: (seed, hex, sender) => toHex(pair(seed).open(fromHex(hex), sender)),
  call: (name, ...given) => jwt[name](
    ...given.map((one) => (one?.signer ? { ...one, signer: pair(one.signer) } : pair(one)))),
  creds: (token, seed) => text(jwt.fmtCreds(token, pair(seed))),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...given] = JSON.parse(line);
  try {
    console.log(JSON.stringify({ value: await operations[name](...given) }));
  } catch (error) {
    console.log(JSON.stringify({ error: String(error) }));
  }
}
