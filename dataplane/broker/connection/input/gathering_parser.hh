#pragma once

#include "dataplane/broker/connection/input/partial_input.hh"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

namespace wirebird::broker {

/// The parser of one connection, a client's or a route's, with the memory for a line or a message
/// that arrives in pieces. Lives in its session.
template <typename Parser>
class gathering_parser {
 public:
  using event = decltype(std::declval<Parser&>().next(std::declval<std::string_view&>()));

  explicit gathering_parser(auto&&... arguments) noexcept : parser_(arguments...) {}

  [[nodiscard]] Parser& parser() noexcept { return parser_; }
  [[nodiscard]] const Parser& parser() const noexcept { return parser_; }
  [[nodiscard]] partial_input& partial() noexcept { return partial_; }
  /// Between two operations: whole messages can be read in place. A lent line buffer goes back with
  /// the next event.
  [[nodiscard]] bool is_at_boundary() const noexcept {
    return !partial_.has_line() && parser_.at_boundary();
  }
  [[nodiscard]] bool has_message() const noexcept { return partial_.has_message(); }
  [[nodiscard]] bool has_line() const noexcept { return partial_.has_line(); }

  [[nodiscard]] event next(publisher& owner, std::string_view& input) noexcept {
    const event found = parser_.next(input);
    if (partial_.has_line() && !parser_.line_buffer_in_use()) partial_.return_line(owner);
    return found;
  }
  /// Answers need_line_buffer. returns: false when there is no memory.
  [[nodiscard]] bool lend_line_buffer(publisher& owner, instant now) {
    const std::span<char> lent =
        partial_.lend_line(owner, parser_.enforced().max_control_line, now);
    if (lent.data() == nullptr) return false;
    parser_.lend_line_buffer(lent);
    return true;
  }

  /// From here on gather() reads until the message is complete.
  void begin_message(publisher& owner, const protocol::publish_op& op) {
    partial_.begin(owner, op);
  }
  enum class gathered : std::uint8_t {
    nothing,    ///< more input is needed
    no_memory,  ///< to be called again with the same input
    part,
    whole,  ///< finish() has the message
    error,
  };
  /// Takes payload from the front of `input`, which lies in `piece`. requires: has_message().
  [[nodiscard]] gathered gather(publisher& owner, const slice& piece, std::string_view& input,
                                instant now) {
    if (input.empty()) return gathered::nothing;
    std::string_view referred = input;
    switch (partial_.make_room(owner, piece, referred, now)) {
      case partial_input::room::none: return gathered::no_memory;
      case partial_input::room::copied: break;
      case partial_input::room::referred:
        input.remove_prefix(referred.size());
        static_cast<void>(next(owner, referred));  // all of it is payload
        return gathered::part;
    }
    std::string_view window = partial_.window(input);
    const std::size_t offered = window.size();
    const event found = next(owner, window);
    input.remove_prefix(offered - window.size());
    if (found == event::error) return gathered::error;
    if (found != event::payload) return gathered::nothing;
    partial_.append(parser_.payload());
    return parser_.payload_complete() ? gathered::whole : gathered::part;
  }
  [[nodiscard]] stored_handle finish(publisher& owner) noexcept { return partial_.finish(owner); }

  /// Frees the memory of unfinished input. requires: the session is closed, and does not parse.
  void release(publisher& owner) noexcept { partial_.release(owner); }

 private:
  partial_input partial_;
  Parser parser_;
};

}  // namespace wirebird::broker
