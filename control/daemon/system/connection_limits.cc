#include "control/daemon/system/connection_limits.hh"

#include "protocol/json_access.hh"
#include "protocol/json_writer.hh"
#include "protocol/plane/messages.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace wirebird::control {

namespace {

constexpr auto limits_tick = std::chrono::milliseconds(250);
constexpr int settling_ticks = 8;
constexpr std::string_view numbers_prefix = "$SYS.SERVER.ACCOUNT.";
/// With these, an answer stays below broker_client::request_bytes_max.
constexpr std::size_t accounts_per_question = 80;
constexpr std::size_t name_bytes_per_question = 2048;

}  // namespace

connection_limits::connection_limits(boost::asio::io_context& loop, std::string_view server_id,
                                     server_access server, system_publisher publish,
                                     std::function<void()> on_new_peer)
    : server_id_(server_id),
      inbox_("$SYS._INBOX_." + server_id_),
      server_(std::move(server)),
      publish_(std::move(publish)),
      on_new_peer_(std::move(on_new_peer)),
      ticks_to_settle_(settling_ticks),
      timer_(loop) {}

std::vector<std::string> connection_limits::subjects() const {
  return {std::string(numbers_prefix) + "*.CONNS", inbox_};
}

void connection_limits::start() {
  is_question_due_ = true;
  tick();
}

bool connection_limits::on_message(std::string_view subject, std::string_view body) {
  const bool is_event = subject.starts_with(numbers_prefix) && subject.ends_with(".CONNS");
  if (!is_event && subject != inbox_) return false;
  const boost::json::value said = json_or_null(body);
  const std::string sender = text_at(said, "/server/id");
  if (sender.empty() || sender == server_id_) return true;
  const auto accounts = server_.accounts();
  const auto note = [&](const boost::json::value& account) {
    const auto id = accounts->id_of(text_at(account, "/acc"));
    if (!id || !json_at(account, "/conns").is_int64()) return;
    const auto set = [&](remote_clients& counts, std::string_view path) {
      const auto count =
          std::clamp<std::int64_t>(number_at<std::int64_t>(account, path), 0, INT32_MAX);
      counts.set(sender, static_cast<std::uint32_t>(*id), static_cast<std::uint32_t>(count),
                 remote_clients::clock::now());
    };
    set(numbers_, "/conns");
    if (accounts->all()[*id].max_leafnodes && json_at(account, "/leafnodes").is_int64())
      set(leaves_, "/leafnodes");
  };
  if (const boost::json::array* const list = json_at(said, "/data/account_statz").if_array())
    std::ranges::for_each(*list, note);
  else
    note(said);
  send_remote_counts();
  return true;
}

void connection_limits::on_leaving(std::string_view server_id) {
  numbers_.forget(server_id);
  leaves_.forget(server_id);
  send_remote_counts();
}

void connection_limits::tick() {
  const auto accounts = server_.accounts();
  if (std::exchange(is_question_due_, false) || accounts != asked_for_) {
    asked_for_ = accounts;
    ask();
    on_new_peer_();
  }
  std::vector<std::string> peers = server_.peers();
  std::ranges::sort(peers);
  // The question waits for one tick, in which the new peer's subscriptions arrive.
  if (!std::ranges::includes(peers_, peers)) is_question_due_ = true;
  for (const std::string& each : peers_)
    for (remote_clients* const kind : {&numbers_, &leaves_})
      if (!std::ranges::binary_search(peers, each)) kind->forget(each);
  peers_ = std::move(peers);
  for (remote_clients* const kind : {&numbers_, &leaves_})
    kind->keep_only(server_.has_gateways ? kind->servers() : peers_, remote_clients::clock::now());
  if (ticks_to_settle_ >= 0 && ticks_to_settle_-- == 0)
    for (std::uint32_t id = 0; id < accounts->all().size(); ++id) {
      numbers_.changed().insert(id);
      if (accounts->all()[id].max_leafnodes) leaves_.changed().insert(id);
    }
  send_remote_counts();
  timer_.expires_after(limits_tick);
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error) tick();
  });
}

/// One request for statistics covers many accounts, and every release of nats-server answers it.
void connection_limits::ask() {
  std::vector<std::string> names;
  std::size_t bytes = 0;
  const auto send = [&] {
    protocol::json_object_writer question;
    question.add("accounts", std::exchange(names, {}));
    question.add("include_unused", true);
    publish_("$SYS.REQ.ACCOUNT.PING.STATZ", std::move(question).finish(), inbox_);
    bytes = 0;
  };
  for (const account_directory::entry& each : asked_for_->all()) {
    if (!each.max_connections && !each.max_leafnodes) continue;
    bytes += names.emplace_back(each.name).size();
    if (names.size() == accounts_per_question || bytes > name_bytes_per_question) send();
  }
  if (!names.empty()) send();
}

void connection_limits::send_remote_counts() {
  send_remote_counts(numbers_, false);
  send_remote_counts(leaves_, true);
}

/// What the link does not take waits for the next tick.
void connection_limits::send_remote_counts(remote_clients& numbers, bool of_leaf_nodes) {
  using message = protocol::plane::remote_connections;
  std::set<std::uint32_t>& changed = numbers.changed();
  while (!changed.empty()) {
    std::vector<message::entry> entries;
    auto next = changed.begin();
    for (; next != changed.end() && entries.size() < message::entries_max; ++next)
      entries.push_back({*next, numbers.sum(*next)});
    const std::string_view bytes(reinterpret_cast<const char*>(entries.data()),
                                 entries.size() * sizeof(message::entry));
    if (!server_.send(protocol::plane::encode(message{bytes, of_leaf_nodes}))) return;
    changed.erase(changed.begin(), next);
  }
}

}  // namespace wirebird::control
