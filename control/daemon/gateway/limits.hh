#pragma once

#include <chrono>
#include <cstddef>

// The limits of the gateway that are no options.
namespace wirebird::control::gateway {

using clock = std::chrono::steady_clock;

/// Of the head of a request or a response, and of the line in front of a chunk.
inline constexpr std::size_t head_bytes_max = 16 * 1024;
/// Of the subject that a path stands for.
inline constexpr std::size_t subject_bytes_max = 256;
/// Between two requests, a buffer keeps its memory up to this size.
inline constexpr std::size_t kept_bytes_max = 1024;

/// From the first byte of a request to the end of its head, and from there to the end of its body.
inline constexpr std::chrono::seconds head_time_max{10}, body_time_max{30};
/// Between two requests, and between two pieces of a response. Longer than the 60 s of load
/// balancers: they shall close first.
inline constexpr std::chrono::seconds quiet_time_max{75};
/// After its last response, a client may go on sending so long (RFC 9112, section 9.6).
inline constexpr std::chrono::seconds linger_time_max{5};
/// A client that has ended its side counts as gone once its service is silent so long.
inline constexpr std::chrono::seconds half_closed_time_max{1};
/// Deadlines are late by up to this.
inline constexpr std::chrono::milliseconds sweep_interval{100};

/// Addresses in X-Forwarded-For. A service may name a gateway as its address.
inline constexpr int proxies_max = 16;
/// Connections to HTTP services that one request may try.
inline constexpr unsigned attempts_max = 4;
/// Of `ADDRESS:PORT`, and addresses that the pool remembers without a request to them.
inline constexpr std::size_t address_bytes_max = 80, remembered_backends_max = 4096;
/// An instance that does not accept a connection in this time gives way to another one.
inline constexpr std::chrono::seconds connect_time_max{1};
/// An instance that has failed is the last choice so long: the catalogue drops a dead one sooner.
inline constexpr std::chrono::seconds avoid_time{3};
/// Of an unused connection to a service. Servers close theirs after 2 s or more, and a POST that
/// meets such a close cannot be repeated.
inline constexpr std::chrono::seconds spare_time_max{1};

}  // namespace wirebird::control::gateway
