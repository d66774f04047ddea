// A wide fan-out of one message at a time, at a fixed rate: how long after its due time the first,
// the median and the last subscriber have it.
#include "perf/load/figures/percentiles.hh"
#include "perf/load/messages/frame.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/run/load_thread.hh"
#include "perf/load/run/nodes.hh"
#include "perf/load/run/schedule.hh"
#include "perf/load/wire/client_set.hh"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::load {

namespace {

/// One sample of each for every message.
struct arrival_times {
  histogram first;
  histogram median;
  histogram last;
  histogram all;  ///< one sample for every delivery
};

/// Reading a thousand sockets can take longer than a server needs to fill them. So this class only
/// notes when each has become readable, and reads and checks the message when all have it.
class audience {
 public:
  audience(const options& settings, tally& result)
      : settings_(settings),
        result_(result),
        tag_(settings.run_tag()),
        members_(settings.subscribers),
        clients_([this](std::size_t client, std::string_view& input) { check(client, input); }) {}

  /// throws: too_many_clients, or another start_error.
  void connect() {
    allow_connections(members_.size() + 1);
    const nanoseconds limit = std::max(settings_.drain, 10 * nanoseconds_per_second);
    const nanoseconds end = now_ns() + limit;
    const std::string subscription = "SUB " + settings_.subject + " 1\r\n";
    try {
      while (clients_.size() < members_.size()) {
        if (now_ns() > end)
          throw start_error("their logins took over " +
                            std::to_string(limit / nanoseconds_per_second) + " s (--drain)");
        clients_.add(settings_.server_of(clients_.size()), subscription, settings_.login);
      }
      clients_.add(settings_.publishers_server(0), "", settings_.login);
    } catch (const std::runtime_error& error) {
      // Limits show in many ways: as an -ERR, a closed connection, a failed handshake or silence.
      if (clients_.size() == 0) throw;
      give_up(error);
    }
    try {
      wait_for_routes(settings_);
    } catch (const connect_error& error) {
      give_up(error);
    }
    clients_.watch(EPOLLIN | EPOLLET);
  }

  /// Sends the messages that are due within `span`, but at least `least` of them. None is left out,
  /// however late it is.
  void send_for(nanoseconds span, std::uint64_t least, arrival_times& into) {
    schedule plan = schedule_of(settings_);
    plan.start = now_ns();
    plan.messages = std::max(static_cast<std::uint64_t>(seconds_of(span) * settings_.rate), least);
    result_.lateness.clear();
    result_.held_back_seconds = 0;
    for (std::uint64_t i = 0; i < plan.messages && is_sound(); ++i)
      send_one(plan.due(i), plan.due(i + 1), into);
  }

  void finish() {
    if (is_sound()) clients_.finish(settings_.drain);
    if (clients_.has_failed()) result_.broken.push_back(clients_.fault());
    if (is_sound()) clients_.leave(settings_.drain);
  }

 private:
  struct member {
    nanoseconds input_at = 0;  ///< of the latest input that has not been read; 0: there is none
    bool has_message = true;
  };

  [[nodiscard]] bool is_sound() const {
    return !clients_.has_failed() && result_.sequence.lost == 0;
  }

  [[noreturn]] void give_up(const std::runtime_error& why) {
    const std::string admitted = std::to_string(clients_.size());
    clients_.leave(settings_.drain);
    throw too_many_clients("only " + admitted + " clients have connected: " + why.what());
  }

