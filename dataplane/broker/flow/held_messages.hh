#pragma once

#include "dataplane/auth/flow_rules.hh"
#include "dataplane/base/check.hh"
#include "dataplane/broker/api/heap_charge.hh"
#include "dataplane/broker/flow/memory/stored_message.hh"
#include "dataplane/broker/subjects/hash_index.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/broker/summaries.hh"
#include "dataplane/stream/send_queue.hh"
#include "protocol/ops.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// One message for one subscription, as a delivery offers it.
struct offered_message {
  const protocol::message_op& line;
  std::string_view tail;                  ///< what follows the line, unless it is `shared`
  const stored_handle* shared = nullptr;  ///< a large message, of which no copy is made
  std::uint32_t shared_from = 0;          ///< where the tail begins in its text
  bool hides_line = false;  ///< the tail is a whole packet, and the line is only its key
};

/// Bytes that the messages of one client may take.
struct hold_limits {
  std::size_t bytes = 0;         ///< in all
  std::size_t heap_bytes = 0;    ///< copies and entries
  std::size_t shared_bytes = 0;  ///< arena blocks of large messages
};

/// The messages that wait for a client with a slow-consumer policy and have not begun to leave, so
/// that the policy can still drop them whole. The server's replies wait among them, because a PONG
/// must not overtake the messages in front of it; those are never dropped. Lives in its subscriber.
class held_messages {
 public:
  /// One message, or a series of replies.
  struct entry {
    std::string text;
    stored_handle shared;  ///< its text follows `text`, from `shared_from` on
    std::uint32_t shared_from = 0;
    std::uint32_t size = 0;       ///< headers and payload
    std::uint32_t hash = 0;       ///< of the key
    std::uint16_t key_begin = 0;  ///< of subject and sid in `text`; 0: it holds replies
    std::uint16_t key_size = 0;   ///< 0: it is not in the index
    std::uint32_t hidden = 0;     ///< bytes at the front of `text` that are not sent

    [[nodiscard]] bool is_reply() const noexcept { return key_begin == 0; }
    [[nodiscard]] std::string_view key() const noexcept {
      return std::string_view(text).substr(key_begin, key_size);
    }
    /// returns: false if the arena has no room; then nothing is written.
    [[nodiscard]] bool write_to(stream::send_queue&) const;
  };

  /// lifetime: `hash` outlives this.
  explicit held_messages(const subject_hash& hash) noexcept : hash_(hash) {}

  [[nodiscard]] const auth::slow_consumer_rule& rule() const noexcept { return rule_; }
  void set_rule(const auth::slow_consumer_rule&) noexcept;

  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  [[nodiscard]] std::size_t bytes() const noexcept { return heap_bytes_ + shared_bytes_; }
  [[nodiscard]] std::size_t heap_bytes() const noexcept { return heap_bytes_; }
  [[nodiscard]] std::size_t shared_bytes() const noexcept { return shared_bytes_; }
  [[nodiscard]] std::size_t reply_bytes() const noexcept { return reply_bytes_; }
  /// A single entry always stays, however large it is.
  [[nodiscard]] bool exceeds(const hold_limits&) const noexcept;

  /// Adds the message at the back. With `keep_last`, it takes the place of an earlier one with its
  /// subject and sid instead, so that a busy subject cannot fall behind the others for ever.
  /// returns: what this has dropped: that one, or with `drop_newest` the message itself.
  [[nodiscard]] drop_totals add(const offered_message&, const hold_limits&);
  void add_reply(std::string_view);
  /// requires: not empty(); so for the next one.
  [[nodiscard]] const entry& front() const noexcept {
    WIREBIRD_ASSERT(!entries_.empty());
    return entries_.front();
  }
  void pop_front() noexcept;
  /// Its heap memory counts against this account, in steps that spare the shared counter.
  void charge_to(const std::shared_ptr<accounts::account_record>&) noexcept;

 private:
  void count_in(const entry&) noexcept;
  void count_out(const entry&) noexcept;

  const subject_hash& hash_;
  auth::slow_consumer_rule rule_;
  std::deque<entry> entries_;
  hash_index<entry> by_key_;
  std::string spare_;  ///< of the last entry that went, so that steady drops allocate no text
  std::size_t heap_bytes_ = 0;
  std::size_t shared_bytes_ = 0;
  std::size_t reply_bytes_ = 0;
  heap_charge charge_;
};

}  // namespace wirebird::broker
