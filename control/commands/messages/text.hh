#pragma once

#include "control/commands/command_line.hh"
#include "control/commands/messages/connection.hh"

#include <string>
#include <vector>

namespace wirebird::commands {

/// `--server`: from the environment variable NATS_URL, or this machine's.
[[nodiscard]] std::string usual_server();
void add_server(command_line&, std::string& url);

/// A header block out of `Name: value` texts; none: empty. Throws for line ends in them.
[[nodiscard]] std::string header_block(const std::vector<std::string>& headers);

/// The whole of standard input.
[[nodiscard]] std::string read_input();

/// One line for each message: a JSON object; otherwise the body, behind the subject if
/// `with_subject`. In JSON `data` is the body, or `base64` if it is no UTF-8. Throws if
/// the output is closed or full.
void print(const message&, bool as_json, bool with_subject);

/// `seconds` from now; 0: never.
[[nodiscard]] connection::clock::time_point end_after(double seconds);

}  // namespace wirebird::commands
