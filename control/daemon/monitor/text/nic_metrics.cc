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

void add_nic_metrics(metrics_text& out, std::string_view section) {
  for (const auto& metric : protocol::plane::nic_metrics::all) {
    bool has_begun = false;
    for (std::string_view rest = section; !rest.empty();) {
      std::string_view line = take_nic_field(rest, '\n');
      if (take_nic_field(line, '\t') != metric.name) continue;
      const std::string_view device = take_nic_field(line, '\t');
      const std::string_view name = take_nic_field(line, '\t');
      std::uint64_t value = 0;
      if (std::from_chars(line.data(), line.data() + line.size(), value).ec != std::errc{})
        continue;
      if (!std::exchange(has_begun, true))
        out.begin(metric.name,
                  metric.name.ends_with("_total") ? metric_type::counter : metric_type::gauge,
                  metric.help);
      if (name.empty())
        out.add({{"device", device}}, value);
      else
        out.add({{"device", device}, {"name", name}}, value);
    }
  }
}

}  // namespace wirebird::control
