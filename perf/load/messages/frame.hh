// The slow path of the modes that compare exact bytes: finds the end of an unexpected message.
#pragma once

#include <charconv>
#include <cstddef>
#include <optional>
#include <string_view>

namespace wirebird::load {

struct message_frame {
  std::size_t size = 0;  ///< of the whole message; 0 while it is incomplete
  std::string_view payload{};
};

/// returns: nothing unless `bytes` may begin with a well-formed MSG or HMSG.
[[nodiscard]] inline std::optional<message_frame> frame_at(std::string_view bytes) {
  const std::size_t line_end = bytes.find("\r\n");
  if (line_end == bytes.npos) return message_frame{};
  std::string_view line = bytes.substr(0, line_end);
  const auto take_last_number = [&line](std::size_t& number) {
    const std::size_t blank = line.rfind(' ');
    if (blank == line.npos) return false;
    const auto [end, error] = std::from_chars(line.begin() + blank + 1, line.end(), number);
    const bool is_number = error == std::errc() && end == line.end();
    line = line.substr(0, blank);
    return is_number;
  };
  std::size_t total = 0;
  std::size_t headers = 0;
  if (!take_last_number(total) || (bytes[0] == 'H' && !take_last_number(headers)) ||
      headers > total)
    return std::nullopt;
  const std::string_view rest = bytes.substr(line_end + 2);
  if (rest.size() < 2 || rest.size() - 2 < total) return message_frame{};
  if (rest.substr(total, 2) != "\r\n") return std::nullopt;
  return message_frame{line_end + 2 + total + 2, rest.substr(headers, total - headers)};
}

}  // namespace wirebird::load
