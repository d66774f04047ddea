// The round trip of a quiet client beside publishers that saturate the server.
#include "dataplane/base/random.hh"
#include "perf/load/figures/percentiles.hh"
#include "perf/load/figures/server_usage.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/modes/pubsub.hh"
#include "perf/load/wire/client_set.hh"
#include "perf/load/wire/wire.hh"

#include <limits>
#include <memory>

namespace wirebird::load {

namespace {

/// Sends one message at a time, and receives it on a second connection. On a server with several
/// workers, the message therefore crosses a lane.
class quiet_client {
 public:
  explicit quiet_client(const options& settings)
      : subject_(settings.subject + ".quiet.client"),
        timeout_(settings.drain),
        ends_([this](std::size_t end, std::string_view& input) { check(end, input); }) {
    ends_.add(settings.server(), "SUB " + subject_ + " 1\r\n", settings.login);
    ends_.add(settings.server(), "", settings.login);
  }

  /// Looks for the message that is under way, or sends the next one if it is due.
  void step() {
    if (is_waiting()) return receive();
    if (now_ns() < due_) return;
    ends_.read(sender);
    const std::string payload = std::to_string(++sent_);
    const std::string rest = std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
    expected_ = "MSG " + subject_ + " 1 " + rest;
    sent_at_ = now_ns();
    ends_.send(sender, "PUB " + subject_ + " " + rest);
    while (is_waiting() && now_ns() - sent_at_ < undivided_wait) receive();
  }

  [[nodiscard]] bool is_waiting() const { return !expected_.empty() && !ends_.has_failed(); }
  [[nodiscard]] histogram& round_trips() { return *round_trips_; }
  [[nodiscard]] const client_set& ends() const { return ends_; }

 private:
  static constexpr std::size_t receiver = 0, sender = 1;
  /// For so long the generator does nothing else, so that its own work is no part of a short round
  /// trip. The server has the publishers' backlog to work on meanwhile.
  static constexpr nanoseconds undivided_wait = 100'000;
  static constexpr nanoseconds pause_min = 1'000'000;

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
      if (input.size() < expected_.size()) return;
      if (end != receiver || expected_.empty() || !input.starts_with(expected_))
        return ends_.fail(end, "a wrong message: " + excerpt_of(input));
      input.remove_prefix(expected_.size());
      expected_.clear();
      const nanoseconds now = now_ns();
      round_trips_->record(now - sent_at_);
      // A fixed pause could fall into step with the server's iterations.
      due_ = now + pause_min + static_cast<nanoseconds>(dice_.below(pause_min));
    }
  }

  std::string subject_;
  nanoseconds timeout_;
  client_set ends_;
  std::unique_ptr<histogram> round_trips_ = std::make_unique<histogram>();
  random dice_{1};
  std::string expected_;  ///< empty: no message is under way
  std::uint64_t sent_ = 0;
  nanoseconds sent_at_ = 0;
  nanoseconds due_ = 0;
};

void drain_busy_clients(pubsub& busy, nanoseconds timeout) {
  nanoseconds moved_at = now_ns();
  while (!busy.all_delivered() && !busy.is_broken() && now_ns() - moved_at < timeout) {
    const std::uint64_t before = busy.delivered();
    busy.receive(busy.publish(0, 0) ? 0 : nanoseconds_per_second / 1000);
    if (busy.delivered() != before) moved_at = now_ns();
  }
}

}  // namespace

void run_quiet(const options& settings, report& out) {
  usage_meter usage(settings.server_pid);
  pubsub busy(settings);
  quiet_client quiet(settings);
  const std::uint64_t ahead = window_of(settings);
  const auto run_for = [&](nanoseconds span) {
    const nanoseconds end = now_ns() + span;
    quiet.round_trips().clear();
    // The last round trip counts too, because it may be the longest.
    const auto goes_on = [&] {
      return quiet.is_waiting() || now_ns() < end || quiet.round_trips().count() == 0;
    };
    busy.interleave([&] {
      if (goes_on()) quiet.step();
    });
    while (goes_on() && !busy.is_broken() && !quiet.ends().has_failed()) {
      quiet.step();
      busy.publish(ahead, std::numeric_limits<std::uint64_t>::max());
      busy.receive(0);
    }
    busy.interleave(nullptr);
  };
  run_for(settings.warm_up);
  usage.begin();
  const nanoseconds begin = now_ns();
  const std::uint64_t delivered_before = busy.delivered();
  run_for(settings.duration);
  usage.end();
  const double seconds = seconds_of(now_ns() - begin);
  const std::uint64_t delivered = busy.delivered() - delivered_before;
  drain_busy_clients(busy, settings.drain);

  out.add("publishers", std::uint64_t{settings.publishers});
  out.add("subscribers", std::uint64_t{settings.subscribers});
  out.add("subjects", std::uint64_t{settings.subjects});
  out.add("size_bytes", std::uint64_t{settings.size_bytes});
  out.add("measured_seconds", seconds);
  out.add("round_trips", quiet.round_trips().count());
  add_percentiles(out, "round_trip", quiet.round_trips());
  out.add("delivered_per_second", static_cast<double>(delivered) / seconds);
  usage.add_to(out, seconds, delivered);
  out.add("published", busy.published());
  out.add("published_by_slowest", busy.published_by_slowest());
  out.add("delivered", busy.delivered());
  if (quiet.ends().has_failed()) out.fault("the quiet client, " + quiet.ends().fault());
  busy.add_faults_to(out);
}

}  // namespace wirebird::load
