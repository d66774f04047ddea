#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/buffer.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/memory/arrival_speed.hh"
#include "dataplane/stream/send_queue.hh"
#include "protocol/batch_item.hh"
#include "protocol/ops.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

struct account_state;
struct claim_tag;
struct give_back_message;
class stored_message_pool;

/// The text of published messages in arena blocks: of a message that arrives in pieces, of a
/// payload that several subscribers share, or of messages whose fan-out continues in the next
/// iteration. A pool keeps it for reuse. One worker.
class stored_message : public list_hook<claim_tag> {
 public:
  // A copy. returns: false when the arena is dry; then nothing is stored.
  /// requires: a text of arena::block_bytes_max at most.
  [[nodiscard]] bool copy(std::string_view text, arena&);
  /// Of the pieces of another one.
  [[nodiscard]] bool copy(std::span<const slice> pieces, arena&);

  // One message, piece by piece.
  /// Takes over the texts; no payload yet.
  void begin(const protocol::publish_op&);
  /// Nothing more can be stored without another block.
  [[nodiscard]] bool needs_block() const noexcept {
    return pieces_.empty() || (room_ == 0 && missing_ > 0);
  }
  /// One more block, the first one with the control line in front: for `payload` bytes at least, as
  /// far as a block goes. returns: false when the arena is dry.
  [[nodiscard]] bool grow(arena&, std::uint32_t payload);
  /// Payload bytes that can be stored without further memory.
  [[nodiscard]] std::uint32_t room() const noexcept { return room_; }
  [[nodiscard]] bool has_block() const noexcept { return !pieces_.empty(); }
  /// Payload bytes that are still to come.
  [[nodiscard]] std::uint32_t missing() const noexcept { return missing_; }
  /// requires: bytes.size() <= room().
  void append(std::string_view bytes) noexcept;
  /// Headers and payload. requires: begin().
  [[nodiscard]] std::uint32_t total_size() const noexcept { return item_.total_size; }
  /// requires: begin().
  [[nodiscard]] std::string_view subject() const noexcept { return item_.subject; }
  /// returns: the first piece of the payload, or `otherwise` if none is stored yet.
  [[nodiscard]] std::string_view payload_front(std::string_view otherwise) const noexcept;
  /// The text may lie in several pieces.
  [[nodiscard]] bool is_large() const noexcept { return item_.is_large(); }
  /// Bytes of the payload that stay where they are. requires: is_large(), a block before them, and
  /// that more payload follows.
  void refer(slice payload);
  /// Writes the last CR LF. requires: missing() is 0, and no needs_block().
  void finish() noexcept;

  /// Memory that it holds, in bytes; and the block that it got last. requires: a block, for the
  /// latter.
  [[nodiscard]] std::size_t block_bytes() const noexcept;
  [[nodiscard]] std::size_t last_block_bytes() const noexcept { return pieces_.back().footprint(); }

  /// requires: begin() and finish().
  [[nodiscard]] protocol::batch_item item() const noexcept;
  /// The start of the first piece.
  [[nodiscard]] const char* text() const noexcept {
    return as_text(pieces_.front().bytes()).data();
  }
  /// The whole text. Only that of a single large message has several pieces.
  [[nodiscard]] std::span<const slice> pieces() const noexcept { return pieces_; }

  /// Appends the text from `from` on to the output, as references. requires: a single message.
  void refer_to(stream::send_queue& out, std::uint32_t from) const;

  /// Gives the blocks back.
  void clear() noexcept { pieces_.clear(); }

  // For partial_input and input_waits, while the message arrives.
  struct memory_claim {
    account_state* payer = nullptr;
    instant set_at{};
    std::uint32_t bytes = 0;  ///< missing() at that time
  };
  memory_claim claim;
  arrival_speed speed;
  std::uint32_t noted_missing = 0;  ///< missing() when its progress was last noted

 private:
  protocol::batch_item item_;  ///< points into `line_`
  std::vector<slice> pieces_;
  std::string line_;  ///< the control line until there is a block
  std::uint32_t missing_ = 0;
  std::uint32_t room_ = 0;

  friend class stored_message_pool;
  friend struct give_back_message;
  friend std::unique_ptr<stored_message, give_back_message> share(
      const std::unique_ptr<stored_message, give_back_message>&) noexcept;
  std::uint32_t more_holders_ = 0;  ///< besides the one that gives it back last
};

class memory_budget;

/// Returns a stored message to its pool.
struct give_back_message {
  stored_message_pool* pool = nullptr;
  void operator()(stored_message*) const noexcept;
};
using stored_handle = std::unique_ptr<stored_message, give_back_message>;
/// returns: another handle of the same message; it goes back to its pool with the last one.
[[nodiscard]] stored_handle share(const stored_handle&) noexcept;

class stored_message_pool {
 public:
  stored_message_pool(arena& memory, const memory_budget& budget) noexcept
      : memory_(memory), budget_(budget) {}
  [[nodiscard]] arena& memory() const noexcept { return memory_; }
  [[nodiscard]] stored_handle take();
  /// returns: null if the memory for output has no room.
  [[nodiscard]] stored_handle copy_of(std::string_view bodies);
  /// The same without a copy. The result holds the whole block in which the text was received, so
  /// it is for a lane, which passes it on at once, and never for a subscriber's backlog.
  /// returns: null if memory is not plentiful, or the text lies outside the arena, as in a frame.
  [[nodiscard]] stored_handle reference_to(std::string_view bodies);

 private:
  friend struct give_back_message;
  static constexpr std::size_t idle_max = 64;

  arena& memory_;
  const memory_budget& budget_;
  std::vector<std::unique_ptr<stored_message>> idle_;
};

}  // namespace wirebird::broker
