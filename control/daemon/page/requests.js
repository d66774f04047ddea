// Reads the endpoints of this server and, through it, those of the other nodes.

/**
 * @typedef {Record<string, string | number | boolean | undefined>} Parameters
 * @typedef {{id: string, label: string, is_self?: boolean}} TierNode a node of /tierz
 * @typedef {{answers: {node: TierNode, page: any}[], errors: string[]}} Answers
 */

const timeout_ms = 6000;
// A search of a nats-server's connections takes one request to it for each page.
const search_timeout_ms = 30_000;
// After an answer that took longer than this, the server gets a multiple of that time to rest.
const slow_answer_ms = 500;
const rest_factor = 4;

/** A response whose status is not 200. Any other error means that there was no response. */
export class Refusal extends Error {
  /**
   * @param {number} status
   * @param {string} body plain text, or a JSON object with `error`
   */
  constructor(status, body) {
    let text = body.trim();
    try {
      text = JSON.parse(body).error ?? text;
    } catch { /* It is plain text. */ }
    super(String(text).slice(0, 200) || `HTTP ${status}`);
    this.status = status;
  }
}

/**
 * A relative URL would inherit a login from the page's URL, and fetch() refuses such a URL.
 * @param {string} target
 * @returns {URL}
 */
const url_of = target =>
  new URL(document.body.dataset.base + target, location.origin + location.pathname);

/**
 * A browser holds back the refusal of its stored login while it asks for another one, so the
 * request only times out. This compares two requests for a file, with the login and without it.
 * @returns {Promise<boolean>}
 */
export async function is_login_refused() {
  const [with_login, without] = await Promise.all(['same-origin', 'omit'].map(credentials =>
    fetch(url_of('live.css'), {cache: 'no-store', credentials, signal: AbortSignal.timeout(3000)})
      .then(response => response.status, () => 0)));
  return without === 401 && with_login !== 200;
}

/**
 * @param {string} path
 * @param {Parameters} [parameters] those without a value are left out
 * @returns {Promise<any>}
 */
export async function fetch_json(path, parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value));
  const signal =
    AbortSignal.timeout(parameters.search || parameters.order ? search_timeout_ms : timeout_ms);
  const response = await fetch(url_of(`${path}?${query}`), {cache: 'no-store', signal});
  if (response.ok) return response.json();
  throw new Refusal(response.status, await response.text());
}

/**
 * @param {TierNode} node
 * @param {string} endpoint
 * @param {Parameters} [parameters]
 * @returns {Promise<any>}
 */
export const ask = (node, endpoint, parameters) => node.is_self
  ? fetch_json(endpoint, parameters)
  : fetch_json('tierz', {node: node.id, endpoint, ...parameters});

/** @type {Map<string, {page: any, due: number}>} */
const slow_answers = new Map();

/**
 * As ask(), but a slow answer is used again for a while, so that a long list does not keep its
 * server busy.
 * @type {typeof ask}
 */
async function ask_paced(node, endpoint, parameters) {
  const [key, began] = [JSON.stringify([node.id, endpoint, parameters]), performance.now()];
  for (const [each, {due}] of slow_answers) if (due <= began) slow_answers.delete(each);
  if (slow_answers.has(key)) return slow_answers.get(key).page;
  const page = await ask(node, endpoint, parameters);
  const took = performance.now() - began;
  if (took > slow_answer_ms) slow_answers.set(key, {page, due: began + (1 + rest_factor) * took});
  return page;
}

/**
 * @param {TierNode[]} nodes
 * @param {string} endpoint
 * @param {Parameters | ((node: TierNode) => Parameters)} [parameters]
 * @returns {Promise<Answers>} the answers, and a sentence for each node that gave none
 */
export async function ask_each(nodes, endpoint, parameters) {
  const results = await Promise.allSettled(nodes.map(node =>
    ask_paced(node, endpoint, typeof parameters === 'function' ? parameters(node) : parameters)));
  return {
    answers: results.flatMap(({value}, i) => value ? [{node: nodes[i], page: value}] : []),
    errors: results.flatMap(({reason}, i) =>
      reason ? [`${nodes[i].label}: ${reason.message.replace(/\.$/, '')}.`] : []),
  };
}
