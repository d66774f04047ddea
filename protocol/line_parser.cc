#include "protocol/line_parser.hh"

#include "protocol/arguments.hh"

#include <algorithm>
#include <cstring>
#include <limits>

namespace wirebird::protocol {

line_event line_parser::next(std::string_view& input) noexcept {
  switch (phase_) {
    case phase::verb: line_buffer_ = nullptr; return in_verb(input);
    case phase::separator: return in_separator(input);
    case phase::blanks: return in_blanks(input);
    case phase::arguments: return in_arguments(input);
    case phase::rest_of_line: return in_rest_of_line(input);
    case phase::payload: line_buffer_ = nullptr; return in_payload(input);
    case phase::payload_cr:
    case phase::payload_lf: line_buffer_ = nullptr; return at_payload_end(input);
    case phase::failed: break;
  }
  return line_event::error;
}

line_event line_parser::in_verb(std::string_view& input) noexcept {
  std::size_t spelling = spelling_;
  std::size_t matched = matched_;
  for (std::size_t read = 0; read < input.size(); ++read) {
    spelling = next_spelling(verbs_, spelling, matched, lower(input[read]));
    if (spelling == verbs_.size()) return refuse(protocol_error::unknown_operation);
    if (++matched < verbs_[spelling].text.size()) continue;
    input.remove_prefix(read + 1);
    spelling_ = static_cast<std::uint8_t>(spelling);
    matched_ = static_cast<std::uint8_t>(matched);
    switch (verbs_[spelling].then) {
      case after_verb::blank: phase_ = phase::separator; return in_separator(input);
      case after_verb::optional: phase_ = phase::blanks; return in_blanks(input);
      case after_verb::ignored: phase_ = phase::rest_of_line; return in_rest_of_line(input);
    }
  }
  input.remove_prefix(input.size());
  spelling_ = static_cast<std::uint8_t>(spelling);
  matched_ = static_cast<std::uint8_t>(matched);
  return line_event::need_more;
}

line_event line_parser::in_separator(std::string_view& input) noexcept {
  if (input.empty()) return line_event::need_more;
  if (!is_blank(input.front())) return refuse(protocol_error::unknown_operation);
  input.remove_prefix(1);
  phase_ = phase::blanks;
  return in_blanks(input);
}

line_event line_parser::in_blanks(std::string_view& input) noexcept {
  while (!input.empty() && is_blank(input.front())) input.remove_prefix(1);
  if (input.empty()) return line_event::need_more;
  phase_ = phase::arguments;
  line_size_ = 0;
  return in_arguments(input);
}

/// The limit of this line. A buffer that was lent under a smaller limit keeps its own.
std::size_t line_parser::line_bytes_max() const noexcept {
  const std::size_t limit = limits_->max_control_line;
  if (line_buffer_ == nullptr) return limit;
  return is_long_line_ ? line_capacity_ : std::min<std::size_t>(limit, line_capacity_);
}

line_event line_parser::in_arguments(std::string_view& input) noexcept {
  if (input.empty()) return line_event::need_more;
  const std::size_t longest = line_bytes_max() + 2;  // CR LF included
  if (line_size_ >= longest) return refuse(protocol_error::control_line_exceeded);
  const std::size_t window = std::min(input.size(), longest - line_size_);
  const void* const line_end = std::memchr(input.data(), '\n', window);
  if (line_end == nullptr) return keep_unfinished_line(input);
  const auto size = static_cast<std::size_t>(static_cast<const char*>(line_end) - input.data());
  const std::string_view last_piece = input.substr(0, size);
  input.remove_prefix(size + 1);
  return line_buffer_ == nullptr ? on_line(last_piece) : on_gathered_line(last_piece);
}

/// The input holds no line end within the limit: too long already, or to be continued.
line_event line_parser::keep_unfinished_line(std::string_view& input) noexcept {
  const std::size_t size = line_size_ + input.size();
  const std::size_t without_cr = size - (input.back() == '\r' ? 1 : 0);
  if (without_cr > line_bytes_max()) return refuse(protocol_error::control_line_exceeded);
  if (line_buffer_ == nullptr) return line_event::need_line_buffer;
  append_to_line(input);
  input.remove_prefix(input.size());
  return line_event::need_more;
}

void line_parser::append_to_line(std::string_view piece) noexcept {
  if (line_size_ < line_capacity_) {
    const std::size_t room = line_capacity_ - line_size_;
    std::memcpy(line_buffer_ + line_size_, piece.data(), std::min(piece.size(), room));
  }
  line_size_ += static_cast<std::uint32_t>(piece.size());
}

line_event line_parser::on_line(std::string_view line) noexcept {
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (line.size() > line_bytes_max()) return refuse(protocol_error::control_line_exceeded);
  return finish_line(line);
}

line_event line_parser::on_gathered_line(std::string_view last_piece) noexcept {
  const std::size_t limit = line_bytes_max();
  if (!last_piece.empty()) append_to_line(last_piece);
  std::size_t size = line_size_;
  // Behind the buffer only a CR can have been left out: in_arguments lets no longer line pass.
  const bool last_is_stored = size <= line_capacity_;
  const bool ends_with_cr = last_is_stored ? size > 0 && line_buffer_[size - 1] == '\r'
                                           : last_piece.empty() || last_piece.back() == '\r';
  if (ends_with_cr) --size;
  if (size > limit) return refuse(protocol_error::control_line_exceeded);
  return finish_line({line_buffer_, size});
}

line_event line_parser::finish_line(std::string_view arguments) noexcept {
  name_ = verbs_[spelling_].name;
  text_ = arguments;
  phase_ = phase::verb;
  spelling_ = 0;
  matched_ = 0;
  return line_event::line;
}

bool line_parser::expect_payload(std::uint32_t size) noexcept {
  if (size > limits_->max_payload) {
    fail(protocol_error::payload_exceeded);
    return false;
  }
  payload_left_ = size;
  phase_ = size > 0 ? phase::payload : phase::payload_cr;
  return true;
}

line_event line_parser::in_rest_of_line(std::string_view& input) noexcept {
  if (input.empty()) return line_event::need_more;
  const void* const line_end = std::memchr(input.data(), '\n', input.size());
  if (line_end == nullptr) {
    input.remove_prefix(input.size());
    return line_event::need_more;
  }
  input.remove_prefix(static_cast<std::size_t>(static_cast<const char*>(line_end) - input.data()) +
                      1);
  return finish_line({});
}

line_event line_parser::in_payload(std::string_view& input) noexcept {
  if (input.empty()) return line_event::need_more;
  text_ = input.substr(0, payload_left_);
  input.remove_prefix(text_.size());
  payload_left_ -= static_cast<std::uint32_t>(text_.size());
  payload_complete_ = false;
  if (payload_left_ > 0) return line_event::payload;
  if (input.starts_with("\r\n")) {
    input.remove_prefix(2);
    payload_complete_ = true;
    phase_ = phase::verb;
  } else {
    phase_ = phase::payload_cr;
  }
  return line_event::payload;
}

line_event line_parser::at_payload_end(std::string_view& input) noexcept {
  if (input.empty()) return line_event::need_more;
  if (phase_ == phase::payload_cr) {
    if (input.front() != '\r') return refuse(protocol_error::unknown_operation);
    input.remove_prefix(1);
    phase_ = phase::payload_lf;
    if (input.empty()) return line_event::need_more;
  }
  if (input.front() != '\n') return refuse(protocol_error::unknown_operation);
  input.remove_prefix(1);
  text_ = {};
  payload_complete_ = true;
  phase_ = phase::verb;
  return line_event::payload;
}

void line_parser::fail(protocol_error error) noexcept {
  error_ = error;
  phase_ = phase::failed;
  line_buffer_ = nullptr;
}

line_event line_parser::refuse(protocol_error error) noexcept {
  fail(error);
  return line_event::error;
}

void line_parser::lend_line_buffer(std::span<char> buffer) noexcept {
  line_buffer_ = buffer.data();
  is_long_line_ = false;
  line_capacity_ = static_cast<std::uint32_t>(
      std::min<std::size_t>(buffer.size(), std::numeric_limits<std::uint32_t>::max()));
}

bool line_parser::needs_long_line(std::string_view input) const noexcept {
  if (phase_ != phase::arguments || line_buffer_ == nullptr || is_long_line_) return false;
  const verb begun = verbs_[spelling_].name;
  return (begun == verb::rmsg || begun == verb::hmsg || begun == verb::lmsg) &&
         line_size_ <= line_capacity_ &&
         line_size_ + std::min(input.find('\n'), input.size()) > line_capacity_;
}

void line_parser::lend_long_line(char* buffer) noexcept {
  std::memcpy(buffer, line_buffer_, line_size_);
  lend_line_buffer({buffer, long_line_bytes});
  is_long_line_ = true;
}

}  // namespace wirebird::protocol
