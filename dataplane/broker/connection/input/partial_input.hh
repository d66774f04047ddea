#pragma once

#include "dataplane/base/buffer.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/memory/stored_message.hh"
#include "protocol/ops.hh"

#include <cstdint>
#include <span>
#include <string_view>

namespace wirebird::broker {

class publisher;
struct account_state;

/// Memory for what one connection has received in part: a control line, or a message whose payload
/// arrives in pieces. All of it is charged to the worker's memory_budget. Lives in its connection.
class partial_input {
 public:
  /// What becomes of the next payload bytes.
  enum class room : std::uint8_t {
    none,      ///< there is no memory now
    copied,    ///< append() them
    referred,  ///< they stay where the transport has put them, and are part of the message
  };

  /// returns: a buffer for a control line of so many bytes; empty when there is no memory.
  [[nodiscard]] std::span<char> lend_line(publisher& owner, std::uint32_t bytes, instant now);
  [[nodiscard]] bool has_line() const noexcept { return line_.owner() != nullptr; }
  void return_line(publisher& owner) noexcept;

  /// Begins a message. No payload is there yet.
  void begin(publisher& owner, const protocol::publish_op&);
  [[nodiscard]] bool has_message() const noexcept { return message_ != nullptr; }
  /// requires: has_message().
  [[nodiscard]] const stored_message& message() const noexcept { return *message_; }
  /// Finds memory for payload. `input`: not empty, lies in `piece`; if it is referred to, it is cut
  /// to the bytes that are. requires: has_message().
  [[nodiscard]] room make_room(publisher& owner, const slice& piece, std::string_view& input,
                               instant now);
  /// returns: the front of `input` that fits. What closes the payload needs no room.
  [[nodiscard]] std::string_view window(std::string_view input) const noexcept {
    const bool is_cut = message_->missing() > message_->room();
    return is_cut ? input.substr(0, message_->room()) : input;
  }
  void append(std::string_view payload) noexcept { message_->append(payload); }
  /// returns: the whole message. requires: all payload was appended.
  [[nodiscard]] stored_handle finish(publisher& owner) noexcept;

  /// Frees everything.
  void release(publisher& owner) noexcept;

 private:
  friend class invariant_checks;

  slice line_;
  account_state* line_payer_ = nullptr;  ///< a CONNECT in this line may change the account
  stored_handle message_;
};

}  // namespace wirebird::broker
