#include "dataplane/broker/delivery/system_account_calls.hh"

#include "dataplane/broker/insight/message_trace.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "protocol/request_info.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <string>

namespace wirebird::broker {

bool is_own_call_of_system_account(const publication& message) {
  const publisher_ref& from = message.from;
  if (message.item.reply.empty() || from.is_imported) return false;
  if (from.link != nullptr && !is_leaf_connection(from.link->of())) return false;
  if (from.trace != nullptr && from.trace->is_trace_only()) return false;
  if (std::ranges::any_of(from.account->services, [&message](const service_target& each) {
        return protocol::matches(each.rule->local(), message.item.subject);
      }))
    return false;
  std::string pieces;
  return !protocol::mentions_request_info(headers_of(message, pieces));
}

}  // namespace wirebird::broker
