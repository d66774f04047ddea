// Numbers, sizes and times as text.

export const missing = '–';

export const sum = (list, value) => list.reduce((total, one) => total + (value(one) || 0), 0);

function scaled(value, units) {
  if (!Number.isFinite(value)) return missing;
  let step = 0;
  for (; value >= 999.5 && step < units.length - 1; ++step) value /= 1000;
  return (step === 0 && value >= 10 ? Math.round(value) : Number(value.toPrecision(3))) +
    units[step];
}

export const count = value => scaled(value, ['', 'k', 'M', 'G', 'T']);
export const bytes = value => scaled(value, [' B', ' kB', ' MB', ' GB', ' TB']);
export const rate = value => Number.isFinite(value) ? `${count(value)}/s` : missing;
export const byte_rate = value => Number.isFinite(value) ? `${bytes(value)}/s` : missing;
export const exact = value => Number.isFinite(value) ? value.toLocaleString('en-US') : missing;
export const percent = value => Number.isFinite(value) ? `${Math.round(value)} %` : missing;
export const duration = ns => ns > 0 ? scaled(ns, [' ns', ' µs', ' ms', ' s']) : missing;
export const plural = (number, word) => `${exact(number)} ${word}${number === 1 ? '' : 's'}`;

// Reads a duration as Go writes it, such as `1m2.5s`.
export function nanoseconds(text = '') {
  const units = {y: 3.1536e16, d: 8.64e13, h: 3.6e12, m: 6e10, s: 1e9, ms: 1e6, µs: 1e3, ns: 1};
  return sum([...text.matchAll(/([\d.]+)(ms|µs|ns|[ydhms])/g)],
    ([, number, unit]) => number * units[unit]);
}

export function span(ms) {
  if (!Number.isFinite(ms)) return missing;
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 2 * 86400) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} d`;
}

// A configured time, with all its units.
export function exact_span(ms) {
  if (!(ms > 0)) return missing;
  const parts = [];
  for (const [unit, length] of [['d', 864e5], ['h', 36e5], ['min', 6e4], ['s', 1e3]]) {
    if (ms >= length) parts.push(`${Math.floor(ms / length)} ${unit}`);
    ms %= length;
  }
  return [...parts, ms > 0 && duration(1e6 * ms)].filter(Boolean).join(' ');
}

export const ago = ms => ms < 3000 ? 'now' : `${span(ms)} ago`;

export const clock = time => new Date(time).toLocaleTimeString([], {hourCycle: 'h23'});

export function date_time(time) {
  if (!time) return '';
  const is_today = new Date(time).toDateString() === new Date().toDateString();
  return is_today ? clock(time) : `${new Date(time).toLocaleDateString()} ${clock(time)}`;
}

export const host_port = (host, port) => `${/^[^[].*:|^:/.test(host) ? `[${host}]` : host}:${port}`;

const local_transports = {shm: 'shared memory', unix: 'Unix socket'};

// Clients on the server's machine may have no address. Only /connz says how they are connected.
export function peer_address({ip, port, transport, pid}) {
  if (port) return host_port(ip, port);
  return [local_transports[transport] || 'local socket', pid && `pid ${pid}`].filter(Boolean)
    .join(', ');
}
