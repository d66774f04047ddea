#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace wirebird::support {

/// The 503 for a request to `subject`. `to`: the reply and the sid of its subscription.
[[nodiscard]] inline std::string no_responders_for(std::string_view subject, std::string_view to) {
  const std::string block = "NATS/1.0 503\r\nNats-Subject: " + std::string(subject) + "\r\n\r\n";
  const std::string size = std::to_string(block.size());
  return "HMSG " + std::string(to) + " " + size + " " + size + "\r\n" + block + "\r\n";
}

/// returns: a correct 503 as nats-server 2.9.10 writes it, without `Nats-Subject`; anything else
/// unchanged.
[[nodiscard]] inline std::string without_503_subject(const std::string& operation) {
  constexpr std::string_view verb = "HMSG ";
  constexpr std::string_view status = "\r\nNATS/1.0 503\r\nNats-Subject: ";
  const std::size_t line_end = operation.find(status);
  if (!operation.starts_with(verb) || line_end == std::string::npos) return operation;
  const std::size_t sizes = operation.rfind(' ', operation.rfind(' ', line_end) - 1);
  const std::string to = operation.substr(verb.size(), sizes - verb.size());
  const std::size_t begin = line_end + status.size();
  const std::string subject = operation.substr(begin, operation.find("\r\n", begin) - begin);
  if (operation != no_responders_for(subject, to)) return operation;
  return "HMSG " + to + " 16 16\r\nNATS/1.0 503\r\n\r\n\r\n";
}

}  // namespace wirebird::support
