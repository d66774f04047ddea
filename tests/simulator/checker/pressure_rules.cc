// Guarantee 6 of docs/architecture.md.
#include "tests/simulator/simulation.hh"

#include <algorithm>

namespace wirebird::simulator {

namespace {

/// returns: the part of a wait that no frozen node, lost frame, slow wire or slow CPU explains.
duration unexplained_wait(const simulation& world, instant since) {
  // A connection that has lost several frames retransmits only after a long timeout.
  if (world.network.last_drop >= world.record.period_start.time) return {};
  duration allowed = 10 * world.network.longest_delay();
  for (const auto& each : world.nodes) {
    since = std::max(since, each->recovered_at());
    const std::int64_t queued_bytes = 4'000'000;
    allowed +=
        each->options.login_delay + each->options.slowdown * world.time.costs.bound(1ms) +
        duration(1s) * queued_bytes / static_cast<std::int64_t>(each->wire().bytes_per_second);
  }
  return world.now() - since - allowed;
}

/// A publisher that adds little to a backlog does not wait, unless many of them add much together.
class light_publisher_rule final : public rule {
  static constexpr duration wait_max = 20ms;
  static constexpr std::uint64_t own_bytes_max = 2048;
  static constexpr std::uint64_t common_bytes_max = 64 * 1024;

  std::string on_pong(const simulation& world, const client& to, instant asked) override {
    if (to.bytes_per_second != 0 || sent_in_period(to) > own_bytes_max ||
        unexplained_wait(world, std::clamp(to.reads_since(), asked, world.now())) <= wait_max)
      return "";
    std::uint64_t common_bytes = 0;
    for (const auto& each : world.clients)
      common_bytes += std::min(sent_in_period(*each), 4 * own_bytes_max);
    if (common_bytes > common_bytes_max) return "";
    return "waited " + std::to_string((world.now() - asked) / 1ms) + " ms for a PONG";
  }
  void on_new_period(const simulation& world) override {
    sent_before_.clear();
    for (const auto& each : world.clients) sent_before_.push_back(each->sent_bytes());
  }
  [[nodiscard]] std::uint64_t sent_in_period(const client& one) const {
    return one.sent_bytes() - (one.number < sent_before_.size() ? sent_before_[one.number] : 0);
  }

  std::vector<std::uint64_t> sent_before_;  ///< by client
};

/// While all clients read, waits form no cycle: a live message is late only as long as other
/// messages arrive.
class no_standstill_rule final : public rule {
  static constexpr duration pause_max = 1s;

  std::string on_delivery(const simulation& world, const delivery& got) override {
    instant since = std::max(std::exchange(last_delivery_, got.at.time), got.what.sent.time);
    if (got.at.time - since <= pause_max || got.what.qos || got.to.qos ||
        world.record.has_link_fault)
      return "";
    for (const auto& each : world.clients) {
      if (each->blocks_in_writes && each->backlog() > 0) return "";
      since = std::clamp(each->reads_since(), since, world.now());
    }
    if (unexplained_wait(world, since) <= pause_max) return "";
    return "came after " + std::to_string((world.now() - since) / 1ms) + " ms without a delivery";
  }

  instant last_delivery_{};
};

}  // namespace

void add_pressure_rules(checker& all) {
  all.add("light publishers", std::make_unique<light_publisher_rule>());
  all.add("no standstill", std::make_unique<no_standstill_rule>());
}

}  // namespace wirebird::simulator
