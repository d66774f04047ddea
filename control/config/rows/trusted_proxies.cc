#include "control/config/rows/trusted_proxies.hh"

#include "control/config/rows/types.hh"

#include <memory>
#include <string>
#include <utility>

namespace wirebird::config {

namespace {

void read_trusted_proxy(reading& to, const value& from) {
  const map* const fields = to.fields(from);
  if (fields == nullptr) return;
  std::string text;
  for (const entry& one : *fields) {
    if (is_named("key public_key", one.key))
      read_text(to, one, text);
    else
      to.unknown(one);
  }
  using auth::key_role;
  for (const key_role role :
       {key_role::user, key_role::account, key_role::server, key_role::cluster, key_role::op})
    if (const auto key = auth::read_nkey(role, text))
      return to.into.authorization.proxies.push_back(
          std::make_shared<const auth::trusted_proxy>(auth::trusted_proxy{text, *key}));
  // The text is not shown, because it may be a seed.
  to.error(from.where, "invalid proxy key: a public nkey is needed");
}

void read_proxy_list(reading& to, const entry& one) {
  if (!is_named("trusted", one.key)) return to.unknown(one);
  const auto* const list = one.content.as<array>();
  if (list == nullptr) return to.error(one.content.where, "trusted of proxies must be a list");
  for (const value& each : *list) read_trusted_proxy(to, each);
}

}  // namespace

void read_trusted_proxies(reading& to, const entry& one) {
  if (one.content.is_variable || is_nothing(one.content)) return;
  const std::size_t first_error = to.errors.size();
  if (const map* const fields = to.fields(one.content))
    for (const entry& each : *fields) read_proxy_list(to, each);
  if (to.ignore_errors_from(first_error, "proxies are ignored"))
    to.into.authorization.proxies.clear();
}

std::optional<value> trusted_proxies_value(const options& of) {
  array list;
  for (const auto& each : of.authorization.proxies)
    list.push_back({map{entry{"key", *as_value(each->text)}}, {}, false});
  if (list.empty()) return std::nullopt;
  return value{map{entry{"trusted", {std::move(list), {}, false}}}, {}, false};
}

void read_proxy_required(reading& to, const entry& one, bool& is_required) {
  if (!one.content.is_variable || one.content.as<bool>() != nullptr)
    read_boolean(to, one, is_required);
}

}  // namespace wirebird::config
