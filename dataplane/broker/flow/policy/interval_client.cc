#include "dataplane/broker/flow/policy/interval_client.hh"

#include "dataplane/broker/api/session_port.hh"
#include "dataplane/broker/flow/policy/drop_policy.hh"
#include "dataplane/broker/flow/traffic_counts.hh"
#include "dataplane/broker/subjects/shadow.hh"
#include "protocol/put_text.hh"

#include <algorithm>
#include <optional>
#include <utility>

namespace wirebird::broker {
namespace {

/// The maximum of an MQTT subscription is no limit.
bool has_got_its_maximum(const subscription& by) noexcept {
  return by.max != 0 && by.delivered >= by.max && !by.owner->terms().is_mqtt;
}

}  // namespace

interval_client::interval_client(drop_policy& policy, subscriber& owner, policy_totals& totals,
                                 std::shared_ptr<interval_group> group)
    : policy_(policy),
      owner_(owner),
      totals_(totals),
      group_(std::move(group)),
      may_share_(owner.terms().echo) {
  ++group_->all().clients;
}

interval_client::~interval_client() {
  --group_->all().clients;
  std::size_t cursor = 0;
  while (readers_.size() > 0) erase(readers_.any(cursor), group_->flow().tasks.now());
}

std::uint64_t interval_client::hash_of(const subscription& by) const noexcept {
  return group_->interest().hash()(by.sid());
}

value_reader* interval_client::find(const subscription& by) const noexcept {
  return readers_.find(hash_of(by), [&by](const value_reader& one) { return one.by == &by; });
}

table_key interval_client::key_of(const subscription& by,
                                  const std::vector<subscription*>& shadows) const {
  table_key key;
  key.pattern = by.subject;
  const std::optional<std::uint64_t> encoding =
      by.is_encoded ? owner_.dialect()->encoding_of(by.sid()) : std::optional<std::uint64_t>(0);
  if (!may_share_ || by.filtered || by.is_withheld || !encoding) {
    key.only = &by;
    return key;
  }
  key.encoding = *encoding;
  if (owner_.terms().is_mqtt)
    key.mqtt_flags =
        static_cast<std::uint8_t>(1 + (by.is_offered ? 2 : 0) + (by.is_encoded ? 4 : 0) +
                                  (by.is_encoded && owner_.reports_loss() ? 8 : 0));
  for (const subscription* const each : shadows) key.imports.push_back(source_of(*each).rule);
  return key;
}

void interval_client::join(subscription& by, std::vector<subscription*> shadows) {
  if (by.group != nullptr ||
      !may_match_value(policy_.held().rule(), plain_subject(by.subject->text())))
    return;
  value_reader& reader = *new value_reader;
  reader.by = &by;
  reader.client = this;
  reader.shadows = std::move(shadows);
  readers_.insert(hash_of(by), reader);
  group_->join(reader, key_of(by, reader.shadows));
  if (has_got_its_maximum(by)) on_behind(reader);  // serve() retires it
}

bool interval_client::fits(const subscription& by) const {
  const value_reader* const reader = find(by);
  return reader == nullptr || reader->table->key() == key_of(by, reader->shadows);
}

void interval_client::leave(const subscription& by, instant now) {
  value_reader* const reader = find(by);
  if (reader == nullptr) return;
  value_writer out(*this, flush_room(), value_writer::excess::held, now);
  reader->table->flush(*reader, out, now);
  erase(*reader, now);
}

void interval_client::erase(value_reader& reader, instant now) {
  const std::unique_ptr<value_reader> owned(&reader);
  readers_.erase(hash_of(*reader.by), reader);
  group_->leave(reader, now);
}

void interval_client::on_behind(value_reader& reader) noexcept {
  if (!reader.list_hook<behind_tag>::is_linked()) behind_.push_back(reader);
  group_->all().wake(*this);
}

void interval_client::retire_if_complete(subscription& by) {
  WIREBIRD_ASSERT(!by.retired);
  if (has_got_its_maximum(by)) owner_.retire(by);
}

std::uint64_t interval_client::unsent_bytes() const noexcept {
  const std::uint64_t begin = std::as_const(owner_).output().begin_position();
  if (begin >= values_end_) return 0;
  const std::uint64_t sent_to = begin + owner_.transport()->sent_bytes();
  return std::min(value_bytes_, values_end_ - std::min(values_end_, sent_to));
}

void interval_client::store(const value_reader& reader, std::string_view subject,
                            const value_view& value, instant now) {
  flow_control& flow = owner_.flow();
  flow.flushes.note_output();
  reader.table->store(subject, value, now);
  if (flow.batch.from.is_watched())
    reader.table->most_current().by->owner->show_pace(flow.batch.from, now);
}

bool interval_client::serve(instant now, bool is_bulk) {
  if (!is_behind()) return false;
  const std::uint64_t most = policy_.unsent_max() / 2;
  value_writer out(*this, most - std::min(most, unsent_bytes()), value_writer::excess::refused, now,
                   is_bulk);
  while (is_behind()) {
    value_reader& reader = behind_.pop_front();
    if (!reader.table->serve(reader, out, now)) {
      behind_.push_back(reader);  // the subscriptions take turns
      break;
    }
    retire_if_complete(*reader.by);
  }
  return out.has_written();
}

/// A client that sends PINGs and reads nothing must not fill its output.
std::uint64_t interval_client::flush_room() const noexcept {
  const std::uint64_t most =
      std::min(policy_.pending_max() + policy_.unsent_max(), owner_.flow().marks.lag / 2);
  return most - std::min(most, unsent_bytes());
}

void interval_client::flush(std::uint64_t bytes_max, instant now) {
  const std::uint64_t end = owner_.output().end_position() + bytes_max;
  serve(now);  // these values have only waited for the client's turn
  value_writer out(*this, end - std::min(end, owner_.output().end_position()),
                   value_writer::excess::held, now);
  // A reader can also be behind only because serve() has yet to end its subscription.
  while (!unflushed_.empty() || is_behind()) {
    value_reader& reader = unflushed_.empty() ? behind_.front() : unflushed_.front();
    reader.table->flush(reader, out, now);
    retire_if_complete(*reader.by);
  }
}

void interval_client::flush_subject(const subscription& by, std::string_view subject, instant now) {
  value_reader* const reader = find(by);
  if (reader == nullptr) return;
  value_writer out(*this, flush_room(), value_writer::excess::held, now,
                   owner_.flow().batch.is_bulk);
  reader->table->flush_subject(*reader, subject, out, now);
}

void interval_client::write_first_value(value_reader& reader, const value_row& row, instant now) {
  value_writer(*this, flush_room(), value_writer::excess::held, now, true)
      .write(*reader.by, row.subject, row.waiting);
  if (has_got_its_maximum(*reader.by)) on_behind(reader);
}

void interval_client::count_lost(const value_reader& reader, std::uint32_t size, instant now) {
  if (loss_ledger* const losses = policy_.held().losses()) losses->add_behind(reader.by->sid());
  policy_.count_dropped({{1, size}}, now);
}

/// What a backlog may take even in a shortage is divided among the tables.
bool interval_client::may_grow_table(std::size_t bytes) const noexcept {
  return bytes < backlog_bytes_min / readers_.size() || policy_.has_heap_for(bytes);
}

void interval_client::update_statistics() noexcept {
  table_memory_ = 0;
  readers_.for_each([this](value_reader& each) {
    each.table->report_replaced(each);
    table_memory_ += each.table->bytes();
  });
}

value_writer::value_writer(interval_client& client, std::uint64_t room, excess beyond, instant now,
                           bool is_bulk)
    : client_(client),
      to_(client.owner_),
      out_(to_.output()),
      held_(client.policy_.held()),
      now_(now),
      room_(room),
      excess_(beyond),
      is_bulk_(is_bulk) {}

value_writer::~value_writer() {
  if (!has_written()) return;
  client_.value_bytes_ = client_.unsent_bytes() + bytes_;
  client_.values_end_ = out_.end_position();
  flow_control& flow = to_.flow();
  count_output(flow.counts, *to_.terms().account, link_class::none, messages_, sizes_);
  to_.on_delivered(messages_, sizes_, is_bulk_, now_, now_);
  if (flow.memory_use.output_is_full()) flow.replies_lack_room = true;
  client_.policy_.set_policy_marks();
}

inline bool value_writer::append_unchanged(std::string_view sid, std::string_view subject,
                                           const table_value& value) {
  const bool has_headers = value.header_size != 0;
  if (const loss_ledger* const losses = held_.losses())
    if (value.mentions_loss || losses->due(sid) != 0) return false;
  if (to_.terms().is_mqtt) return out_.append_copy(as_bytes(value.text).subspan(value.line_size));
  const std::string_view verb = has_headers ? "HMSG " : "MSG ";
  const std::size_t bytes = verb.size() + subject.size() + 1 + sid.size() + value.text.size();
  if (bytes > arena::block_bytes_max || (has_headers && !to_.terms().headers)) return false;
  const mutable_bytes room = out_.reserve(static_cast<std::uint32_t>(bytes));
  if (room.empty()) return false;
  char* const names = protocol::put(reinterpret_cast<char*>(room.data()), verb);
  protocol::put(protocol::put_argument(protocol::put(names, subject), sid), value.text);
  out_.commit(static_cast<std::uint32_t>(bytes));
  return true;
}

/// A value counts for UNSUB only now, because the client never sees those that were replaced.
bool value_writer::write(subscription& by, std::string_view subject, const table_value& value) {
  if (has_got_its_maximum(by)) return true;
  if (bytes_ >= room_ && excess_ == excess::refused) return false;
  // A value must not overtake an older message of its subject.
  const bool may_pass = bytes_ < room_ && (held_.empty() || !held_.has_message(subject, by.sid()));
  const std::uint64_t begin = out_.end_position();
  const std::uint32_t left_out = to_.terms().headers ? 0 : value.header_size;
  if (!may_pass || !append_unchanged(by.sid(), subject, value)) [[unlikely]] {
    const protocol::message_op line{.subject = subject,
                                    .sid = by.sid(),
                                    .header_size = value.header_size,
                                    .total_size = value.size - left_out,
                                    .has_headers = value.header_size > left_out};
    const offered_message offer{
        .line = line,
        .tail = std::string_view(value.text).substr(value.line_size + left_out),
        .hides_line = to_.terms().is_mqtt,
        .is_value = true,
        .is_released = true};
    held_messages::entry changed;
    if (may_pass) changed.assign(offer);
    if (!may_pass || !client_.policy_.write_entry(changed)) {
      if (may_pass && excess_ == excess::refused) {
        to_.follow_policy_at(now_ + memory_budget::retry_time);
        return false;
      }
      client_.policy_.add_held(offer, now_);
      ++by.delivered;
      return true;
    }
  }
  ++by.delivered;
  ++messages_;
  sizes_ += value.size - left_out;
  bytes_ += out_.end_position() - begin;
  return true;
}

}  // namespace wirebird::broker
