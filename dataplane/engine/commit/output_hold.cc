#include "dataplane/engine/commit/output_hold.hh"

#include "dataplane/engine/api_text.hh"
#include "dataplane/engine/engine_api.hh"

#include <charconv>
#include <cstdint>
#include <utility>

namespace wirebird::engine {

namespace {

/// No acknowledgement is larger, and a smaller payload can be read without a copy.
constexpr std::size_t acknowledgement_bytes_max = 2048;

}  // namespace

link_hold::link_hold(output_hold& owner, broker::engine_link& link, std::string account)
    : owner_(owner),
      link_(link),
      account_(std::move(account)),
      queue_(owner.statistics_, owner.woken_) {
  queue_.link = &link;
  owner.links_.push_back(this);
  link.use_hold(this);
  on_subscribe();  // the engine does not announce all of its older interest
}

link_hold::~link_hold() {
  link_.use_hold(nullptr);
  owner_.waits_.forget(queue_);
  std::erase(owner_.links_, this);
}

void link_hold::on_subscribe() {
  owner_.waits_.request_names();
  link_.show_all_messages(true);
}

void output_hold::attach(stream::connection& keeper, instant now) {
  detach(now);
  keeper_ = &keeper;
  keeper.set_handler(*this);
  flush(now);
}

void output_hold::detach(instant now) {
  if (keeper_ == nullptr) return;
  std::exchange(keeper_, nullptr)->abort(now);
  ++closing_sockets_;
  input_.clear();
  output_.clear();
  statistics_.has_barrier = 0;
  waits_.reset(false);
  waits_.request_names();  // every claim now waits for the next keeper
}

void output_hold::on_ended(stream::end_reason, instant now) {
  if (closing_sockets_ == 0) detach(now);
  --closing_sockets_;
}

void output_hold::on_bytes(slice_queue& unread, instant now) {
  for (std::size_t i = 0; i < unread.slices(); ++i) input_.append(as_text(unread[i].bytes()));
  unread.consume(unread.size());
  std::string_view rest = input_;
  while (const auto message = protocol::take_commit_message(rest)) on_keeper_message(*message);
  input_.erase(0, input_.size() - rest.size());
  flush(now);
}

void output_hold::on_keeper_message(const protocol::commit_message& message) {
  using enum protocol::commit_event;
  if (message.event == sync_succeeded || message.event == sync_failed) {
    std::uint64_t nanoseconds = 0;
    std::from_chars(message.name.begin(), message.name.end(), nanoseconds);
    ++statistics_.syncs;
    statistics_.sync_ns += nanoseconds;
    if (message.event == sync_failed) ++statistics_.failed_syncs;
  } else if (message.event == has_barrier) {
    statistics_.has_barrier = 1;
  } else if (message.event == finished) {
    waits_.reset(true);
    for (link_hold* const each : links_) each->is_all_synced_ = true;
  } else {
    waits_.on_message(message);
  }
}

void output_hold::flush(instant now) {
  if (keeper_ != nullptr) waits_.append_requests(output_, now);
  if (!output_.empty() && keeper_->output().append_copy(as_bytes(output_))) {
    output_.clear();
    keeper_->flush(now);
  }
  // A link that closes meanwhile removes its queue from this list.
  while (!woken_.empty()) {
    const held_queue* const next = woken_.back();
    woken_.pop_back();
    if (next->link != nullptr) next->link->publish_released(now);
  }
  for (; posted_.front() != nullptr; posted_.pop())
    port_.post(std::string(posted_.front()->subject()), std::string(posted_.front()->payload()));
}

void output_hold::on_request(std::string_view subject, std::string_view reply,
                             std::string_view headers) {
  if (reply.empty()) return;
  if (!subject.starts_with(api_prefix))
    return note_raft_inbox(reply, protocol::raft_group_of(subject));
  const std::string_view call = api_call_of(subject);
  const bool may_create = api_call_configures_stream(call);
  if (!may_create && !waits_.has_streams() && !waits_.awaits_names()) return;
  const std::optional<storage_claim> claim = claim_of_call(call);
  if (!claim) return;
  const bool is_for_account = claim->scope == protocol::commit_scope::account;
  std::string account = is_for_account ? std::string(claim->name) : api_account_in(headers);
  if (may_create || is_for_account || waits_.awaits_names() ||
      waits_.has_stream(account, claim->name))
    calls_.add(reply, {std::move(account), std::string(claim->name), claim->kind, claim->scope,
                       may_create});
}

void output_hold::note_raft_inbox(std::string_view inbox, std::string_view group) {
  if (!group.empty() && !inbox.empty() && !raft_inboxes_.has_recent(inbox))
    raft_inboxes_.add(inbox, {.account = {}, .name = std::string(group)});
}

std::optional<output_hold::claim_in_account> output_hold::take_call(std::string_view subject,
                                                                    std::string_view response) {
  expected_ = std::move(*calls_.find(subject));
  calls_.erase(subject);
  if (is_api_error(response)) return std::nullopt;
  // The new stream's interest travels over another link, and an update may have changed the number
  // of replicas.
  if (expected_.may_create_stream) waits_.request_names();
  const bool is_get = expected_.kind == claim_kind::read;
  return claim_in_account{
      expected_.account,
      {expected_.kind, expected_.scope, expected_.name, is_get ? sequence_of_get(response) : 0}};
}

// A response also waits for the names without a claim, because deliveries that it counts may do so.
void output_hold::post(std::string subject, std::string payload) {
  std::optional<claim_in_account> found;
  if (calls_.find(subject) != nullptr) found = take_call(subject, payload);
  const auto [account, claim] = found.value_or(claim_in_account{});
  if (!waits_.must_wait(account, claim)) return port_.post(std::move(subject), std::move(payload));
  if (statistics_.held_bytes > held_bytes_max) {
    ++statistics_.dropped_messages;
    return;
  }
  waits_.add(posted_.add({port_.system_account().id, subject, {}, {}, {}, payload}), account,
             claim);
}

std::optional<storage_claim> output_hold::claim_of_raft(const broker::engine_link& link,
                                                        const broker::engine_message& message) {
  if (const std::string_view group = protocol::raft_group_of(message.subject); !group.empty()) {
    note_raft_inbox(message.reply, group);
    return claim_of_raft_request(message.subject, link.payload(message, pieces_));
  }
  if (const auto* const known = raft_inboxes_.find(message.subject))
    return claim_of_raft_response(known->name, link.payload(message, pieces_));
  // A leader sends older entries to the inbox of a follower that catches up.
  if (const auto* const known = raft_inboxes_.find(message.reply))
    return storage_claim{claim_kind::log_entries, protocol::commit_scope::log, known->name};
  return std::nullopt;
}

std::optional<output_hold::claim_in_account> output_hold::claim_of(
    const broker::engine_link& link, const broker::engine_message& message) {
  std::optional<storage_claim> claim = claim_of_delivery(message.reply);
  if (!claim && message.subject.starts_with(raft_prefix)) claim = claim_of_raft(link, message);
  if (!claim && &message.account == &port_.system_account()) {
    if (calls_.find(message.subject) == nullptr) return std::nullopt;
    return take_call(message.subject, link.payload(message, pieces_));
  }
  if (!claim && message.header_bytes > 0) claim = claim_of_headers(link.headers(message, pieces_));
  if (!claim && message.payload_bytes <= acknowledgement_bytes_max)
    claim = claim_of_payload(link.payload(message, pieces_));
  if (!claim) return std::nullopt;
  return claim_in_account{message.account.name, *claim};
}

bool output_hold::takes(link_hold& from, const broker::engine_message& message) {
  held_queue& queue = from.queue_;
  const auto found = from.is_all_synced_ ? std::nullopt : claim_of(from.link_, message);
  bool must_wait = found && waits_.must_wait(found->account, found->claim);
  if (must_wait && statistics_.held_bytes > early_release_bytes) {
    waits_.release_early();
    const claim_kind kind = found->claim.kind;
    must_wait = kind != claim_kind::read && kind != claim_kind::log_entries;
    if (!must_wait) waits_.on_passed_early(kind);
  }
  if (!must_wait && !queue.blocks(message.account.id, message.subject)) {
    if (queue.empty() && !waits_.awaits_names() &&
        !(from.account_.empty() ? waits_.has_streams() : waits_.has_streams_in(from.account_)))
      from.link_.show_all_messages(false);
    return false;
  }
  if (statistics_.held_bytes > held_bytes_max && (must_wait || queue.front() == nullptr)) {
    ++statistics_.dropped_messages;
    return true;
  }
  held_entry& entry = queue.add(from.link_.copy_of(message));
  if (must_wait)
    waits_.add(entry, found->account, found->claim);
  else
    queue.release(entry);
  return true;
}

}  // namespace wirebird::engine
