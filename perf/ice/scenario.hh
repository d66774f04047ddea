#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// Loads that no generator limits. README.md describes the parts.
namespace wirebird::ice {

/// Ends the process with exit code 1.
[[noreturn]] void fail(const std::string& cause);

struct settings {
  /// `text`: the kind, followed by any of the other members as NAME=NUMBER.
  explicit settings(const std::string& text);

  std::string kind;               ///< relay, fan-in, fan-out, lone, requests, ticks or pairs
  std::uint32_t senders = 1;      ///< clients that publish or request
  std::uint32_t readers = 1;      ///< subscribers of a fan-out
  std::uint32_t window = 1;       ///< messages of a fan-out that may be under way
  std::uint32_t size = 64;        ///< of a payload
  std::uint32_t tls = 0;          ///< 1: the server requires TLS 1.3
  std::uint32_t quiet = 0;        ///< 1: a further client measures its round trip
  std::uint32_t bare = 0;         ///< 1: there is no server, and each packet returns to its sender
  std::uint32_t ms = 300;         ///< the measured time
  std::uint32_t warm_ms = 0;      ///< the warm-up lasts at least this long...
  std::uint32_t warm_cycles = 0;  ///< ...and this many cycles
};

/// What one client does in a cycle of its scenario.
struct script {
  std::string subscriptions;
  std::string text;             ///< what it sends
  std::size_t write_bytes = 0;  ///< divides the size of the text
  std::size_t incoming_bytes = 0;
  std::size_t message_bytes = 1;  ///< of each incoming message; 1 if their sizes vary
  bool responds = false;          ///< with one write to each incoming message
};

/// A cycle of traffic, which the clients repeat. Its bytes are known in advance.
struct scenario {
  explicit scenario(const settings&);

  std::vector<script> scripts;
  std::vector<std::uint32_t> turns;  ///< the client of each write, apart from responses
  std::size_t deliveries = 0;
  std::size_t turns_ahead = 0;  ///< how many may be undelivered
  std::optional<std::uint32_t> quiet_client;
  bool is_spread_timed = false;  ///< one message is under way, and its deliveries are timed
  bool is_lone = false;  ///< each message finds the server idle, and the wire's delay is not timed
};

}  // namespace wirebird::ice
