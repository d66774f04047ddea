#include "control/server/network/nic_news.hh"

#include "protocol/plane/nic_metrics.hh"

#include <algorithm>
#include <string_view>

namespace wirebird::agent {

nic_report nic_news::tell(const port::nic_health& health, instant now) {
  nic_report report;
  report_errors(health.errors, now, report);
  report_reset(health, report);
  report_queues(health, report);
  report_links(health.links, report);
  report_unjoined(now, report);
  report_throttling(now, report);
  report.metrics = metrics();
  return report;
}

void nic_news::report_links(const std::vector<port::link_state>& links, nic_report& report) {
  const bool is_bond = links.size() > 1;
  for (std::size_t i = 0; i < links.size(); ++i) {
    const port::link_state& link = links[i];
    const bool is_first_reading = i == links_.size();
    if (is_first_reading) links_.push_back({link});
    const port::link_state before = std::exchange(links_[i].state, link);
    const bool has_changed = link.is_up != before.is_up;
    if (has_changed) ++links_[i].changes;
    if (link.has_failed && (!before.has_failed || is_first_reading))
      report.warnings.push_back(
          link.device + " was removed or reset; the bond continues without it until a restart");
    if (!link.is_up && (has_changed || is_first_reading))
      report.warnings.push_back(link.device + ": link is down");
    if (link.is_up && has_changed)
      report.notes.push_back(
          link.device + ": link is up" +
          (link.speed_mbps > 0 ? " at " + std::to_string(link.speed_mbps) + " Mbit/s" : ""));
    const bool became_active = link.is_active && !before.is_active;
    if (is_bond && link.is_active && (became_active || is_first_reading))
      report.notes.push_back(link.device + " carries the bond's traffic");
    if (link.is_up && before.is_active && !link.is_active)
      report.warnings.push_back(link.device + " no longer carries the bond's traffic");
    report.announces = report.announces || became_active;
  }
}

void nic_news::report_unjoined(instant now, nic_report& report) {
  for (known_link& link : links_) {
    link.must_join_by =
        link.state.awaits_lacp ? std::min(link.must_join_by, now + joining_time_max) : never;
    const bool was_unjoined = std::exchange(link.is_unjoined, now >= link.must_join_by);
    if (link.is_unjoined && !was_unjoined)
      report.warnings.push_back(link.state.device +
                                " has a link but has not joined the bond: check that its switch "
                                "port runs LACP, in the same channel as the other members");
  }
}

void nic_news::report_reset(const port::nic_health& health, nic_report& report) {
  if (std::exchange(resets_, health.resets) != health.resets) {
    report.warnings.push_back(device_ + " was reset, and its driver is recovering");
    is_resetting_ = true;
  }
  if (!is_resetting_ || health.is_resetting) return;
  is_resetting_ = false;
  report.notes.push_back(device_ + " has recovered from its reset");
  report.announces = true;
}

void nic_news::report_queues(const port::nic_health& health, nic_report& report) {
  if (std::exchange(unread_queues_, health.unread_queues) == health.unread_queues) return;
  if (unread_queues_ == 0)
    report.notes.push_back(device_ + ": all receive queues are read again");
  else
    report.warnings.push_back("Clients on new receive queues cannot reach the server, because " +
                              health.queue_advice);
}

void nic_news::report_errors(const port::driver_errors& errors, instant now, nic_report& report) {
  error_count_ += errors.count;
  for (const std::string& line : errors.lines) {
    if (now >= errors_period_end_) {
      errors_logged_.clear();
      errors_period_end_ = now + period;
    }
    if (errors_logged_.size() > errors_per_period_max || !errors_logged_.insert(line).second)
      continue;
    report.warnings.push_back(device_ + (errors_logged_.size() <= errors_per_period_max
                                             ? ": DPDK reports: " + line
                                             : ": further errors of DPDK are only counted for up "
                                               "to a minute"));
  }
}

/// AWS shows in ENA's statistics, and nowhere else, that it delays or drops an instance's packets.
void nic_news::report_throttling(instant now, nic_report& report) {
  if (now < next_throttling_) return;
  std::string grown;
  for (const port::nic_statistic& each : statistics_) {
    if (!each.name.ends_with("_allowance_exceeded")) continue;
    // The first value includes what happened before the start.
    std::uint64_t& logged =
        throttled_.try_emplace(each.device + each.name, each.value).first->second;
    if (each.value > logged)
      grown += (grown.empty() ? "" : ", ") + std::to_string(each.value - logged) + " " + each.name;
    logged = each.value;
  }
  if (grown.empty()) return;
  report.warnings.push_back(device_ + ": the cloud has throttled packets: " + grown);
  next_throttling_ = now + period;
}

std::string nic_news::metrics() const {
  namespace names = protocol::plane::nic_metrics;
  std::string text;
  const auto add = [&](const names::metric& which, const std::string& device,
                       const std::string& name, std::uint64_t value) {
    const std::string line =
        std::string(which.name) + '\t' + device + '\t' + name + '\t' + std::to_string(value) + '\n';
    if (text.size() + line.size() <= metrics_bytes_) text += line;
  };
  constexpr std::uint64_t bytes_per_megabit = 125'000;
  for (const known_link& known : links_) {
    const port::link_state& link = known.state;
    add(names::link_up, link.device, "", link.is_up ? 1 : 0);
    add(names::link_active, link.device, "", link.is_active ? 1 : 0);
    add(names::link_speed, link.device, "", link.speed_mbps * bytes_per_megabit);
    add(names::link_changes, link.device, "", known.changes);
    add(names::link_unjoined, link.device, "", known.is_unjoined ? 1 : 0);
  }
  add(names::resets, device_, "", resets_);
  add(names::unread_queues, device_, "", unread_queues_);
  add(names::driver_errors, device_, "", error_count_);
  // Some drivers use a name twice, and Prometheus refuses a response with two equal series.
  std::set<std::string> seen;
  for (const port::nic_statistic& each : statistics_) {
    std::string name = each.name;
    std::ranges::replace_if(
        name, [](char c) { return c < ' ' || c > '~'; }, '_');
    if (!name.empty() && seen.insert(each.device + name).second)
      add(names::statistic, each.device, name, each.value);
  }
  return text;
}

}  // namespace wirebird::agent
