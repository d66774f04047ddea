#include "control/config/rows/trusted_proxies.hh"

#include "control/config/rows/types.hh"

#include <memory>

namespace wirebird::config {

namespace {

constexpr auto trusted_proxy_rows = rows_for<auth::trusted_proxy>({
    {"key public_key", as_text<&auth::trusted_proxy::text>, "Public nkey of the proxy"},
});
constexpr block_of<auth::trusted_proxy> trusted_proxy_fields("Trusted Proxy", trusted_proxy_rows);

void read_trusted_proxy(reading& to, const value& from) {
  const map* const fields = to.fields(from);
  if (fields == nullptr) return;
  auth::trusted_proxy proxy{};
  trusted_proxy_fields.read(to, *fields, proxy);
  using auth::key_role;
  for (const key_role role :
       {key_role::user, key_role::account, key_role::server, key_role::cluster, key_role::op})
    if (const auto key = auth::read_nkey(role, proxy.text)) {
      proxy.key = *key;
      return to.into.authorization.proxies.push_back(std::make_shared<auth::trusted_proxy>(proxy));
    }
  // The text is not shown, because it may be a seed.
  to.error(from.where, "invalid proxy key: a public nkey is needed");
}

void read_proxy_list(reading& to, const entry& one) {
  const auto* const list = one.content.as<array>();
  if (list == nullptr) return to.error(one.content.where, "trusted of proxies must be a list");
  for (const value& each : *list) read_trusted_proxy(to, each);
}

constexpr auto proxies_rows = rows_for<auth::rules>({
    {"trusted",
     custom<read_proxy_list, &trusted_proxy_fields, &auth::rules::proxies>("list of blocks"),
     "Proxies that may sign connections", omit_default},
});

}  // namespace

constexpr block_of<auth::rules> proxies_fields("Proxies", proxies_rows);

void read_trusted_proxies(reading& to, const entry& one) {
  if (is_nothing(one.content)) return;
  const std::size_t first_error = to.errors.size();
  if (const map* const fields = to.fields(one.content))
    proxies_fields.read(to, *fields, to.into.authorization);
  if (to.ignore_errors_from(first_error, "proxies are ignored"))
    to.into.authorization.proxies.clear();
}

}  // namespace wirebird::config
