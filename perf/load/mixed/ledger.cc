#include "perf/load/mixed/ledger.hh"

#include "perf/load/messages/batch.hh"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace wirebird::load {

mixed_ledger::mixed_ledger(mixed_traffic traffic, std::size_t publishers, std::uint64_t window,
                           std::uint64_t run_key)
    : traffic_(std::move(traffic)),
      window_(window),
      run_key_(run_key),
      ring_mask_(std::bit_ceil(window) - 1),
      sources_(publishers),
      output_(mixed_traffic::write_bytes + mixed_traffic::frame_bytes_max) {
  for (source& each : sources_) each.missing.resize(ring_mask_ + 1);
}

std::uint64_t mixed_ledger::oldest(std::size_t publisher) {
  source& from = sources_[publisher];
  while (from.oldest < from.next && from.missing[from.oldest & ring_mask_] == 0) ++from.oldest;
  return from.oldest;
}

bool mixed_ledger::knows(std::uint64_t first_word) const {
  const std::uint64_t word = first_word ^ run_key_;
  return stamp::publisher_of(word) < sources_.size() &&
         stamp::sequence_of(word) < sources_[stamp::publisher_of(word)].next;
}

[[gnu::flatten]] void mixed_ledger::expect(std::size_t publisher, std::uint64_t count) {
  for (source& from = sources_[publisher]; from.next < count; ++from.next) {
    const auto what = traffic_.describe(stamp::encode(publisher, from.next));
    from.missing[from.next & ring_mask_] = what.subject->deliveries;
    due_ += static_cast<std::uint64_t>(std::popcount(what.subject->deliveries));
  }
}

// Flattening inlines mixed_traffic, which the build puts into the same unity group.
[[gnu::flatten]] std::string_view mixed_ledger::publish(std::size_t publisher, std::uint64_t limit,
                                                        std::uint64_t oldest_elsewhere) {
  source& from = sources_[publisher];
  const std::uint64_t window_end = std::min(oldest(publisher), oldest_elsewhere) + window_;
  // Small writes at the edge of the window would cost the server more than the workload should.
  constexpr std::uint64_t whole_write = 256;
  if (window_end - from.next < std::min(whole_write, window_)) return {};

  const std::uint64_t end = std::min(limit, window_end);
  char* at = output_.data();
  const char* const full = at + mixed_traffic::write_bytes;
  std::array<mixed_traffic::description, 16> ahead{};
  while (from.next < end && at < full) {
    // Each write waits for the length of the one before it; these computations need not.
    for (std::size_t i = 0; i < ahead.size(); ++i) {
      ahead[i] = traffic_.describe(stamp::encode(publisher, from.next + i));
      ahead[i].stamp ^= run_key_;
      __builtin_prefetch(ahead[i].subject);
    }
    for (std::size_t i = 0; i < ahead.size() && from.next < end && at < full; ++i, ++published_) {
      const mixed_traffic::description what = ahead[i];
      from.missing[from.next++ & ring_mask_] = what.subject->deliveries;
      due_ += static_cast<std::uint64_t>(std::popcount(what.subject->deliveries));
      at = traffic_.write_publish(at, what);
    }
  }
  return {output_.data(), at};
}

std::size_t mixed_ledger::find_messages(std::string_view bytes, std::span<arrival> found) const {
  std::size_t count = 0;
  while (count < found.size() && bytes.size() > 1) {
    const bool has_headers = bytes[0] == 'H';
    if (bytes[has_headers] != 'M') break;
    const std::size_t line_bytes = bytes.find('\n') + 1;
    const std::size_t payload = line_bytes + mixed_traffic::headers.size() * has_headers;
    if (line_bytes == 0 || bytes.size() < payload + sizeof(std::uint64_t)) break;
    const auto word = stamp::read<std::uint64_t>(&bytes[payload]);
    auto what = traffic_.describe(word ^ run_key_);
    what.stamp = word;
    __builtin_prefetch(what.subject);
    found[count++] = {what, line_bytes, payload};
    if (bytes.size() < payload + what.payload_bytes + 2) break;
    bytes.remove_prefix(payload + what.payload_bytes + 2);
  }
  return count;
}

[[gnu::flatten]] bool mixed_ledger::check(std::size_t subscriber, std::string_view& bytes) {
  constexpr std::string_view headers = mixed_traffic::headers;
  constexpr std::size_t stamp_bytes = sizeof(std::uint64_t);
  std::array<char, mixed_traffic::frame_bytes_max> padded{};
  std::array<arrival, 16> found{};
  while (const std::size_t count = find_messages(bytes, found)) {
    for (const auto& [what, line_bytes, payload] : std::span(found).first(count)) {
      const bool is_near_end = bytes.size() < padded.size();
      if (is_near_end) bytes.copy(padded.data(), padded.size());
      if (!traffic_.is_delivery_line(is_near_end ? padded.data() : bytes.data(), what, subscriber))
        return false;
      const std::size_t end = payload + what.payload_bytes;
      if (bytes.size() < end + 2) return true;
      // An index selects what is compared, because a branch would often be mispredicted.
      const std::array<const char*, 2> headers_at{headers.data(), &bytes[line_bytes]};
      const bool is_intact =
          std::memcmp(&bytes[payload + stamp_bytes], what.body, end - payload - stamp_bytes) == 0 &&
          std::memcmp(headers_at[what.has_headers], headers.data(), headers.size()) == 0 &&
          std::memcmp(&bytes[end], "\r\n", 2) == 0 &&
          (what.subject->receivers >> subscriber & 1) != 0;
      if (!is_intact || !record(subscriber, what.stamp ^ run_key_)) return false;
      bytes.remove_prefix(end + 2);
    }
  }
  return true;
}

bool mixed_ledger::record(std::size_t subscriber, std::uint64_t stamp_word) {
  if (stamp::publisher_of(stamp_word) >= sources_.size()) return false;
  source& from = sources_[stamp::publisher_of(stamp_word)];
  const std::uint64_t sequence = stamp::sequence_of(stamp_word);
  if (sequence >= from.next) return false;
  mixed_traffic::delivery_set& missing = from.missing[sequence & ring_mask_];
  if (sequence < from.oldest || (missing & traffic_.delivery_to(subscriber)) == 0) {
    ++faults_.duplicated;
    return true;
  }
  missing ^= traffic_.delivery_to(subscriber);
  ++delivered_;
  if (sequence < from.newest[subscriber]) ++faults_.reordered;
  from.newest[subscriber] = std::max(from.newest[subscriber], sequence);
  return true;
}

sequence_faults mixed_ledger::faults() const {
  sequence_faults all = faults_;
  all.lost = due_ - delivered_;
  return all;
}

}  // namespace wirebird::load
