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
  configure = 'c',  ///< comes with a file that holds an engine_setup; starts or updates the engine
  /// Comes with the socket of protocol/commit_messages.hh, before the first configuration.
  group_commit = 'g',
  linked = 'l',  ///< the links of keeper_report::linking are up
  stop = 's',    ///< ends the engine cleanly, and then the keeper
  /// The engine has not answered wirebird-control: see engine_watchdog.hh.
  examine = 'e',
  retry_sources = 'r',         ///< a leaf connection has come up: see source_waker.hh
  find_single_replicas = 'f',  ///< asks for keeper_report::single_replicas
  // Queries. The second byte of the packet is an ID, which keeper_report::reply repeats.
  check = 'k',    ///< comes with a configuration file; the reply is the engine's error, or empty
  measure = 'm',  ///< the reply is `MEMORY RESERVED FILE RESERVED HAS_MEMORY_STREAMS`, or an error
  measure_streams = 'n',  ///< the same, and looks for memory streams, which takes longer
};

enum class keeper_report : char {
  version = 'V',  ///< the store is locked and the program fits it: `VERSION PATH`
  failure = 'F',  ///< why there will be no engine; the keeper ends
  stored = 'O',   ///< comes before `version`, for each account that has data in the store
  /// The engine has recovered its streams: `ID UNLIMITED CLIENT_PORT`. UNLIMITED is 1 if new links
  /// will take messages of any size.
  started = 'S',
  ended = 'X',
  stopping = 'Y',  ///< at most once a second, while a long stop of the engine makes progress
  /// The engine may now fetch the tokens of the setup with this serial number: see
  /// stream_directories.hh.
  prepared = 'A',
  linking = 'N',      ///< the engine has been told to open so many links in all
  refused = 'U',      ///< comes before `applied`, for each account whose token does not fit
  applied = 'L',      ///< the engine has the setup with this serial number
  not_applied = 'P',  ///< `SERIAL CAUSE`
  replaced = 'R',     ///< the keeper was killed; its spare takes over and needs a configuration
  dispensable = 'B',  ///< in lame duck mode: the cluster needs the engine no more
  disk = 'K',         ///< `full` or `free`; a new keeper assumes the latter
  /// Comes before `version`, and again if the engine logs it: the level of the engine's JetStream
  /// API.
  api_level = 'J',
  tiers = 'T',  ///< the extra_tiers that an account needs: `KEY PRESENT WITH_STORAGE IS_OPENING`
  reply = 'Q',  ///< the ID of the last query, followed by its result
  /// The streams with one replica, as lines: `stream ACCOUNT NAME SUBJECT...`, `push ACCOUNT
  /// DELIVER_SUBJECT`, `sources` if one of them copies another, `memory ID` for each of
  /// memory_stream_owners(), `unlisted ACCOUNT` for stored data that the engine has not opened, and
  /// `incomplete` if any account may have further ones.
  single_replicas = 'G',
  // Lines for the log.
  debug = 'D',
  info = 'I',
  warning = 'W',
  error = 'E',
};

}  // namespace wirebird::agent
