#include "perf/load/run/schedule.hh"

#include "dataplane/base/check.hh"
#include "perf/load/figures/percentiles.hh"

#include <algorithm>

namespace wirebird::load {

std::uint64_t schedule::due_by(nanoseconds now) const {
  if (now < start) return 0;
  const double passed = static_cast<double>(now - start) / interval_ns;
  return std::min(messages, static_cast<std::uint64_t>(passed) + 1);
}

schedule schedule_of(const options& settings) {
  WIREBIRD_ASSERT(settings.rate > 0);
  const double timed = seconds_of(settings.warm_up + settings.duration) * settings.rate;
  const std::uint64_t messages =
      settings.count != 0 ? settings.count : static_cast<std::uint64_t>(timed);
  return {0, static_cast<double>(nanoseconds_per_second) / settings.rate,
          std::max<std::uint64_t>(messages, 1)};
}

nanoseconds warm_up_of(const options& settings) {
  return settings.count != 0 ? 0 : settings.warm_up;
}

nanoseconds catch_up_time(const options& settings) {
  if (settings.is_ladder_step) return 0;
  if (!settings.is_round) return settings.drain;
  // A saturated server would otherwise cost the whole time of --drain in each round.
  return std::min(settings.drain, std::max(settings.duration, 2 * nanoseconds_per_second));
}

nanoseconds sleep_before(nanoseconds time_left) {
  // A sleep can end this much too late, so the thread polls during the last part of a pause.
  constexpr nanoseconds wake_up_time = 200'000;
  // The wire rounds a longer wait up to whole milliseconds.
  constexpr nanoseconds exact_wait_max = 900'000;
  return std::clamp<nanoseconds>(time_left - wake_up_time, 0, exact_wait_max);
}

void count_unsent(const options& settings, tally& sum) {
  if (!settings.is_round) return;
  // A saturated server can leave a hundred million messages unsent.
  constexpr std::uint64_t slices_max = 1000;
  const schedule plan = schedule_of(settings);
  const std::uint64_t measured = plan.messages - plan.due_by(warm_up_of(settings) - 1);
  const std::uint64_t unsent = std::min(sum.unsent, measured);
  const std::uint64_t slice = unsent / slices_max + 1;
  for (std::uint64_t newer = 0; newer < unsent; newer += slice)
    for (histogram* const each : {&sum.latency, &sum.lateness})
      each->record(catch_up_time(settings) + plan.due(newer), std::min(slice, unsent - newer));
}

void judge_fixed_rate(const options& settings, const tally& sum, const std::string& unsent_text,
                      const std::string& limit_text, report& out) {
  add_percentiles(out, "sent_late", sum.lateness);
  const open_loop_facts facts{sum.lateness.percentile_ns(50), sum.latency.percentile_ns(50),
                              sum.seconds > 0 ? sum.held_back_seconds / sum.seconds : 0};
  if (sum.latency.count() > 0)
    judge_open_loop(sum.generator, facts, out);
  else
    judge_cpu_time(sum.generator, out);
  out.add("unsent", sum.unsent);
  if (sum.unsent == 0 || settings.is_round || !sum.broken.empty()) return;
  // A server that stalls at the end of a long run holds back for only a small share of it.
  const bool blames_server =
      facts.was_held_back() || 2 * sum.held_back_seconds > seconds_of(settings.drain);
  out.fault(std::to_string(sum.unsent) + " " + unsent_text + ": " +
            (blames_server ? "the server does not take this rate" + limit_text
                           : "the generator cannot make this rate"));
}

}  // namespace wirebird::load
