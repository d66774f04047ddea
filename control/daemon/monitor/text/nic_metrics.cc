#include "control/daemon/monitor/text/nic_metrics.hh"

#include "protocol/plane/nic_metrics.hh"

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace wirebird::control {

namespace {

/// Removes `text` up to the first `separator`, and that. returns: what was in front of it.
std::string_view take_nic_field(std::string_view& text, char separator) {
  const std::string_view front = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(front.size() + 1, text.size()));
  return front;
}

}  // namespace

std::vector<nic_sample> nic_samples(std::string_view section, std::string_view metric) {
  std::vector<nic_sample> samples;
  while (!section.empty()) {
    std::string_view line = take_nic_field(section, '\n');
    if (take_nic_field(line, '\t') != metric) continue;
    nic_sample next;
    next.device = take_nic_field(line, '\t');
    next.name = take_nic_field(line, '\t');
    if (std::from_chars(line.data(), line.data() + line.size(), next.value).ec == std::errc{})
      samples.push_back(next);
  }
  return samples;
}

void add_nic_metrics(metrics_text& out, std::string_view section) {
  for (const auto& metric : protocol::plane::nic_metrics::all) {
    const std::vector<nic_sample> samples = nic_samples(section, metric.name);
    if (samples.empty()) continue;
    out.begin(metric.name,
              metric.name.ends_with("_total") ? metric_type::counter : metric_type::gauge,
              metric.help);
    for (const auto& [device, name, value] : samples) {
      if (name.empty())
        out.add({{"device", device}}, value);
      else
        out.add({{"device", device}, {"name", name}}, value);
    }
  }
}

}  // namespace wirebird::control
