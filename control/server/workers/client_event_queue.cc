#include "control/server/workers/client_event_queue.hh"

#include "protocol/plane/messages.hh"

#include <array>
#include <bitset>
#include <cstring>
#include <utility>

namespace wirebird::agent {

namespace {

/// Bounds what wirebird-control holds: about 2,000 ordinary events.
constexpr std::size_t event_window_bytes = std::size_t{512} * 1024;

// A row consists mostly of zeros. Its packed form is a map of the other words, and those words.
constexpr std::size_t row_word_count = sizeof(protocol::plane::connection_row) / 8;
using row_words = std::array<std::uint64_t, row_word_count>;
using row_word_map = std::bitset<row_word_count>;

std::string pack_row(const protocol::plane::connection_row& row, std::string_view details) {
  row_words words{};
  std::memcpy(words.data(), &row, sizeof row);
  row_word_map map;
  std::size_t used = 0;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == 0) continue;
    map[i] = true;
    words[used++] = words[i];
  }
  std::string text;
  text.reserve(sizeof map + used * 8 + details.size());
  text.append(reinterpret_cast<const char*>(&map), sizeof map);
  text.append(reinterpret_cast<const char*>(words.data()), used * 8).append(details);
  return text;
}

/// Removes the row from the front of `text`.
row_words unpack_row(std::string_view& text) {
  row_word_map map;
  text.remove_prefix(text.copy(reinterpret_cast<char*>(&map), sizeof map));
  row_words words{};
  for (std::size_t i = 0; i < words.size(); ++i)
    if (map[i]) text.remove_prefix(text.copy(reinterpret_cast<char*>(&words[i]), 8));
  return words;
}

}  // namespace

std::size_t client_event_queue::event::bytes() const noexcept {
  constexpr std::size_t allocator_bytes = 40;
  return sizeof(event) + text.size() + allocator_bytes;
}

bool client_event_queue::push(const protocol::plane::connection_row& row, std::string_view details,
                              bool was_announced) {
  // The accounts' shares keep it below this, unless the main thread stalls.
  if (bytes_ + details.size() >= budget_bytes_) {
    ++dropped_;
    return true;
  }
  auto* const added =
      new event{nullptr, pack_row(row, details), row.account_id, was_announced, row.stop_ns != 0};
  bytes_ += added->bytes();
  event* previous = pushed_.load();
  do {
    added->next = previous;
  } while (!pushed_.compare_exchange_weak(previous, added));
  return previous == nullptr;
}

bool client_event_queue::confirm(std::uint64_t number) noexcept {
  constexpr std::uint64_t wake_interval = 512;
  confirmed_ = number;
  return number == last_sent_ || number % wake_interval == 0;
}

void client_event_queue::collect() {
  free_confirmed();
  event* oldest = nullptr;
  for (event* each = pushed_.exchange(nullptr); each != nullptr;) {
    event* const older = std::exchange(each->next, oldest);
    oldest = std::exchange(each, older);
  }
  while (oldest != nullptr) admit(std::unique_ptr<event>(std::exchange(oldest, oldest->next)));
}

void client_event_queue::admit(std::unique_ptr<event> next) {
  // A lost DISCONNECT would leave its client online for good, so CONNECT events stop earlier.
  // Anyone can cause a failed login.
  constexpr std::size_t failed_login_weight = 16;
  const std::size_t login_weight = next->is_end ? 1 : 2;
  const std::size_t weight = next->was_announced ? login_weight : failed_login_weight;
  std::size_t& held = bytes_by_account_[next->account];
  if (queued_bytes_ + next->bytes() + weight * held > budget_bytes_) {
    bytes_ -= next->bytes();
    ++dropped_;
    return;
  }
  held += next->bytes();
  queued_bytes_ += next->bytes();
  events_.push_back(std::move(next));
}

void client_event_queue::free_confirmed() {
  for (; freed_ < confirmed_ && window_events_ > 0; ++freed_, --window_events_) {
    const event& first = *events_.front();
    std::size_t& held = bytes_by_account_[first.account];
    held -= first.bytes();
    if (held == 0) bytes_by_account_.erase(first.account);
    window_bytes_ -= first.bytes();
    queued_bytes_ -= first.bytes();
    bytes_ -= first.bytes();
    events_.pop_front();
  }
}

void client_event_queue::resume(std::uint64_t epoch) {
  free_confirmed();
  window_events_ = window_bytes_ = sent_detail_bytes_ = 0;
  epoch_ = epoch;
  is_paused_ = false;
}

bool client_event_queue::flush(const std::function<bool(std::string_view)>& send) {
  constexpr std::size_t piece_bytes = protocol::plane::answer_piece_bytes;
  while (!is_paused_ && window_events_ < events_.size() && window_bytes_ < event_window_bytes) {
    const event& next = *events_[window_events_];
    std::string_view details = next.text;
    const row_words row = unpack_row(details);
    details.remove_prefix(sent_detail_bytes_);
    if (epoch_ == 0 && details.size() > piece_bytes) details = {};  // that control joins no pieces
    const bool has_more = details.size() > piece_bytes;
    last_sent_ = freed_ + window_events_ + 1;
    const protocol::plane::account_client packet{
        .row = {reinterpret_cast<const char*>(row.data()), sizeof row},
        .token = details.substr(0, piece_bytes),
        .number = epoch_ == 0 ? 0 : last_sent_.load(),
        .epoch = epoch_,
        .was_announced = next.was_announced};
    if (!send(encode(packet, 0, has_more ? protocol::plane::flag_more : 0))) return false;
    sent_detail_bytes_ = has_more ? sent_detail_bytes_ + piece_bytes : 0;
    if (has_more) continue;
    ++window_events_;
    window_bytes_ += next.bytes();
    if (epoch_ == 0) confirmed_ = last_sent_.load();
    free_confirmed();
  }
  return true;
}

}  // namespace wirebird::agent
