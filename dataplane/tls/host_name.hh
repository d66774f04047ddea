#pragma once

#include <string_view>

namespace wirebird::tls {

/// Whether a DNS name of a certificate stands for this host, by the rules of Go's crypto/x509.
/// Letter case and a final dot of the host do not count. A wildcard is the whole first label and
/// stands for exactly one. Unlike in OpenSSL, one more label is enough (`*.nats-headless`), and
/// labels may have underscores. Any thread.
[[nodiscard]] bool covers(std::string_view name, std::string_view host) noexcept;

}  // namespace wirebird::tls
