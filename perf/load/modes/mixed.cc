// The modes ticks, jobs and replies.
#include "perf/load/figures/server_usage.hh"
#include "perf/load/messages/batch.hh"
#include "perf/load/messages/frame.hh"
#include "perf/load/mixed/ledger.hh"
#include "perf/load/modes/churn.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/run/load_thread.hh"
#include "perf/load/run/nodes.hh"
#include "perf/load/wire/client_set.hh"

#include <algorithm>
#include <limits>
#include <optional>
#include <vector>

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

/// So many consecutive subscribers stay on one thread, whose ledger accounts for their queue group.
std::size_t subscribers_together(const options& settings) {
  return settings.mode == run_mode::jobs ? mixed_traffic::group_members : 1;
}

std::vector<std::size_t> own_clients(const load_thread& thread, std::size_t count,
                                     std::size_t together) {
  std::vector<std::size_t> numbers;
  for (std::size_t i = 0; i < count; ++i)
    if (thread.owns(i / together)) numbers.push_back(i);
  return numbers;
}

mixed_traffic traffic_for(const options& settings, const std::vector<std::size_t>& subscribers) {
  mixed_traffic traffic(kind_of(settings.mode), settings.subject, settings.queue_suffix());
  std::uint32_t mask = 0;
  for (const std::size_t each : subscribers) mask |= 1U << each;
  traffic.restrict_to(mask);
  return traffic;
}

/// The clients of one thread. Its ledger covers all publishers, but only its own subscribers.
class mixed_run {
 public:
  mixed_run(const options& settings, load_thread& thread)
      : settings_(settings),
        thread_(thread),
        board_(thread.board()),
        subscribers_(
            own_clients(thread, mixed_traffic::subscribers, subscribers_together(settings))),
        publishers_(own_clients(thread, settings.publishers, 1)),
        ledger_(traffic_for(settings, subscribers_), settings.publishers, mixed_window(settings),
                settings.run_key),
        clients_([this](std::size_t client, std::string_view& input) { check(client, input); }) {
    connect();
    if (settings.churn > 0 && thread.index() == 0) churn_.emplace(settings);
  }

  void run() {
    thread_.meet();
    watch_.emplace(settings_.drain);
    if (settings_.count == 0) publish_for(settings_.warm_up);
    thread_.begin_measuring(counts());
    if (settings_.count == 0)
      publish_for(settings_.duration);
    else
      complete((settings_.count + settings_.publishers - 1) / settings_.publishers);
    thread_.end_measuring(counts());
    finish();
  }

 private:
  [[nodiscard]] message_counts counts() const { return {ledger_.published(), ledger_.delivered()}; }

  void connect() {
    allow_connections(mixed_traffic::subscribers + settings_.publishers);
    // A node prefers its own members of a queue group. So that jobs cross routes in a comparison,
    // each group stays on one node.
    const std::size_t together =
        settings_.node_counts.empty() ? 1 : subscribers_together(settings_);
    for (const std::size_t i : subscribers_)
      clients_.add(settings_.server_of(i / together), ledger_.traffic().subscriptions(i),
                   settings_.login);
    thread_.meet();
    if (thread_.index() == 0) wait_for_routes(settings_);
    for (const std::size_t i : publishers_)
      clients_.add(settings_.publish_to.value_or(settings_.server_of(i)), "",
                   settings_.publisher_login);
    clients_.watch();
  }

  void publish_for(nanoseconds span) {
    const nanoseconds end = now_ns() + span;
    while (now_ns() < end && step(std::numeric_limits<std::uint64_t>::max())) {
    }
  }
  /// Until each publisher has sent at least `each` messages, and all are delivered.
  void complete(std::uint64_t each) {
    const auto is_complete = [&] {
      if (board_.published() < each * settings_.publishers) return false;
      expect_from_other_threads();
      return ledger_.all_delivered();
    };
    while (!is_complete() && step(each)) {
    }
  }
  void finish() {
    const auto serve = [this] { static_cast<void>(step(0)); };
    thread_.meet(serve);
    complete(0);
    thread_.meet(serve);
    if (ledger_.all_delivered() && !thread_.is_stopped()) clients_.finish(settings_.drain);
    tally& result = thread_.result();
    result.total = counts();
    result.sequence = ledger_.faults();
    if (churn_) churn_->add_to(result);
    if (clients_.has_failed()) result.broken.push_back(clients_.fault());
  }

