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
<p>The servers took turns, and each message was checked for loss, duplication and order. A rate is
the median of the rounds. A latency is a percentile of all rounds' messages, which have 128 bytes.
It counts from the moment at which a message was due, so a stalled server cannot hide the wait. A
range spans the rounds. A server wins only if its range is at least 5 % apart from the other's.
Where the generator was the limit, the server is at least as fast as its figure, so it can win but
not lose. The fan-out sends one message at a time to 1,000 subscribers, and times the first, the
median and the last arrival.</p>
)";

constexpr std::string_view jetstream_method = R"(<p>Each JetStream run had a new stream, and every
message was verified while the clock was stopped. A latency there is the time from a call to its
response, or from a fetch to each message. Bulk publishes come from one client with 4,000 under
way. Bulk pulls come from one client with two fetches of 500 messages under way, which acknowledges
each message. In the other rows, each client waits for its response. Gets are direct gets from a
bucket of 1,000 keys. Clients go to the nodes in turn, beginning with the leader's node.</p>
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
    html += element("td", texts.lines[i].back(),
                    ranking_of(rows[i]).result == outcome::won ? "ranked" : "");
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

std::string bars_of(const std::vector<table_row>& rows, const chart_frame& frame,
                    const auto& is_wanted, const comparison& all) {
  std::vector<bar_group> groups;
  for (const table_row& row : rows) {
    if (!is_wanted(row)) continue;
    // The title of a JetStream row is too long for the chart, whose own title names the figure.
    const planned_load& load = all.loads[row.load];
    bar_group& group =
        groups.emplace_back(bar_group{load.is_jetstream() ? load.title : row.title, {}});
    for (const table_cell& cell : row.cells) group.bars.push_back(bar_of(row, cell));
  }
  return groups.empty() ? "" : bar_chart(frame, groups);
}

std::string throughput_chart(const comparison& all, const std::vector<table_row>& rows,
                             std::vector<std::string> labels) {
  return bars_of(
      rows,
      {"throughput", "Deliveries or requests per second", std::move(labels),
       "Longer is better. Each load has its own scale, and a line spans the rounds. "
       "Open bar: the generator was the limit."},
      [](const table_row& row) { return row.figure == row_figure::per_second; }, all);
}

std::string fanout_chart(const comparison& all, const std::vector<table_row>& rows,
                         std::vector<std::string> labels) {
  return bars_of(
      rows,
      {"fanout", "Time until a subscriber has the message", std::move(labels),
       "Shorter is better. Each group has its own scale, and a line spans the rounds."},
      [&all](const table_row& row) { return all.loads[row.load].is_fanout(); }, all);
}

std::string jetstream_chart(const comparison& all, const std::vector<table_row>& rows,
                            std::vector<std::string> labels) {
  return bars_of(
      rows,
      {"jetstream-latency", "Median latency of JetStream calls", std::move(labels),
       "Shorter is better. Each load has its own scale, and a line spans the rounds."},
      [&all](const table_row& row) {
        return all.loads[row.load].is_jetstream() && row.figure == row_figure::median;
      },
      all);
}

std::string rate_chart(const comparison& all, const std::vector<table_row>& rows,
                       std::vector<std::string> labels) {
  if (std::ranges::none_of(all.loads, &planned_load::is_ladder_step)) return {};
  std::vector<chart_curve> curves;
  std::vector<chart_limit> limits;
  for (std::size_t server = 0; server < all.servers.size(); ++server) {
    chart_curve median{server, false, true};
    chart_curve p99{server, true, true};
    for (const table_row& row : rows) {
      const table_cell& cell = row.cells[server];
      if (cell.state == cell_state::saturated) {
        if (!cell.defect) limits.push_back({server, cell.value});
        break;
      }
      if (!all.loads[row.load].is_ladder_step() || cell.state != cell_state::measured) continue;
      (row.figure == row_figure::median ? median : p99)
          .points.push_back({all.loads[row.load].rate, cell.value, cell.defect.has_value()});
    }
    curves.insert(curves.end(), {median, p99});
  }
  const auto tick_text = [](double rate) { return rounded_text(rate, quantity_kind::rate); };
  return latency_chart({"latency-by-rate", "Latency against rate", std::move(labels),
                        "Lower is better. Solid: median. Dashed: 99th percentile. Vertical band: "
                        "the server is saturated. Hollow: limited or invalid."},
                       900, {"messages per second", tick_text}, curves, limits);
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
    if (row.figure == row_figure::p99 || (load.is_jetstream() && row.figure == row_figure::median))
      continue;
    chart_frame frame{"percentiles-" + load.id, load.title, labels};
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
  return html.empty() ? html : "<h2>Latency by percentile</h2>\n" + html;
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
  html += fanout_chart(all, rows, labels);
  html += jetstream_chart(all, rows, labels);
  html += "<h2>Figures</h2>\n" + table_html(rows, texts);
  html += percentile_charts(all, rows, labels);
  html += page_method;
  if (all.has_jetstream()) html += jetstream_method;
  return html.append("</body>\n</html>\n");
}

}  // namespace wirebird::load
