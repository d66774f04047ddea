#include "dataplane/worker/lookup_writer.hh"

#include "dataplane/worker/status_writer.hh"

#include <algorithm>
#include <string_view>

namespace wirebird::worker {

void lookup_writer::begin(const broker::broker& from) noexcept {
  if (current_ != nullptr) return;
  current_.reset(asked_.exchange(nullptr));
  if (current_ == nullptr) return;
  const auto& keys = current_->keys;
  const auto names = std::ranges::lower_bound(keys, protocol::plane::name_key_bit);
  ids_left_ = static_cast<std::size_t>(names - keys.begin());
  places_left_ = names == keys.end() ? 0 : from.places();
  rows_ = 0;
  area_.tokens.clear_open();
}

bool lookup_writer::step(const broker::broker& from) noexcept {
  if (current_ == nullptr) return false;
  for (std::size_t i = 0; i < status_writer::rows_with_paths_per_step; ++i) {
    if (ids_left_ > 0) {
      find_id(from, current_->keys[--ids_left_]);
    } else if (places_left_ > 0) {
      find_next_name(from);
    } else {
      finish();
      return asked_.load() != nullptr;
    }
  }
  return true;
}

bool lookup_writer::is_named(const broker::session_summary& client) const noexcept {
  const auto has = [&](std::string_view account, std::string_view name) {
    return std::ranges::binary_search(current_->keys, protocol::plane::name_key(account, name));
  };
  const std::string_view own = client.account.empty() ? accounts::global_name : client.account;
  return has("", client.user) || has(own, client.user) ||
         (client.is_mqtt && (has("", client.name) || has(own, client.name)));
}

void lookup_writer::find_id(const broker::broker& from, std::uint64_t id) noexcept {
  const std::size_t place = from.place_of(id);
  if (const auto client = from.summary(place)) return add(*client, from.facts(place));
  const std::size_t leaf_place = from.leaf_place_of(id);
  if (leaf_place >= from.leaf_places()) return;
  if (const auto leaf = from.leaf_summary(leaf_place)) add(*leaf, {});
}

void lookup_writer::find_next_name(const broker::broker& from) noexcept {
  constexpr std::size_t clients_max = 16;  // about the time of copying one
  for (std::size_t i = 0; i < clients_max && places_left_ > 0; ++i)
    if (const auto client = from.summary(--places_left_); client && is_named(*client))
      return add(*client, from.facts(places_left_));
}

void lookup_writer::add(const broker::session_summary& client,
                        const stream::path_facts& path) noexcept {
  if (rows_ == area_.row_count) return;
  protocol::plane::connection_row row = row_of(client, nullptr, {});
  set_path(row, path);
  area_.tokens.add_open(client.id, details_of(client, row));
  protocol::plane::write_locked(area_.rows + rows_++ * protocol::plane::row_stride, &row,
                                sizeof row);
}

void lookup_writer::finish() noexcept {
  using protocol::plane::store_word;
  using record = protocol::plane::worker_record;
  store_word(area_.record + offsetof(record, found_rows), rows_);
  store_word(area_.record + offsetof(record, lookup_done), current_->refresh);
  current_.reset();
}

}  // namespace wirebird::worker
