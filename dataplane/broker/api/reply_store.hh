#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace wirebird::accounts {
struct account_record;
}

namespace wirebird::broker {

struct counters;
struct reply_holding;

/// Each kind is one subclass of reply_entry.
enum class reply_kind : std::uint8_t {
  permit,           ///< replies/reply_permits.hh
  mapping,          ///< bridge/reply_mappings.hh
  gateway_prefix,   ///< replies/routed_replies.hh
  refusals,         ///< replies/pending_requests.hh
  mqtt_request,     ///< mqtt/request_inbox.hh
  engine_interest,  ///< engine/provisional_interest.hh
};

/// The connection, or other part of the server, that entries are kept for.
struct reply_holder {
  accounts::account_record* account;  ///< pays for them; null if the worker does not know it yet
  reply_kind kind;
  std::uint64_t number;  ///< distinguishes the holders of one kind
  [[nodiscard]] bool operator==(const reply_holder&) const = default;
};

struct reply_use_tag;
struct reply_expiry_tag;

/// Something that the server remembers for a reply. Its functions must not add or erase entries.
struct reply_entry : list_hook<reply_use_tag>, list_hook<reply_expiry_tag> {
  virtual ~reply_entry() = default;
  /// It is about to be erased for lack of memory, which this has to count.
  virtual void on_dropped(counters&) = 0;
  /// Its lifetime has passed. It is erased unless this renews it.
  virtual void on_expired(instant) {}

  // Only the store writes these.
  instant expiry = never;  ///< the store erases it soon after this time
  reply_holding* holding = nullptr;
  std::uint64_t key = 0;
  std::uint32_t bytes = 0;
  reply_kind kind{};
};

/// Owns all that one worker remembers for replies. The entries of an account take at most a quarter
/// of its heap budget, and yield to every other use of the heap. Beyond that, the account's largest
/// holder loses its least recently used entries.
class reply_store {
 public:
  virtual ~reply_store() = default;

  /// returns: a key that peers can neither predict nor make collide.
  [[nodiscard]] virtual std::uint64_t key_of(std::uint64_t number,
                                             std::string_view) const noexcept = 0;
  /// returns: a reply_holder::number that no other call returns.
  [[nodiscard]] virtual std::uint64_t new_holder_number() noexcept = 0;

  /// Adds an entry that does not expire until renew(). `bytes`: its size, with what it owns.
  /// This may drop any other entry, of any kind.
  virtual void add(const reply_holder&, std::uint64_t key, std::unique_ptr<reply_entry>,
                   std::size_t bytes) = 0;
  /// returns: null if there is none.
  [[nodiscard]] virtual reply_entry* find(reply_kind, std::uint64_t key) const noexcept = 0;
  /// Makes it the most recently used entry of its holder.
  virtual void touch(reply_entry&) noexcept = 0;
  /// The same, and starts a new lifetime. A negative one never ends.
  virtual void renew(reply_entry&, duration lifetime, instant now) = 0;
  virtual void erase(reply_entry&) = 0;
  /// Erases the holder's least recently used entries beyond so many bytes.
  virtual void shrink(const reply_holder&, std::size_t bytes) = 0;
  /// Erases the holder's entries in later steps. Only their destructors are called.
  /// requires: neither the holder nor its keys are used again.
  virtual void release(const reply_holder&) = 0;
  /// Erases all entries now, and stops all timers.
  virtual void clear() = 0;
};

}  // namespace wirebird::broker
