#pragma once

#include "protocol/limits.hh"
#include "protocol/protocol_error.hh"
#include "protocol/verbs.hh"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace wirebird::protocol {

/// What one call of `line_parser::next` found.
enum class line_event : std::uint8_t {
  need_more,         ///< the input is used up; call again with the bytes that follow
  need_line_buffer,  ///< a control line continues beyond this input: lend a buffer, then call again
  line,              ///< name(), arguments()
  payload,           ///< payload(), payload_complete(); pieces come in order, headers first
  error,             ///< error(); final: the parser refuses everything after it
};

/// Cuts the text protocol into control lines and payloads, byte by byte. The parser of a dialect
/// derives from it: it gives the verbs, reads the arguments of each line, and says how much payload
/// follows.
class line_parser {
 public:
  // For the session, whatever the dialect.
  /// From the next control line on; see the constructor. requires: max_control_line is the same.
  void set_limits(const limits& limits) noexcept { limits_ = &limits; }
  [[nodiscard]] const limits& enforced() const noexcept { return *limits_; }

  /// requires: the last event was need_line_buffer; `buffer.size() >= limits.max_control_line`.
  /// lifetime: until `line_buffer_in_use()` is false after a call of next().
  void lend_line_buffer(std::span<char> buffer) noexcept;
  /// True while a lent buffer holds the beginning of a line, or the views of the last event.
  [[nodiscard]] bool line_buffer_in_use() const noexcept { return line_buffer_ != nullptr; }

  /// Whether this input makes the line of another server's message too long for the lent buffer.
  [[nodiscard]] bool needs_long_line(std::string_view input) const noexcept;
  /// Continues that line in a buffer of long_line_bytes. lifetime: as long as the line's views.
  void lend_long_line(char* buffer) noexcept;

  /// Lies in the input given to next().
  [[nodiscard]] std::string_view payload() const noexcept { return text_; }
  /// The closing CR LF was seen and checked: only now the message exists.
  [[nodiscard]] bool payload_complete() const noexcept { return payload_complete_; }
  /// protocol::error_line() has what is sent before the connection closes.
  [[nodiscard]] protocol_error error() const noexcept { return error_; }
  /// True between operations: nothing of a next one has been read.
  [[nodiscard]] bool at_boundary() const noexcept { return phase_ == phase::verb && matched_ == 0; }

 protected:
  /// `verbs` and `limits` outlive the parser; the limits may change between calls (reload).
  line_parser(std::span<const verb_spelling> verbs, const limits& limits) noexcept
      : verbs_(verbs), limits_(&limits) {}

  /// Takes at most one line or piece of payload from the front of `input`, and advances it.
  [[nodiscard]] line_event next(std::string_view& input) noexcept;
  [[nodiscard]] verb name() const noexcept { return name_; }
  /// Between the blanks after the verb and the line end; empty for a verb whose rest is ignored.
  [[nodiscard]] std::string_view arguments() const noexcept { return text_; }

  /// requires: the last call found a line, whose operation has a payload of `size` bytes. returns:
  /// false, after which every call finds the error, when that is above the limit.
  [[nodiscard]] bool expect_payload(std::uint32_t size) noexcept;
  /// Refuses the last line and everything after it.
  void fail(protocol_error error) noexcept;

 private:
  enum class phase : std::uint8_t {
    verb,          ///< between operations, or in the middle of a verb
    separator,     ///< behind a verb that must be followed by a blank
    blanks,        ///< in the blanks before the arguments
    arguments,     ///< in the arguments
    rest_of_line,  ///< in what PING, PONG and +OK ignore
    payload,
    payload_cr,
    payload_lf,
    failed,
  };

  [[nodiscard]] line_event in_verb(std::string_view& input) noexcept;
  [[nodiscard]] line_event in_separator(std::string_view& input) noexcept;
  [[nodiscard]] line_event in_blanks(std::string_view& input) noexcept;
  [[nodiscard]] line_event in_arguments(std::string_view& input) noexcept;
  [[nodiscard]] line_event in_rest_of_line(std::string_view& input) noexcept;
  [[nodiscard]] line_event in_payload(std::string_view& input) noexcept;
  [[nodiscard]] line_event at_payload_end(std::string_view& input) noexcept;

  [[nodiscard]] std::size_t line_bytes_max() const noexcept;
  [[nodiscard]] line_event keep_unfinished_line(std::string_view& input) noexcept;
  [[nodiscard]] line_event on_line(std::string_view last_piece) noexcept;
  [[nodiscard]] line_event on_gathered_line(std::string_view last_piece) noexcept;
  [[nodiscard]] line_event finish_line(std::string_view arguments) noexcept;
  void append_to_line(std::string_view piece) noexcept;
  [[nodiscard]] line_event refuse(protocol_error error) noexcept;

  std::span<const verb_spelling> verbs_;
  const limits* limits_;
  char* line_buffer_ = nullptr;  ///< lent; null while no split line needs it
  std::uint32_t line_capacity_ = 0;
  /// Bytes of the unfinished line, a CR at its end included, which is not stored when it falls
  /// just behind the buffer.
  std::uint32_t line_size_ = 0;
  std::uint32_t payload_left_ = 0;
  phase phase_ = phase::verb;
  std::uint8_t spelling_ = 0;  ///< index into verbs_: what the bytes so far spell, or may become
  std::uint8_t matched_ = 0;   ///< bytes of it that were read
  verb name_{};                ///< of the last line
  protocol_error error_ = protocol_error::none;
  bool payload_complete_ = false;
  bool is_long_line_ = false;  ///< the buffer is that of lend_long_line()
  std::string_view text_;      ///< the arguments or the piece of payload that was found last
};

}  // namespace wirebird::protocol
