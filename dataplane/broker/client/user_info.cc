// $SYS.REQ.USER.INFO. The worker answers it, because only it knows the permissions that a client
// has now, and because a server without monitoring runs no wirebird-control.
#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "protocol/json_writer.hh"
#include "protocol/rfc3339.hh"
#include "protocol/server_description.hh"

#include <string>
#include <utility>
#include <vector>

namespace wirebird::broker {

namespace {

void add_subject_rules(protocol::json_text& out, std::string_view key,
                       const auth::rule_list& rules) {
  if (rules.empty()) return;
  out.begin_array(key);
  for (const auth::subject_rule& each : rules)
    out.element(each.queue.empty() ? each.subject : each.subject + " " + each.queue);
  out.end_array();
}

void add_permissions(protocol::json_text& out, const auth::permissions& may) {
  out.begin_object("permissions");
  for (const auto& [key, rules] :
       {std::pair("publish", &may.publish), std::pair("subscribe", &may.subscribe)}) {
    out.begin_object(key);
    add_subject_rules(out, "allow", rules->allow);
    add_subject_rules(out, "deny", rules->deny);
    out.end_object();
  }
  if (may.responses) {
    out.begin_object("responses");
    out.add("max", may.responses->max);
    out.add("ttl", may.responses->expires.count());
    out.end_object();
  }
  out.end_object();
}

std::string user_info_text(const options& rules, const protocol::server_info& identity,
                           const session_summary& client, const auth::permissions* may,
                           const auth::token_login* token, const auth::account_logins* account,
                           instant now) {
  protocol::json_object_writer out;
  const std::string time = protocol::rfc3339_time(now.time_since_epoch() + rules.wall_clock_offset);
  out.add_json("server", protocol::server_object(description_of(identity), time));
  out.begin_object("data");
  out.add("user", client.user);
  out.add("account", client.account);
  out.add("account_name", account != nullptr && !account->name.empty()
                              ? std::string_view(account->name)
                              : client.account);
  if (token != nullptr) {
    out.add_unless_empty("user_name", token->name);
    if (const instant ends = token->instant_of(token->ends); ends != never)
      out.add("expires", (ends - now).count());
  }
  if (may != nullptr) add_permissions(out, *may);
  out.end_object();
  return std::move(out).finish();
}

}  // namespace

void client_session::answer_user_info(publication& next, match_result& targets, instant now) {
  const std::string reply(next.item.reply);
  // Sending may close this client, after which it has no summary.
  if (!is_open()) return;
  const auth::user* const user = login_ == nullptr ? nullptr : login_->user();
  const accounts::account* const defined = account().defined.get();
  const std::string answer =
      user_info_text(flow_.rules, *with_.identity, summary(), terms_.may,
                     user == nullptr ? nullptr : user->token.get(),
                     defined == nullptr ? nullptr : defined->logins.get(), now);
  next.from.has_responder = true;
  with_.fanouts.publish(next, targets, {}, now);
  if (!reply.empty()) with_.own.publish(account(), reply, answer, now);
}

}  // namespace wirebird::broker
