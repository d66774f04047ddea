#pragma once

#include "dataplane/broker/flow/memory/partial_input.hh"
#include "protocol/mqtt/packets.hh"

namespace wirebird::broker {

/// Gathers an MQTT packet that arrives in pieces. A long one lies in the arena, within the budget
/// for unfinished messages. Others, and CONNECT, take only as much of the heap as has arrived.
class packet_reader {
 public:
  enum class progress : std::uint8_t { partial, no_memory, whole };

  [[nodiscard]] bool is_idle() const noexcept { return text_.empty(); }
  /// Takes what the fixed header still lacks from the input. Its `size` is 0 until it is whole.
  [[nodiscard]] protocol::mqtt::fixed_header read_header(std::string_view& input,
                                                         protocol::mqtt::version level);
  /// Takes what the body still lacks from the input, which lies in `piece`.
  [[nodiscard]] progress read_body(publisher& owner, const protocol::mqtt::fixed_header&,
                                   const slice& piece, std::string_view& input, instant now);
  /// returns: the whole packet.
  [[nodiscard]] std::string take() noexcept { return std::exchange(text_, {}); }
  void release(publisher& owner) noexcept { long_body_.release(owner); }

 private:
  std::string text_;
  partial_input long_body_;
  std::size_t missing_ = 0;  ///< of `long_body_`
};

}  // namespace wirebird::broker
