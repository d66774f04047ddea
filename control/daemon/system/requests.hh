#pragma once

#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/system/message_context.hh"
#include "control/daemon/system/server_text.hh"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Subjects of requests to the server with this id, as SUB takes them.
[[nodiscard]] std::vector<std::string> subjects_of_requests(std::string_view server_id);

/// returns: NAME of `$SYS.REQ.ACCOUNT.NAME.KIND`; empty for other subjects.
[[nodiscard]] std::string_view account_of_request(std::string_view subject) noexcept;

/// returns: the answer as a page; nothing when the subject is no request to a server. A
/// page without a body: this server has nothing to say. `body`: JSON, or empty. `context` outlives
/// the plan. `is_own_account`: the subject's account exists and asks through an import, so `PING`
/// is its name and does not stand for all accounts.
[[nodiscard]] std::optional<page_plan> plan_answer(std::string_view subject, std::string_view body,
                                                   message_context& context,
                                                   bool is_own_account = false,
                                                   audience = audience::requester);

}  // namespace wirebird::control
