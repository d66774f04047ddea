#include "dataplane/broker/insight/loss_watch.hh"

#include <algorithm>
#include <bit>
#include <utility>

namespace wirebird::broker {

namespace {

/// About a millisecond of system calls in each second.
constexpr std::uint32_t loss_readings_per_window = 1024;
/// Low enough for the mean to stay above it at a loss of 5 %.
constexpr float lossy_percent_min = 2;
/// Of the last 64 windows. One lost packet affects at most two.
constexpr int lossy_windows_min = 4;
/// A report ends 30 windows after the last lossy one.
constexpr std::uint64_t recent_windows_mask = (std::uint64_t{1} << 30) - 1;
constexpr std::uint32_t loss_samples_max = 30;
/// A new entry cannot be replaced until it has had the time to be reported.
constexpr std::uint32_t protected_windows = 8;

}  // namespace

void loss_watch::direction::add(const stream::loss_totals& now) noexcept {
  const stream::loss_totals before = std::exchange(totals, now);
  // The affected total falls when a retransmission turns out to have been needless.
  const auto affected = static_cast<float>(
      std::max(static_cast<std::int32_t>(now.affected - before.affected), std::int32_t{0}));
  const float all = std::max(static_cast<float>(now.all - before.all), affected);
  if (all == 0) return;
  const float in_window = 100 * affected / all;
  if (in_window >= lossy_percent_min) lossy_windows |= 1;
  samples = std::min(samples + 1, loss_samples_max);
  percent += (in_window - percent) / static_cast<float>(samples);
}

float loss_watch::direction::reported_percent() const noexcept {
  const bool lasts = std::popcount(lossy_windows) >= lossy_windows_min &&
                     (lossy_windows & recent_windows_mask) != 0;
  return lasts && percent >= lossy_percent_min ? percent : 0;
}

/// The draw differs in each window, so that neither its id nor its rhythm hides a client.
bool loss_watch::is_drawn(std::uint64_t client, std::uint32_t one_in) const noexcept {
  if (one_in == 1) return true;
  std::uint64_t mixed = (client + (window_ << 32) + one_in) * 0x9e3779b97f4a7c15U;
  mixed = (mixed ^ mixed >> 32) * 0x9e3779b97f4a7c15U;
  return static_cast<std::uint32_t>(mixed >> 32) % one_in == 0;
}

bool loss_watch::wants_reading(std::uint64_t client, const loss_mark& mark) noexcept {
  ++active_;
  if (mark.is_watched) return true;
  // The number of clients is that of the last window, and may have grown since.
  return readings_ < 2 * loss_readings_per_window && is_drawn(client, read_one_in_);
}

/// returns: an unused place, else that of the unreported entry with the least loss, else `places`.
std::size_t loss_watch::place_for_newcomer() const noexcept {
  const auto loss_at = [this](std::size_t place) {
    return std::max(entries_[place].incoming.percent, entries_[place].outgoing.percent);
  };
  std::size_t best = places;
  for (std::size_t place = 0; place < places; ++place) {
    if (ids_[place] == 0) return place;
    if (entries_[place].windows < protected_windows || lossy_at(place) != nullptr) continue;
    if (best == places || loss_at(place) < loss_at(best)) best = place;
  }
  return best;
}

loss_watch::row* loss_watch::on_reading(std::uint64_t client, loss_mark& mark,
                                        const stream::path_facts& path) noexcept {
  ++readings_;
  const auto affected = static_cast<std::uint16_t>(path.incoming.affected + path.outgoing.affected);
  const bool has_new_loss = std::exchange(mark.affected, affected) != affected;
  if (!has_new_loss && !mark.is_watched) return nullptr;
  const auto known = static_cast<std::size_t>(std::ranges::find(ids_, client) - ids_.begin());
  mark.is_watched = known < places;
  if (mark.is_watched) {
    entries_[known].incoming.add(path.incoming);
    entries_[known].outgoing.add(path.outgoing);
    return nullptr;
  }
  if (!has_new_loss) return nullptr;
  ++newcomers_;
  const std::size_t place = is_drawn(client, admit_one_in_) ? place_for_newcomer() : places;
  if (place == places) return nullptr;
  mark.is_watched = true;
  ids_[place] = client;
  entry& made = entries_[place] = {};
  made.client.cid = client;
  made.incoming.totals = path.incoming;
  made.outgoing.totals = path.outgoing;
  return &made.client;
}

void loss_watch::end_window() noexcept {
  constexpr std::uint32_t remembered_windows = 64;
  constexpr std::uint32_t admissions_per_window = places / 4;
  ++window_;
  readings_ = 0;
  read_one_in_ = std::exchange(active_, 0) / loss_readings_per_window + 1;
  admit_one_in_ = std::exchange(newcomers_, 0) / admissions_per_window + 1;
  for (std::size_t place = 0; place < places; ++place) {
    if (ids_[place] == 0) continue;
    entry& one = entries_[place];
    one.client.incoming_percent = one.incoming.reported_percent();
    one.client.outgoing_percent = one.outgoing.reported_percent();
    one.incoming.lossy_windows <<= 1;
    one.outgoing.lossy_windows <<= 1;
    const bool is_healthy = (one.incoming.lossy_windows | one.outgoing.lossy_windows) == 0;
    if (++one.windows >= remembered_windows && is_healthy) ids_[place] = 0;
  }
}

const loss_watch::row* loss_watch::lossy_at(std::size_t place) const noexcept {
  const row& client = entries_[place].client;
  const bool is_lossy = client.incoming_percent > 0 || client.outgoing_percent > 0;
  return ids_[place] != 0 && is_lossy ? &client : nullptr;
}

}  // namespace wirebird::broker
