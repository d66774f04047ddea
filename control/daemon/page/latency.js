// The time that messages spend in a server. Servers report histograms since their start, as maps
// from nanoseconds to a count, so a recent percentile needs two readings.

import {sum} from './format.js';

export const latency_window_ms = 10_000;

// `lists`: of pairs of nanoseconds and a count.
export function histogram_of(lists) {
  const all = new Map();
  for (const [ns, number] of lists.flat()) all.set(Number(ns), (all.get(Number(ns)) || 0) + number);
  return all;
}

// The pairs for the messages between two readings.
export const difference = (buckets, before) =>
  [...buckets].map(([ns, number]) => [ns, number - (before.get(ns) || 0)])
    .filter(([, number]) => number > 0);

// Returns nothing without any message.
export function percentile(pairs, share) {
  let wanted = Math.ceil(share * sum(pairs, ([, number]) => number));
  return [...pairs].sort((left, right) => left[0] - right[0])
    .find(([, number]) => (wanted -= number) <= 0)?.[0];
}
