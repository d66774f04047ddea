#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::protocol {

/// The client that a PROXY header names.
struct proxy_source {
  std::array<std::uint8_t, 16> address{};  ///< IPv6, or IPv4 in its mapped form ::ffff:a.b.c.d
  std::uint16_t port = 0;

  friend bool operator==(const proxy_source&, const proxy_source&) = default;
};

/// Reads the header of the PROXY protocol (HAProxy's proxy-protocol.txt, versions 1 and 2), in
/// which a load balancer passes on a client's address. It takes pieces of any size and no byte
/// after the header. The first byte that cannot belong to a header is an error at once. The
/// additions of version 2 are skipped and not stored.
class proxy_header_reader {
 public:
  enum class outcome : std::uint8_t { need_more, complete, wrong };

  /// Takes bytes of the header from the front of `input`. requires: the last outcome was need_more.
  [[nodiscard]] outcome read(std::string_view& input) noexcept;

  /// requires: complete. Whether it names no TCP client (LOCAL, UNKNOWN, UDP, UNIX): the
  /// connection's own addresses are valid.
  [[nodiscard]] bool is_local() const noexcept { return local_; }
  /// requires: complete, and it names addresses.
  [[nodiscard]] const proxy_source& source() const noexcept { return source_; }
  /// requires: wrong. The reason, in a few words for the log.
  [[nodiscard]] std::string_view fault() const noexcept { return fault_; }
  /// Number of header bytes read so far.
  [[nodiscard]] std::size_t size() const noexcept { return size_ + skipped_; }

  /// Of version 1, CR LF included; the longest that the protocol allows.
  static constexpr std::size_t line_bytes_max = 107;
  /// Of version 2: addresses and additions after its first 16 bytes.
  static constexpr std::size_t additions_bytes_max = 4096;

 private:
  static constexpr std::size_t head_bytes = 16;  ///< of version 2, up to the length

  [[nodiscard]] outcome fail(std::string_view fault) noexcept;
  [[nodiscard]] outcome take_line_byte() noexcept;
  [[nodiscard]] outcome take_binary_byte() noexcept;
  [[nodiscard]] outcome read_line(std::string_view line) noexcept;
  [[nodiscard]] outcome read_binary() noexcept;

  std::array<char, line_bytes_max> bytes_;
  std::size_t size_ = 0;      ///< used part of bytes_
  std::size_t skipped_ = 0;   ///< bytes to skip after them
  std::size_t expected_ = 0;  ///< total length of version 2, once known
  proxy_source source_;
  bool local_ = false;
  std::string_view fault_;
};

}  // namespace wirebird::protocol
