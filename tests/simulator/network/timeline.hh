#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/base/time.hh"
#include "tests/simulator/network/cost_factors.hh"

#include <functional>
#include <map>
#include <vector>

namespace wirebird::simulator {

class timeline;

/// Something that runs in virtual time. It must live as long as its timeline runs.
class actor {
 public:
  explicit actor(timeline& time) : time_(time) {}
  virtual ~actor() = default;
  actor(const actor&) = delete;
  actor& operator=(const actor&) = delete;

  /// Requests one run. The earliest request replaces the others.
  void wake_at(instant);
  void wake() { wake_at(instant{}); }
  /// Postpones every run until then.
  void block_until(instant end) { blocked_until_ = std::max(blocked_until_, end); }
  [[nodiscard]] instant blocked_until() const { return blocked_until_; }

 protected:
  virtual void run(instant now) = 0;
  timeline& time_;

 private:
  friend timeline;
  instant due_ = never;
  instant blocked_until_{};
  std::size_t heap_index_ = 0;
};

/// Virtual time, which jumps from one actor's run to the next, and what the seed decides.
class timeline {
 public:
  static constexpr instant start{std::chrono::hours(1)};

  explicit timeline(std::uint64_t seed)
      : choices(seed), costs(seed), has_lone_input(seed % 3 != 0) {}

  [[nodiscard]] instant now() const { return now_; }
  /// An actor may call this too, to let the others run in the middle of its own run.
  void run_until(instant end);
  [[nodiscard]] duration any_time_below(duration limit) {
    return duration(choices.below(static_cast<std::uint64_t>(limit.count())));
  }

  random choices;
  const cost_factors costs;
  const bool has_lone_input;  ///< see tcp::options

 private:
  friend actor;
  void move_up(actor&, std::size_t index);
  void remove_first();

  instant now_ = start;
  std::vector<actor*> heap_;
};

/// Calls functions at given times.
class agenda final : private actor {
 public:
  explicit agenda(timeline& time) : actor(time) {}
  void after(duration, std::function<void()>);
  /// Calls `action` after each interval, until it returns false.
  void every(duration interval, std::function<bool()> action);
  void clear() { actions_.clear(); }

 private:
  void run(instant now) override;

  std::multimap<instant, std::function<void()>> actions_;
};

}  // namespace wirebird::simulator
