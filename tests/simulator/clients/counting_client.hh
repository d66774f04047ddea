#pragma once

#include "tests/simulator/clients/client.hh"

#include <charconv>

namespace wirebird::simulator {

/// A cheap NATS client for heavy loads, whose messages the checker does not follow.
class counting_client final : public client {
 public:
  counting_client(simulation& world, node& server, const client_options& given)
      : client(world, server, given, client_port) {
    send("CONNECT {\"verbose\":false,\"headers\":true}\r\n");
  }
  void drop_callbacks() override { on_message = nullptr; }

  /// Gets each MSG or HMSG, with its control line.
  std::function<void(std::string_view)> on_message;

 private:
  std::size_t parse(std::string_view unparsed) override {
    const std::size_t line = unparsed.find('\n') + 1;
    if (line == 0 || (unparsed[0] != 'M' && unparsed[0] != 'H')) return line;
    std::size_t payload = 0;
    std::from_chars(&unparsed[unparsed.rfind(' ', line - 1) + 1], &unparsed[line - 1], payload);
    const std::size_t bytes = line + payload + 2;
    if (unparsed.size() < bytes) return 0;
    if (on_message) on_message(unparsed.substr(0, bytes));
    return bytes;
  }
};

}  // namespace wirebird::simulator
