#pragma once

#include <cstdint>
#include <span>
#include <string_view>

/// Cipher suites and curves under the names that nats-server's configuration and pages have.
namespace wirebird::tls {

enum class suite_kind : std::uint8_t {
  usual,   ///< TLS 1.2, offered unless the configuration lists others
  dated,   ///< TLS 1.2 with CBC, offered if it is listed
  weak,    ///< likewise; Go calls it insecure
  broken,  ///< RC4 and 3DES: never offered
  of_1_3,  ///< always offered, as in Go
};

struct suite {
  std::string_view name;
  std::string_view openssl_name;
  suite_kind kind;
};

struct curve {
  std::string_view name;
  std::string_view openssl_name;
};

/// In the order of our preference.
[[nodiscard]] std::span<const suite> all_suites() noexcept;
[[nodiscard]] std::span<const curve> all_curves() noexcept;
/// returns: null for an unknown name.
[[nodiscard]] const suite* find_suite(std::string_view name) noexcept;
[[nodiscard]] const curve* find_curve(std::string_view name) noexcept;

}  // namespace wirebird::tls
