#pragma once

#include "client/forks.hh"
#include "client/session.hh"
#include "protocol/gaps.hh"

#include <array>
#include <cstdio>
#include <exception>
#include <memory>
#include <string>
#include <vector>

/// libwirebird-nic also knows this layout, so the two libraries must come from the same build.
struct wirebird_client {
  std::unique_ptr<wirebird::client::session> session{};
  wirebird::client::fork_flag forked{};
  wirebird_status last_status = WIREBIRD_OK;
  wirebird_status status_without_session = WIREBIRD_CLOSED;  ///< for wirebird_get_info()
  wirebird::client::connect_settings settings{.inbox_prefix = "_INBOX",
                                              .option_prefix = "the option "};
  std::array<char, 1024> exception_text{};  ///< needs no memory when there is none
  wirebird_outcome outcome{0, WIREBIRD_CLOSED, 0, "no call has ended", 0, 0};
  std::array<char, 1024> outcome_text{};
  std::vector<std::uint64_t> lost_tags{};  ///< of the open calls of a session that has ended
  wirebird_info info{};
  std::string address{}, server_name{}, server_id{};  ///< the texts of `info`

  /// Null if there is none. The first use in a forked child adapts it to that process.
  [[nodiscard]] wirebird::client::session* usable_session() {
    if (forked.is_set()) [[unlikely]]
      adopt_session();
    return session.get();
  }
  /// Null unless the session's short paths may be tried.
  [[nodiscard]] wirebird::client::session* session_on_rings() const noexcept {
    return session && !forked.is_set() && session->is_steady_on_rings() ? session.get() : nullptr;
  }

 private:
  [[gnu::cold, gnu::noinline]] void adopt_session() {
    if (session) session->on_fork();
    forked.reset();
  }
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
    if (why.is_login_refusal) handle->status_without_session = WIREBIRD_LOGIN_REFUSED;
    return report(*handle, why.kind == cause::invalid ? WIREBIRD_INVALID : WIREBIRD_FAILED, why);
  } catch (const std::exception& why) {
    return report(*handle, WIREBIRD_FAILED, why);
  }
}

wirebird_status with_session(wirebird_client* handle, auto body) {
  return guarded(handle, [&] {
    session* const open = handle->usable_session();
    return open != nullptr ? body(*open) : WIREBIRD_CLOSED;
  });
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
