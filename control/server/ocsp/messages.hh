#pragma once

#include "dataplane/base/result.hh"
#include "dataplane/base/time.hh"
#include "dataplane/tls/crypto/library.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Requests and responses of RFC 6960.
namespace wirebird::agent::ocsp {

inline constexpr std::size_t response_bytes_max = 32 * 1024;

/// A reference to a certificate. Any thread.
class certificate {
 public:
  explicit certificate(x509_st&);

  [[nodiscard]] x509_st* handle() const noexcept { return handle_.get(); }
  [[nodiscard]] std::string subject() const;
  [[nodiscard]] std::string der() const;
  /// The 32 bytes of its SHA-256.
  [[nodiscard]] std::string fingerprint() const;
  /// The HTTP and HTTPS URLs of its responders.
  [[nodiscard]] std::vector<std::string> responders() const;
  /// Whether it has the feature `status_request` (RFC 7633).
  [[nodiscard]] bool must_staple() const;

 private:
  std::shared_ptr<x509_st> handle_;
};

enum class status : std::uint8_t { good, revoked, unknown };
[[nodiscard]] std::string status_name(status);

/// Seconds since 1970. A double has room for the year 9999.
[[nodiscard]] double wall_seconds() noexcept;

struct response {
  std::string der;
  status says = status::unknown;
  double this_update = 0;
  std::optional<double> next_update;

  /// `lifetime` applies if there is no next_update.
  [[nodiscard]] double seconds_left(duration lifetime) const noexcept;
  [[nodiscard]] bool is_current(duration lifetime, duration clock_skew) const noexcept;
};

/// The question for the status of one certificate.
struct question {
  certificate subject;
  certificate issuer;

  /// In DER. It has no nonce, because most responders sign their responses in advance.
  [[nodiscard]] std::string request() const;
  /// Checks that the issuer or its delegate has signed the response, and that it is about the
  /// subject. The caller checks its times.
  [[nodiscard]] result<response> verify(std::string_view der) const;
};

}  // namespace wirebird::agent::ocsp
