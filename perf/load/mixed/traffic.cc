#include "perf/load/mixed/traffic.hh"

#include "dataplane/base/random.hh"
#include "perf/load/messages/batch.hh"

#include <bit>
#include <functional>

namespace wirebird::load {

namespace {

constexpr std::size_t symbol_count = 5000;
constexpr std::size_t venue_count = 8;
constexpr std::size_t sector_count = 16;
constexpr std::size_t payload_bytes_min = 32;
constexpr std::size_t payload_bytes_max = 224;
constexpr std::size_t body_offsets = 4096;
constexpr mixed_traffic::delivery_set by_venue = 1, by_sector = 2, by_literal = 4;

std::size_t venue_of(std::size_t symbol) {
  return symbol % venue_count;
}

// A venue has four of the sectors. On four workers, a tick then crosses 0.9 lanes on average.
std::size_t sector_of(std::size_t symbol) {
  return random(symbol).below(sector_count / 4) * 4 + venue_of(symbol) % 4;
}

/// returns: the second and third token of a symbol's subject, with their dots.
std::string parent_of(std::size_t symbol) {
  return ".v" + std::to_string(venue_of(symbol)) + ".s" + std::to_string(sector_of(symbol)) + ".";
}

std::string suffix_of(std::size_t symbol) {
  return parent_of(symbol) + "SYM" + std::to_string(symbol);
}

std::string random_letters(std::uint64_t seed, std::size_t count) {
  random dice(seed);
  std::string text(count, ' ');
  for (char& each : text) each = static_cast<char>('A' + dice.below(26));
  return text;
}

/// Adds eight letters that a publisher repeats only after 2^32 messages.
template <typename Text>
void add_token(Text& text, std::uint64_t stamp_word) {
  const std::uint64_t number =
      (stamp_word + stamp::publisher_of(stamp_word) * 0x9e3779b9) & 0xffffffff;
  const std::uint64_t token =
      ((number | number << 28) & 0x0f0f0f0f00000000) + (number & 0x0f0f0f0f) + 0x6161616161616161;
  text.add(std::string_view(reinterpret_cast<const char*>(&token), sizeof token));
}

}  // namespace

mixed_traffic::mixed_traffic(traffic_kind kind, std::string_view prefix,
                             std::string_view queue_suffix)
    : kind_(kind),
      prefix_(kind == traffic_kind::replies ? "_INBOX." : prefix),
      letters_(random_letters(1, body_offsets + payload_bytes_max)) {
  for (std::size_t i = 0; i < numbers_.size(); ++i)
    numbers_[i] = padded_text<8>(std::string(" ").append(std::to_string(i)));
  header_sizes_[1] = numbers_[headers.size()];
  for (std::uint16_t sid = 0; subscriber_entry & each : subscribers_) each.last_sid = sid++;
  add_inboxes(prefix);
  if (kind == traffic_kind::ticks) add_ticks(std::string(prefix));
  if (kind == traffic_kind::jobs)
    add_jobs(std::string(prefix), std::string("workers").append(queue_suffix));
}

void mixed_traffic::restrict_to(std::uint32_t mask) {
  for (subject_entry& entry : subjects_) {
    entry.deliveries = 0;
    for (std::uint32_t rest = entry.receivers & mask; rest != 0; rest &= rest - 1)
      entry.deliveries |= delivery_to(static_cast<std::size_t>(std::countr_zero(rest)));
  }
}

void mixed_traffic::subscribe(std::size_t subscriber, const std::string& subject_and_queue,
                              delivery_set delivery) {
  subscriber_entry& entry = subscribers_[subscriber];
  entry.lines += "SUB " + subject_and_queue + " " + std::to_string(++entry.last_sid) + "\r\n";
  entry.delivery = delivery;
}

// Each venue and each sector has a subscriber. The other eight share 30 % of the symbols.
void mixed_traffic::add_ticks(const std::string& prefix) {
  constexpr std::size_t wildcards = venue_count + sector_count;
  for (std::size_t i = 0; i < venue_count; ++i)
    subscribe(i, prefix + ".v" + std::to_string(i) + ".>", by_venue);
  for (std::size_t i = 0; i < sector_count; ++i)
    subscribe(venue_count + i, prefix + ".*.s" + std::to_string(i) + ".*", by_sector);
  for (std::size_t symbol = 0, literals = 0; symbol < symbol_count; ++symbol) {
    subject_entry& entry = subjects_.emplace_back();
    entry.suffix = padded_text<24>(suffix_of(symbol));
    entry.receivers = 1U << venue_of(symbol) | 1U << (venue_count + sector_of(symbol));
    entry.deliveries = by_venue | by_sector;
    if (symbol % 10 == 0 || symbol % 10 > 3) continue;
    const std::size_t subscriber = wildcards + literals++ % (subscribers - wildcards);
    subscribe(subscriber, prefix + suffix_of(symbol), by_literal);
    entry.receivers |= 1U << subscriber;
    entry.literal_sid = subscribers_[subscriber].last_sid;
    entry.deliveries |= by_literal;
  }
}

void mixed_traffic::add_jobs(const std::string& prefix, const std::string& queue) {
  constexpr std::size_t members = group_members;
  static_assert(members * venue_count == subscribers);
  constexpr std::uint32_t first_group = (1U << members) - 1;
  for (std::size_t i = 0; i < subscribers; ++i)
    subscribe(i, (prefix + ".v" + std::to_string(i / members) + ".> ").append(queue), by_venue);
  for (std::size_t symbol = 0; symbol < symbol_count; ++symbol)
    subjects_.push_back({padded_text<24>(suffix_of(symbol)),
                         first_group << (venue_of(symbol) * members), 0, by_venue});
}

void mixed_traffic::add_inboxes(std::string_view prefix) {
  for (std::size_t i = 0; i < subscribers; ++i) {
    const std::string name = random_letters(std::hash<std::string_view>()(prefix) + i, 22) + ".";
    inboxes_[i] = padded_text<32>(" _INBOX." + name);
    if (kind_ != traffic_kind::replies) continue;
    subscribe(i, "_INBOX." + name + "*", 1);
    subjects_.push_back({padded_text<24>(name), 1U << i, 0, 1});
  }
}

std::string mixed_traffic::churn_subject(const std::string& prefix, std::uint64_t number) {
  if (number % 8 == 7) return prefix + ".churn." + std::to_string(number) + ".*";
  return prefix + parent_of(number / 8 + number) + "NEW" + std::to_string(number);
}

mixed_traffic::description mixed_traffic::describe(std::uint64_t stamp_word) const {
  const std::uint64_t bits = random(stamp_word).next();
  // Zipf's law: each octave of ranks is equally likely, so 1 % of the symbols get 44 %.
  constexpr std::uint64_t octaves = std::bit_width(symbol_count);
  const std::uint64_t octave_begin = (std::uint64_t{1} << ((bits & 0xff) * octaves >> 8)) - 1;
  const std::size_t subject = kind_ == traffic_kind::replies
                                  ? bits % subscribers
                                  : (octave_begin + (bits >> 8 & octave_begin)) % symbol_count;
  constexpr std::size_t sizes = payload_bytes_max - payload_bytes_min + 1;
  return {stamp_word, &subjects_[subject], &letters_[(bits >> 20) % body_offsets],
          payload_bytes_min + ((bits >> 32 & 0xffff) * sizes >> 16), (bits >> 48) < 0x10000 / 5};
}

template <typename Text>
void mixed_traffic::add_subject(Text& text, const description& what) const {
  text.add(prefix_);
  text.add(what.subject->suffix);
  if (kind_ == traffic_kind::replies) add_token(text, what.stamp);
}

template <typename Text>
void mixed_traffic::add_reply_and_sizes(Text& text, const description& what) const {
  if (kind_ == traffic_kind::jobs) {
    text.add(inboxes_[stamp::publisher_of(what.stamp) % subscribers]);
    add_token(text, what.stamp);
  }
  text.add(header_sizes_[what.has_headers]);
  text.add(numbers_[what.payload_bytes + headers.size() * what.has_headers]);
  text.add("\r\n");
}

char* mixed_traffic::write_publish(char* at, const description& what) const {
  text_writer text{at};
  text.add(publish_verbs_[what.has_headers]);
  add_subject(text, what);
  add_reply_and_sizes(text, what);
  char* const payload = text.at + headers.size() * what.has_headers;
  text.add(headers);
  std::memcpy(payload, &what.stamp, sizeof what.stamp);
  std::memcpy(payload + sizeof what.stamp, what.body, payload_bytes_max);
  text.at = payload + what.payload_bytes;
  text.add("\r\n");
  return text.at;
}

std::uint16_t mixed_traffic::sid_of(const description& what, std::size_t subscriber) const {
  const subscriber_entry& entry = subscribers_[subscriber];
  return entry.delivery == by_literal ? what.subject->literal_sid : entry.last_sid;
}

bool mixed_traffic::is_delivery_line(const char* at, const description& what,
                                     std::size_t subscriber) const {
  text_comparer text{at};
  text.add(delivery_verbs_[what.has_headers]);
  add_subject(text, what);
  text.add(numbers_[sid_of(what, subscriber)]);
  add_reply_and_sizes(text, what);
  return text.difference == 0;
}

}  // namespace wirebird::load
