#pragma once

#include "dataplane/base/buffer.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

/// What workers tell each other, as it stands in a lane. Views of what was read point into the
/// record.
namespace wirebird::crossing {

enum class record_kind : std::uint8_t {
  interest,       ///< the sender's clients want, or no longer want, a subject
  message,        ///< messages for clients of the receiver
  no_responders,  ///< a request found no responder at one of its targets
  backpressure,   ///< a subscriber lags: one of its publishers is to wait
  resume,         ///< it lags no more: its publishers read again
  pace,           ///< how a subscriber keeps up with a publisher
  link_interest,  ///< a leaf node or gateway of the sender wants, or no longer wants, a subject
  leaf_joined,    ///< a leaf node has logged in at the sender
  detached,       ///< the address of a record of another kind
};

/// A record in the sender's memory, which stays unchanged until this one is acknowledged.
struct detached {
  byte_view record;
};

/// Interest in one subject, plainly or in one queue group, of all clients of one worker or of all
/// peers of its routes.
struct interest {
  std::string_view subject;
  std::string_view queue;      ///< empty: plain subscriptions
  std::uint32_t members = 0;   ///< subscriptions it stands for now; 0: none any more
  bool filtered = false;       ///< all of the plain ones, or any of a group, may refuse a message
  bool is_of_cluster = false;  ///< of peers of routes
};

/// Interest of one holder on a link of the sender. Without a subject, only its rank has changed.
struct link_interest {
  std::uint64_t peer = 0;  ///< number of the holder
  std::uint64_t link = 0;  ///< connection id
  std::uint8_t of = 0;     ///< its class: opaque here
  bool is_import = false;
  std::uint32_t rank = 0;
  std::uint32_t members = 0;
  std::string_view origin;
  std::string_view subject;
  std::string_view queue;
};

struct leaf_joined {
  std::uint64_t link = 0;  ///< connection id
  std::string_view identity;
};

/// Queue names one after another, each behind its length.
void append_name(std::string& names, std::string_view name);
/// requires: names that append_name() made, not empty. Takes the first one off.
[[nodiscard]] std::string_view take_name(std::string_view& names) noexcept;

/// Published messages to one subject on their way to another worker.
struct message {
  /// Where the parts of each message lie in the text, as the broker writes it down: opaque here.
  /// Less than 64 KiB, and aligned to 4 bytes where it is read.
  byte_view layout;
  std::string_view text;  ///< of all of them, unless it is referred to:
  /// Memory of the sender that stays as it is until the record is popped.
  std::span<const slice> pieces{};
  bool to_plain = false;       ///< for the receiver's plain subscriptions
  bool is_watched = false;     ///< its publisher wants to know how subscribers keep up
  bool does_not_wait = false;  ///< nor will its publisher wait for them
  bool is_imported = false;    ///< it came through a service import
  std::uint8_t origin_worker = 0;
  std::uint32_t account = 0;   ///< its id
  std::uint64_t tried = 0;     ///< workers that had no member of the group left, a bit each
  std::uint64_t origin = 0;    ///< client id of the publisher, on its worker
  std::uint64_t question = 0;  ///< number for `no_responders` if there is none; 0: no report
  instant received{};          ///< whole, by its publisher's worker
  std::string_view groups;     ///< names of the groups of which the receiver serves one member
  bool to_cluster = false;     ///< for links of the receiver whose peers have plain subscriptions
  void* trace = nullptr;       ///< what the workers share of a traced message: opaque here
  std::string_view cluster_groups;  ///< names of the groups that one of its links gets it for
  std::string_view source{};        ///< the link that it came from, opaque here; empty: a client
};

struct no_responders {
  std::uint64_t origin = 0;    ///< client id at the receiver
  std::uint64_t question = 0;  ///< of the message
  std::string_view reply;      ///< of the message
  std::string_view subject;    ///< of the message
};

/// A subscriber at the sender lags behind what this publisher sends. Rates in bytes a second.
struct backpressure {
  std::uint64_t publisher = 0;  ///< client id at the receiver
  std::uint64_t subscriber = 0;
  std::uint64_t rate = 0;         ///< what it takes; 0: too early to say
  std::uint64_t offered = 0;      ///< what publishers sent before any of them waited
  std::uint64_t nanoseconds = 0;  ///< the longest wait
};

struct resume {
  std::uint64_t subscriber = 0;
};

/// A subscriber at the sender has got a message of this publisher.
struct pace {
  std::uint64_t publisher = 0;  ///< client id at the receiver
  std::uint64_t subscriber = 0;
  std::uint64_t rate = 0;  ///< what it can take, as it keeps up; 0: it does not
};

[[nodiscard]] std::size_t size_of(const interest&) noexcept;
[[nodiscard]] std::size_t size_of(const link_interest&) noexcept;
[[nodiscard]] std::size_t size_of(const leaf_joined&) noexcept;
[[nodiscard]] std::size_t size_of(const message&) noexcept;
[[nodiscard]] std::size_t size_of(const no_responders&) noexcept;
[[nodiscard]] std::size_t size_of(const backpressure&) noexcept;
[[nodiscard]] std::size_t size_of(const resume&) noexcept;
[[nodiscard]] std::size_t size_of(const pace&) noexcept;
[[nodiscard]] std::size_t size_of(const detached&) noexcept;
/// requires: into.size() is size_of().
void write(mutable_bytes into, const interest&) noexcept;
void write(mutable_bytes into, const link_interest&) noexcept;
void write(mutable_bytes into, const leaf_joined&) noexcept;
void write(mutable_bytes into, const message&) noexcept;
void write(mutable_bytes into, const no_responders&) noexcept;
void write(mutable_bytes into, const backpressure&) noexcept;
void write(mutable_bytes into, const resume&) noexcept;
void write(mutable_bytes into, const pace&) noexcept;
void write(mutable_bytes into, const detached&) noexcept;

/// requires: a record that write() made; for the others below, of this kind.
[[nodiscard]] record_kind kind_of(byte_view record) noexcept;
[[nodiscard]] interest read_interest(byte_view record) noexcept;
[[nodiscard]] link_interest read_link_interest(byte_view record) noexcept;
[[nodiscard]] leaf_joined read_leaf_joined(byte_view record) noexcept;
[[nodiscard]] message read_message(byte_view record) noexcept;
[[nodiscard]] no_responders read_no_responders(byte_view record) noexcept;
[[nodiscard]] backpressure read_backpressure(byte_view record) noexcept;
[[nodiscard]] resume read_resume(byte_view record) noexcept;
[[nodiscard]] pace read_pace(byte_view record) noexcept;
[[nodiscard]] detached read_detached(byte_view record) noexcept;

}  // namespace wirebird::crossing
