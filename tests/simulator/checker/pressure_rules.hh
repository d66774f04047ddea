#pragma once

#include "tests/simulator/clients/nats_client.hh"
#include "tests/simulator/simulation.hh"

/// Tighter bounds than those of pressure_rules.cc, which a scenario adds for single clients.
namespace wirebird::simulator {

/// Each flush of the publisher is answered in time.
class prompt_flushes final : public rule {
 public:
  prompt_flushes(const nats_client& publisher, duration limit)
      : publisher_(publisher), limit_(limit) {}

  [[nodiscard]] std::string at_rest(const simulation&) const override {
    if (publisher_.longest_ping <= limit_) return "";
    return describe(publisher_) + " waited " + std::to_string(publisher_.longest_ping / 1ms) +
           " ms";
  }

 private:
  const nats_client& publisher_;
  duration limit_;
};

/// The subscriber gets the messages of a burst without a long pause.
class steady_deliveries final : public rule {
 public:
  steady_deliveries(const client& subscriber, duration limit)
      : subscriber_(subscriber), limit_(limit) {}

  std::string on_delivery(const simulation&, const delivery& one) override {
    if (one.to.owner != &subscriber_) return "";
    const duration pause = one.at.time - std::min(std::exchange(last_, one.at.time), one.at.time);
    if (pause <= limit_) return "";
    return describe(subscriber_) + " got nothing for " + std::to_string(pause / 1ms) + " ms";
  }
  void on_new_period(const simulation&) override { last_ = never; }

 private:
  const client& subscriber_;
  duration limit_;
  instant last_ = never;
};

}  // namespace wirebird::simulator
