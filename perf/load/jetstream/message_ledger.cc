#include "perf/load/jetstream/message_ledger.hh"

#include "dataplane/base/check.hh"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <random>

namespace wirebird::load {

namespace {

/// A payload begins with its id times this odd number, XORed with the run's key. A change of these
/// bytes therefore gives an id far beyond those of the run.
constexpr std::uint64_t id_multiplier = 0x9e37'79b9'7f4a'7c15;
constexpr std::uint64_t id_multiplier_inverse = 0xf1de'83e1'9937'733d;
static_assert(id_multiplier * id_multiplier_inverse == 1);

constexpr std::size_t stamp_size = sizeof(std::uint64_t);
/// How many different fillers there are. Bytes of another message thus count as a change.
constexpr std::size_t filler_count = 4093;

}  // namespace

message_ledger::message_ledger(std::uint64_t run_key, std::size_t payload_size,
                               std::uint64_t capacity, std::string_view content)
    : run_key_(run_key),
      payload_size_(payload_size),
      capacity_(capacity),
      filler_count_(content.empty() ? filler_count : 1),
      entries_(std::make_unique_for_overwrite<entry[]>(capacity)) {
  WIREBIRD_ASSERT(payload_size >= stamp_size &&
                  (content.empty() || content.size() == payload_size));
  if (!content.empty()) {
    letters_ = content.substr(stamp_size);
    return;
  }
  letters_.resize(payload_size + filler_count);
  std::mt19937_64 random(run_key);
  for (char& each : letters_) each = static_cast<char>('a' + random() % 26);
}

std::optional<std::uint64_t> message_ledger::claim(std::uint32_t client) {
  const std::uint64_t id = next_id_++;
  if (id - first_id_ >= capacity_) return std::nullopt;
  entries_[id - first_id_] = {0, client, true};
  return id;
}

void message_ledger::acknowledge(std::uint64_t id, std::uint64_t sequence) {
  WIREBIRD_ASSERT(id >= first_id_ && id < end_id());
  entries_[id - first_id_].sequence = sequence;
}

void message_ledger::waive_order(std::uint64_t id) {
  WIREBIRD_ASSERT(id >= first_id_ && id < end_id());
  entries_[id - first_id_].has_order = false;
}

void message_ledger::clear() {
  next_id_ = first_id_ = end_id();
}

std::uint64_t message_ledger::end_id() const {
  return std::min(next_id_.load(), first_id_ + capacity_);
}

std::uint64_t message_ledger::sequence_of(std::uint64_t id) const {
  WIREBIRD_ASSERT(id >= first_id_ && id < end_id());
  return entries_[id - first_id_].sequence;
}

std::string_view message_ledger::filler_of(std::uint64_t stamp) const {
  return std::string_view(letters_).substr(stamp % filler_count_, payload_size_ - stamp_size);
}

void message_ledger::append_payload(std::uint64_t id, std::string& out) const {
  const std::uint64_t stamp = (id * id_multiplier) ^ run_key_;
  out.append(std::bit_cast<std::array<char, stamp_size>>(stamp).data(), stamp_size);
  out.append(filler_of(stamp));
}

std::optional<std::uint64_t> message_ledger::id_of(std::string_view payload) const {
  if (payload.size() != payload_size_) return std::nullopt;
  std::uint64_t stamp = 0;
  std::memcpy(&stamp, payload.data(), stamp_size);
  const std::uint64_t id = (stamp ^ run_key_) * id_multiplier_inverse;
  if (id >= end_id() || payload.substr(stamp_size) != filler_of(stamp)) return std::nullopt;
  return id;
}

std::uint64_t message_ledger::count_reordered() const {
  std::uint64_t count = 0;
  std::vector<std::uint64_t> latest;  // by client
  for (std::uint64_t i = 0, end = size(); i < end; ++i) {
    const auto [sequence, client, has_order] = entries_[i];
    if (!has_order) continue;
    if (client >= latest.size()) latest.resize(client + std::size_t{1});
    if (sequence < latest[client]) ++count;
    latest[client] = sequence;
  }
  return count;
}

std::optional<std::uint64_t> delivery_check::on_message(std::uint64_t sequence,
                                                        std::string_view payload) {
  const std::optional<std::uint64_t> id = ledger_.id_of(payload);
  if (!id) {
    ++garbled_;
    ++faults_.garbled;
  } else if (*id < ledger_.first_id() || seen_[*id - ledger_.first_id()].exchange(true)) {
    ++faults_.duplicated;
  } else if (ledger_.sequence_of(*id) != sequence) {
    ++faults_.reordered;
  }
  return id;
}

void delivery_check::finish() {
  const auto missing = static_cast<std::uint64_t>(
      std::ranges::count(seen_, false, [](const std::atomic<bool>& each) { return each.load(); }));
  // A changed message has been counted already.
  faults_.lost += missing - std::min(missing, garbled_.load());
}

}  // namespace wirebird::load
