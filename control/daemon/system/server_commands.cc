#include "control/daemon/system/server_commands.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::control {

namespace {

/// The last token of each command's subject, in the order of server_commands::command.
constexpr std::array<std::string_view, 3> command_names{"KICK", "LDM", "RELOAD"};

std::optional<request_error> error_of(order_result result, std::string_view text) {
  switch (result) {
    case order_result::accepted: return std::nullopt;
    case order_result::refused: return request_error{500, std::string(text)};
    case order_result::unsupported:
      return request_error{500, "this wirebird is too old for the request"};
    case order_result::no_answer: break;
  }
  return request_error{500, "wirebird does not answer"};
}

}  // namespace

server_commands::server_commands(std::string_view server_id, order_sender& orders,
                                 snapshot_source snapshots, message_context& context)
    : prefix_("$SYS.REQ.SERVER." + std::string(server_id) + "."),
      orders_(orders),
      snapshots_(std::move(snapshots)),
      context_(context) {}

std::vector<std::string> server_commands::subjects() const {
  std::vector<std::string> all;
  all.reserve(command_names.size());
  for (const std::string_view name : command_names) all.push_back(prefix_ + std::string(name));
  return all;
}

std::optional<server_commands::command> server_commands::command_of(
    std::string_view subject) const noexcept {
  if (!subject.starts_with(prefix_)) return std::nullopt;
  const auto* const found = std::ranges::find(command_names, subject.substr(prefix_.size()));
  if (found == command_names.end()) return std::nullopt;
  return static_cast<command>(found - command_names.begin());
}

bool server_commands::serves(std::string_view subject) const noexcept {
  return command_of(subject).has_value();
}

void server_commands::run(std::string_view subject, std::string_view body, responder respond) {
  const command wanted = command_of(subject).value_or(command::reload);
  request_options options("");
  if (std::string fault = options.read(subject.substr(prefix_.size()), body); !fault.empty())
    return answer(request_error{400, std::move(fault)}, std::move(respond));
  rows_wanted rows;
  if (wanted != command::reload) rows = {.open = true, .lookup = options.client()};
  snapshots_(rows, [this, wanted, options, respond = std::move(respond)](const snapshot& from) {
    if (options.names(from))
      start(wanted, options.client(), from, respond);
    else
      respond("");
  });
}

void server_commands::start(command wanted, std::uint64_t client, const snapshot& from,
                            responder respond) {
  const auto fail = [&](const char* why) { answer(request_error{500, why}, respond); };
  const auto done = [this, respond](order_result result, std::string_view text) {
    answer(error_of(result, text), respond);
  };
  if (wanted == command::reload) return orders_.send(protocol::plane::reload{}, done);
  if (from.is_lookup_late) return fail(late_lookup_error);
  const auto row =
      std::ranges::find(from.connections, client, &protocol::plane::connection_row::cid);
  const bool is_known = row != from.connections.end();
  if (wanted == command::kick) {
    if (!is_known &&
        std::ranges::count(from.leaves, client, &protocol::plane::connection_row::cid) == 0)
      return fail("no such client or leafnode id");
    return orders_.send(protocol::plane::close_connection{client}, done);
  }
  if (!is_known) return fail("no such client id");
  if (row->takes_info == 0)
    return fail(
        "client does not support Lame Duck Mode or is not ready to receive the notification");
  orders_.send(protocol::plane::ask_to_leave{client}, done);
}

void server_commands::answer(std::optional<request_error> error, responder respond) {
  snapshots_({},
             [this, error = std::move(error), respond = std::move(respond)](const snapshot& from) {
               respond(envelope(from, ++context_.number, "", error));
             });
}

}  // namespace wirebird::control
