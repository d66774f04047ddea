// MQTT's own spelling of the subjects that stand for its topics. The manual has the rules.

const wildcards = new Map([['*', '+'], ['>', '#']]);

/**
 * @param {string} subject
 * @returns {string}
 */
export const topic_of = subject => subject.replace(/\/\/|\/%20|[/.]/g,
  part => ({'//': '.', '/%20': ' ', '/': '', '.': '/'})[part]);

/**
 * Whether a subject has an escape that the conversion of a topic makes.
 * @param {string} subject
 * @returns {boolean}
 */
export const is_escaped_topic = subject => /\/\/|\/%20|(^|\.)\/(\.|$)/.test(subject);

/**
 * The filters of an MQTT client. A filter that ends in `#` also matches its parent, for which the
 * server has a second subscription.
 * @template {{subject: string, sid: string, msgs: number}} Subscription
 * @param {Subscription[]} subscriptions
 * @returns {(Subscription & {topic: string})[]}
 */
export function filters_of(subscriptions) {
  const filters = new Map();
  for (const one of subscriptions) {
    const is_parent = one.sid.endsWith(' fwc');
    const sid = is_parent ? `${one.sid.slice(0, -' fwc'.length)}.>` : one.sid;
    const subject = is_parent ? `${one.subject}.>` : one.subject;
    const pattern = subject.split('.').map(token => wildcards.get(token) ?? token);
    filters.set(sid, {...one, sid, subject, topic: topic_of(pattern.join('.')),
      msgs: one.msgs + (filters.get(sid)?.msgs ?? 0)});
  }
  return [...filters.values()];
}
