#include "dataplane/tcp/sending/flight.hh"

#include "dataplane/tcp/limits.hh"

#include <algorithm>

namespace wirebird::tcp {

/// returns: the record that holds `at`, or the nearest. requires: there is one.
std::size_t flight::find(sequence at) const noexcept {
  const std::size_t begun = runs_.count_while([at](const run& each) { return each.begin <= at; });
  return begun > 0 ? begun - 1 : 0;
}

/// Makes a record begin at `at`. returns: which.
std::size_t flight::cut(sequence at) {
  if (runs_.empty() || at >= end_) return runs_.size();
  const std::size_t index = find(at);
  if (at <= runs_[index].begin) return index;
  run rest = runs_[index];
  rest.begin = at;
  runs_.insert(index + 1, rest);
  return index + 1;
}

void flight::count(const run& which, std::uint32_t bytes, bool adds) noexcept {
  const std::uint32_t change = adds ? bytes : 0U - bytes;
  if (which.is == state::arrived) {
    arrived_ += change;
    return;
  }
  if (which.is == state::lost) lost_ += change;
  if (which.repeated) repeated_ += change;
}

void flight::change(std::size_t index, state is, bool repeated, instant sent_at) noexcept {
  run& which = runs_[index];
  const std::uint32_t bytes = bytes_between(which.begin, end_of(index));
  count(which, bytes, false);
  which = {which.begin, is, repeated, sent_at};
  count(which, bytes, true);
}

/// Makes one record of [first, last), which are alike.
void flight::unite(std::size_t first, std::size_t last) noexcept {
  if (last > first + 1) runs_.erase(first + 1, last);
}

// If one that finds no room is lost, the retransmission timer tells.
void flight::note_repetition(const repetition& sent) {
  const bool goes_on = !repetitions_.empty() && repetitions_.back().begin == sent.begin &&
                       repetitions_.back().end <= sent.end;
  if (goes_on)
    repetitions_.back() = sent;
  else if (repetitions_.size() < 2 * limits::flight_runs_max)
    repetitions_.push_back(sent);
}

void flight::on_sent(sequence begin, sequence end, instant now, duration grain) {
  const bool is_full = runs_.size() >= limits::flight_runs_max;
  const auto joins = [&](const run& before, bool repeated) {
    return before.is == state::sent && before.repeated == repeated &&
           (is_full || now - before.sent_at <= grain);
  };
  if (begin < end_) {
    std::size_t first = cut(begin);
    const std::size_t last = cut(earlier(end, end_));
    for (std::size_t i = first; i < last; ++i) change(i, state::sent, true, now);
    if (begin <= lost_from_) lost_from_ = later(lost_from_, earlier(end, end_));
    if (first > 0 && joins(runs_[first - 1], true)) {
      --first;
      if (is_full) runs_[first].sent_at = now;
    }
    unite(first, last);
    note_repetition({runs_[first].begin, end_of(first), now});
    begin = end_;
  }
  if (end <= end_) return;
  if (runs_.empty() || !joins(runs_.back(), false))
    runs_.push_back({begin, state::sent, false, now});
  else if (is_full)
    runs_.back().sent_at = now;
  end_ = end;
}

void flight::note_arrival(const run& which, sequence end, arrivals& news) const noexcept {
  news.bytes += bytes_between(which.begin, end);
  const transmission last{which.sent_at, end};
  std::optional<transmission>& latest = which.repeated ? news.again : news.once;
  if (!latest || *latest < last) latest = last;
  if (!which.repeated && end < highest_) news.overtaken = true;
}

void flight::acknowledge(sequence una, arrivals& news) noexcept {
  while (!runs_.empty() && runs_.front().begin < una) {
    run& first = runs_.front();
    const sequence end = earlier(end_of(0), una);
    if (first.is != state::arrived) note_arrival(first, end, news);
    count(first, bytes_between(first.begin, end), false);
    if (end == end_of(0))
      runs_.pop_front();
    else
      first.begin = una;
  }
  highest_ = later(highest_, una);
  once_from_ = later(once_from_, una);
  while (!repetitions_.empty() && repetitions_.front().end <= una) repetitions_.pop_front();
  if (!runs_.empty()) return;
  runs_.clear(limits::flight_runs_kept_idle);
  repetitions_.clear(0);
}

/// Whether the block is worth the records that it needs, and they are there. Those that it unites
/// make place.
bool flight::has_room_for(const sack_block& block) const noexcept {
  const bool is_full = runs_.size() >= limits::flight_runs_max;
  if (!is_full && bytes_between(block.begin, block.end) >= limits::sack_island_min) return true;
  const std::size_t first = find(block.begin);
  const std::size_t last = find(block.end - 1);
  const bool is_cut_before = runs_[first].begin != block.begin && runs_[first].is != state::arrived;
  const bool is_cut_behind = end_of(last) != block.end && runs_[last].is != state::arrived;
  const std::size_t cuts = (is_cut_before ? 1U : 0U) + (is_cut_behind ? 1U : 0U);
  return cuts <= last - first + (is_full ? 0U : 1U);
}

// What an ACK tells of at once is in no order: only what had arrived before can have overtaken it.
void flight::arrive(std::span<const sack_block> blocks, arrivals& news) {
  for (const sack_block& each : blocks) arrive(each, news);
  for (const std::optional<transmission>& each : {news.once, news.again})
    if (each) highest_ = later(highest_, each->end);
}

void flight::arrive(const sack_block& block, arrivals& news) {
  if (runs_.empty() || block.begin <= runs_.front().begin || block.end <= block.begin ||
      block.end > end_)
    return;
  const std::size_t known = find(block.begin);
  if (runs_[known].is == state::arrived && end_of(known) >= block.end) return;
  if (!has_room_for(block)) return;
  std::size_t first = cut(block.begin);
  std::size_t last = cut(block.end);
  for (std::size_t i = first; i < last; ++i) {
    if (runs_[i].is == state::arrived) continue;
    note_arrival(runs_[i], end_of(i), news);
    change(i, state::arrived, false, {});
  }
  if (first > 0 && runs_[first - 1].is == state::arrived) --first;
  if (last < runs_.size() && runs_[last].is == state::arrived) ++last;
  unite(first, last);
}

void flight::lose(std::size_t index) noexcept {
  const run& which = runs_[index];
  lost_from_ = lost_ == 0 ? which.begin : earlier(lost_from_, which.begin);
  change(index, state::lost, which.repeated, which.sent_at);
}

void flight::lose_first(std::uint32_t size) {
  if (runs_.empty() || runs_.front().is != state::sent) return;
  static_cast<void>(cut(runs_.front().begin + size));
  lose(0);
}

void flight::lose_all(bool forgets) noexcept {
  for (std::size_t i = 0; i < runs_.size(); ++i)
    if (runs_[i].is == state::sent || (forgets && runs_[i].is == state::arrived)) lose(i);
}

/// Of the records on their way. Text leaves for the first time in the order of its numbers.
std::optional<std::size_t> flight::oldest_sent_once() noexcept {
  for (std::size_t i = find(once_from_); once_from_ < end_; once_from_ = end_of(i++))
    if (runs_[i].is == state::sent && !runs_[i].repeated) return i;
  return std::nullopt;
}

/// Of the records on their way. Forgets repetitions that have arrived, are lost or left once more.
std::optional<std::size_t> flight::oldest_repeated() noexcept {
  for (; !repetitions_.empty(); repetitions_.pop_front()) {
    repetition& oldest = repetitions_.front();
    oldest.begin = later(oldest.begin, runs_.front().begin);
    for (std::size_t i = find(oldest.begin); oldest.begin < oldest.end;
         oldest.begin = end_of(i++)) {
      const run& each = runs_[i];
      if (each.is == state::sent && each.repeated && each.sent_at <= oldest.sent_at) return i;
    }
  }
  return std::nullopt;
}

duration flight::lose_overtaken(const transmission& latest, instant deadline) noexcept {
  if (runs_.empty()) return {};
  instant first_late = never;
  const auto loses = [&](std::optional<std::size_t> index) {
    if (!index) return false;
    const run& oldest = runs_[*index];
    if (!(transmission{oldest.sent_at, oldest.begin} < latest)) return false;
    if (oldest.sent_at > deadline) {
      first_late = std::min(first_late, oldest.sent_at);
      return false;
    }
    lose(*index);
    return true;
  };
  while (loses(oldest_sent_once())) continue;
  while (loses(oldest_repeated())) continue;
  return first_late == never ? duration::zero() : first_late - deadline;
}

void flight::restore() {
  if (lost_ == 0) return;
  once_from_ = runs_.front().begin;
  repetitions_.clear(limits::flight_runs_max);
  for (std::size_t i = 0; i < runs_.size(); ++i) {
    const run& each = runs_[i];
    if (each.is == state::lost) change(i, state::sent, each.repeated, each.sent_at);
    if (each.repeated) note_repetition({each.begin, end_of(i), each.sent_at});
  }
  std::ranges::sort(repetitions_.all(), [](const repetition& a, const repetition& b) {
    return transmission{a.sent_at, a.end} < transmission{b.sent_at, b.end};
  });
}

sack_block flight::first_lost(std::uint32_t wanted) const noexcept {
  if (lost_ == 0) return {};
  std::size_t index = find(lost_from_);
  while (runs_[index].is != state::lost) ++index;
  lost_from_ = runs_[index].begin;
  const sequence enough = lost_from_ + wanted;
  sequence end = end_of(index);
  while (end < enough && ++index < runs_.size() && runs_[index].is == state::lost)
    end = end_of(index);
  return {lost_from_, end};
}

}  // namespace wirebird::tcp
