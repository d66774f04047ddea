#include "dataplane/broker/connection/slow_consumers/table_readers.hh"

#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "dataplane/broker/connection/slow_consumers/interval_groups.hh"
#include "dataplane/broker/subjects/shadow.hh"

#include <algorithm>
#include <atomic>

namespace wirebird::broker {
namespace {

/// A reader, and its entry in the index of its client.
constexpr std::size_t indexed_reader_bytes = sizeof(value_reader) + 32;
static_assert(indexed_reader_bytes + sizeof(table_readers) + sizeof(reader_set) <= 240,
              "the manual names this size");

std::atomic<std::size_t>& heap_charge_of(const value_reader& reader) noexcept {
  return reader.client->owner().terms().account->record->heap_bytes;
}

}  // namespace

table_readers::table_readers(interval_group& group, const std::optional<table_format>& format,
                             std::size_t shadows)
    : group_(group) {
  if (!format) return;
  set_ = reader_set::make();
  if (*format == table_format() && shadows == 0) return;
  extension_ = std::make_unique<extension>();
  extension_->format = *format;
  extension_->shadow_sets.resize(shadows);
  std::ranges::generate(extension_->shadow_sets, reader_set::make);
}

std::optional<table_format> table_readers::format() const noexcept {
  if (!is_shared()) return std::nullopt;
  return extension_ != nullptr ? extension_->format : table_format();
}

std::span<const reader_set_handle> table_readers::shadow_sets() const noexcept {
  if (extension_ == nullptr) return {};
  return extension_->shadow_sets;
}

std::size_t table_readers::own_bytes() const noexcept {
  return sizeof *this + (is_shared() ? sizeof(reader_set) : 0) +
         (extension_ != nullptr ? sizeof(extension) : 0) +
         shadow_sets().size() * (sizeof(reader_set_handle) + sizeof(reader_set));
}

/// Each message for the subject visits these sets too, so they need no index.
table_readers* table_readers::find(const subscription& target, const interval_group& group,
                                   const table_format& format,
                                   std::span<subscription* const> shadows) noexcept {
  const auto has_same_import = [](const reader_set_handle& set, const subscription* shadow) {
    return source_of(*set->members().front()).rule == source_of(*shadow).rule;
  };
  for (const reader_set* set = target.subject->sets; set != nullptr; set = set->next()) {
    const subscription& member = *set->members().front();
    if (member.is_shadow) continue;
    table_readers& each = *interval_of(*member.owner)->find(member)->readers;
    if (&each.group_ == &group && each.format() == format &&
        std::ranges::equal(each.shadow_sets(), shadows, has_same_import))
      return &each;
  }
  return nullptr;
}

void table_readers::join(value_reader& reader, interval_group& group,
                         const std::optional<table_format>& format,
                         std::span<subscription* const> shadows) {
  reader.readers = format ? find(*reader.target, group, *format, shadows) : nullptr;
  if (reader.readers == nullptr) reader.readers = new table_readers(group, format, shadows.size());
  table_readers& all = *reader.readers;
  const std::size_t bytes = indexed_reader_bytes + (all.by_catch_up_.empty() ? all.own_bytes() : 0);
  heap_charge_of(reader).fetch_add(bytes, std::memory_order_relaxed);
  all.by_catch_up_.push_back(reader);
  if (all.is_shared()) group.interest().move_into(*all.set_, *reader.target);
  for (std::size_t i = 0; i < all.shadow_sets().size(); ++i)
    group.interest().move_into(*all.shadow_sets()[i], *shadows[i]);
  if (all.table_ != nullptr) all.table_->add(reader);
}

void table_readers::leave(value_reader& reader, instant now) {
  table_readers& all = *reader.readers;
  subscriptions& interest = all.group_.interest();
  all.by_catch_up_.erase(all.by_catch_up_.iterator_to(reader));
  for (const reader_set_handle& set : all.shadow_sets()) {
    subscription& shadow = *set->members()[reader.target->position];
    WIREBIRD_ASSERT(source_of(shadow).original == reader.target);
    interest.move_out_of(*set, shadow);
  }
  if (all.is_shared()) interest.move_out_of(*all.set_, *reader.target);
  if (all.table_ != nullptr) {
    all.table_->remove(reader, now);
    all.end_table_if_empty();
  }
  const bool is_last = all.by_catch_up_.empty();
  const std::size_t bytes = indexed_reader_bytes + (is_last ? all.own_bytes() : 0);
  heap_charge_of(reader).fetch_sub(bytes, std::memory_order_relaxed);
  if (is_last) delete &all;
}

void table_readers::end_table_if_empty() {
  if (!table_->empty()) return;
  for (value_reader& each : by_catch_up_) {
    WIREBIRD_ASSERT(each.progress.unneeded_releases == 0);
    each.client->include_replaced(table_->replaced_values());
    each.list_hook<unflushed_tag>::unlink();
    each.progress = {};
  }
  table_.reset();
}

bool table_readers::has_memory_for(std::size_t message_bytes) const noexcept {
  return table_ != nullptr ||
         most_current().client->may_create_table(value_table::bytes_with_one_row(message_bytes));
}

void table_readers::store(std::string_view subject, const value_view& value, instant now) {
  if (table_ == nullptr) table_ = std::make_unique<value_table>(group_, *this, by_catch_up_);
  table_->store(subject, value, now);
  end_table_if_empty();
}

std::size_t table_readers::on_interval_end(value_row& row, instant now) {
  const std::size_t woken = table_->on_interval_end(row, now);
  end_table_if_empty();
  return woken;
}

bool table_readers::serve(value_reader& reader, value_writer& out, instant now) {
  if (table_ == nullptr) {
    reader.list_hook<behind_tag>::unlink();
    return true;
  }
  const bool has_caught_up = table_->serve(reader, out, now);
  end_table_if_empty();
  return has_caught_up;
}

void table_readers::flush(value_reader& reader, value_writer& out, instant now) {
  if (table_ == nullptr) return reader.list_hook<behind_tag>::unlink();
  table_->flush(reader, out, now);
  end_table_if_empty();
}

void table_readers::flush_subject(value_reader& reader, std::string_view subject, value_writer& out,
                                  instant now) {
  if (table_ != nullptr) table_->flush_subject(reader, subject, out, now);
}

}  // namespace wirebird::broker
