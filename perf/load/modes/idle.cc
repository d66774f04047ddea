#include "perf/load/figures/server_usage.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/modes/pubsub.hh"

namespace wirebird::load {

// Sends nothing, but answers: a server may ask whether its clients are alive.
void run_idle(const options& settings, report& out) {
  usage_meter usage(settings);
  const auto sum = run_on_threads(settings, 1, usage, [&](load_thread& thread) {
    pubsub world(settings, thread);
    const auto rest_for = [&](nanoseconds span) {
      const nanoseconds end = now_ns() + span;
      for (nanoseconds now = now_ns(); now < end && !world.is_broken(); now = now_ns()) {
        world.receive(end - now);
      }
    };
    rest_for(settings.warm_up);
    thread.begin_measuring({});
    rest_for(settings.duration);
    thread.end_measuring({});
    world.finish();
  });
  out.add("publishers", std::uint64_t{settings.publishers});
  out.add("subscribers", std::uint64_t{settings.subscribers});
  out.add("measured_seconds", sum->seconds);
  usage.add_to(out, sum->seconds, 0);
  out.add("delivered", sum->total.delivered);
  add_message_faults(settings, *sum, out);
}

}  // namespace wirebird::load
