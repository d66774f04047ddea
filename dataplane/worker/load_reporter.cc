#include "dataplane/worker/load_reporter.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/counters.hh"

#include <algorithm>

namespace wirebird::worker {

namespace {

std::uint64_t traffic_of(const counter& in_msgs, const counter& out_msgs, const counter& in_bytes,
                         const counter& out_bytes) noexcept {
  return in_msgs.value() + out_msgs.value() + (in_bytes.value() + out_bytes.value()) / 1024;
}

}  // namespace

std::uint64_t load_reporter::median_rate::update(std::uint64_t total, duration passed) noexcept {
  if (passed > worker_loads::report_lifetime) earlier_ = {};
  const auto milliseconds = static_cast<std::uint64_t>(passed / std::chrono::milliseconds(1));
  const std::uint64_t latest = (total - std::exchange(total_, total)) * 1000 / milliseconds;
  const auto [older, newer] = std::exchange(earlier_, {earlier_[1], latest});
  return std::clamp(latest, std::min(older, newer), std::max(older, newer));
}

bool load_reporter::ends_saturated_period(bool is_saturated, instant now) noexcept {
  saturated_since_ = is_saturated ? std::min(saturated_since_, now) : never;
  if (!is_saturated || now - saturated_since_ < saturation_period) return false;
  saturated_since_ = now;
  return true;
}

std::optional<std::string> load_reporter::report(const totals& done, instant now) {
  WIREBIRD_ASSERT(is_due(now));
  const duration passed = now - std::exchange(due_at_, now + interval) + interval;
  const broker::counters& of = done.counts;
  const std::uint64_t on_routes =
      traffic_of(of.route_in_msgs, of.route_out_msgs, of.route_in_bytes, of.route_out_bytes);
  const std::uint64_t on_links =
      on_routes +
      traffic_of(of.leaf_in_msgs, of.leaf_out_msgs, of.leaf_in_bytes, of.leaf_out_bytes) +
      traffic_of(of.gateway_in_msgs, of.gateway_out_msgs, of.gateway_in_bytes,
                 of.gateway_out_bytes);
  const std::uint64_t rate =
      traffic_.update(traffic_of(of.in_msgs, of.out_msgs, of.in_bytes, of.out_bytes), passed);
  const std::uint64_t link_rate = link_traffic_.update(on_links, passed);
  const std::uint64_t route_rate = route_traffic_.update(on_routes, passed);
  const auto worked_us = static_cast<std::uint64_t>(done.worked / std::chrono::microseconds(1));
  const auto percent =
      static_cast<unsigned>(std::min<std::uint64_t>(work_.update(worked_us, passed) / 10'000, 100));

  saturated_reports_ = percent >= saturated_percent ? saturated_reports_ + 1 : 0;
  all_->publish(
      worker_,
      {.has_busy_connections = rate >= busy_rate || saturated_reports_ >= saturated_reports_min,
       .percent = percent,
       .connections = done.connections,
       .has_busy_links = (done.has_engine ? rate : link_rate) >= busy_rate},
      now);

  // More connections would not help if all workers were saturated.
  const bool is_saturated_by_routes = percent >= saturated_percent && route_rate >= busy_rate &&
                                      route_rate * 100 >= rate * route_percent_min &&
                                      all_->has_worker_below(saturated_percent, now);
  if (!ends_saturated_period(is_saturated_by_routes, now)) return std::nullopt;
  counts_.route_saturations.add();
  if (now < warns_from_) return std::nullopt;
  warns_from_ = now + warning_interval;
  return "Routes saturate worker " + std::to_string(worker_) + ": it is " +
         std::to_string(percent) + " % busy, and routes carry " +
         std::to_string(route_rate * 100 / std::max(rate, route_rate)) +
         " % of its traffic. If clients come through a balancer that ignores their source "
         "address, or need no order between publishers, raise cluster { connections_per_peer } to "
         "the number of workers on the Wirebird servers at both ends";
}

}  // namespace wirebird::worker
