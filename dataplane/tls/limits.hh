#pragma once

#include <cstddef>
#include <cstdint>

namespace wirebird::tls {

// RFC 8446 5.1 and RFC 5246 6.2.3.
inline constexpr std::uint8_t handshake_record_type = 22;
inline constexpr std::uint32_t record_header_bytes = 5;
inline constexpr std::uint32_t record_text_bytes_max = 16 * 1024;
inline constexpr std::uint32_t record_body_bytes_max = record_text_bytes_max + 2048;
/// What one write adds to its text at most: 85 bytes with CBC and SHA-256; with TLS 1.3, 22 bytes
/// and a KeyUpdate of 27 that the peer has asked for.
inline constexpr std::uint32_t record_overhead_max = 96;
/// Text in more runs is copied together first: the cipher is slow on short ones.
inline constexpr std::size_t record_runs_max = 6;

/// What a peer may send in one handshake, as in Go. A chain of certificates has about 5 KiB.
inline constexpr std::size_t handshake_bytes_max = 64 * 1024;
/// Times that one handshake may go to a helper. It needs two, or up to eight if its records arrive
/// one by one.
inline constexpr unsigned handshake_steps_max = 32;
/// Steps of one stage that are with the helpers: work for 20 ms, so that no helper waits for the
/// worker. The others wait in the stage.
inline constexpr std::size_t queued_steps_max = 64;
/// Handshakes of one stage between their first step and their end. OpenSSL holds about 48 KiB for
/// each: 96 MiB in all. Further ones wait.
inline constexpr std::size_t begun_handshakes_max = 2048;
/// The same, 3 MiB, once three quarters of the heap are in use: the rest is for sessions.
inline constexpr std::size_t begun_handshakes_in_shortage_max = 64;

/// A peer that has sent more text is past its login, and may keep a part of a record in the heap
/// even while that is full.
inline constexpr std::size_t stranger_bytes_max = 16 * 1024;
/// What a handshake may gather for its first step while the heap is full. Browsers send 2 KiB.
inline constexpr std::size_t hello_bytes_in_shortage_max = 4096;

/// Records of one connection that one iteration decrypts; a short one takes about 1 us.
inline constexpr std::size_t records_per_turn = 256;
/// Key updates, tickets and warnings that a peer may send in one second. A key
/// update costs the worker about 20 us.
inline constexpr unsigned control_records_max = 32;

}  // namespace wirebird::tls
