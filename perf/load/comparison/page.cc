#include "perf/load/comparison/page.hh"

#include "perf/load/comparison/charts.hh"
#include "perf/load/comparison/ranking.hh"
#include "perf/load/figures/percentiles.hh"

#include <algorithm>
#include <cmath>
#include <string_view>
#include <utility>

namespace wirebird::load {

namespace {

constexpr std::string_view page_head = R"(<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>Comparison of NATS servers</title>
<style>
body { font: 15px/1.45 sans-serif; color: #222; background: #fff; max-width: 920px;
       margin: 2em auto; padding: 0 1em; overflow-wrap: anywhere }
h2 { margin-top: 1.6em; font-size: 1.2em }
dl { display: grid; grid-template-columns: max-content 1fr; gap: .15em 1.2em }
dt { color: #555 } dd { margin: 0 }
svg { max-width: 100%; vertical-align: top }
.narrow { display: none }
@media (max-width: 760px) {
  .broad { display: none } .narrow { display: inline }
  dl { display: block } dd { margin-left: 1em }
  table { min-width: 46em } }
.wide { overflow-x: auto }
table { border-collapse: collapse; width: 100%; overflow-wrap: normal; font-size: 14px }
@media (min-width: 940px) {
  .few td { white-space: nowrap } .few td:last-child { white-space: normal; min-width: 13em } }
th, td { text-align: left; padding: .2em .6em; border-bottom: 1px solid #ddd }
thead th { overflow-wrap: anywhere }
tbody th { font-weight: normal }
.ranked { font-weight: 600 } .invalid { color: #666; background: #fff6dd }
.failed { color: #b00020 }
#summary { padding: .4em 1em; background: #f2f6fa; border-left: 4px solid #555 }
#summary p { margin: .4em 0 }
</style>
</head>
<body>
<h1>Comparison of NATS servers</h1>
)";

constexpr std::string_view page_method = R"(<h2>Method</h2>
<p>Each message was checked for loss, duplication and order. In a comparison, the servers take
turns. A latency is a percentile of all rounds' messages at a fixed rate. It counts from the moment
at which a message was due, so a stalled server cannot hide the wait. A service time comes from a
closed loop, which sends nothing during a stall, and so is not ranked. Other figures are the median
of the rounds. A range spans the rounds. A server wins only if its range is at least 5 % apart from
the other's. Where the generator was the limit, the server is at least as fast as its figure, so it
can win but not lose. Messages have 128 bytes unless the load says otherwise.</p>
)";

constexpr std::string_view fanout_method = R"(<p>The fan-out sends 25 messages a second to 1,000
subscribers, one at a time. Its figures are the medians of the times from a message's due time to
its first, its median and its last arrival.</p>
)";

constexpr std::string_view jetstream_method = R"(<p>Each JetStream run had a new stream, and every
message was verified while the clock was stopped. Each built-in load ran twice. For its rate, each
client waited for its response, except that bulk publishes had 4,000 under way, and bulk pulls two
fetches of 500 messages. For its latency, the same clients made their calls at a fixed rate, without
waiting for responses. A pulled message counts from the due time of its fetch, and is acknowledged.
Gets are direct gets from a bucket of 1,000 keys. Clients go to the nodes in turn, beginning with
the leader's node.</p>
)";

std::string element(const std::string& tag, std::string_view text, std::string_view style = {}) {
  std::string start = tag;
  if (!style.empty()) start.append(" class=\"").append(style).append("\"");
  return "<" + start + ">" + html_text(text) + "</" + tag + ">";
}

std::string table_html(const std::vector<table_row>& rows, const table_texts& texts) {
  // Beside more than three servers, the verdict has space only if the figures wrap.
  std::string html =
      texts.header.size() <= 5 ? R"(<div class="wide few">)" : R"(<div class="wide">)";
  html += "<table><thead><tr>";
  for (const std::string& title : texts.header) html += element("th", title);
  html += "</tr></thead><tbody>\n";
  for (std::size_t i = 0; i < rows.size(); ++i) {
    auto text = texts.lines[i].begin();
    html.append("<tr>").append(element("th", *text++));
    for (const table_cell& cell : rows[i].cells) {
      const char* const style = cell.state == cell_state::failed ? "failed" : "";
      html += element("td", *text++, cell.defect && !cell.is_bound() ? "invalid" : style);
    }
    if (text != texts.lines[i].end())
      html += element("td", *text, ranking_of(rows[i]).result == outcome::won ? "ranked" : "");
    html += "</tr>\n";
  }
  html += "</tbody></table></div>\n";
  for (const std::string& note : texts.notes) html += element("p", note) + "\n";
  return html;
}

chart_bar bar_of(const table_row& row, const table_cell& cell) {
  const bool is_open = cell.is_bound() && row.figure == row_figure::per_second;
  std::string text = cell.state == cell_state::measured ? rounded_text(cell.value, row.kind())
                                                        : std::string(name_of(cell.state));
  if (is_open) text = "at least " + text;
  const bool is_invalid = cell.defect && !is_open;
  return {cell.value, cell.least, cell.most, is_invalid, is_invalid ? text + ", invalid" : text,
          is_open};
}

std::string bars_of(const comparison& all, const std::vector<table_row>& rows, chart_frame frame,
                    const auto& is_wanted) {
  std::vector<bar_group> groups;
  bool has_open_bar = false;
  for (const table_row& row : rows) {
    const planned_load& load = all.loads[row.load];
    if (!is_wanted(load, row.figure)) continue;
    bar_group& group = groups.emplace_back(
        bar_group{row.figure == row_figure::cpu_time ? load.title + load.pace : row.title, {}});
    for (const table_cell& cell : row.cells) group.bars.push_back(bar_of(row, cell));
    has_open_bar |= std::ranges::any_of(group.bars, &chart_bar::is_open);
  }
  frame.footnote += " is better. Each group has its own scale, and a line spans the rounds.";
  if (has_open_bar) frame.footnote += " Open bar: the generator was the limit.";
  return groups.empty() ? "" : bar_chart(frame, groups);
}

std::string throughput_chart(const comparison& all, const std::vector<table_row>& rows,
                             const std::vector<std::string>& labels) {
  return bars_of(
      all, rows, {"throughput", "Deliveries or requests per second", labels, "Longer"},
      [](const planned_load&, row_figure figure) { return figure == row_figure::per_second; });
}

std::string time_charts(const comparison& all, const std::vector<table_row>& rows,
                        const std::vector<std::string>& labels) {
  const auto chart = [&](const char* id, const char* title, const auto& is_wanted) {
    return bars_of(all, rows, {id, title, labels, "Shorter"}, is_wanted);
  };
  const auto is_latency = [](row_figure figure) {
    return figure == row_figure::median || figure == row_figure::p99;
  };
  return chart("own-latency", "Latency of your loads",
               [&](const planned_load& load, row_figure figure) {
                 return load.is_own && is_latency(figure);
               }) +
         chart("fanout", "Time until a subscriber has the message",
               [](const planned_load& load, row_figure figure) {
                 return load.is_fanout() && figure != row_figure::cpu_time;
               }) +
         chart("jetstream-latency", "Latency of JetStream calls",
               [&](const planned_load& load, row_figure figure) {
                 return !load.is_own && load.is_jetstream() && is_latency(figure);
               }) +
         chart(
             "cpu-time", "CPU time of each operation",
             [](const planned_load&, row_figure figure) { return figure == row_figure::cpu_time; });
}

std::string rate_chart(const comparison& all, const std::vector<table_row>& rows,
                       std::vector<std::string> labels) {
  if (std::ranges::none_of(all.loads, &planned_load::is_ladder_step)) return {};
  std::vector<chart_curve> curves;
  std::vector<chart_limit> limits;
  bool has_hollow_marker = false;
  for (std::size_t server = 0; server < all.servers.size(); ++server) {
    chart_curve median{server, false, true};
    chart_curve p99{server, true, true};
    for (const table_row& row : rows) {
      if (!all.loads[row.load].is_ladder_step() || !percentile_of(row.figure)) continue;
      const table_cell& cell = row.cells[server];
      if (cell.state == cell_state::saturated) {
        if (!cell.defect) limits.push_back({server, cell.value});
        break;
      }
      if (cell.state != cell_state::measured) continue;
      has_hollow_marker |= cell.defect.has_value();
      (row.figure == row_figure::median ? median : p99)
          .points.push_back({all.loads[row.load].rate, cell.value, cell.defect.has_value()});
    }
    curves.insert(curves.end(), {median, p99});
  }
  const auto tick_text = [](double rate) { return rounded_text(rate, quantity_kind::rate); };
  std::string caption = "Lower is better. Solid: median. Dashed: 99th percentile.";
  if (!limits.empty()) caption += " Vertical band: the server is saturated.";
  if (has_hollow_marker) caption += " Hollow: limited or invalid.";
  return latency_chart({"latency-by-rate", "Latency against rate", std::move(labels), caption}, 900,
                       {"messages per second", tick_text}, curves, limits);
}

/// x is 1 / (1 - the percentile), so each further nine takes the same width.
chart_curve percentile_curve(std::size_t server, const histogram& spans, bool is_invalid) {
  chart_curve curve{server, is_invalid};
  for (int step = 0; step <= 120; ++step) {
    const double x = std::pow(10.0, step / 20.0);
    const double percent = 100 - 100 / x;
    if (!has_enough_samples(spans, percent)) break;
    curve.points.push_back({x, microseconds_of(spans.percentile_ns(percent))});
  }
  return curve;
}

std::string percentile_charts(const comparison& all, const std::vector<table_row>& rows,
                              const std::vector<std::string>& labels) {
  const auto tick_text = [](double x) {
    const auto nines = static_cast<std::size_t>(std::lround(std::log10(x)));
    if (nines < 2) return std::string(nines == 0 ? "0" : "90");
    return nines == 2 ? std::string("99") : std::string("99.").append(nines - 2, '9');
  };
  std::string html;
  for (const table_row& row : rows) {
    const planned_load& load = all.loads[row.load];
    if (row.figure != load.figures.front()) continue;
    chart_frame frame{"percentiles-" + load.id, load.title + load.pace, labels};
    if (load.rate == 0) {
      frame.id += "-service-time";
      frame.title += ", service time";
    }
    std::vector<chart_curve> curves;
    for (std::size_t server = 0; server < row.cells.size(); ++server) {
      const table_cell& cell = row.cells[server];
      const histogram& spans = all.servers[server].series[row.load].latency;
      if (cell.state != cell_state::measured || spans.count() == 0) continue;
      curves.push_back(percentile_curve(server, spans, cell.defect.has_value()));
      if (cell.defect) frame.footnote = "Dashed: limited by the generator, or invalid.";
    }
    if (!curves.empty()) html += latency_chart(frame, 450, {"percentile", tick_text}, curves);
  }
  return html.empty() ? html : "<h2>Times by percentile</h2>\n" + html;
}

}  // namespace

std::string page_of(const comparison& all, const std::vector<table_row>& rows,
                    const table_texts& texts) {
  std::vector<std::string> labels(all.servers.size());
  std::ranges::transform(all.servers, labels.begin(), &compared_server::label);
  std::string html(page_head);
  html += "<div id=\"summary\">\n";
  for (const std::string& line : texts.summary) html += element("p", line) + "\n";
  html += "</div>\n<dl>\n";
  for (const auto& [name, value] : texts.facts)
    html += element("dt", name) + element("dd", value) + "\n";
  html += "</dl>\n";
  html += throughput_chart(all, rows, labels);
  html += rate_chart(all, rows, labels);
  html += time_charts(all, rows, labels);
  html += "<h2>Figures</h2>\n" + table_html(rows, texts);
  html += percentile_charts(all, rows, labels);
  html += page_method;
  if (std::ranges::any_of(all.loads, &planned_load::is_fanout)) html += fanout_method;
  if (all.has_built_in_jetstream()) html += jetstream_method;
  return html.append("</body>\n</html>\n");
}

}  // namespace wirebird::load