  void send_one(nanoseconds due, nanoseconds next_due, arrival_times& into) {
    payload_ = tag_ + std::to_string(++result_.total.published);
    payload_.resize(settings_.size_bytes, '.');
    const std::string rest = std::to_string(payload_.size()) + "\r\n" + payload_ + "\r\n";
    const std::string operation = "PUB " + settings_.subject + " " + rest;
    expected_ = "MSG " + settings_.subject + " 1 " + rest;
    std::ranges::fill(members_, member{0, false});
    spans_.clear();
    due_at_ = due;
    nanoseconds sent_at = now_ns();
    for (; sent_at < due; sent_at = now_ns()) clients_.poll(sleep_before(due - sent_at));
    result_.lateness.record(sent_at - due);
    clients_.send(members_.size(), operation);
    while (missing() > 0 && !clients_.has_failed()) {
      const bool is_overdue = now_ns() - sent_at > settings_.drain;
      note_input();
      for (std::size_t i = 0; i < members_.size(); ++i)
        if (members_[i].input_at != 0) read(i);
      if (is_overdue) break;
    }
    if (!clients_.has_failed()) result_.sequence.lost = missing();
    if (!is_sound()) return;
    std::ranges::sort(spans_);
    into.first.record(spans_.front());
    into.median.record(spans_[(spans_.size() - 1) / 2]);
    into.last.record(spans_.back());
    for (const nanoseconds each : spans_) into.all.record(each);
    const nanoseconds held_back = due + spans_.back() - std::max(sent_at, next_due);
    if (held_back > 0) result_.held_back_seconds += seconds_of(held_back);
  }

  [[nodiscard]] std::size_t missing() const { return members_.size() - spans_.size(); }

  /// Returns when all subscribers have input, or when so much time has passed that those with input
  /// must be served.
  void note_input() {
    constexpr nanoseconds unread_max = 100'000'000;
    // Some of the input may be a PING, whose message is still to come.
    constexpr nanoseconds silence_min = 1'000'000;
    std::size_t with_input = 0;
    nanoseconds now = now_ns();
    nanoseconds input_at = now;
    for (const nanoseconds end = now + unread_max;
         now < end && (with_input < missing() || now - input_at < silence_min);) {
      const auto events = the_wire().wait(0);
      now = now_ns();
      if (!events.empty()) input_at = now;
      for (const epoll_event& event : events) {
        const std::size_t client = event.data.u64;
        if (client == members_.size() || members_[client].has_message) {
          clients_.read(client);
          continue;
        }
        const bool is_first = std::exchange(members_[client].input_at, now) == 0;
        if (clients_.is_polled(client))
          read(client);
        else if (is_first)
          ++with_input;
      }
    }
  }

  void read(std::size_t client) {
    clients_.read(client);
    members_[client].input_at = 0;
  }

  void check(std::size_t client, std::string_view& input) {
    while (input.starts_with('M') || input.starts_with('H')) {
      if (client < members_.size() && !members_[client].has_message &&
          input.starts_with(expected_)) {
        members_[client].has_message = true;
        spans_.push_back(members_[client].input_at - due_at_);
        input.remove_prefix(expected_.size());
        continue;
      }
      const auto frame = frame_at(input);
      if (frame && frame->size == 0) return;
      if (!frame || frame->payload.starts_with(tag_)) {
        ++result_.garbled;
        return clients_.fail(client, "a wrong or repeated message: " + excerpt_of(input));
      }
      ++result_.foreign;
      input.remove_prefix(frame->size);
    }
  }

  const options& settings_;
  tally& result_;
  std::string tag_;
  std::vector<member> members_;  ///< the first clients; the publisher follows
  client_set clients_;
  std::string payload_;
  std::string expected_;
  nanoseconds due_at_ = 0;
  std::vector<nanoseconds> spans_;  ///< until each subscriber that has the message got it
};

}  // namespace

void run_arrivals(const options& settings, report& out) {
  constexpr std::uint64_t samples_min = 5;
  usage_meter usage(settings);
  arrival_times times;
  const auto sum = run_on_threads(settings, 1, usage, [&](load_thread& thread) {
    audience all(settings, thread.result());
    all.connect();
    all.send_for(settings.warm_up, 1, times);
    times = {};
    thread.begin_measuring({});
    all.send_for(settings.duration, samples_min, times);
    thread.end_measuring({0, times.all.count()});
    all.finish();
  });
  out.add("first_us", microseconds_of(times.first.percentile_ns(50)));
  out.add("median_us", microseconds_of(times.median.percentile_ns(50)));
  out.add("last_us", microseconds_of(times.last.percentile_ns(50)));
  out.keep_latency(times.all);
  usage.add_to(out, sum->seconds, sum->measured.delivered);
  // The generator's own delay matters most to the shortest of the three times.
  sum->latency = times.first;
  judge_fixed_rate(settings, *sum, "", "", out);
  add_message_faults(settings, *sum, out);
}

}  // namespace wirebird::load
