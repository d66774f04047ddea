// The round trip of a quiet client beside publishers that saturate the server.
#include "dataplane/base/random.hh"
#include "perf/load/figures/percentiles.hh"
#include "perf/load/figures/server_usage.hh"
#include "perf/load/messages/frame.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/modes/pubsub.hh"
#include "perf/load/run/schedule.hh"
#include "perf/load/wire/client_set.hh"
#include "perf/load/wire/wire.hh"

#include <algorithm>
#include <limits>
#include <optional>

namespace wirebird::load {

namespace {

/// Sends one message at a time, and receives it on a second connection. On a server with several
/// workers, the message therefore crosses a lane.
class quiet_client {
 public:
  quiet_client(const options& settings, tally& result)
      : result_(result),
        subject_(settings.subject + ".quiet.client"),
        tag_(settings.run_tag()),
        timeout_(settings.drain),
        interval_ns_(settings.rate > 0 ? schedule_of(settings).interval_ns : 0),
        ends_([this](std::size_t end, std::string_view& input) { check(end, input); }) {
    ends_.add(settings.server(), "SUB " + subject_ + " 1\r\n", settings.login);
    ends_.add(settings.server(), "", settings.login);
  }

  /// Begins a phase. At a fixed rate, it has the messages that are due within `span`, and those
  /// that are overdue at its end may be sent during `catch_up`.
  void begin(nanoseconds span, nanoseconds catch_up) {
    result_.latency.clear();
    result_.lateness.clear();
    result_.held_back_seconds = 0;
    const nanoseconds now = now_ns();
    end_ = now + span;
    if (!is_paced()) return;
    end_ += catch_up;
    due_ = now;
    plan_ = {now, interval_ns_,
             static_cast<std::uint64_t>(static_cast<double>(span) / interval_ns_)};
  }
  /// The last round trip counts too, because it may be the longest.
  [[nodiscard]] bool goes_on() const {
    return is_waiting() || result_.latency.count() == 0 ||
           (now_ns() < end_ && (!is_paced() || unsent() > 0));
  }
  [[nodiscard]] std::uint64_t unsent() const {
    return plan_.messages - std::min(plan_.messages, result_.latency.count());
  }

  /// Looks for the message that is under way, or sends the next one if it is due.
  void step() {
    if (is_waiting()) return receive();
    if (now_ns() < due_) return;
    ends_.read(sender);
    const std::string payload = tag_ + std::to_string(++sent_);
    const std::string rest = std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
    expected_ = "MSG " + subject_ + " 1 " + rest;
    sent_at_ = now_ns();
    if (is_paced()) result_.lateness.record(sent_at_ - due_);
    ends_.send(sender, "PUB " + subject_ + " " + rest);
    while (is_waiting() && now_ns() - sent_at_ < undivided_wait) receive();
  }

  [[nodiscard]] bool is_waiting() const { return !expected_.empty() && !ends_.has_failed(); }
  [[nodiscard]] const client_set& ends() const { return ends_; }

 private:
  static constexpr std::size_t receiver = 0, sender = 1;
  /// For so long the generator does nothing else, so that its own work is no part of a short round
  /// trip. The server has the publishers' backlog to work on meanwhile.
  static constexpr nanoseconds undivided_wait = 100'000;
  static constexpr nanoseconds pause_min = 1'000'000;

  [[nodiscard]] bool is_paced() const { return interval_ns_ > 0; }

  void note_arrival() {
    const nanoseconds now = now_ns();
    result_.latency.record(now - (is_paced() ? due_ : sent_at_));
    // A fixed pause could fall into step with the server's iterations.
    if (!is_paced()) {
      due_ = now + pause_min + static_cast<nanoseconds>(dice_.below(pause_min));
      return;
    }
    const auto shift = dice_.below(static_cast<std::uint64_t>(interval_ns_ / 2) + 1);
    due_ = plan_.due(result_.latency.count()) + static_cast<nanoseconds>(shift);
    if (now > due_) result_.held_back_seconds += seconds_of(now - std::max(due_, sent_at_));
  }
  void receive() {
    const bool is_overdue = now_ns() - sent_at_ > timeout_;
    the_wire().advance();
    ends_.read(receiver);
    if (!is_overdue || !is_waiting()) return;
    ends_.read(sender);
    ends_.fail(receiver, "a message was lost");
  }
  void check(std::size_t end, std::string_view& input) {
    while (input.starts_with('M') || input.starts_with('H')) {
      if (end != receiver || expected_.empty() || !input.starts_with(expected_)) {
        const auto frame = frame_at(input);
        if (frame && frame->size == 0) return;
        if (!frame || frame->payload.starts_with(tag_))
          return ends_.fail(end, "a wrong message: " + excerpt_of(input));
        input.remove_prefix(frame->size);
        ++result_.foreign;
        continue;
      }
      input.remove_prefix(expected_.size());
      expected_.clear();
      note_arrival();
    }
  }

