// Traffic as applications make it: subject, size and headers change with every message. A message
// is a function of its stamp, so a subscriber can check every byte without a copy of it.
#pragma once

#include "perf/load/mixed/padded_text.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

enum class traffic_kind : std::uint8_t {
  ticks,    ///< 5,000 subjects, a few of them hot; wildcards and literals; 2.3 deliveries a message
  jobs,     ///< the same subjects, eight queue groups of four, and a new reply subject each time
  replies,  ///< a new subject below one of 32 inboxes each time
};

class mixed_traffic {
 public:
  static constexpr std::size_t subscribers = 32;
  /// So many consecutive subscribers of `jobs` form a queue group.
  static constexpr std::size_t group_members = 4;
  static constexpr std::size_t prefix_bytes_max = 31;
  /// What a publisher writes at a time.
  static constexpr std::size_t write_bytes = 32'000;
  /// Exceeds every message with the padding that is written behind it.
  static constexpr std::size_t frame_bytes_max = 512;
  static constexpr std::string_view headers = "NATS/1.0\r\nTrace-Id: 4bf92f3577b34da6\r\n\r\n";

  /// A message has up to three deliveries. A set of them has one bit for each.
  using delivery_set = std::uint8_t;

  struct alignas(32) subject_entry {
    padded_text<24> suffix;
    std::uint32_t receivers = 0;  ///< one bit for each subscriber that may get it
    std::uint16_t literal_sid = 0;
    delivery_set deliveries = 0;
  };
  struct description {
    std::uint64_t stamp;  ///< the first eight bytes of the payload
    const subject_entry* subject;
    const char* body;  ///< the rest of the payload
    std::size_t payload_bytes;
    bool has_headers;
  };

  /// `prefix`: the first token of the subjects. Runs with different prefixes share no subject.
  /// `queue_suffix` ends the name of each queue group.
  mixed_traffic(traffic_kind, std::string_view prefix, std::string_view queue_suffix = {});

  /// Leaves only the deliveries to these subscribers in each subject's set. `mask` has a bit for
  /// each subscriber, and includes all members of a queue group or none.
  void restrict_to(std::uint32_t mask);

  /// returns: the SUB lines of a subscriber.
  [[nodiscard]] const std::string& subscriptions(std::size_t subscriber) const {
    return subscribers_[subscriber].lines;
  }
  /// returns: which of a message's deliveries this subscriber gets.
  [[nodiscard]] delivery_set delivery_to(std::size_t subscriber) const {
    return subscribers_[subscriber].delivery;
  }
  /// returns: a subject for a short-lived subscription that gets no messages. Most are siblings of
  /// the ticks, and every eighth has a wildcard.
  [[nodiscard]] static std::string churn_subject(const std::string& prefix, std::uint64_t number);

  [[nodiscard]] description describe(std::uint64_t stamp_word) const;
  /// Writes the PUB or HPUB. returns: its end. requires: room for frame_bytes_max.
  [[nodiscard]] char* write_publish(char* at, const description&) const;
  /// requires: the subscriber gets this message.
  [[nodiscard]] std::uint16_t sid_of(const description&, std::size_t subscriber) const;
  /// returns: whether `at` begins with the control line that the subscriber must get.
  /// requires: frame_bytes_max may be read.
  [[nodiscard]] bool is_delivery_line(const char* at, const description&,
                                      std::size_t subscriber) const;

 private:
  struct subscriber_entry {
    std::string lines;
    std::uint16_t last_sid = 0;
    delivery_set delivery = 1;
  };

  void subscribe(std::size_t subscriber, const std::string& subject_and_queue, delivery_set);
  void add_ticks(const std::string& prefix);
  void add_jobs(const std::string& prefix, const std::string& queue);
  void add_inboxes(std::string_view prefix);
  template <typename Text>
  void add_subject(Text&, const description&) const;
  template <typename Text>
  void add_reply_and_sizes(Text&, const description&) const;

  // Headers come at random, so an index instead of a branch selects one text of each pair.
  using text_pair = std::array<padded_text<8>, 2>;
  text_pair publish_verbs_{padded_text<8>("PUB "), padded_text<8>("HPUB ")};
  text_pair delivery_verbs_{padded_text<8>("MSG "), padded_text<8>("HMSG ")};
  text_pair header_sizes_;
  traffic_kind kind_;
  padded_text<prefix_bytes_max + 1> prefix_;
  std::vector<subject_entry> subjects_;
  std::array<subscriber_entry, subscribers> subscribers_;
  std::array<padded_text<32>, subscribers> inboxes_;  ///< each behind a blank
  std::array<padded_text<8>, 512> numbers_;           ///< each behind a blank
  std::string letters_;                               ///< payloads are pieces of this
};

}  // namespace wirebird::load
