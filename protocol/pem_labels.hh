#pragma once

#include <string>

namespace wirebird::protocol {

/// Gives each private key in a PEM text the label of its actual format: PKCS#8, PKCS#1 or SEC 1.
/// Go ignores the label, so tools write any of them, but OpenSSL trusts it. All else is unchanged.
[[nodiscard]] std::string with_correct_key_labels(std::string pem);

}  // namespace wirebird::protocol
