#include "perf/load/figures/percentiles.hh"
#include "perf/load/figures/server_usage.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/modes/pubsub.hh"

#include <algorithm>
#include <optional>

namespace wirebird::load {

namespace {

schedule plan_of(const options& settings) {
  schedule plan;
  plan.interval_ns = static_cast<double>(nanoseconds_per_second) / settings.rate;
  plan.messages = settings.count != 0
                      ? settings.count
                      : static_cast<std::uint64_t>(
                            seconds_of(settings.warm_up + settings.duration) * settings.rate);
  plan.messages = std::max<std::uint64_t>(plan.messages, 1);
  return plan;
}

void follow_schedule(const options& settings, load_thread& thread) {
  pubsub world(settings, thread);
  schedule plan = plan_of(settings);
  thread.meet();
  thread.begin_accounting();
  plan.start = thread.meet();
  const nanoseconds measured_from = plan.start + (settings.count != 0 ? 0 : settings.warm_up);
  world.measure_latency(measured_from);
  const auto ahead = settings.may_saturate ? std::optional(window_of(settings)) : std::nullopt;
  const nanoseconds give_up =
      plan.due(plan.messages) + (settings.may_saturate ? 0 : settings.drain);
  const auto send_until = [&](nanoseconds end) {
    for (nanoseconds now = 0;
         now < end && !world.is_broken() && thread.board().published() < plan.messages;) {
      now = now_ns();
      world.publish_due(plan, now, ahead);
      world.receive(0);
    }
  };
  if (measured_from > plan.start) send_until(measured_from);
  thread.mark_begin(world.counts());
  send_until(give_up);
  // The rate of a saturated server is what it has delivered while the load lasted.
  if (settings.may_saturate) thread.mark_end(world.counts());
  // What still comes is late, not lost.
  world.drain(settings.drain, 0);
  if (!settings.may_saturate) thread.mark_end(world.counts());
  world.finish();
  thread.end_accounting();
}

}  // namespace

void run_latency(const options& settings, report& out) {
  usage_meter usage(settings.server_pids);
  const auto sum = run_on_threads(settings, settings.publishers + settings.subscribers, usage,
                                  [&](load_thread& thread) { follow_schedule(settings, thread); });
  out.add("threads", std::uint64_t{sum->threads});
  out.add("publishers", std::uint64_t{settings.publishers});
  out.add("subscribers", std::uint64_t{settings.subscribers});
  out.add("size_bytes", std::uint64_t{settings.size_bytes});
  out.add("wanted_per_second", settings.rate);
  out.add("measured_seconds", sum->seconds);
  if (sum->seconds > 0)
    out.add("delivered_per_second", static_cast<double>(sum->measured.delivered) / sum->seconds);
  out.add("measured_messages", sum->latency.count());
  add_percentiles(out, "latency", sum->latency);
  out.keep_latency(sum->latency);
  if (settings.shows_histogram) out.add("latency_histogram_ns", sum->latency.buckets_text());
  // What of it the load tool caused itself, because it got to send (or could send) too late.
  add_percentiles(out, "sent_late", sum->lateness);
  usage.add_to(out, sum->seconds, sum->measured.delivered);
  const open_loop_facts facts{sum->lateness.percentile_ns(50), sum->latency.percentile_ns(50),
                              sum->seconds > 0 ? sum->held_back_seconds / sum->seconds : 0};
  judge_open_loop(sum->generator, facts, out);
  out.add("published", sum->total.published);
  out.add("delivered", sum->total.delivered);
  const std::uint64_t unsent = plan_of(settings).messages - sum->total.published;
  if (unsent > 0 && !settings.may_saturate && sum->broken.empty()) {
    // A server that stalls at the end of a long run holds back for only a small share of it.
    const bool blames_server =
        facts.was_held_back() || 2 * sum->held_back_seconds > seconds_of(settings.drain);
    out.fault(std::to_string(unsent) + " messages could not be sent: " +
              (blames_server ? "the server does not take" : "the generator cannot make") +
              " this rate");
  }
  add_message_faults(settings, *sum, out);
}

}  // namespace wirebird::load
