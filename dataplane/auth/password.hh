#pragma once

#include "dataplane/auth/secret.hh"

#include <string_view>

/// Passwords and tokens as the configuration keeps them: clear, or as a bcrypt hash.
namespace wirebird::auth {

/// Whether it begins as bcrypt hashes do (`$2a$`, `$2b$`, `$2x$` or `$2y$`, two digits, `$`): then
/// it is never taken for a clear password, also when the rest is no hash.
[[nodiscard]] bool is_bcrypt(const secret& kept) noexcept;

/// requires: is_bcrypt(). returns: the cost that it names, 0 to 99.
[[nodiscard]] unsigned cost_of_bcrypt(const secret& kept) noexcept;

/// Compares two clear passwords in a time that does not show how far they agree. An empty one is
/// never right. A worker may call this.
[[nodiscard]] bool is_clear_password(std::string_view kept, std::string_view said) noexcept;

/// Whether the password that a client said is the kept one. An empty one, kept or said, is never
/// right. A clear
/// password takes the same time however much of it is right; a hash takes what its cost says,
/// 2^cost rounds, 50 ms at cost 10: not for a worker's thread.
[[nodiscard]] bool is_password(const secret& kept, const secret& said);

}  // namespace wirebird::auth
