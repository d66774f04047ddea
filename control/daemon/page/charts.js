// Charts over time. They open with the history that the servers keep, and continue from /tierz.
/* global Chart */

import {card, choice, h, note, patch} from './dom.js';
import {byte_rate, clock, count, duration, rate} from './format.js';
import {internal} from './internal.js';
import {percentile} from './latency.js';
import {recall, remember} from './location.js';
import {ask_each} from './requests.js';

const ranges = [['60', 'Last minute'], ['300', 'Last 5 minutes'], ['900', 'Last 15 minutes'],
  ['3600', 'Last hour']];
const steps_max = 300;
// A point stands for the time before it. nats-server reports every 30 s when no reader asks.
const point_span_max_ms = 35_000;
const newest_point_lasts_ms = 3000;

const range_default = '300';
const range_s = () =>
  Number(ranges.find(([each]) => each === recall('range'))?.[0] ?? range_default);
const step_ms = () => 1000 * Math.ceil(range_s() / steps_max);

export const message_series = {format: rate, lines: [['in_msgs', 'Published', '--blue'],
  ['out_msgs', 'Delivered', '--green'], ['no_subscriber_msgs', 'No subscriber', '--amber']]};
export const byte_series = {format: byte_rate,
  lines: [['in_bytes', 'Published', '--blue'], ['out_bytes', 'Delivered', '--green']]};
export const client_series = {format: count,
  lines: [['connections', 'Connections', '--blue'], ['subscriptions', 'Subscriptions', '--green']]};
// Each point has the percentiles of its own period, and only a period with messages has a point.
export const latency_series = {format: duration, is_latency: true,
  lines: [['latency_p50_ns', 'Median', '--green'], ['latency_p99_ns', 'p99', '--blue'],
    ['latency_max_ns', 'Longest', '--amber']]};
const latency_names = latency_series.lines.map(([name]) => name);

const colour = name => getComputedStyle(document.body).getPropertyValue(name).trim();

// Ticks at round times.
function place_ticks(axis) {
  const least = (axis.max - axis.min) / Math.max(2, Math.floor(axis.chart.width / 85));
  const step = 1000 * [5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600]
    .find(seconds => 1000 * seconds >= least);
  axis.ticks = [];
  for (let value = Math.ceil(axis.min / step) * step; value <= axis.max; value += step)
    axis.ticks.push({value});
}

// Latencies differ by orders of magnitude, so their axis runs from one power of ten to another.
const latency_axis = {
  type: 'logarithmic',
  afterDataLimits: axis => {
    const {chart} = axis;
    const has_data = chart.data.datasets.some(({data}, i) =>
      data.length > 0 && chart.isDatasetVisible(i));
    axis.min = has_data ? 10 ** Math.floor(Math.log10(Math.max(1, axis.min))) : 1e3;
    axis.max = Math.max(has_data ? 10 ** Math.ceil(Math.log10(axis.max)) : 0, 100 * axis.min);
  },
  afterBuildTicks: axis => {
    axis.ticks = [];
    for (let value = axis.min; value <= axis.max; value *= 10) axis.ticks.push({value});
  },
};

// Shades the spans of time that `gaps()` returns.
const shading = gaps => ({
  id: 'shading',
  beforeDatasetsDraw({ctx, chartArea: {top, bottom}, scales: {x}}) {
    ctx.save();
    ctx.fillStyle = `${colour('--amber')}26`;
    ctx.beginPath();
    for (const {from, to} of gaps()) {
      const [left, right] = [from, to].map(time => x.getPixelForValue(time));
      ctx.rect(left, top, right - left, bottom - top);
    }
    ctx.fill();
    ctx.restore();
  },
});

