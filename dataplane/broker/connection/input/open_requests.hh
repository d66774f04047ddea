#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/connection/back_pressure/wait_ids.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace wirebird::broker {

class publisher;

/// Finds out whether a service that waits for one slow caller keeps other callers waiting. The
/// answers to those lie in input that the server does not read, so only their requests show them.
///
/// For example, caller A asks a service for a large report and reads it slowly, so the server stops
/// reading from the service. Caller B then sends a small request, whose answer lies unread behind
/// the report. When B's request has stayed open for request_wait_max of that pause, flags() reports
/// a waiting caller. The service then resumes, and its next message shows the flags to A's
/// connection, whose settings decide whether the service has to wait for A again.
///
/// The last request of each of the latest few callers is remembered, until the service publishes to
/// its reply subject. A sample is enough, because the latest requests are the ones that a pause
/// holds up. While the service waits, a timer measures for how long they stay open.
///
/// The subscriber that lags may be behind any number of links, under a name that no request has. A
/// caller therefore counts as the slow one if it is that subscriber's connection, if it gets a
/// stream of answers, or if its own request is overdue while the service publishes answers. A
/// client creates this object with its first request. One worker.
class open_requests final : private timer {
 public:
  struct caller {
    std::uint64_t connection = 0;  ///< that has brought the request to this server
    std::uint64_t member = 0;      ///< tells the callers behind a link apart
    [[nodiscard]] bool operator==(const caller&) const = default;
  };

  explicit open_requests(publisher& service) noexcept : service_(service) {}

  /// returns: a caller::member for a request from a link that does not name its callers.
  [[nodiscard]] static std::uint64_t member_by_inbox(std::string_view reply) noexcept;

  /// The service has got a request.
  void on_request(caller from, std::string_view reply, instant now) noexcept {
    const std::uint32_t tag = tag_of(reply);
    const char initial = reply.front();
    const std::size_t place =
        requests_[newest_].from == from ? newest_ : (newest_ + 1U) % recent_count;
    newest_ = static_cast<std::uint8_t>(place);
    tags_[place] = tag;
    request& latest = requests_[place];  // only a timed request has waited
    latest.from = from;
    latest.at = now;
    latest.initial = initial;
    latest.is_open = true;
    // A caller may use one reply subject for all its requests.
    if (tag == latest_.tag) latest_.tag = 0;
  }
  /// The service has published so many messages. requires: a subject that is not empty.
  void on_published(std::string_view subject, std::uint32_t count) noexcept {
    const std::uint32_t tag = tag_of(subject);
    // Both ways end in their only call, so that the usual message needs no stack frame.
    if (sampled_[tag % sampled_count] != 0) [[unlikely]]
      return on_possible_sample(subject, tag, count);
    note_message(subject.front(), tag, count);
  }
  /// The response_sampler times a request with this reply subject. returns: its tag.
  [[nodiscard]] std::uint32_t add_sample(std::string_view reply) noexcept;
  void remove_sample(std::uint32_t tag) noexcept;
  /// The service has begun to wait for a subscriber.
  void on_wait(instant now) noexcept;
  /// The service is closed.
  void stop() noexcept { disarm(); }

  /// returns: the flags of FLOW FROM that say which other callers have waited too long, or 0.
  [[nodiscard]] std::uint8_t flags() const noexcept { return flags_; }

 private:
  static constexpr std::size_t recent_count = 4;
  static constexpr std::size_t timed_count = 4;
  static constexpr std::size_t sampled_count = 128;

  struct request {
    caller from;
    instant at{};
    duration waited{};  ///< behind pauses of the service
    char initial = 0;   ///< of the reply subject
    bool is_open = false;
  };
  /// The last message of the service.
  struct message {
    caller to;  ///< valid if `is_answer`
    std::uint32_t tag = 0;
    char initial = 0;
    bool is_answer = false;
    bool is_repeated = false;  ///< the message before it had the same subject
  };

  /// A hash of the middle and the end of a subject, where inboxes differ.
  [[nodiscard]] static std::uint32_t tag_of(std::string_view subject) noexcept {
    std::uint64_t middle = 0;
    std::uint64_t end = 0;
    if (subject.size() >= sizeof end) [[likely]] {
      const std::size_t last = subject.size() - sizeof end;
      std::memcpy(&middle, subject.data() + last / 2, sizeof middle);
      std::memcpy(&end, subject.data() + last, sizeof end);
    } else {
      for (const char each : subject) end = end << 8U | static_cast<std::uint8_t>(each);
    }
    return static_cast<std::uint32_t>(mixed_id(mixed_id(middle) + end) >> 32U);
  }
  void note_message(char initial, std::uint32_t tag, std::uint32_t count) noexcept {
    latest_.is_repeated = count > 1 || tag == latest_.tag;
    if (tag == latest_.tag) return;
    latest_.tag = tag;
    latest_.initial = initial;
    latest_.is_answer = false;
    std::uint32_t matches = 0;
    for (const std::uint32_t each : tags_) matches += each == tag ? 1U : 0U;
    if (matches != 0) on_answer();
  }
  void on_possible_sample(std::string_view subject, std::uint32_t tag,
                          std::uint32_t count) noexcept;
  /// returns: the two counters of the tag in `sampled_`.
  [[nodiscard]] std::array<std::uint8_t*, 2> counters_of(std::uint32_t tag) noexcept {
    return {&sampled_[tag % sampled_count], &sampled_[tag / sampled_count % sampled_count]};
  }
  void on_answer() noexcept;
  void on_timer(instant now) override;
  /// Copies the open requests of further callers to the timed ones.
  void time_recent_requests(instant now) noexcept;
  [[nodiscard]] std::uint8_t find_waiting_callers() const noexcept;

  publisher& service_;
  /// The recent requests form a ring at the front of both arrays. The timed ones follow.
  std::array<std::uint32_t, recent_count + timed_count> tags_{};
  std::array<request, recent_count + timed_count> requests_{};
  message latest_;
  std::uint64_t awaited_ = 0;  ///< the last subscriber that the service was seen to wait for
  instant waited_at_{};        ///< when that was
  instant sampled_at_{};
  std::uint8_t newest_ = 0;  ///< the position in the ring
  std::uint8_t flags_ = 0;
  /// A counting Bloom filter of the tags of samples, with two counters for each. A counter that has
  /// reached its maximum stays there.
  std::array<std::uint8_t, sampled_count> sampled_{};
};

}  // namespace wirebird::broker
