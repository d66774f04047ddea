#include "dataplane/broker/connection/slow_consumers/interval_client.hh"

#include "dataplane/base/heap.hh"
#include "dataplane/broker/api/session_port.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/connection/slow_consumers/value_writer.hh"

#include <algorithm>
#include <optional>
#include <utility>

namespace wirebird::broker {

interval_client::interval_client(client_backlog& policy, subscriber& owner, policy_totals& totals,
                                 std::shared_ptr<interval_group> group)
    : policy_(policy),
      owner_(owner),
      totals_(totals),
      group_(std::move(group)),
      may_share_(owner.terms().echo) {
  group_->all().on_client_added();
}

interval_client::~interval_client() {
  group_->all().on_client_removed();
  std::size_t cursor = 0;
  while (readers_.size() > 0) erase(readers_.any(cursor), group_->flow().tasks.now());
  update_statistics();
  WIREBIRD_ASSERT(unshared_bytes_.total() == 0 && retained_bytes_.total() == 0);
}

std::uint64_t interval_client::hash_of(const subscription& target) const noexcept {
  return group_->interest().hash()(target.sid());
}

value_reader* interval_client::find(const subscription& target) const noexcept {
  return readers_.find(hash_of(target),
                       [&target](const value_reader& one) { return one.target == &target; });
}

std::optional<table_format> interval_client::format_of(const subscription& target) const {
  const std::optional<std::uint64_t> encoding = target.is_encoded
                                                    ? owner_.dialect()->encoding_of(target.sid())
                                                    : std::optional<std::uint64_t>(0);
  if (!may_share_ || target.filtered || target.is_withheld || !encoding) return std::nullopt;
  table_format format{.encoding = *encoding};
  if (owner_.terms().is_mqtt)
    format.mqtt_flags =
        static_cast<std::uint8_t>(1 + (target.is_offered ? 2 : 0) + (target.is_encoded ? 4 : 0) +
                                  (target.is_encoded && owner_.reports_loss() ? 8 : 0));
  return format;
}

void interval_client::join(subscription& target, std::span<subscription* const> shadows) {
  if (target.group != nullptr ||
      !may_match_value(policy_.held().rule(), plain_subject(target.subject->text())))
    return;
  value_reader& reader = *new value_reader;
  reader.target = &target;
  reader.client = this;
  readers_.insert(hash_of(target), reader);
  table_readers::join(reader, *group_, format_of(target), shadows);
  if (has_reached_maximum(target)) on_behind(reader);
}

bool interval_client::fits(const subscription& target) const {
  const value_reader* const reader = find(target);
  return reader == nullptr || reader->readers->format() == format_of(target);
}

void interval_client::leave(const subscription& target, instant now) {
  value_reader* const reader = find(target);
  if (reader == nullptr) return;
  value_writer out(*this, flush_bytes_max(), value_writer::excess::held, now);
  reader->readers->flush(*reader, out, now);
  erase(*reader, now);
}

void interval_client::erase(value_reader& reader, instant now) {
  const std::unique_ptr<value_reader> owned(&reader);
  readers_.erase(hash_of(*reader.target), reader);
  table_readers::leave(reader, now);
}

void interval_client::on_behind(value_reader& reader) noexcept {
  if (!reader.list_hook<behind_tag>::is_linked()) behind_.push_back(reader);
  group_->all().wake(*this);
}

void interval_client::retire_if_complete(subscription& target) {
  WIREBIRD_ASSERT(!target.retired);
  if (has_reached_maximum(target)) owner_.retire(target);
}

std::uint64_t interval_client::unsent_bytes() const noexcept {
  const std::uint64_t begin = std::as_const(owner_).output().begin_position();
  if (begin >= values_end_) return 0;
  const std::uint64_t sent_to = begin + owner_.transport()->sent_bytes();
  return std::min(value_bytes_, values_end_ - std::min(values_end_, sent_to));
}

void interval_client::on_values_written(std::uint64_t bytes) noexcept {
  value_bytes_ = unsent_bytes() + bytes;
  values_end_ = std::as_const(owner_).output().end_position();
}

void interval_client::store(const value_reader& reader, std::string_view subject,
                            const value_view& value, instant now) {
  output_context& flow = owner_.flow();
  flow.flushes.note_output();
  reader.readers->store(subject, value, now);
  if (flow.batch.from.is_watched())
    reader.readers->most_current().client->owner().show_pace(flow.batch.from, now);
}

bool interval_client::serve(instant now, bool is_bulk) {
  if (!is_behind()) return false;
  const std::uint64_t unsent_max = policy_.unsent_max() / 2;
  value_writer out(*this, unsent_max - std::min(unsent_max, unsent_bytes()),
                   value_writer::excess::refused, now, is_bulk);
  while (is_behind()) {
    value_reader& reader = behind_.front();
    if (!reader.readers->serve(reader, out, now)) {
      behind_.push_back(behind_.pop_front());  // the subscriptions take turns
      break;
    }
    retire_if_complete(*reader.target);
  }
  return out.has_written();
}

/// A client that sends PINGs and reads nothing must not fill its output.
std::uint64_t interval_client::flush_bytes_max() const noexcept {
  const std::uint64_t unsent_max =
      std::min(policy_.pending_max() + policy_.unsent_max(), owner_.flow().marks.lag / 2);
  return unsent_max - std::min(unsent_max, unsent_bytes());
}

void interval_client::flush(std::uint64_t bytes_max, instant now) {
  const std::uint64_t end = owner_.output().end_position() + bytes_max;
  serve(now);  // these values have only waited for the client's turn
  value_writer out(*this, end - std::min(end, owner_.output().end_position()),
                   value_writer::excess::held, now);
  // A reader can also be behind only because serve() has yet to end its subscription.
  while (!unflushed_.empty() || is_behind()) {
    value_reader& reader = unflushed_.empty() ? behind_.front() : unflushed_.front();
    reader.readers->flush(reader, out, now);
    retire_if_complete(*reader.target);
  }
}

void interval_client::flush_subject(const subscription& target, std::string_view subject,
                                    instant now) {
  value_reader* const reader = find(target);
  if (reader == nullptr) return;
  value_writer out(*this, flush_bytes_max(), value_writer::excess::held, now,
                   owner_.flow().batch.is_bulk);
  reader->readers->flush_subject(*reader, subject, out, now);
}

void interval_client::write_first_value(value_reader& reader, const value_row& row, instant now) {
  value_writer(*this, flush_bytes_max(), value_writer::excess::held, now, true)
      .write(*reader.target, row.subject, row.waiting);
  if (has_reached_maximum(*reader.target)) on_behind(reader);
}

void interval_client::count_lost(const value_reader& reader, std::uint32_t size, instant now) {
  if (loss_ledger* const losses = policy_.held().losses()) losses->add_behind(reader.target->sid());
  policy_.count_dropped({{1, size}}, now);
}

/// The account stays below the limit up to which it may subscribe. As the heap fills, slow readers
/// first lose their old rows, then no table is created, and only then is a larger value lost.
bool interval_client::leaves_headroom(std::size_t table_bytes,
                                      std::size_t fraction) const noexcept {
  const output_context& flow = owner_.flow();
  const std::size_t of_account = flow.tenants.charged_heap_bytes(*owner_.terms().account);
  return flow.heap.may_take(std::max(2 * table_bytes, of_account),
                            committed_heap_bytes() / fraction);
}

bool interval_client::may_retain_rows() const noexcept {
  return retained_bytes().total() < backlog_bytes_min || leaves_headroom(0, 16);
}

/// A message that finds no table is delivered without an interval.
bool interval_client::may_create_table(std::size_t bytes) const noexcept {
  return 2 * bytes < backlog_bytes_min / readers_.size() ||
         (leaves_headroom(bytes, 32) && may_grow_table(bytes));
}

/// What a backlog may take even in a shortage is divided among the tables. A large table has the
/// limit of a backlog.
bool interval_client::may_grow_table(std::size_t bytes) const noexcept {
  return bytes < backlog_bytes_min / readers_.size() || policy_.has_heap_for(bytes) ||
         (bytes < backlog_bytes_min && leaves_headroom(bytes, 64));
}

void interval_client::update_statistics() noexcept {
  std::uint64_t replaced = 0;
  pending_value_bytes_ = 0;
  readers_.for_each([&](const value_reader& each) {
    const value_table* const table = each.readers->table();
    if (table == nullptr) return;
    replaced += table->replaced_values();
    pending_value_bytes_ += table->pending_bytes(each);
  });
  totals_.conflated += replaced - std::exchange(excluded_replacements_, replaced);
}

}  // namespace wirebird::broker
