#pragma once

#include "protocol/plane/fields.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// How wirebird-control gets a list of subscriptions. The workers filter their subscriptions, and
/// pass the result in pieces through the section `list_pieces` (memory_layout.hh). A worker writes
/// one piece for each message `list_subscriptions`, so the list may be of any length.
namespace wirebird::protocol::plane {

/// Which subscriptions a filter accepts, in relation to its subject.
enum class subject_rule : std::uint8_t {
  any,
  receives,  ///< those that get a message with that subject
  within,    ///< those that match nothing beyond that subject
  overlaps,  ///< those that match some of the same messages
  serves,    ///< those that begin with that text, and all queue members
};

struct subscription_filter {
  static constexpr std::size_t subject_bytes_max = 16 * 1024;
  static constexpr std::size_t search_bytes_max = 64;
  static constexpr std::size_t connections_max = 4096;

  bool of_clients = false;
  bool of_links = false;  ///< routes, gateways and leaf connections
  std::optional<std::uint32_t> account_id{};
  std::vector<std::uint64_t> connections{};  ///< ascending; empty: all
  subject_rule rule = subject_rule::any;
  std::string subject{};
  std::string search{};  ///< a part of the subject or of the queue name, in any ASCII letter case

  /// Whether it keeps the limits above, and has a subject that suits its rule.
  [[nodiscard]] bool is_valid() const noexcept;
  /// Applies all members but the first two. requires: is_valid().
  [[nodiscard]] bool accepts(std::uint64_t connection, std::uint32_t account,
                             std::string_view its_subject, std::string_view queue) const;
  [[nodiscard]] bool operator==(const subscription_filter&) const = default;
};

/// The part of its accepted subscriptions that one worker passes on.
struct list_window {
  std::uint64_t skip = 0;
  std::uint64_t take = UINT64_MAX;
  std::uint64_t counts_all = 1;  ///< 0: the worker stops at the end of the window
};

/// A worker's record in the section begins with this head. The piece follows. The worker stores
/// `number` last, and then changes nothing until the next message.
struct piece_head {
  std::uint64_t number;    ///< of the message that it answers
  std::uint64_t bytes;     ///< a multiple of 8
  std::uint64_t accepted;  ///< subscriptions so far, within the window or not
  std::uint64_t steps;     ///< iterations that the worker has spent on the list so far
  std::uint64_t is_last;   ///< 0 or 1
};
inline constexpr std::size_t piece_record_bytes = 128 * 1024;

/// The pieces of one worker together are a sequence of entries. Each has this head, subject, queue
/// and sid, and zeros up to a multiple of 8 bytes. A subscription may be there twice.
struct subscription_head {
  std::uint64_t cid;
  std::uint64_t msgs;  ///< delivered
  std::uint32_t max;   ///< of msgs; 0: none
  std::uint32_t account_id;
  std::uint32_t subject_bytes;
  std::uint32_t queue_bytes;
  std::uint32_t sid_bytes;
  std::uint32_t reserved;

  [[nodiscard]] std::uint64_t text_bytes() const noexcept {
    return std::uint64_t{subject_bytes} + queue_bytes + sid_bytes;
  }
  [[nodiscard]] std::uint64_t entry_bytes() const noexcept {
    return sizeof(subscription_head) + (text_bytes() + 7) / 8 * 8;
  }
};
static_assert(sizeof(subscription_head) == 40);

/// With `windows`, each worker begins a list. Without, it writes the next piece of its last one.
struct list_subscriptions {
  static constexpr message_type type = message_type::list_subscriptions;
  static constexpr std::size_t windows_max = 256;
  std::uint64_t number = 0;
  std::string_view windows{};  ///< the bytes of an array with a list_window for each worker
  // The members of a subscription_filter.
  std::uint64_t owners = 0;  ///< 1: clients, 2: links, 3: both
  std::uint32_t account_id_plus_one = 0;
  std::string_view connections{};
  std::uint8_t rule = 0;
  std::string_view subject{};
  std::string_view search{};

  static void fields(auto& self, auto& of) {
    using limits = subscription_filter;
    of.needs(field_tag::number, self.number);
    of.may_have(field_tag::list_windows, self.windows, windows_max * sizeof(list_window));
    of.may_have(field_tag::wanted, self.owners);
    of.may_have(field_tag::account, self.account_id_plus_one);
    of.may_have(field_tag::lookup_keys, self.connections,
                limits::connections_max * sizeof(std::uint64_t));
    of.may_have(field_tag::terms, self.rule);
    of.may_have(field_tag::blob, self.subject, limits::subject_bytes_max);
    of.may_have(field_tag::search, self.search, limits::search_bytes_max);
  }

  /// lifetime: the result refers to the last two arguments.
  [[nodiscard]] static list_subscriptions first(std::uint64_t own_number,
                                                const subscription_filter&,
                                                const std::vector<list_window>&) noexcept;
  /// The result may be invalid.
  [[nodiscard]] subscription_filter filter() const;
  /// returns: nothing if the message has no window for this worker.
  [[nodiscard]] std::optional<list_window> window_of(std::size_t worker) const noexcept;
};

}  // namespace wirebird::protocol::plane
