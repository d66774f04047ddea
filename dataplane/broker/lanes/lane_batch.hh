#pragma once

#include "dataplane/base/buffer.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/crossing/records.hh"

#include <cstdint>

namespace wirebird::broker {

struct trace_record;

/// A record of kind `message` holds messages of one publisher for one other worker:
///
///     lane_batch, link_source::text, entry...
///
/// Each entry begins with its kind, and is not aligned. A message that is large, traced or
/// redirected has a record of its own.
struct lane_batch {
  crossing::record_kind kind = crossing::record_kind::message;
  std::uint8_t origin_worker = 0;
  std::uint8_t pace_flags = 0;  ///< this member and the next three: see publisher_ref
  bool does_not_wait = false;
  bool is_imported = false;
  bool is_busy = false;
  std::uint16_t source_bytes = 0;
  std::uint32_t bytes = 0;  ///< of the record; a detached record may lie in a larger block
  account_id account = accounts::global_id;
  std::uint64_t origin = 0;   ///< connection id of the publisher
  std::uint64_t at_peer = 0;  ///< see publisher_ref
  instant received{};
  std::uint64_t tried = 0;  ///< workers that had no member of the group left, a bit each
  trace_record* trace = nullptr;
  /// The text of a large message stays in the sender's memory until the record is acknowledged.
  const slice* pieces = nullptr;
  std::uint32_t piece_count = 0;
  std::uint32_t body_offset = 0;  ///< in the first piece
};

enum class lane_entry : std::uint8_t { message, text, item };

/// A single small message for clients of the receiver. It is followed by the subject, the reply,
/// the name of the group and the body.
struct [[gnu::packed, gnu::may_alias]] lane_message {
  lane_entry kind;
  bool asks;  ///< the receiver is the only target of a request whose publisher wants a 503
  std::uint16_t subject_bytes;
  std::uint16_t reply_bytes;
  std::uint16_t group_bytes;  ///< 0: the message is for plain subscriptions
  std::uint64_t hash;
  std::uint32_t body_bytes;
  std::uint32_t header_size;
  std::uint32_t total_size;
};

/// Followed by the finished bytes of consecutive messages for one link of the receiver.
struct [[gnu::packed, gnu::may_alias]] lane_link_text {
  lane_entry kind;
  bool asks;         ///< as above, for each of the messages
  bool has_headers;  ///< any of the messages has
  bool has_request;  ///< likewise; see is_reply_of_client()
  bool is_leaf;      ///< the lines name no account
  std::uint32_t bytes;
  std::uint64_t peer;
  std::uint64_t tally;  ///< see outlet::tally_of()
};

/// Any protocol::batch_item for any destinations. It is followed by the subject, the reply, the
/// bodies unless the message is large, and each lane_destination with the name of its group.
struct lane_item {
  lane_entry kind;
  bool is_for_plain;  ///< the plain subscriptions of the receiver's clients get the item
  std::uint32_t destinations;
  std::uint64_t question;  ///< see pending_requests; 0: the publisher wants no 503
  std::uint64_t hash;
  std::uint32_t body_bytes;
  std::uint32_t header_size;
  std::uint32_t total_size;
  std::uint32_t count;
  std::uint32_t stride;
  std::uint16_t subject_bytes;
  std::uint16_t reply_bytes;
};

/// See `destination`.
struct [[gnu::packed]] lane_destination {
  std::uint64_t peer;
  std::uint32_t group_bytes;
  std::uint8_t passes;
  bool is_refused;
  std::uint8_t step;
};

}  // namespace wirebird::broker
