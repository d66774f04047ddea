#pragma once

#include <cstddef>

/// The packets between wirebird and its keeper process, on a seqpacket socket. The first byte is
/// the type, and a text may follow.
namespace wirebird::agent {

inline constexpr int keeper_socket = 3;  ///< its descriptor in the keeper
inline constexpr std::size_t keeper_packet_bytes_max = 8 * 1024;
/// The keeper's name, as its `argv[0]` and in the process list.
inline constexpr const char* keeper_name = "wirebird-keeper";
/// Set for the engine, so that a Wirebird which is installed as nats-server does not start.
inline constexpr const char* engine_variable = "WIREBIRD_IS_ENGINE";

enum class keeper_command : char {
  /// Comes with a file of four parts, separated by NUL: the number of links, the secret, and the
  /// links and the body of config::engine_configuration. Starts the engine or reloads it.
  configure = 'c',
  stop = 's',  ///< ends the engine cleanly, and then the keeper
  /// The engine has not answered wirebird-control: see engine_watchdog.hh.
  examine = 'e',
};

enum class keeper_report : char {
  version = 'V',  ///< the store is locked and the program fits it: `VERSION PATH`
  failure = 'F',  ///< why there will be no engine; the keeper ends
  started = 'S',  ///< the engine has recovered its streams: `ID MQTT_PORT LINKS`
  ended = 'X',
  reloaded = 'L',  ///< the engine has applied a new configuration
  replaced = 'R',  ///< the keeper was killed; its spare takes over and needs a configuration
  disk = 'K',      ///< `full` or `free`; a new keeper assumes the latter
  /// Comes before `version`: the level of the engine's JetStream API.
  api_level = 'J',
  // Lines for the log.
  debug = 'D',
  info = 'I',
  warning = 'W',
  error = 'E',
};

}  // namespace wirebird::agent
