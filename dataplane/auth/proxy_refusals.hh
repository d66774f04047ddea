#pragma once

/// The values of login_answer::reason that have a close reason of their own.
namespace wirebird::auth {

inline constexpr const char* untrusted_proxy_refusal = "proxy is not trusted";
inline constexpr const char* missing_proxy_refusal = "proxy connection required";
inline constexpr const char* token_proxy_refusal = "User JWT requires a trusted proxy";

}  // namespace wirebird::auth
