#include "dataplane/broker/leaf/leaves.hh"

#include "dataplane/broker/leaf/accepted_leaf.hh"
#include "dataplane/broker/leaf/dialled_leaf.hh"

#include <algorithm>
#include <functional>
#include <utility>

namespace wirebird::broker {

namespace {

/// Only an accepted connection has a login.
accepted_leaf* as_accepted(leaf_session& one) noexcept {
  return one.party() == nullptr ? nullptr : static_cast<accepted_leaf*>(&one);
}

/// In lame duck mode a hub takes no new leaf node, even if the hub is the side that dials.
/// Otherwise the leaf nodes that it has closed would return, and prolong the stop.
bool is_wanted(const leaf_remote* remote, const protocol::server_info& identity) noexcept {
  return remote != nullptr && !(remote->is_hub && identity.ldm);
}

}  // namespace

leaves::leaves(collaborators with) : with_(std::move(with)) {
  with_.arrivals.leaf_joins = this;
}

leaves::~leaves() {
  with_.arrivals.leaf_joins = nullptr;
}

leaf_session& leaves::add(std::unique_ptr<leaf_session> leaf) {
  leaf->position = sessions_.size();
  return *sessions_.emplace_back(std::move(leaf));
}

void leaves::destroy(leaf_session& gone) {
  const std::size_t position = gone.position;
  std::swap(sessions_[position], sessions_.back());
  sessions_[position]->position = position;
  sessions_.pop_back();
}

leaf_session* leaves::find(std::uint64_t link) const noexcept {
  publisher* const found = with_.by_id.find(link);
  const bool is_leaf = found != nullptr && is_leaf_connection(found->terms().link);
  return is_leaf ? static_cast<leaf_session*>(found) : nullptr;
}

stream::handler* leaves::on_accepted(stream::connection& connection, instant now) {
  if (with_.rules.leaf == nullptr || with_.is_shut_down) return nullptr;
  if (!with_.heap.is_full()) {
    auto leaf = with_.make_accepted(*this, connection, now);
    if (leaf->greet(now)) return &add(std::move(leaf));
  }
  with_.counts.connections_no_memory.add();
  return nullptr;
}

void leaves::on_accepted_joined(accepted_leaf& added, instant now) {
  const std::string_view key = added.duplicate_key();
  if (const auto other = by_duplicate_key_.find(key); other != by_duplicate_key_.end()) {
    if (other->second->id() > added.id()) return added.close_as_duplicate(now);
    by_duplicate_key_.extract(other).mapped()->close_as_duplicate(now);
  }
  by_duplicate_key_.emplace(key, &added);
  with_.peers.tell_leaf_joined(added.id(), key);
}

/// Of two connections on different workers, the one that was accepted later stays.
void leaves::on_leaf_joined(std::uint64_t link, std::string_view key, instant now) {
  const auto own = by_duplicate_key_.find(key);
  if (own == by_duplicate_key_.end()) return;
  if (own->second->id() < link)
    by_duplicate_key_.extract(own).mapped()->close_as_duplicate(now);
  else
    with_.peers.tell_leaf_joined(own->second->id(), key);
}

void leaves::on_accepted_closed(const accepted_leaf& closed) noexcept {
  const auto found = by_duplicate_key_.find(closed.duplicate_key());
  if (found != by_duplicate_key_.end() && found->second == &closed) by_duplicate_key_.erase(found);
}

void leaves::set_info(std::string_view json, instant /*now*/) {
  protocol::leaf_info info;
  if (!protocol::read_info(json, info) || info.leafnode_urls == urls_) return;
  urls_ = std::move(info.leafnode_urls);
  announce_urls(false);
}

void leaves::follow_snapshot(bool has_other_accounts, instant now) {
  const std::vector<std::string>& current = with_.identity->websocket.connect_urls;
  if (std::exchange(websocket_urls_, current) != current) announce_urls(true);
  // A resolver loads thousands of accounts one by one, and most concern no open connection.
  const bool has_other_rules = std::exchange(reviewed_rules_, with_.rules.leaf) != with_.rules.leaf;
  const std::string& cluster = with_.identity->cluster;
  if (std::exchange(reviewed_cluster_, cluster) == cluster && !has_other_rules &&
      !has_other_accounts)
    return;
  review(nullptr, now);
  close_surplus(now);
}

void leaves::follow_routes() {
  for (const auto& each : sessions_) each->follow_routes();
}

void leaves::review_later(const auth::user_mapping& successors) noexcept {
  if (sessions_.empty()) return;
  successors_ = &successors;
  with_.tasks.wake(*this);
}

void leaves::announce_urls(bool over_websocket_only) {
  for (const auto& each : sessions_)
    if (accepted_leaf* const accepted = as_accepted(*each))
      if (!over_websocket_only || accepted->terms().is_websocket) accepted->announce_urls();
}

const leaf_remote* leaves::find_remote(std::string_view key) const noexcept {
  if (with_.rules.leaf == nullptr) return nullptr;
  const auto found = with_.rules.leaf->remotes.find(key);
  return found == with_.rules.leaf->remotes.end() ? nullptr : &found->second;
}

void leaves::expect(std::uint64_t dial, std::string_view connect_json, std::string_view remote) {
  dials_.insert_or_assign(dial, expected_dial{std::string(connect_json), std::string(remote)});
}

void leaves::greets_in_clear(std::uint64_t dial, std::function<stream::dial_user&()> secure) {
  if (const auto found = dials_.find(dial); found != dials_.end())
    found->second.secure = std::move(secure);
}

stream::handler* leaves::on_dialled(std::uint64_t dial, stream::connection& connection,
                                    instant now) {
  const auto found = dials_.find(dial);
  if (found == dials_.end()) return nullptr;
  const leaf_remote* const remote = find_remote(found->second.remote);
  if (!is_wanted(remote, *with_.identity) || with_.is_shut_down) {
    on_dial_failed(dial, "the remote is not wanted any more", now);
    return nullptr;
  }
  if (found->second.secure) {
    auto& reader = found->second.reader;
    reader = std::make_unique<first_info_reader>(*this, connection, dial);
    reader->start(with_.timers, now + remote->first_info_timeout);
    return reader.get();
  }
  expected_dial expected = std::move(dials_.extract(found).mapped());
  auto leaf = with_.make_dialled(*this, connection, dial, std::move(expected.remote), *remote,
                                 std::move(expected.login), now);
  dialled_leaf& session = *leaf;
  add(std::move(leaf));
  if (expected.first_info.empty()) return &session;
  return &session.begin_with(expected.first_info, now);
}

void leaves::on_first_info(std::uint64_t dial, stream::connection& connection, std::string json,
                           bool asks_for_tls, slice_queue& unread, instant now) {
  expected_dial& expected = dials_.find(dial)->second;
  const leaf_remote* const remote = find_remote(expected.remote);
  if (!is_wanted(remote, *with_.identity))
    return expected.reader->give_up("the remote is not wanted any more", now);
  // Nothing that came in clear may count as part of the secured connection.
  const bool has_tls = asks_for_tls || remote->needs_tls;
  if (has_tls && !unread.empty())
    return expected.reader->give_up("it has sent more than INFO before the TLS handshake", now);
  const std::unique_ptr<first_info_reader> caller = std::move(expected.reader);
  const std::function<stream::dial_user&()> secure = std::exchange(expected.secure, nullptr);
  expected.first_info = std::move(json);
  stream::handler* const next = (has_tls ? secure() : *this).on_dialled(dial, connection, now);
  check(next != nullptr, "an expected dial has no handler");
  connection.set_handler(*next);
  if (!unread.empty()) next->on_bytes(unread, now);
}

void leaves::on_dial_failed(std::uint64_t dial, std::string_view reason, instant /*now*/) {
  if (const auto gone = dials_.extract(dial))
    sink->on_dial_failed(dial, reason.substr(0, leaf_reason_bytes_max));
}

void leaves::review(const auth::user_mapping* successors, instant now) {
  for (const auto& each : sessions_)
    if (each->is_open()) each->review(successors, now);
}

void leaves::close_surplus(instant now) {
  std::vector<accepted_leaf*> candidates;
  for (const auto& each : sessions_)
    if (each->is_open() && each->is_registered() && each->only_account()->has_leaf_surplus())
      if (accepted_leaf* const accepted = as_accepted(*each)) candidates.push_back(accepted);
  std::ranges::sort(candidates, std::ranges::greater(), &accepted_leaf::id);
  for (accepted_leaf* const each : candidates) each->close_if_surplus(now);
}

void leaves::shutdown(instant now) {
  for (const auto& each : sessions_) each->close(close_reason::server_shutdown, now);
  for (const auto& [dial, expected] : dials_)
    if (expected.reader != nullptr) expected.reader->give_up("Server Shutdown", now);
}

std::optional<session_summary> leaves::summary(std::size_t place) const noexcept {
  if (place >= sessions_.size()) return std::nullopt;
  const leaf_session& one = *sessions_[place];
  return one.is_open() && one.is_registered() ? std::optional(one.describe()) : std::nullopt;
}

bool leaves::list_some(subscription_walk& walk, std::size_t slots, subscription_sink& into) const {
  walk.place = std::min(walk.place, sessions_.size());
  for (; walk.place > 0 && slots > 0; --slots) {
    const leaf_session& one = *sessions_[walk.place - 1];
    if (std::exchange(walk.client, one.id()) != one.id()) walk.cursor = SIZE_MAX;
    if (!one.list_next(walk.cursor, into)) --walk.place;
  }
  return walk.place == 0;
}

std::size_t leaves::unread_greetings() const noexcept {
  const auto is_read = [](const auto& each) { return each.second.reader != nullptr; };
  return static_cast<std::size_t>(std::ranges::count_if(dials_, is_read));
}

}  // namespace wirebird::broker