  void expect_from_other_threads() {
    for (std::size_t i = 0; thread_.count() > 1 && i < settings_.publishers; ++i)
      if (!thread_.owns(i)) ledger_.expect(i, board_.published_by(i));
  }

  void check(std::size_t client, std::string_view& input) {
    expect_from_other_threads();
    while (client < subscribers_.size() ? !ledger_.check(subscribers_[client], input)
                                        : input.starts_with('M') || input.starts_with('H')) {
      const auto frame = frame_at(input);
      if (frame && frame->size == 0) return;
      if (!frame || frame->payload.size() < sizeof(std::uint64_t) ||
          ledger_.knows(stamp::read<std::uint64_t>(frame->payload.data()))) {
        ++thread_.result().garbled;
        return clients_.fail(client, "a wrong message: " + excerpt_of(input));
      }
      input.remove_prefix(frame->size);
      ++thread_.result().foreign;
    }
  }

  /// returns: whether it makes sense to go on.
  bool step(std::uint64_t limit) {
    const std::uint64_t published = ledger_.published();
    // Several writes for each read make the reads larger, and so the generator cheaper.
    constexpr std::size_t writes = 4;
    for (std::size_t turn = 0; turn < writes * publishers_.size(); ++turn) {
      const std::size_t client = subscribers_.size() + turn % publishers_.size();
      const std::size_t i = publishers_[turn % publishers_.size()];
      if (clients_.is_sending(client)) continue;
      const std::string_view text =
          ledger_.publish(i, limit, board_.received_by_others(thread_.index(), i));
      if (text.empty()) continue;
      board_.set_published(i, ledger_.published_by(i));
      clients_.send(client, text);
    }
    const bool may_wait = ledger_.published() == published && !settings_.spin;
    clients_.poll(may_wait ? thread_.patience(client_set::usual_patience) : 0);
    expect_from_other_threads();
    board_.set_delivered(thread_.index(), ledger_.delivered());
    for (std::size_t i = 0; thread_.count() > 1 && i < settings_.publishers; ++i)
      board_.set_received(thread_.index(), i, ledger_.oldest(i));
    const nanoseconds now = now_ns();
    if (clients_.has_failed() || (churn_ && !churn_->step(now))) thread_.stop_all();
    return !thread_.is_stopped() && watch_->is_moving(board_.movement(), now);
  }

  const options& settings_;
  load_thread& thread_;
  progress_board& board_;
  std::vector<std::size_t> subscribers_;  ///< the numbers of the first clients
  std::vector<std::size_t> publishers_;   ///< and of the rest
  mixed_ledger ledger_;
  client_set clients_;
  std::optional<churn> churn_;
  std::optional<stall_watch> watch_;
};

}  // namespace

void run_mixed(const options& settings, report& out) {
  usage_meter usage(settings);
  const std::size_t clients = std::max<std::size_t>(
      settings.publishers, mixed_traffic::subscribers / subscribers_together(settings));
  const auto sum = run_on_threads(settings, clients, usage,
                                  [&](load_thread& thread) { mixed_run(settings, thread).run(); });
  out.add("threads", std::uint64_t{sum->threads});
  out.add("publishers", std::uint64_t{settings.publishers});
  out.add("subscribers", std::uint64_t{mixed_traffic::subscribers});
  out.add("ahead_messages", mixed_window(settings));
  out.add("measured_seconds", sum->seconds);
  out.add("published_per_second", static_cast<double>(sum->measured.published) / sum->seconds);
  out.add("delivered_per_second", static_cast<double>(sum->measured.delivered) / sum->seconds);
  usage.add_to(out, sum->seconds, sum->measured.delivered);
  judge_closed_loop(sum->generator, out);
  out.add("published", sum->total.published);
  out.add("delivered", sum->total.delivered);
  add_message_faults(settings, *sum, out);
}

}  // namespace wirebird::load
