#include "dataplane/broker/leaf/leaf_topology.hh"

#include "dataplane/broker/types/topology_names.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {
namespace {

/// This is room for the permitted directions of about 1,300 imports. Beyond it, imports are not
/// shared.
constexpr std::size_t open_markers_max = 4096;
/// The whole text of the INFO with which a hub ends a repeated list of interest.
constexpr std::string_view repetition_end = R"({"wirebird_interest_repeated":true})";

bool has_exports(const account_state& account) noexcept {
  return account.defined != nullptr &&
         !(account.defined->stream_exports.empty() && account.defined->service_exports.empty());
}

}  // namespace

leaf_topology::leaf_topology(const collaborators& with, std::string_view server_id,
                             std::string_view cluster, bool is_predictable)
    : with_(with),
      server_id_(server_id),
      is_predictable_(is_predictable),
      imports_(with.link, with.table, with.census, with.watchers, server_id) {
  if (!is_spoke() || cluster.empty()) return;
  token_ = token_of_site();
  entries_ = std::make_unique<entry_groups>(with.link, with.table, with.watchers, cluster, token_);
  with.link.expect_entry_groups();
}

/// A cluster's name cannot serve, because sites that were installed from one template share it.
std::uint64_t leaf_topology::token_of_site() const noexcept {
  return std::min(digest_of(server_id_), with_.routes.lowest_identity());
}

bool leaf_topology::is_held_by(class_set holders, std::string_view subject) const {
  std::string buffer;
  const queue_group* const group =
      with_.table.find_group(table_subject(subject, with_.link.only_account()->id, buffer), {});
  return group != nullptr &&
         std::ranges::any_of(group->remotes.items(), [holders](const subscription* one) {
           return contains(holders, peer_of(*one).of);
         });
}

void leaf_topology::announce_site(bool is_wanted) {
  const std::string marker = std::string(site_marker_prefix) + hex_of(token_);
  with_.link.announce(with_.link.only_account()->id, {marker, {}, is_wanted ? 1U : 0U});
}

void leaf_topology::announce_open() {
  const account_state& account = *with_.link.only_account();
  if (!is_spoke() || !is_predictable_ || !has_receipt_ || awaits_repetition_ ||
      !has_exports(account))
    return;
  const std::set<std::string> before =
      std::exchange(open_markers_, imports_.open_markers(with_.permissions));
  for (const std::string& each : open_markers_)
    if (!before.contains(each)) with_.link.announce(account.id, {each, {}, 1});
  for (const std::string& each : before)
    if (!open_markers_.contains(each)) with_.link.announce(account.id, {each, {}, 0});
}

void leaf_topology::withdraw_open() {
  for (const std::string& each : std::exchange(open_markers_, {}))
    if (is_spoke())
      with_.link.announce(with_.link.only_account()->id, {each, {}, 0});
    else
      with_.link.forget_interest(each);
}

void leaf_topology::on_interest_lacking() {
  awaits_repetition_ = true;
  with_.link.flow().tasks.wake(*this);
}

/// The importer's connection takes over while this one still works, and the server waits for that.
void leaf_topology::on_leaving(instant now) {
  is_predictable_ = false;
  if (open_markers_.empty()) return;
  withdraw_open();
  with_.link.request_receipt(now);
}

bool leaf_topology::take_info(std::string_view json) {
  if (!json.starts_with(repetition_end)) return imports_.take_info(json);
  awaits_repetition_ = with_.link.lacks_interest();
  announce_open();
  return true;
}

void leaf_topology::on_listening() {
  is_listening_ = true;
  if (entries_ != nullptr) {
    token_ = token_of_site();
    entries_->rename(token_);
    announce_site(true);
  }
  follow_accounts();
}

void leaf_topology::on_interest_sent(instant now) {
  has_sent_interest_ = true;
  if (is_spoke() && is_predictable_ && has_exports(*with_.link.only_account()))
    with_.link.request_receipt(now);
}

void leaf_topology::on_interest_repeated() {
  if (!is_spoke())
    return with_.link.write(std::string("INFO ").append(repetition_end).append("\r\n"));
  for (const std::string& each : open_markers_)
    with_.link.announce(with_.link.only_account()->id, {each, {}, 1});
  if (entries_ == nullptr) return;
  announce_site(true);
  entries_->announce_all();
}

/// The hub reads a PING only after it has written its first list.
void leaf_topology::on_pong() {
  if (has_sent_interest_ && !std::exchange(has_receipt_, true)) announce_open();
}

void leaf_topology::stop() noexcept {
  is_listening_ = false;
  site_watch_.reset();
  dequeue();
  imports_.stop();
  if (entries_ != nullptr) entries_->stop();
}

void leaf_topology::follow_routes() {
  if (entries_ == nullptr || !is_listening_ || token_of_site() == token_) return;
  announce_site(false);
  token_ = token_of_site();
  announce_site(true);
  entries_->rename(token_);
}

void leaf_topology::follow_accounts() {
  if (!is_listening_) return;
  if (entries_ != nullptr) entries_->follow_accounts();
  imports_.follow_accounts();
  announce_open();
}

bool leaf_topology::on_subscribe(std::string_view subject) {
  if (!is_marker(subject)) {
    // If this cluster has dialled two regions, the subjects of its own leaf nodes come back through
    // the gateway, and their owners would take that for a loop.
    return entries_ == nullptr ||
           !is_held_by(classes(link_class::leaf, link_class::routed_leaf), subject);
  }
  if (is_spoke()) return false;
  if (subject.starts_with(open_marker_prefix)) {
    // The spoke announces them again at the end of a repeated list.
    if (!is_predictable_ || with_.link.lacks_interest() || open_markers_.size() >= open_markers_max)
      return false;
    open_markers_.emplace(subject);
    return true;
  }
  site_ = subject;
  std::string buffer;
  site_watch_.emplace(with_.watchers.watch_marker(
      std::string(table_subject(subject, with_.link.only_account()->id, buffer)), *this));
  with_.link.flow().tasks.wake(*this);
  return true;
}

void leaf_topology::on_unsubscribe(std::string_view subject) {
  if (!is_spoke() && is_marker(subject, open_marker_prefix))
    open_markers_.erase(std::string(subject));
  if (subject != site_) return;
  site_.clear();
  site_watch_.reset();
  with_.link.flow().tasks.wake(*this);
}

void leaf_topology::step(instant /*now*/) {
  if (with_.link.lacks_interest()) withdraw_open();
  if (is_spoke()) return;
  with_.link.set_site(site_, !site_.empty() && is_held_by(classes(link_class::gateway), site_));
}

}  // namespace wirebird::broker
