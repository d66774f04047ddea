// The modes ticks, jobs and replies.
#include "perf/load/figures/server_usage.hh"
#include "perf/load/mixed/ledger.hh"
#include "perf/load/modes/churn.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/modes/pubsub.hh"
#include "perf/load/wire/client_set.hh"

#include <algorithm>
#include <limits>
#include <optional>

namespace wirebird::load {

namespace {

/// About 5 MB for all publishers. That outlasts the time slices of workers that share a CPU.
std::uint64_t mixed_window(const options& settings) {
  return settings.ahead != 0 ? settings.ahead : std::max(32'768U / settings.publishers, 256U);
}

traffic_kind kind_of(run_mode mode) {
  if (mode == run_mode::jobs) return traffic_kind::jobs;
  return mode == run_mode::replies ? traffic_kind::replies : traffic_kind::ticks;
}

class mixed_run {
 public:
  explicit mixed_run(const options& settings)
      : settings_(settings),
        ledger_(mixed_traffic(kind_of(settings.mode), settings.subject), settings.publishers,
                mixed_window(settings)),
        clients_([this](std::size_t client, std::string_view& input) { check(client, input); }) {
    connect();
    if (settings.churn > 0) churn_.emplace(settings);
    moved_at_ = now_ns();
  }

  [[nodiscard]] const mixed_ledger& ledger() const { return ledger_; }

  void publish_for(nanoseconds span) {
    const nanoseconds end = now_ns() + span;
    while (now_ns() < end && step(std::numeric_limits<std::uint64_t>::max())) {
    }
  }
  /// Until each publisher has sent at least `each` messages, and all are delivered.
  void complete(std::uint64_t each) {
    while ((ledger_.published() < each * settings_.publishers || !ledger_.all_delivered()) &&
           step(each)) {
    }
  }
  void finish(report& out) {
    complete(0);
    if (ledger_.all_delivered()) clients_.finish(settings_.drain);
    out.add("published", ledger_.published());
    out.add("delivered", ledger_.delivered());
    if (churn_) churn_->add_to(out);
    if (clients_.has_failed()) out.fault(clients_.fault());
    add_message_faults(out, ledger_.faults(), garbled_);
  }

 private:
  static constexpr std::size_t first_publisher = mixed_traffic::subscribers;

  void connect() {
    allow_connections(first_publisher + settings_.publishers);
    std::vector<server_address> readers = settings_.servers;
    if (!settings_.spread) readers.resize(1);
    std::vector<server_address> writers = readers;
    if (settings_.publish_to) writers.assign(1, *settings_.publish_to);
    for (std::size_t i = 0; i < first_publisher; ++i)
      clients_.add(readers[i % readers.size()], ledger_.traffic().subscriptions(i),
                   settings_.login);
    for (const server_address& from : writers)
      for (const server_address& to : readers)
        if (from != to) wait_for_route(settings_, from, to);
    for (std::size_t i = 0; i < settings_.publishers; ++i)
      clients_.add(writers[i % writers.size()], "", settings_.publisher_login);
    clients_.watch();
  }

  void check(std::size_t client, std::string_view& input) {
    if (client < first_publisher ? ledger_.check(client, input)
                                 : !input.starts_with('M') && !input.starts_with('H'))
      return;
    ++garbled_;
    clients_.fail(client, "a wrong message: " + excerpt_of(input));
  }

  /// returns: whether it makes sense to go on.
  bool step(std::uint64_t limit) {
    const std::uint64_t published = ledger_.published();
    const std::uint64_t delivered = ledger_.delivered();
    // Several writes for each read make the reads larger, and so the generator cheaper.
    constexpr std::size_t writes = 4;
    for (std::size_t turn = 0; turn < writes * settings_.publishers; ++turn) {
      const std::size_t i = turn % settings_.publishers;
      if (clients_.is_sending(first_publisher + i)) continue;
      const std::string_view text = ledger_.publish(i, limit);
      if (!text.empty()) clients_.send(first_publisher + i, text);
    }
    const bool has_published = ledger_.published() != published;
    clients_.poll(!has_published && !settings_.spin);
    const nanoseconds now = now_ns();
    if (has_published || ledger_.delivered() != delivered) moved_at_ = now;
    if (churn_ && !churn_->step(now)) return false;
    return !clients_.has_failed() && now - moved_at_ < settings_.drain;
  }

  const options& settings_;
  mixed_ledger ledger_;
  client_set clients_;
  std::optional<churn> churn_;
  std::uint64_t garbled_ = 0;
  nanoseconds moved_at_ = 0;
};

}  // namespace

void run_mixed(const options& settings, report& out) {
  usage_meter usage(settings.server_pid);
  mixed_run run(settings);
  if (settings.count == 0) run.publish_for(settings.warm_up);
  usage.begin();
  const nanoseconds begin = now_ns();
  const std::uint64_t published_before = run.ledger().published();
  const std::uint64_t delivered_before = run.ledger().delivered();
  if (settings.count == 0)
    run.publish_for(settings.duration);
  else
    run.complete((settings.count + settings.publishers - 1) / settings.publishers);
  usage.end();
  const double seconds = seconds_of(now_ns() - begin);
  const std::uint64_t published = run.ledger().published() - published_before;
  const std::uint64_t delivered = run.ledger().delivered() - delivered_before;

  out.add("publishers", std::uint64_t{settings.publishers});
  out.add("subscribers", std::uint64_t{mixed_traffic::subscribers});
  out.add("ahead_messages", mixed_window(settings));
  out.add("measured_seconds", seconds);
  out.add("published_per_second", static_cast<double>(published) / seconds);
  out.add("delivered_per_second", static_cast<double>(delivered) / seconds);
  usage.add_to(out, seconds, delivered);
  run.finish(out);
}

}  // namespace wirebird::load
