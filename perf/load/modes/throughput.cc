#include "perf/load/figures/server_usage.hh"
#include "perf/load/modes/churn.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/modes/pubsub.hh"

#include <algorithm>
#include <limits>
#include <optional>

namespace wirebird::load {

namespace {

constexpr nanoseconds poll_timeout = 20'000'000;
// After the last message: a duplicate would come right behind it.
constexpr nanoseconds grace = 20'000'000;

// Steps the publishers and subscribers of a thread, and knows when nothing moves any more.
class driver {
 public:
  driver(const options& settings, load_thread& thread)
      : thread_(thread),
        world_(settings, thread),
        ahead_(window_of(settings)),
        patience_(settings.spin ? 0 : poll_timeout) {
    if (settings.churn > 0 && thread.index() == 0) churn_.emplace(settings);
  }

  void run(const options& settings) {
    now_ = thread_.meet();
    watch_.emplace(settings.drain);
    if (settings.count == 0) run_until(now_ + settings.warm_up);
    thread_.begin_measuring(world_.counts());
    if (settings.count == 0) {
      run_until(now_ns() + settings.duration);
    } else {
      const std::uint64_t each = (settings.count + settings.publishers - 1) / settings.publishers;
      while (
          (thread_.board().published() < each * settings.publishers || !world_.all_delivered()) &&
          step(each)) {
      }
    }
    thread_.end_measuring(world_.counts());
    thread_.result().spread = world_.spread();
    world_.drain(settings.drain, patience_);
    for (const nanoseconds quiet = now_ns() + grace; !world_.is_broken() && now_ns() < quiet;) {
      world_.receive(patience_);
    }
    world_.finish();
    if (churn_) churn_->add_to(thread_.result());
  }

 private:
  // Publishes up to `limit` messages per publisher. returns: whether it makes sense to go on.
  bool step(std::uint64_t limit) {
    const bool can_go_on = world_.publish(ahead_, limit);
    world_.receive(can_go_on ? 0 : patience_);
    now_ = now_ns();
    if (churn_ && !churn_->step(now_)) thread_.stop_all();
    return !world_.is_broken() && watch_->is_moving(thread_.board().movement(), now_);
  }
  void run_until(nanoseconds end) {
    while (now_ < end && step(std::numeric_limits<std::uint64_t>::max())) {
    }
  }

  load_thread& thread_;
  pubsub world_;
  std::uint64_t ahead_;
  nanoseconds patience_;
  nanoseconds now_ = 0;
  std::optional<stall_watch> watch_;
  std::optional<churn> churn_;
};

void add_rates(report& out, const options& settings, const tally& sum) {
  const auto delivered = static_cast<double>(sum.measured.delivered);
  out.add("measured_seconds", sum.seconds);
  if (sum.seconds <= 0) return;
  out.add("published_per_second", static_cast<double>(sum.measured.published) / sum.seconds);
  out.add("delivered_per_second", delivered / sum.seconds);
  out.add("delivered_bytes_per_second",
          delivered / sum.seconds * static_cast<double>(settings.size_bytes));
}

}  // namespace

void run_throughput(const options& settings, report& out) {
  usage_meter usage(settings);
  const auto sum =
      run_on_threads(settings, settings.publishers + settings.subscribers, usage,
                     [&](load_thread& thread) { driver(settings, thread).run(settings); });
  out.add("threads", std::uint64_t{sum->threads});
  out.add("publishers", std::uint64_t{settings.publishers});
  out.add("subscribers", std::uint64_t{settings.subscribers});
  out.add("subjects", std::uint64_t{settings.subjects});
  out.add("size_bytes", std::uint64_t{settings.size_bytes});
  out.add("ahead_messages", window_of(settings));
  add_rates(out, settings, *sum);
  out.add("spread_at_end_messages", sum->spread);
  usage.add_to(out, sum->seconds,
               settings.subscribers > 0 ? sum->measured.delivered : sum->measured.published);
  judge_closed_loop(sum->generator, out);
  out.add("published", sum->total.published);
  out.add("delivered", sum->total.delivered);
  add_message_faults(settings, *sum, out);
}

}  // namespace wirebird::load
