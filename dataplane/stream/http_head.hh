#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/base/slice_queue.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::stream {

enum class head_state : std::uint8_t { incomplete, complete, too_long };

/// Moves bytes from `wire` to `head`, up to and including the empty line that ends an HTTP header.
[[nodiscard]] inline head_state gather_http_head(slice_queue& wire, std::string& head,
                                                 std::size_t bytes_max) {
  constexpr std::string_view empty_line = "\r\n\r\n";
  for (std::size_t end = std::string::npos; end == std::string::npos;) {
    if (head.size() > bytes_max) return head_state::too_long;
    if (wire.empty()) return head_state::incomplete;
    const std::size_t known = head.size();
    head.append(as_text(wire.front().bytes()).substr(0, bytes_max + 1 - known));
    end = head.find(empty_line, known - std::min(known, empty_line.size()));
    if (end != std::string::npos) head.resize(end + empty_line.size());
    wire.consume(head.size() - known);
  }
  return head_state::complete;
}

}  // namespace wirebird::stream
