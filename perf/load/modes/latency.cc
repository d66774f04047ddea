#include "perf/load/figures/percentiles.hh"
#include "perf/load/figures/server_usage.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/modes/pubsub.hh"
#include "perf/load/run/schedule.hh"

#include <algorithm>
#include <optional>

namespace wirebird::load {

namespace {

void follow_schedule(const options& settings, load_thread& thread) {
  pubsub world(settings, thread);
  schedule plan = schedule_of(settings);
  thread.meet();
  thread.begin_accounting();
  plan.start = thread.meet();
  const nanoseconds measured_from = plan.start + warm_up_of(settings);
  world.measure_latency(measured_from);
  const auto ahead = settings.is_round ? std::optional(window_of(settings)) : std::nullopt;
  const nanoseconds give_up = plan.due(plan.messages) + catch_up_time(settings);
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
  if (settings.is_ladder_step) thread.mark_end(world.counts());
  // What still comes is late, not lost.
  world.drain(settings.drain, 0);
  if (!settings.is_ladder_step) thread.mark_end(world.counts());
  world.finish();
  thread.end_accounting();
}

}  // namespace

void run_latency(const options& settings, report& out) {
  usage_meter usage(settings);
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
  sum->unsent = schedule_of(settings).messages - sum->total.published;
  out.add("measured_messages", sum->latency.count());
  count_unsent(settings, *sum);
  add_latency(out, "latency", sum->latency, true);
  if (settings.shows_histogram) out.add("latency_histogram_ns", sum->latency.buckets_text());
  usage.add_to(out, sum->seconds,
               settings.subscribers > 0 ? sum->measured.delivered : sum->measured.published);
  judge_fixed_rate(settings, *sum, "messages could not be sent", "", out);
  out.add("published", sum->total.published);
  out.add("delivered", sum->total.delivered);
  add_message_faults(settings, *sum, out);
}

}  // namespace wirebird::load
