#pragma once

#include <string>
#include <string_view>

/// Hashes of passwords and tokens. Any thread.
namespace wirebird::protocol {

/// Whether the text begins as a bcrypt hash does: `$2a$`, `$2b$`, `$2x$` or `$2y$`, two digits,
/// `$`.
[[nodiscard]] bool is_bcrypt_hash(std::string_view text) noexcept;
/// Whether the text has the form of a password hash that matches_bcrypt() cannot verify: one of
/// another scheme, such as `$apr1$...` or `{SHA}...`, or a damaged bcrypt hash.
[[nodiscard]] bool is_unverifiable_hash(std::string_view text) noexcept;
/// Takes 50 ms at cost 10, so neither a worker nor an event loop may call this function.
[[nodiscard]] bool matches_bcrypt(std::string_view hash, std::string_view password);
/// A quick hash in hexadecimal, for a process that checks a secret but should not hold it.
[[nodiscard]] std::string salted_digest(std::string_view salt, std::string_view secret);

}  // namespace wirebird::protocol
