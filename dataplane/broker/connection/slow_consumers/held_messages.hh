#pragma once

#include "dataplane/auth/flow_rules.hh"
#include "dataplane/base/check.hh"
#include "dataplane/broker/api/heap_charge.hh"
#include "dataplane/broker/connection/slow_consumers/loss_ledger.hh"
#include "dataplane/broker/memory/stored_message.hh"
#include "dataplane/broker/subjects/hash_index.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/broker/types/summaries.hh"
#include "dataplane/stream/send_queue.hh"
#include "protocol/ops.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// Whether the `subjects` of a rule name this subject. The responses to one request share their
/// inbox and are no values, so only a pattern that begins with `_INBOX.` names such a subject.
[[nodiscard]] bool is_value_subject(const auth::slow_consumer_rule&,
                                    std::string_view subject) noexcept;
/// Whether that may hold for a message that reaches a subscription to this pattern.
[[nodiscard]] bool may_match_value(const auth::slow_consumer_rule&,
                                   std::string_view subscription) noexcept;

/// One message for one subscription, as a delivery offers it.
struct offered_message {
  const protocol::message_op& line;
  std::string_view tail;                  ///< what follows the line, unless it is `shared`
  const stored_handle* shared = nullptr;  ///< a large message, of which no copy is made
  std::uint32_t shared_from = 0;          ///< where the tail begins in its text
  bool hides_line = false;   ///< the tail is a whole packet, and the line is only its key
  bool is_value = false;     ///< no request, job or stream delivery, so its replacement is no loss
  bool is_released = false;  ///< it has waited for an interval, so it replaces only values
};

/// What a policy has dropped in one step.
struct drop_outcome {
  drop_totals dropped{};
  std::uint64_t replaced = 0;  ///< those of the messages that were outdated values
};

/// Bytes that the messages of one client may take.
struct held_limits {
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
    std::uint32_t size = 0;  ///< headers and payload
    std::uint32_t hash = 0;  ///< of the key
    std::uint16_t key_size = 0;
    std::uint8_t key_begin = 0;    ///< of subject and sid in `text`; 0: it holds replies
    bool is_indexed : 1 = false;   ///< see by_key_
    bool is_deferred : 1 = false;  ///< see replace_outdated()
    bool is_value : 1 = false;     ///< this and the next one are those of offered_message
    bool is_released : 1 = false;
    std::uint32_t gap = 0;     ///< lost messages of its sid just in front of it; see loss_ledger
    std::uint32_t hidden = 0;  ///< bytes at the front of `text` that are not sent

    [[nodiscard]] bool is_reply() const noexcept { return key_begin == 0; }
    [[nodiscard]] std::string_view key() const noexcept {
      return std::string_view(text).substr(key_begin, key_size);
    }
    [[nodiscard]] std::string_view sid() const noexcept {
      return key().substr(key().find(' ') + 1);
    }
    /// Reuses the memory of `text`. requires: it is not indexed.
    void assign(const offered_message&);
    /// returns: false if the arena has no room; then nothing is written.
    [[nodiscard]] bool write_to(stream::send_queue&) const;
    /// returns: the headers of a NATS message, which lie in `text` or in `buffer`.
    [[nodiscard]] std::string_view headers(std::string& buffer) const;
    /// As write_to(), with `block` in place of the headers, of which it has `header_size` bytes.
    [[nodiscard]] bool write_to(stream::send_queue&, std::size_t header_size,
                                std::string_view block) const;
  };

  /// lifetime: `hash` outlives this.
  explicit held_messages(const subject_hash& hash) noexcept : hash_(hash) {}

  [[nodiscard]] const auth::slow_consumer_rule& rule() const noexcept { return rule_; }
  void set_rule(const auth::slow_consumer_rule&);
  /// returns: null without `report_loss`.
  [[nodiscard]] loss_ledger* losses() const noexcept { return losses_.get(); }

  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  [[nodiscard]] std::size_t bytes() const noexcept { return heap_bytes_ + shared_bytes_; }
  [[nodiscard]] std::size_t heap_bytes() const noexcept { return heap_bytes_; }
  [[nodiscard]] std::size_t shared_bytes() const noexcept { return shared_bytes_; }
  [[nodiscard]] std::size_t reply_bytes() const noexcept { return reply_bytes_; }
  /// A single entry always stays, however large it is.
  [[nodiscard]] bool exceeds(const held_limits&) const noexcept;

  /// Adds the message at the back. With `keep_last`, it takes the place of an earlier one with its
  /// subject and sid instead, so that a busy subject cannot fall behind the others for ever.
  /// `replaces` can turn that off. returns: what this has dropped: that one, or with `drop_newest`
  /// the message itself.
  [[nodiscard]] drop_outcome add(const offered_message&, const held_limits&, bool replaces);
  /// Makes the replacements that add() has left out. This visits only the *deferred* entries: the
  /// first one that has left out a replacement, and all behind that one. requires: `keep_last`.
  [[nodiscard]] drop_outcome replace_outdated();
  /// requires: an `interval`.
  [[nodiscard]] bool has_message(std::string_view subject, std::string_view sid) const noexcept;
  void add_reply(std::string_view);
  /// requires: not empty(); so for the next one.
  [[nodiscard]] const entry& front() const noexcept {
    WIREBIRD_ASSERT(!entries_.empty());
    return entries_.front();
  }
  /// `is_lost`: the message has not been written.
  void pop_front(bool is_lost = false);
  /// Its heap memory counts against this account, in steps that spare the shared counter.
  void charge_to(const std::shared_ptr<accounts::account_record>&) noexcept;

 private:
  friend class invariant_checks;

  [[nodiscard]] std::uint32_t hash_of(std::string_view subject,
                                      std::string_view sid) const noexcept;
  /// Sets the hash of the entry. returns: the last one with the same key, or null.
  [[nodiscard]] entry* find_same_key(entry&) const noexcept;
  /// `earlier`: the result of find_same_key().
  void index(entry&, entry* earlier);
  void unindex(entry&) noexcept;
  [[nodiscard]] bool has_deferred() const noexcept {
    return !entries_.empty() && entries_.back().is_deferred;
  }
  /// Clears `is_value` if the rule has `subjects` that do not name the entry.
  void classify(entry&) const noexcept;
  /// The entry of `keep_last` joins the backlog or replaces another one.
  void append_or_replace(entry&&, bool replaces, drop_outcome&);
  void move_front_gap_to_ledger();
  void add_to_sums(const entry&) noexcept;
  void subtract_from_sums(const entry&) noexcept;

  const subject_hash& hash_;
  auth::slow_consumer_rule rule_;
  std::deque<entry> entries_;
  hash_index<entry> by_key_;  ///< of each key, the last deferred entry and the last other one
  std::string
      reusable_text_;  ///< of the last entry that went, so that steady drops allocate no text
  std::size_t heap_bytes_ = 0;
  std::size_t shared_bytes_ = 0;
  std::size_t reply_bytes_ = 0;
  heap_charge charge_;
  std::unique_ptr<loss_ledger> losses_;
};

}  // namespace wirebird::broker
