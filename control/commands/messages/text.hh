#pragma once

#include "control/commands/command_line.hh"
#include "control/commands/connect/connection.hh"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::commands {

/// A header block out of `Name: value` texts; none: empty. Throws for line ends in them.
[[nodiscard]] std::string header_block(const std::vector<std::string>& headers);

/// returns: why JetStream may not answer on this subject, as the end of an error message; empty for
/// a subject outside its API.
[[nodiscard]] std::string jetstream_hint(std::string_view subject);

/// Reads to the end, and returns the first `kept_max` bytes. Throws a failure with the `name`.
[[nodiscard]] std::string read_all(int descriptor, std::string_view name, std::size_t kept_max);
/// The whole of standard input. Throws a failure.
[[nodiscard]] std::string read_input();

/// One line for each message: a JSON object; otherwise the body, behind the subject if
/// `with_subject`. In JSON `data` is the body, or `base64` if it is no UTF-8. Throws if
/// the output is closed or full.
void print(const protocol::message_view&, bool as_json, bool with_subject);
/// Replaces `line` with what print() writes. A caller that keeps the string reuses its memory.
void format_line(std::string& line, const protocol::message_view&, bool as_json, bool with_subject);

}  // namespace wirebird::commands
