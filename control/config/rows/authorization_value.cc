#include "control/config/rows/authorization.hh"
#include "control/config/rows/callout.hh"
#include "control/config/rows/flow_rules.hh"
#include "control/config/rows/types.hh"

#include <string>
#include <vector>

namespace wirebird::config {

namespace {

entry said(std::string key, std::optional<value> content) {
  return {std::move(key), std::move(*content)};
}

value block(map entries) {
  return {std::move(entries), {}, false};
}

value rules_value(const std::vector<auth::subject_rule>& rules) {
  std::vector<std::string> texts;
  for (const auth::subject_rule& one : rules)
    texts.push_back(one.queue.empty() ? one.subject : one.subject + " " + one.queue);
  return *as_value(texts);
}

}  // namespace

value user_value(const auth::user& one, std::size_t number) {
  map fields{said(one.key ? "nkey" : "user", as_value(one.name))};
  if (!one.key)
    fields.push_back(
        {"password", secret_value(one.password, "PASSWORD_" + std::to_string(number))});
  if (one.may) fields.push_back({"permissions", permissions_value(*one.may)});
  if (one.connection_kinds != auth::every_connection_kind) {
    std::vector<std::string> kinds;
    for (const auto& [name, bit] : connection_kind_names)
      if ((one.connection_kinds & bit) != 0) kinds.emplace_back(name);
    fields.push_back(said("allowed_connection_types", as_value(kinds)));
  }
  if (one.requires_proxy) fields.push_back(said("proxy_required", as_value(true)));
  add_flow_fields(fields, one.flow);
  return block(std::move(fields));
}

value secret_value(const auth::secret& content, std::string name) {
  if (content.empty()) return *as_value(std::string());
  return {std::move(name), {}, true};
}

value permission_value(const auth::permission& of) {
  return block({{"allow", rules_value(of.allow)}, {"deny", rules_value(of.deny)}});
}

value permissions_value(const auth::permissions& of) {
  map fields{{"publish", permission_value(of.publish)},
             {"subscribe", permission_value(of.subscribe)}};
  if (of.responses)
    fields.push_back(
        {"allow_responses", block({{"max", {of.responses->max, {}, false}},
                                   said("expires", as_value(of.responses->expires))})});
  return block(std::move(fields));
}

std::optional<value> authorization_value(const options& of) {
  const auth::rules& rules = of.authorization;
  if (!rules.mentioned) return std::nullopt;
  map fields;
  if (rules.timeout != duration::zero()) fields.push_back(said("timeout", as_value(rules.timeout)));
  if (rules.requires_proxy) fields.push_back(said("proxy_required", as_value(true)));
  if (rules.callout) fields.push_back({"auth_callout", callout_value(*rules.callout)});
  if (!rules.token.empty()) fields.push_back({"token", secret_value(rules.token, "TOKEN")});
  if (rules.token_may) fields.push_back({"permissions", permissions_value(*rules.token_may)});
  if (rules.single_user && !rules.users.empty()) {
    const auth::user& one = rules.users.front();
    fields.push_back(said("user", as_value(one.name)));
    fields.push_back({"password", secret_value(one.password, "PASSWORD")});
    if (one.may) fields.push_back({"permissions", permissions_value(*one.may)});
  } else if (!rules.users.empty()) {
    array users;
    for (const auth::user& one : rules.users)
      if (one.account.empty()) users.push_back(user_value(one, users.size() + 1));
    if (!users.empty()) fields.push_back({"users", {std::move(users), {}, false}});
  }
  return block(std::move(fields));
}

}  // namespace wirebird::config