  tally& result_;
  std::string subject_;
  std::string tag_;
  nanoseconds timeout_;
  double interval_ns_;  ///< 0: each message follows a pause
  schedule plan_;
  nanoseconds end_ = 0;
  client_set ends_;
  random dice_{1};
  std::string expected_;  ///< empty: no message is under way
  std::uint64_t sent_ = 0;
  nanoseconds sent_at_ = 0;
  nanoseconds due_ = 0;
};

/// The quiet client comes last, so it has a thread to itself if there are enough.
void probe_beside_load(const options& settings, load_thread& thread) {
  pubsub busy(settings, thread);
  std::optional<quiet_client> quiet;
  if (thread.owns(settings.publishers + settings.subscribers))
    quiet.emplace(settings, thread.result());
  const std::uint64_t ahead = window_of(settings);
  const auto load = [&] {
    busy.publish(ahead, std::numeric_limits<std::uint64_t>::max());
    busy.receive(0);
  };
  const auto run_for = [&](nanoseconds span, nanoseconds catch_up) {
    if (quiet) quiet->begin(span, catch_up);
    const auto goes_on = [&] { return quiet && quiet->goes_on(); };
    busy.interleave([&] {
      if (goes_on()) quiet->step();
    });
    while (goes_on() && !busy.is_broken() && !quiet->ends().has_failed()) {
      quiet->step();
      load();
    }
    busy.interleave(nullptr);
    thread.meet(load);
  };
  thread.meet();
  run_for(settings.warm_up, 0);
  thread.begin_measuring(busy.counts());
  run_for(settings.duration, catch_up_time(settings));
  if (quiet) thread.result().unsent = quiet->unsent();
  thread.end_measuring(busy.counts());
  if (quiet && quiet->ends().has_failed())
    thread.result().broken.push_back("the quiet client, " + quiet->ends().fault());
  busy.drain(settings.drain, nanoseconds_per_second / 1000);
  busy.finish();
}

}  // namespace

void run_quiet(const options& settings, report& out) {
  usage_meter usage(settings);
  const auto sum =
      run_on_threads(settings, settings.publishers + settings.subscribers + 1, usage,
                     [&](load_thread& thread) { probe_beside_load(settings, thread); });
  out.add("threads", std::uint64_t{sum->threads});
  out.add("publishers", std::uint64_t{settings.publishers});
  out.add("subscribers", std::uint64_t{settings.subscribers});
  out.add("subjects", std::uint64_t{settings.subjects});
  out.add("size_bytes", std::uint64_t{settings.size_bytes});
  out.add("measured_seconds", sum->seconds);
  out.add("round_trips", sum->latency.count());
  const std::uint64_t messages =
      settings.publishers > 0 ? sum->measured.delivered : sum->latency.count();
  const bool is_paced = settings.rate > 0;
  if (is_paced) count_unsent(settings, *sum);
  add_latency(out, "round_trip", sum->latency, is_paced);
  out.add("delivered_per_second", static_cast<double>(sum->measured.delivered) / sum->seconds);
  usage.add_to(out, sum->seconds, messages);
  if (is_paced)
    judge_fixed_rate(settings, *sum, "quiet messages could not be sent", ", one at a time", out);
  else
    judge_closed_loop(sum->generator, out);
  out.add("published", sum->total.published);
  out.add("published_by_slowest", std::min(sum->published_by_slowest, sum->total.published));
  out.add("delivered", sum->total.delivered);
  add_message_faults(settings, *sum, out);
}

}  // namespace wirebird::load
