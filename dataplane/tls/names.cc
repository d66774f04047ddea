#include "dataplane/tls/names.hh"

#include <algorithm>
#include <iterator>

namespace wirebird::tls {

namespace {

using enum suite_kind;

constexpr suite suites[] = {
    {"TLS_AES_128_GCM_SHA256", "TLS_AES_128_GCM_SHA256", of_1_3},
    {"TLS_AES_256_GCM_SHA384", "TLS_AES_256_GCM_SHA384", of_1_3},
    {"TLS_CHACHA20_POLY1305_SHA256", "TLS_CHACHA20_POLY1305_SHA256", of_1_3},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256", usual},
    {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256", usual},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384", usual},
    {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384", usual},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "ECDHE-ECDSA-CHACHA20-POLY1305", usual},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "ECDHE-RSA-CHACHA20-POLY1305", usual},
    // The same two under the names that IANA and newer servers have.
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305", usual},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305", usual},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA", dated},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA", dated},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA", dated},
    {"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA", dated},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "ECDHE-ECDSA-AES128-SHA256", weak},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "ECDHE-RSA-AES128-SHA256", weak},
    {"TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256", weak},
    {"TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384", weak},
    {"TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA", weak},
    {"TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA", weak},
    {"TLS_RSA_WITH_AES_128_CBC_SHA256", "AES128-SHA256", weak},
    {"TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA", "", broken},
    {"TLS_RSA_WITH_3DES_EDE_CBC_SHA", "", broken},
    {"TLS_ECDHE_ECDSA_WITH_RC4_128_SHA", "", broken},
    {"TLS_ECDHE_RSA_WITH_RC4_128_SHA", "", broken},
    {"TLS_RSA_WITH_RC4_128_SHA", "", broken},
};

constexpr curve curves[] = {
    {"X25519", "X25519"}, {"CurveP256", "P-256"}, {"CurveP384", "P-384"}, {"CurveP521", "P-521"}};

}  // namespace

std::span<const suite> all_suites() noexcept {
  return suites;
}

std::span<const curve> all_curves() noexcept {
  return curves;
}

const suite* find_suite(std::string_view name) noexcept {
  const suite* const found = std::ranges::find(suites, name, &suite::name);
  return found == std::end(suites) ? nullptr : found;
}

const curve* find_curve(std::string_view name) noexcept {
  const curve* const found = std::ranges::find(curves, name, &curve::name);
  return found == std::end(curves) ? nullptr : found;
}

}  // namespace wirebird::tls