export class TimeChart {
  constructor(title, {format, lines, is_latency = false}, tools) {
    const canvas = h('canvas', {role: 'img', 'aria-label': `${title} over time`});
    this.remark = note();
    this.gaps = [];
    this.element = card(title, tools, h('div', {class: 'chart'}, canvas), this.remark);
    this.lines = lines;
    this.is_latency = is_latency;
    const grid = {color: () => colour('--line'), borderColor: () => colour('--line')};
    const color = () => colour('--soft');
    this.chart = new Chart(canvas, {
      type: 'line',
      plugins: [shading(() => this.gaps)],
      data: {datasets: lines.map(([, label, name]) => ({label, data: [], fill: !is_latency,
        borderColor: colour(name), backgroundColor: `${colour(name)}14`}))},
      options: {
        animation: false, parsing: false, maintainAspectRatio: false,
        elements: {point: {radius: is_latency ? 1 : 0},
          line: {borderWidth: is_latency ? 1.5 : 2, borderJoinStyle: 'round'}},
        interaction: {mode: 'index', intersect: false},
        scales: {
          x: {type: 'linear', grid, afterBuildTicks: place_ticks,
            ticks: {color, maxRotation: 0, callback: clock}},
          y: {...is_latency ? latency_axis : {beginAtZero: true, suggestedMax: 4}, grid,
            ticks: {color, maxTicksLimit: 6, precision: 0, callback: format}},
        },
        plugins: {
          legend: {position: 'bottom',
            labels: {color: colour('--soft'), boxWidth: 14, boxHeight: 1}},
          tooltip: {callbacks: {title: ([item]) => clock(item.parsed.x),
            label: item => ` ${item.dataset.label}: ${format(item.parsed.y)}`}},
        },
      },
    });
  }

  // `points`: objects with `time` and a member for each line, oldest first. `gaps`: the spans of
  // time in which they lack a node, as {label, from, to}.
  draw(points, seconds, gaps = []) {
    const [min, max] = [Date.now() - 1000 * seconds, Date.now()];
    this.gaps = gaps.map(gap => ({...gap, from: Math.max(gap.from, min)}))
      .filter(({from, to}) => from < to);
    const labels = [...new Set(this.gaps.map(gap => gap.label))].join(', ');
    patch(this.remark,
      labels && `The shaded time is incomplete: it lacks the traffic of ${labels}.`);
    this.lines.forEach(([key], i) => {
      const data = points.map(one => ({x: one.time, y: one[key] ?? null}));
      // Readings and steps drift against each other, so a single step may have no latency.
      Object.assign(this.chart.data.datasets[i], this.is_latency
        ? {data: data.filter(({y}) => y > 0), spanGaps: 3 * step_ms()} : {data});
    });
    Object.assign(this.chart.options.scales.x, {min, max});
    this.chart.update();
  }
}

// Chart.js keeps every chart until it is told to let go.
export function destroy_charts() {
  for (const chart of Object.values(Chart.instances)) chart.destroy();
}

// Times become those of the browser's clock.
function points_of(page) {
  const offset = Date.now() - Date.parse(page.now);
  const names = Object.keys(page).filter(name => name !== 'times' && Array.isArray(page[name]));
  return page.times.map((time, i) =>
    ({time: time + offset, ...Object.fromEntries(names.map(name => [name, page[name][i]]))}));
}

// Adds one node's points to `sums`, which are evenly spaced.
function add_points(sums, points) {
  let next = 0;
  for (const total of sums) {
    while (next < points.length - 1 && points[next].time < total.time) ++next;
    const {time, ...values} = points[next] || {};
    const ahead = time - total.time;
    const reach = next === 0 ? 1000 : point_span_max_ms;
    if (!(ahead <= reach && ahead >= -newest_point_lasts_ms)) continue;
    for (const [name, value] of Object.entries(values))
      if (!latency_names.includes(name)) total[name] = (total[name] || 0) + value;
  }
}

// Each step gets the highest latencies of all points within it, so that no spike is skipped.
function add_latencies(sums, points) {
  for (const point of points) {
    const index = Math.ceil((point.time - sums[0].time) / step_ms());
    const total = sums[Math.min(index, sums.length - 1)];
    for (const name of latency_names)
      if (total && point[name] > (total[name] || 0)) total[name] = point[name];
  }
}

