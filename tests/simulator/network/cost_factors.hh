#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/base/time.hh"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string_view>

namespace wirebird::simulator {

/// How much each kind of work costs in one simulation, relative to its fitted cost. The scheduler
/// forecasts some costs with the fitted values, and these factors make its forecasts wrong.
class cost_factors {
 public:
  /// Seed 1 has the fitted costs, on which the figures in the manual rest. WIREBIRD_COSTS=N takes
  /// the costs of seed N instead, also in a scenario that has a fixed seed.
  explicit cost_factors(std::uint64_t seed) : seed_(seed) {
    if (const char* const given = std::getenv("WIREBIRD_COSTS"))
      seed_ = std::strtoull(given, nullptr, 10);
    random draws(~seed_);
    if (!are_fitted()) highest_ = draw_up_to(factor_max, draws);
  }

  [[nodiscard]] bool are_fitted() const { return seed_ == 1; }

  /// Half of the kinds get the highest factor of the seed, so that bound() is not generous.
  [[nodiscard]] double of(std::string_view kind) const {
    if (are_fitted()) return 1;
    random draws(seed_);
    for (const char letter : kind) draws = random(draws.next() + static_cast<std::uint8_t>(letter));
    return draws.chance(1, 2) ? highest_ : draw_up_to(highest_, draws);
  }

  /// How many times slower than the fitted CPU a worker can be. A faster CPU does not tighten a
  /// bound, because the scheduler's time slices stay the same.
  [[nodiscard]] double slowdown() const { return std::max(highest_, 1.0); }
  /// Scales a time that holds for the fitted costs.
  [[nodiscard]] duration bound(duration fitted) const {
    return std::chrono::duration_cast<duration>(fitted * slowdown());
  }

 private:
  static constexpr double factor_min = 0.5;
  static constexpr double factor_max = 3;

  /// The logarithm of the result is uniform.
  static double draw_up_to(double limit, random& draws) {
    return factor_min * std::pow(limit / factor_min, static_cast<double>(draws.below(1001)) / 1000);
  }

  std::uint64_t seed_;
  double highest_ = 1;
};

}  // namespace wirebird::simulator
