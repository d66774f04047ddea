// The mix of puts and gets in the modes kv and object, and the times of each kind.
#pragma once

#include "perf/load/figures/percentiles.hh"
#include "perf/load/jetstream/call_loop.hh"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <random>

namespace wirebird::load {

/// What the calls of one thread keep from one verification to the next.
class call_mix {
 public:
  call_mix(std::uint32_t puts_percent, std::size_t thread)
      : puts_percent_(puts_percent), random_(thread + 1) {}

  /// Calls `put()`, or `get(key)` with a random one of the `keys`. While a put is due and cannot
  /// start, no get starts either, which keeps the mix.
  std::optional<open_call> start(const auto& put, const auto& get, std::uint64_t keys) {
    const std::uint32_t credit = put_credit_ + puts_percent_;
    const std::optional<open_call> call = credit >= 100 ? put() : get(random_() % keys);
    if (call) put_credit_ = credit % 100;
    return call;
  }
  void record(call_kind kind, nanoseconds time) {
    (kind == call_kind::publish ? puts_ : gets_).record(time);
  }

  [[nodiscard]] static std::deque<call_mix> for_threads(const options& settings) {
    std::deque<call_mix> all;
    for (std::size_t i = 0; i < std::min(settings.threads, settings.jetstream.clients); ++i)
      all.emplace_back(settings.jetstream.puts_percent, i);
    return all;
  }
  static void add_sums(const std::deque<call_mix>& threads, report& out) {
    const auto sum = std::make_unique<call_mix>(0, 0);
    for (const call_mix& each : threads) {
      sum->puts_.merge(each.puts_);
      sum->gets_.merge(each.gets_);
    }
    out.add("measured_puts", sum->puts_.count());
    add_percentiles(out, "put_latency", sum->puts_);
    out.add("measured_gets", sum->gets_.count());
    add_percentiles(out, "get_latency", sum->gets_);
  }

 private:
  std::uint32_t puts_percent_;
  std::uint32_t put_credit_ = 0;  ///< in percent; a put is due at 100
  std::minstd_rand random_;
  histogram puts_;
  histogram gets_;
};

}  // namespace wirebird::load
