#pragma once

#include "client/session.hh"
#include "protocol/gaps.hh"

#include <array>
#include <cstdio>
#include <exception>
#include <memory>

/// libwirebird-nic also knows this layout, so the two libraries must come from the same build.
struct wirebird_client {
  std::unique_ptr<wirebird::client::session> session{};
  wirebird_status last_status = WIREBIRD_OK;
  wirebird::client::connect_settings settings{.inbox_prefix = "_INBOX",
                                              .option_prefix = "the option "};
  std::array<char, 1024> exception_text{};  ///< needs no memory when there is none
};

namespace wirebird::client {

inline wirebird_status report(wirebird_client& handle, wirebird_status status,
                              const std::exception& why) noexcept {
  std::snprintf(handle.exception_text.data(), handle.exception_text.size(), "%s", why.what());
  return handle.last_status = status;
}

/// Runs the body of a function of the C API, which no exception may leave.
wirebird_status guarded(wirebird_client* handle, auto body) {
  if (handle == nullptr) return WIREBIRD_INVALID;
  try {
    const wirebird_status status = body();
    if (status != WIREBIRD_OK) handle->last_status = status;
    return status;
  } catch (const failure& why) {
    return report(*handle, why.kind == cause::invalid ? WIREBIRD_INVALID : WIREBIRD_FAILED, why);
  } catch (const std::exception& why) {
    return report(*handle, WIREBIRD_FAILED, why);
  }
}

[[noreturn, gnu::cold, gnu::noinline]] inline void reject_argument(const char* why) {
  throw failure(cause::invalid, why);
}

inline void require(bool condition, const char* otherwise) {
  if (!condition) reject_argument(otherwise);
}

/// Whether the text can be one argument of a control line.
[[nodiscard]] inline bool is_one_word(std::string_view text) noexcept {
  return !protocol::has_gap(text);
}

}  // namespace wirebird::client
