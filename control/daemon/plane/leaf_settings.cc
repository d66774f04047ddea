#include "control/daemon/plane/leaf_settings.hh"

#include "protocol/plane/settings.hh"

#include <map>
#include <string_view>

namespace wirebird::control {

leaf_settings leaf_settings::parse(const std::string& json) {
  namespace names = protocol::plane::keys;
  leaf_settings made;
  std::vector<std::string> accounts, dialled, imports, exports, flags, proxies;
  const auto wanted = {
      names::leaf_is_on.into(made.is_on),
      names::leaf_host.into(made.host),
      names::leaf_port.into(made.port),
      names::leafnode_urls.into(made.urls),
      names::leaf_auth_timeout.into(made.auth_timeout),
      names::leaf_tls_timeout.into(made.tls_timeout),
      names::leaf_tls.into(made.has_tls),
      names::leaf_tls_verify.into(made.tls_verifies),
      names::leaf_reconnect.into(made.reconnect),
      names::leaf_remote_accounts.into(accounts),
      names::leaf_remote_urls.into(dialled),
      names::leaf_denied_imports.into(imports),
      names::leaf_denied_exports.into(exports),
      names::leaf_remote_flags.into(flags),
      names::leaf_remote_proxies.into(proxies),
  };
  protocol::plane::read_settings(json, wanted);
  std::map<std::string_view, std::size_t> places;
  for (std::size_t i = 0; i + 1 < accounts.size(); i += 2) {
    places[accounts[i]] = made.remotes.size();
    made.remotes.push_back({accounts[i], accounts[i + 1]});
  }
  const auto share_out = [&](const std::vector<std::string>& pairs, auto list) {
    for (std::size_t i = 0; i + 1 < pairs.size(); i += 2)
      if (const auto place = places.find(pairs[i]); place != places.end())
        (made.remotes[place->second].*list).push_back(pairs[i + 1]);
  };
  share_out(dialled, &remote::urls);
  share_out(imports, &remote::denied_imports);
  share_out(exports, &remote::denied_exports);
  share_out(flags, &remote::flags);
  share_out(proxies, &remote::proxies);
  return made;
}

}  // namespace wirebird::control
