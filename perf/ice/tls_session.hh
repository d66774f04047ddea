#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

struct ssl_st;

namespace wirebird::ice {

/// A client's side of TLS 1.3, in memory. It accepts any certificate.
class tls_session {
 public:
  tls_session();

  /// Continues the handshake if necessary. returns: the plain text.
  [[nodiscard]] std::string decrypt(std::string_view received);
  [[nodiscard]] bool is_established() const;
  void encrypt(std::string_view text);
  [[nodiscard]] std::string take_output();

 private:
  std::unique_ptr<ssl_st, void (*)(ssl_st*)> state_;
};

/// Counts the plain text of a stream of TLS 1.3 records by their headers. Decrypting them would
/// displace the worker's data from the cache.
class record_counter {
 public:
  /// returns: the plain bytes of the records that end in `received`.
  [[nodiscard]] std::size_t count(std::string_view received) noexcept;

 private:
  unsigned offset_ = 0;  ///< in the current record
  unsigned length_ = 0;
};

}  // namespace wirebird::ice
