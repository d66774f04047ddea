#include "perf/counts/mixed_path.hh"

#include "perf/counts/cluster_in_memory.hh"
#include "perf/load/mixed/ledger.hh"

#include <array>
#include <memory>
#include <string>
#include <vector>

#if __has_include(<valgrind/callgrind.h>)
#include <valgrind/callgrind.h>
#else
#define CALLGRIND_STOP_INSTRUMENTATION
#define CALLGRIND_START_INSTRUMENTATION
#endif

namespace wirebird::broker {

namespace {

using enum load::traffic_kind;
using load::mixed_traffic;

constexpr auto mixed_rows = std::to_array<mixed_workload>({
    {"ticks, 1 worker", ticks},
    {"ticks, 4 workers", ticks, 4},
    {"ticks, route", ticks, 4, 2},
    {"ticks, route of 2 workers", ticks, 2, 2, 2},
    {"ticks, route of 8 workers", ticks, 8, 2, 8},
    {"ticks, 3 nodes", ticks, 1, 3},
    {"ticks, 3 nodes of 4 workers", ticks, 4, 3},
    {"jobs, 1 worker", jobs},
    {"jobs, 4 workers", jobs, 4},
    {"jobs, route", jobs, 4, 2},
    {"jobs, 3 nodes", jobs, 1, 3},
    {"jobs, 3 nodes of 4 workers", jobs, 4, 3},
    {"replies, 1 worker", replies},
    {"replies, 4 workers", replies, 4},
    {"replies, route", replies, 4, 2},
    {"replies, 3 nodes", replies, 1, 3},
    {"replies, 3 nodes of 4 workers", replies, 4, 3},
    {.name = "ticks, 1 worker, pedantic", .is_pedantic = true},
    {.name = "ticks, 1 worker, account and four publish rules", .is_restricted = true},
    {.name = "ticks with churn, 1 worker", .has_churn = true},
    {.name = "ticks with churn, 4 workers", .workers = 4, .has_churn = true},
});

options rules_of(const mixed_workload& what) {
  options rules;
  rules.route.connections_max = what.connections;
  if (!what.is_restricted) return rules;
  rules.login.required = true;
  rules.account_table = std::make_shared<const accounts::account_table>(
      accounts::account_list{
          std::make_shared<const accounts::account>(accounts::account{.name = "APP"})},
      accounts::default_system_name);
  return rules;
}

std::shared_ptr<const auth::user> restricted_user() {
  auto user = std::make_shared<auth::user>();
  user->name = "app";
  user->account = "APP";
  auth::permission& publish = user->may.emplace().publish;
  publish.allow = {{"orders.*.new", ""}, {"_INBOX.>", ""}, {"bench.>", ""}};
  publish.deny = {{"bench.admin.>", ""}};
  return user;
}

class mixed_clients {
 public:
  explicit mixed_clients(const mixed_workload& what)
      : what_(what),
        cluster_(what.nodes, what.workers, rules_of(what), restricted_user()),
        ledger_(mixed_traffic(what.kind, "bench"), publishers_.size(), 1024) {
    const bool is_split = what.nodes == 2;
    for (std::size_t i = 0; i < subscribers_.size(); ++i)
      subscribers_[i] = connect(is_split ? 1 : i % what.nodes, ledger_.traffic().subscriptions(i));
    for (std::size_t i = 0; i < publishers_.size(); ++i)
      publishers_[i] = connect(is_split ? 0 : i % what.nodes, "");
    if (what.has_churn) churner_ = connect(0, "");
    for (std::size_t i = 0; i < iterations_max; ++i) cluster_.iterate();
    std::string greetings;
    for (const socket& each : subscribers_) each.receive(greetings);
  }

  /// In each round, all publishers write once and everything is delivered.
  void publish_until(std::uint64_t messages) {
    while (ledger_.published() < messages) {
      for (std::size_t i = 0; i < publishers_.size(); ++i) {
        publishers_[i].send(ledger_.publish(i, messages / publishers_.size()));
        if (what_.has_churn) churn();
      }
      for (std::size_t i = 0; !ledger_.all_delivered(); ++i) {
        bench::require(i < iterations_max, "a message was lost");
        cluster_.iterate();
        check_deliveries();
      }
    }
    bench::require(ledger_.faults().duplicated == 0, "a message was duplicated");
    bench::require(ledger_.faults().reordered == 0, "a message was reordered");
  }

 private:
  using socket = cluster_in_memory::socket;
  /// Enough for interest or a round of messages to arrive everywhere.
  static constexpr std::size_t iterations_max = 2000;

  socket connect(std::size_t node, const std::string& subscriptions) {
    const socket made = cluster_.connect(node);
    std::string text = R"(CONNECT {"verbose":false,"headers":true,"no_responders":true,)";
    if (what_.is_restricted) text += R"("user":"app","pass":"app",)";
    text += what_.is_pedantic ? R"("pedantic":true})" : R"("pedantic":false})";
    made.send(text + "\r\n" + subscriptions);
    return made;
  }
  void churn() {
    constexpr std::uint64_t alive = 64;
    std::string text = "SUB " + mixed_traffic::churn_subject("bench", churned_) + " " +
                       std::to_string(churned_) + "\r\n";
    if (churned_ >= alive) text += "UNSUB " + std::to_string(churned_ - alive) + "\r\n";
    churner_.send(text);
    ++churned_;
  }
  void check_deliveries() {
    for (std::size_t i = 0; i < subscribers_.size(); ++i) {
      received_.clear();
      subscribers_[i].receive(received_);
      std::string_view rest = received_;
      if (ledger_.check(i, rest) && rest.empty()) continue;
      bench::require(false, ("a subscriber got " + std::string(rest.substr(0, 300))).c_str());
    }
  }

  const mixed_workload& what_;
  cluster_in_memory cluster_;
  std::array<socket, 8> publishers_{};
  std::array<socket, mixed_traffic::subscribers> subscribers_{};
  socket churner_;
  load::mixed_ledger ledger_;
  std::string received_;
  std::uint64_t churned_ = 0;
};

}  // namespace

std::span<const mixed_workload> mixed_workloads() {
  return mixed_rows;
}

void run_mixed(const mixed_workload& what, bool only_set_up) {
  CALLGRIND_STOP_INSTRUMENTATION;  // only saves time, because the set-up is subtracted
  mixed_clients clients(what);
  // Each worker has a match cache of its own, and sees only a part of the messages.
  const std::size_t warm_up = 2 * what.workers * mixed_workload::messages;
  clients.publish_until(warm_up);
  CALLGRIND_START_INSTRUMENTATION;
  if (!only_set_up) clients.publish_until(warm_up + mixed_workload::messages);
}

}  // namespace wirebird::broker
