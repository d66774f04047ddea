#include "dataplane/broker/link/links.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/link/fixed_interest.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/reply_targets.hh"
#include "dataplane/s2/connection.hh"

#include <utility>

namespace wirebird::broker {

links::links(collaborators with, std::unique_ptr<fixed_interest> fixed)
    : with_(std::move(with)),
      own_ending_(with_.ending == nullptr ? std::make_unique<crossing::ending_links>() : nullptr),
      ending_(with_.ending == nullptr ? *own_ending_ : *with_.ending),
      limits_(protocol::route_limits),
      announcer_(with_.interest, with_.linked, with_.mirror, with_.flow),
      fixed_(std::move(fixed)) {
  limits_.max_payload = storable_payload(limits_.max_payload, with_.memory.limit_bytes());
}

links::~links() = default;

s2::stage& links::compression() {
  // Clients can fill the heap up to its limit, and that must not close links.
  if (compression_ == nullptr)
    compression_ = std::make_unique<s2::stage>(with_.memory, with_.timers, with_.tasks,
                                               [this] { return with_.heap.is_overfull(); });
  return *compression_;
}

void links::add(link_session& link) noexcept {
  all_.push_back(link);
}

std::optional<unsigned> links::add_route(link_session& link) noexcept {
  const std::optional<unsigned> number = with_.routes.take_number();
  if (number) route_ids_[*number] = link.id();
  return number;
}

void links::remove_route(unsigned number) {
  WIREBIRD_ASSERT(number < route_ids_.size());
  route_ids_[number] = 0;
  with_.routes.on_forgotten(number);
}

void links::sweep() {
  if (compression_ != nullptr) compression_->sweep();
}

void links::follow_accounts() {
  fixed_->follow_accounts();
  all_.for_each([](link_session& each) { each.follow_accounts(); });
}

void links::list(std::uint64_t link, std::string_view table_subject, std::string_view queue,
                 subscription_sink& sink) const {
  const publisher* const session = with_.by_id.find(link);
  if (session == nullptr || !session->is_open() || table_subject.starts_with(reply_target_mark))
    return;
  const account_state& account = with_.tenants[account_of(table_subject)];
  const std::string_view subject = plain_subject(table_subject);
  std::string sid = std::string(account.name).append(" ").append(subject);
  if (!queue.empty()) sid.append(" ").append(queue);
  sink.on_subscription({link, subject, queue, sid, 0, 0, account.name, account.id});
}

bool links::list_some(subject_walk& walk, std::uint32_t slots, subscription_sink& sink) const {
  if (empty()) return true;
  const auto list_plain = [&](const subject_entry& entry) {
    entry.routes.for_each([&](unsigned route) { list(route_ids_[route], entry.text(), {}, sink); });
  };
  const auto list_group = [&](const queue_group& group) {
    for (const subscription* const remote : group.remotes.items()) {
      if (remote->kind == subscriber_kind::route)
        list(route_ids_[remote->number], group.subject->text(), group.text(), sink);
      if (remote->kind != subscriber_kind::link) continue;
      const link_peer& peer = peer_of(*remote);
      if (peer.is_here && !peer.is_import && peer.of != link_class::inner)
        list(peer.link, group.subject->text(), group.text(), sink);
    }
  };
  return with_.interest.table().visit_some(walk, slots, list_plain, list_group);
}

}  // namespace wirebird::broker
