#include "dataplane/broker/subjects/match_cache.hh"

#include "dataplane/broker/subjects/account.hh"
#include "protocol/subject.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

/// returns: one bit for each of the first bytes of a vector.
unsigned bits_of_first(std::size_t bytes) noexcept {
  return (1U << std::min<std::size_t>(bytes, protocol::vector_bytes)) - 1;
}

/// Whether the pattern matches the key's subject, or any of the subjects of a parent.
bool affects(std::string_view pattern, const match_key& key) noexcept {
  if (key.more_tokens == 0) return protocol::matches(pattern, key.text);
  auto own = protocol::tokens(key.text).begin();
  std::size_t more = key.more_tokens;
  for (const std::string_view token : protocol::tokens(pattern)) {
    if (more == 0) return false;
    if (token == ">") return true;
    if (own == protocol::tokens::sentinel())
      --more;
    else if (token == "*" || token == *own)
      ++own;
    else
      return false;
  }
  return more == 0;
}

}  // namespace

match_cache::match_cache(const subject_hash& hash) : hash_(hash), index_(cells) {
  slots_.reserve(slots);
  slots_.emplace_back();
  free_slots_.reserve(slots);
}

match_key match_cache::slot::key() const noexcept {
  const std::size_t size = static_cast<std::uint16_t>(shape);
  return {{text(size), size},
          hash,
          static_cast<account_id>(shape >> 32U),
          static_cast<std::uint8_t>(shape >> 24U)};
}

std::uint16_t match_cache::bucket_of(std::string_view subject, account_id account) const noexcept {
  const std::string_view first = subject.substr(0, protocol::first_token_size(subject));
  return static_cast<std::uint16_t>(hash_(first == ">" ? "*" : first, account) & (buckets - 1));
}

inline bool match_cache::is_current(const match_key& key, match_result& result,
                                    std::uint32_t literal_version) const noexcept {
  return (key.more_tokens != 0 ||
          shared_interest::version_in(shared_->literal_cell(key.hash)) == literal_version) &&
         shared_->is_current(result.stamp());
}

inline bool match_cache::is_right(const slot& at) const noexcept {
  if (at.right_at < refreshed_at_ && !is_current(at.key(), *at.result, at.literal_version))
    return false;
  if (at.right_at >= std::max(last_change_[at.bucket], last_change_[at.any_bucket])) return true;
  const std::uint64_t last = changes_ / pattern_step;
  std::uint64_t number = at.right_at / pattern_step;
  if (last - number > changes_kept) return false;
  const match_key key = at.key();
  // The text of a slot is followed by enough memory for this read.
  const protocol::byte_vector start = protocol::load_vector(key.text.data());
  const unsigned text_bits = bits_of_first(key.text.size());
  while (number != last) {
    const change& made = log_[++number % changes_kept];
    if ((~protocol::bits_of(made.start == start) & made.literal_bits & text_bits) != 0) continue;
    if (made.bucket != at.bucket && made.bucket != at.any_bucket) continue;
    if (made.account == key.account && affects(made.pattern, key)) return false;
  }
  return true;
}

[[gnu::cold]] void match_cache::for_each_current(
    const std::function<void(const match_result&)>& visit) const {
  if (shared_ != nullptr && shared_->directory().changes != shared_changes_) return;
  for (const slot& each : slots_)
    if (each.shape != unused_shape && each.result && (each.right_at == changes_ || is_right(each)))
      visit(*each.result);
}

[[gnu::noinline]] bool match_cache::revalidate(slot& at) noexcept {
  if (!is_right(at)) {
    invalidate(at);
    return false;
  }
  at.right_at = changes_;
  return true;
}

[[gnu::noinline, gnu::flatten]] void match_cache::admit(const match_key& key,
                                                        match_result& result) {
  const std::size_t size = key.text.size();
  if (size > subject_bytes_max) return;
  if (shared_ != nullptr && !is_current(key, result, shared_->last_version())) return;
  match_ref kept(result);  // its only other holder may be dropped below
  result.trim();
  if (result.bytes() > bytes_max / 4) return;
  cell& place = cell_of(key.hash);
  drop(slots_[place.slots[1]]);
  const std::uint16_t number = take_slot(result.bytes());
  place.slots[place.slots[0] == 0 ? 0 : 1] = number;
  std::ranges::replace(place.missed, tag_of(key.hash), std::uint16_t{0});

  slot& at = slots_[number];
  at.shape = shape_of(key);
  at.right_at = changes_;
  if (shared_ != nullptr) at.literal_version = shared_->last_version();
  at.result = std::move(kept);
  if (size > short_text_max) at.long_text = std::make_unique_for_overwrite<char[]>(size);
  key.text.copy(size > short_text_max ? at.long_text.get() : at.short_text.data(), size);
  at.hash = static_cast<std::uint32_t>(key.hash);
  at.fan_out = static_cast<std::uint32_t>(result.fan_out());
  at.bucket = bucket_of(key.text, key.account);
  at.any_bucket = static_cast<std::uint16_t>(hash_("*", key.account) & (buckets - 1));
  bytes_ += result.bytes();
}

void match_cache::invalidate(slot& at) noexcept {
  cell_of(at.hash).missed[0] = tag_of(at.hash);
  drop(at);
}

void match_cache::drop(slot& at) noexcept {
  if (!at.result) return;
  const auto number = static_cast<std::uint16_t>(&at - slots_.data());
  std::array<std::uint16_t, 2>& listed = cell_of(at.hash).slots;
  listed = {listed[0] == number ? listed[1] : listed[0], 0};
  free_slots_.push_back(number);
  bytes_ -= at.result->bytes();
  at.result = match_ref();
  at.long_text.reset();
  at.permitted_by = {};
  at.shape = unused_shape;
}

void match_cache::clear() noexcept {
  for (slot& each : slots_) drop(each);
}

std::uint16_t match_cache::take_slot(std::size_t bytes) {
  while (bytes_ + bytes > bytes_max || (free_slots_.empty() && slots_.size() == slots)) {
    hand_ = (hand_ + 1) % slots_.size();
    drop(slots_[hand_]);
  }
  if (free_slots_.empty()) {
    slots_.emplace_back();
    return static_cast<std::uint16_t>(slots_.size() - 1);
  }
  const std::uint16_t number = free_slots_.back();
  free_slots_.pop_back();
  return number;
}

bool match_cache::walk_some(cache_walk& walk, std::size_t count, account_id hidden) const noexcept {
  const std::size_t end = std::min(walk.slot + count, slots);
  for (std::size_t number = walk.slot; number < std::min(end, slots_.size()); ++number) {
    const slot& at = slots_[number];
    if (!at.result || at.key().account == hidden || at.key().more_tokens != 0) continue;
    ++walk.results;
    walk.fan_out += at.fan_out;
    walk.widest = std::max<std::uint64_t>(walk.widest, at.fan_out);
  }
  walk.slot = end;
  return end == slots;
}

void match_cache::on_literal_change(const match_key& subject) {
  if (slot* const at = slot_of(subject)) invalidate(*at);
}

void match_cache::on_pattern_change(std::string_view pattern, account_id account) {
  changes_ += pattern_step;
  change& made = log_[changes_ / pattern_step % changes_kept];
  made.pattern.assign(pattern);
  pattern.copy(reinterpret_cast<char*>(&made.start), sizeof made.start);
  made.literal_bits = bits_of_first(pattern.find_first_of("*>"));
  made.account = account;
  made.bucket = bucket_of(pattern, account);
  last_change_[made.bucket] = changes_;
}

}  // namespace wirebird::broker
