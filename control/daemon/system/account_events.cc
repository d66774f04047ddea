#include "control/daemon/system/account_events.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::control {

namespace {

constexpr auto numbers_interval = std::chrono::seconds(30);  // as in nats-server
/// About 1 MB of events.
constexpr std::size_t accounts_per_round = 500;
/// Workers copy the statistics of all accounts for a round. This pause keeps that near 1 % of their
/// time.
constexpr auto pause_per_account = std::chrono::microseconds(5);
constexpr std::chrono::microseconds retry_pause = std::chrono::milliseconds(200);
/// After that pause, events gather for this time, or until there are so many that their round costs
/// little for each. That many fit wirebird's window even with long tokens.
constexpr auto gathering_time = std::chrono::milliseconds(20);
constexpr std::size_t gathered_events_max = 64;

/// An account's name becomes part of a subject, where these bytes would end it.
bool fits_in_subject(std::string_view text) noexcept {
  return text.find_first_of(" \t\r\n") == std::string_view::npos;
}

/// An account that the directory lacks so far may have a limit.
bool counts_against_limit(const client_report& client, const account_directory& accounts) {
  if (client.account_id == 0) return false;
  if (client.account_id > accounts.all().size()) return true;
  const account_directory::entry& account = accounts.all()[client.account_id - 1];
  return account.max_connections || account.max_leafnodes;
}

}  // namespace

account_events::account_events(boost::asio::io_context& loop, snapshot_source snapshots,
                               system_publisher publish, message_context& context)
    : snapshots_(std::move(snapshots)),
      publish_(std::move(publish)),
      context_(context),
      pause_(loop),
      heartbeat_(loop) {}

void account_events::connect(std::shared_ptr<broker_client> broker) {
  broker_ = std::move(broker);
  clients_.clear();
  round_.clear();
}

void account_events::on_client(client_report client, const account_directory& accounts) {
  is_urgent_ = is_urgent_ || counts_against_limit(client, accounts);
  clients_.push_back(std::move(client));
  start_round();
}

void account_events::announce_all() {
  announce(scope::ever_used);
}

void account_events::announce(scope accounts) {
  wanted_ = std::max(wanted_, accounts);
  start_round();
  heartbeat_.expires_after(numbers_interval);
  heartbeat_.async_wait([this](boost::system::error_code error) {
    if (!error) announce(scope::with_clients);
  });
}

void account_events::start_round() {
  if (is_gathering_ && !may_gather()) pause_.cancel();
  if (std::exchange(is_busy_, true)) return;
  is_urgent_ = false;
  // Clients that arrive after this call may be missing from the snapshot's numbers, so they wait
  // for the next round.
  round_.swap(clients_);
  snapshots_({.accounts = true},
             [this, accounts = std::exchange(wanted_, scope::none)](const snapshot& from) {
               add_accounts(accounts, from);
               run_round(from);
             });
}

/// Each confirmation travels with its event, so the next control continues where this one ends.
void account_events::publish_clients(const snapshot& from) {
  if (round_.empty()) return;
  std::string lines;
  for (const client_report& each : round_) {
    for (const auto& [subject, body] : events_of(each, from, context_))
      if (fits_in_subject(subject) && body.size() <= protocol::plane::broker_message_bytes_max)
        append_publish(lines, {.subject = subject, .reply = {}, .headers = {}, .body = body});
    lines += R"(INFO {"client_id":)" + std::to_string(each.number) + "}\r\n";
  }
  round_.clear();
  broker_->write(std::move(lines));
}

void account_events::run_round(const snapshot& from) {
  for (const client_report& each : round_)
    if (changes_account(each)) changed_.emplace(from.account_of(each));
  const bool is_taken = publish_numbers(from);
  publish_clients(from);
  pause_.expires_after(is_taken ? pause_per_account * std::ssize(from.account_totals)
                                : retry_pause);
  pause_.async_wait([this](boost::system::error_code) { may_gather() ? gather() : end_pause(); });
}

bool account_events::may_gather() const noexcept {
  return !is_urgent_ && clients_.size() < gathered_events_max && changed_.empty() &&
         repeated_.empty() && wanted_ == scope::none;
}

void account_events::gather() {
  is_gathering_ = true;
  pause_.expires_after(gathering_time);
  pause_.async_wait([this](boost::system::error_code) { end_pause(); });
}

void account_events::end_pause() {
  is_busy_ = is_gathering_ = false;
  if (!clients_.empty() || !may_gather()) start_round();
}

void account_events::add_accounts(scope accounts, const snapshot& from) {
  if (accounts == scope::none) return;
  for (std::size_t id = 0; id < from.account_totals.size(); ++id) {
    const account_statistics& each = from.account_totals[id];
    if ((accounts == scope::ever_used ? each.total_clients : each.clients) + each.leaf_nodes > 0)
      repeated_.insert(from.accounts->all()[id].name);
  }
}

/// Accounts that have changed go first. What the broker does not take waits for the next round.
bool account_events::publish_numbers(const snapshot& from) {
  const auto publish = [&](const std::string& account) {
    if (account == global_account || !fits_in_subject(account)) return true;
    const std::string body = connections_event(account, from, context_);
    return publish_("$SYS.SERVER.ACCOUNT." + account + ".CONNS", body, "") &&
           publish_("$SYS.ACCOUNT." + account + ".SERVER.CONNS", body, "");
  };
  std::size_t left = accounts_per_round;
  for (std::set<std::string>* const waiting : {&changed_, &repeated_}) {
    for (; left > 0 && !waiting->empty(); --left) {
      if (!publish(*waiting->begin())) return false;
      waiting->erase(waiting->begin());
    }
  }
  return true;
}

}  // namespace wirebird::control
