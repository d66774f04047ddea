#include "dataplane/broker/insight/subject_sketch.hh"

#include "dataplane/base/check.hh"

#include <chrono>
#include <cmath>
#include <utility>

namespace wirebird::broker {

namespace {

/// A message scores as much as this many bytes, so that a few large messages keep a slot too.
constexpr std::uint64_t score_per_message = 1024;

}  // namespace

std::uint64_t per_second(std::uint64_t count, duration window) noexcept {
  WIREBIRD_ASSERT(window > duration::zero());
  const double seconds = std::chrono::duration<double>(window).count();
  return static_cast<std::uint64_t>(std::round(static_cast<double>(count) / seconds));
}

inline std::size_t subject_sketch::slot_of(std::uint64_t key) const noexcept {
  const std::size_t first = first_slot(key);
  for (std::size_t slot = first; slot < first + ways; ++slot)
    if (keys_[slot] == key) return slot;
  return slots;
}

/// Of equal scores, the subject that has been quiet longest goes.
std::size_t subject_sketch::replace_weakest(const subject_sample& sample) noexcept {
  const std::size_t first = first_slot(sample.key);
  std::size_t weakest = first;
  for (std::size_t slot = first + 1; slot < first + ways; ++slot) {
    const std::uint64_t score = tallies_[slot].score;
    const std::uint64_t least = tallies_[weakest].score;
    if (score < least || (score == least && rows_[slot].last_seen_ns < rows_[weakest].last_seen_ns))
      weakest = slot;
  }
  keys_[weakest] = sample.key;
  tallies_[weakest].msgs = tallies_[weakest].bytes = 0;
  protocol::plane::subject_row& row = rows_[weakest];
  row.source = sample.source;
  row.account_id = sample.account;
  row.msgs = row.bytes = 0;
  row.subject.assign(sample.subject);
  return weakest;
}

void subject_sketch::add(const subject_sample& sample, instant now) noexcept {
  std::size_t slot = slot_of(sample.key);
  if (slot == slots) slot = replace_weakest(sample);
  tally& counted = tallies_[slot];
  counted.score += sample.msgs * score_per_message + sample.bytes;
  counted.msgs += sample.msgs;
  counted.bytes += sample.bytes;
  if (std::exchange(rows_[slot].cid, sample.client) != sample.client)
    rows_[slot].client_name.assign(sample.client_name);
  rows_[slot].last_seen_ns = now.time_since_epoch().count();
}

const protocol::plane::subject_row* subject_sketch::find(std::uint64_t key) const noexcept {
  const std::size_t slot = slot_of(key);
  return slot < slots ? &rows_[slot] : nullptr;
}

const protocol::plane::subject_row* subject_sketch::end_window(std::size_t slot,
                                                               duration window) noexcept {
  tally& counted = tallies_[slot];
  counted.windows = (counted.windows + 1) % half_life_;
  if (counted.windows == 0) counted.score /= 2;
  if (!std::exchange(counted.had_traffic, counted.msgs > 0) && counted.msgs == 0) return nullptr;
  protocol::plane::subject_row& row = rows_[slot];
  row.msgs += counted.msgs;
  row.bytes += counted.bytes;
  row.msgs_per_second = per_second(std::exchange(counted.msgs, 0), window);
  row.bytes_per_second = per_second(std::exchange(counted.bytes, 0), window);
  return &row;
}

}  // namespace wirebird::broker
