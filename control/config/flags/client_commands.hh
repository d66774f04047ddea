#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>

/// The commands that wirebird-client runs, and how the server's program recognises them.
namespace wirebird::config {

struct client_command {
  std::string_view name;
  std::string_view summary;
  std::string_view alias{};  ///< the longer name in the `nats` CLI
};

/// nats-server has no command with one of these names.
inline constexpr std::array client_commands{
    client_command{"pub", "publish a message", "publish"},
    client_command{"sub", "print messages", "subscribe"},
    client_command{"req", "send a request and print the answer", "request"},
    client_command{"reply", "answer requests"},
    client_command{"services", "list services with their requests and errors"},
    client_command{"register", "announce an HTTP server while it is healthy"},
    client_command{"reload", "reload a server's configuration and wait for the result"},
    client_command{"status", "wait until a server is ready and show its state"},
    client_command{"check", "say what is wrong in the tier"},
    client_command{"top", "show servers, and the busiest clients and subjects"},
    client_command{"trace", "show where a message would go"},
    client_command{"bundle", "collect diagnostics without secrets in one archive"},
    client_command{"lb", "write the configuration of a load balancer"},
    client_command{"bench", "load a server and measure it: wirebird-bench"},
    client_command{"host", "check and set up this machine for a NIC"},
};

/// returns: the command with this name or alias, or null.
[[nodiscard]] const client_command* find_client_command(std::string_view word) noexcept;

/// One indented line for each command, with its summary.
[[nodiscard]] std::string client_command_list();

/// returns: how many of the first `arguments` are connection options, such as `-s HOST`, which may
/// precede a command. If a command follows them, the arguments are not valid for a server.
[[nodiscard]] std::size_t count_connection_options(std::span<const char* const> arguments) noexcept;

/// returns: the command that `word` probably misspells, or an empty text.
[[nodiscard]] std::string_view similar_command(std::string_view word);

}  // namespace wirebird::config