const latencies_of = pairs => ({latency_p50_ns: percentile(pairs, 0.5),
  latency_p99_ns: percentile(pairs, 0.99), latency_max_ns: percentile(pairs, 1)});

// The history of some nodes, drawn as their sum, and with the latencies of the slowest.
export class History {
  constructor() {
    this.by_node = new Map();
    this.loaded = new Set();
    this.known_from = new Map();  // by node: since when `by_node` has all of its history
    this.departures = [];
    this.charts = [];
    this.nodes = [];
  }

  // The first chart gets the control for the range of all.
  chart(title, series) {
    const set_range = seconds => {
      remember({range: seconds === range_default ? '' : seconds});
      this.loaded.clear();
    };
    const tools = this.charts.length === 0 &&
      choice('Time range', ranges, String(range_s()), set_range);
    this.charts.push(new TimeChart(title, series, tools));
    return this.charts.at(-1).element;
  }

  async load(nodes) {
    for (const node of nodes) this.loaded.add(node.id);
    const seconds = range_s();
    const {answers} = await ask_each(nodes, 'historyz', {seconds});
    // A node that has not answered is asked again at the next update.
    for (const node of nodes)
      if (!answers.some(one => one.node === node)) this.loaded.delete(node.id);
    for (const {node, page} of answers) {
      this.by_node.set(node.id, points_of(page));
      this.known_from.set(node.id, Date.now() - 1000 * seconds);
    }
    if (this.charts[0].element.isConnected) this.draw();
  }

  // `now`: when the figures of the nodes were read.
  // `departures`: as Tier.departures() returns them.
  update(nodes, now, departures = []) {
    // After a pause, the servers fill the gap.
    if (now - this.updated_at > 2 * newest_point_lasts_ms) this.loaded.clear();
    this.updated_at = now;
    this.nodes = nodes;
    this.departures = departures;
    // A node that becomes reachable again fills its gap.
    for (const {id} of departures) this.loaded.delete(id);
    for (const {id, rates, connections, subscriptions, latest_latency} of nodes) {
      const points = (this.by_node.get(id) || [])
        .filter(one => one.time < now && now - one.time < 1000 * range_s());
      this.by_node.set(id, [...points,
        {time: now, ...rates, connections, subscriptions, ...latencies_of(latest_latency)}]);
      this.known_from.set(id, Math.max(this.known_from.get(id) ?? now, now - 1000 * range_s()));
    }
    const unloaded = nodes.filter(node => !this.loaded.has(node.id));
    if (unloaded.length > 0) this.load(unloaded);
    else this.draw();
  }

  // A node takes its history with it, except for the part that this view had read by then.
  gaps() {
    return this.departures.flatMap(({id, label, time}) => {
      const last = this.by_node.get(id)?.at(-1);
      if (!last) return [{label, from: 0, to: time}];
      return [{label, from: 0, to: this.known_from.get(id)},
        {label, from: last.time + newest_point_lasts_ms, to: time}];
    });
  }

  draw() {
    const step = step_ms();
    const last = Math.floor(Date.now() / step) * step;
    const sums = [];
    for (let time = last - 1000 * range_s(); time <= last; time += step) sums.push({time});
    for (const points of this.by_node.values()) {
      add_points(sums, points);
      add_latencies(sums, points);
    }
    // The history of a nats-server counts its internal subscriptions too.
    if (!internal.is_shown && this.nodes.some(node => !node.status))
      for (const each of sums) delete each.subscriptions;
    // The axis of a server that has just started grows with its history.
    const first = sums.find(one => 'connections' in one)?.time ?? last;
    const seconds = Math.max(Number(ranges[0][0]), (last - first) / 1000);
    for (const chart of this.charts) chart.draw(sums, seconds, this.gaps());
  }
}
