#include "tests/simulator/nodes/configuration.hh"

#include "control/server/network/aead.hh"
#include "control/server/network/sha256.hh"
#include "dataplane/broker/types/leaf_rules.hh"
#include "dataplane/mqtt/mqtt.hh"
#include "protocol/route/gateway.hh"

namespace wirebird::simulator {

namespace {

accounts::account account_of(const std::string& name, const account_options& all) {
  accounts::account made{.name = name};
  for (const import_options& each : all.imports) {
    if (each.exporter == name)
      (each.is_service ? made.service_exports : made.stream_exports).push_back({each.subject});
    if (each.importer != name) continue;
    std::string error;
    const auto inwards =
        protocol::subject_transform::reversible(each.subject, each.prefix + each.subject, error);
    check(inwards.has_value(), "an import has a valid subject");
    (each.is_service ? made.service_imports : made.stream_imports)
        .push_back({each.exporter, each.subject, inwards->reversed(), *inwards});
  }
  if (all.configure) all.configure(made);
  return made;
}

std::shared_ptr<broker::leaf_rules> leaf_rules_of(const node_options& options,
                                                  const account_options& all) {
  auto made = std::make_shared<broker::leaf_rules>();
  made->login.required = !all.names.empty();
  made->cluster = cluster_name(options.cluster);
  made->sign = [](protocol::leaf_connect&, std::string_view) { return true; };
  if (!options.hub) return made;
  for (const std::string& each : all.names.empty() ? std::vector<std::string>{"$G"} : all.names)
    made->remotes[each].account = each;
  return made;
}

}  // namespace

std::string cluster_name(unsigned cluster) {
  return "site_" + std::to_string(cluster);
}

void set_accounts(broker::options& rules, const account_options& all) {
  accounts::account_list list;
  for (const std::string& each : all.names)
    list.push_back(std::make_shared<const accounts::account>(account_of(each, all)));
  rules.account_table =
      std::make_shared<const accounts::account_table>(list, "$SYS", rules.account_table.get());
}

user_directory users_of(const account_options& all, std::uint64_t generation) {
  user_directory made{{}, generation};
  const auto add = [&made](const user_options& options) {
    auto user = std::make_shared<auth::user>();
    user->name = options.name;
    user->account = options.account;
    if (options.configure) options.configure(*user);
    made.by_name[options.name] = user;
  };
  for (const std::string& each : all.names) add({each, each});
  for (const user_options& each : all.users) add(each);
  return made;
}

worker::snapshot first_snapshot(const node& self, const account_options& all) {
  worker::snapshot made{};
  const std::string cluster = cluster_name(self.options.cluster);
  made.identity.server_id = made.identity.server_name = self.name;
  made.identity.cluster = cluster;
  broker::options& rules = made.rules;
  rules.account_table = nullptr;
  set_accounts(rules, all);
  rules.login.required = rules.mqtt_login.required = !all.names.empty();
  rules.route.login_required = true;
  rules.route.connections_max = 16;
  rules.leaf = leaf_rules_of(self.options, all);
  if (self.options.has_gateways) {
    rules.gateway.name = cluster;
    rules.gateway.reply_prefix =
        std::string(protocol::routed_reply_mark) + cluster + "." + self.name + ".";
  }
  made.identity.jetstream = self.options.has_engine;
  if (self.options.has_mqtt) {
    const auto mqtt = std::make_shared<wirebird::mqtt::mqtt_rules>();
    mqtt->sha256 = agent::sha256;
    mqtt->encrypt = agent::aead::encrypt;
    mqtt->decrypt = agent::aead::decrypt;
    mqtt->wills->secret = "secret of " + self.name;
    rules.mqtt = mqtt;
  }
  if (self.options.configure) self.options.configure(rules);
  return made;
}

}  // namespace wirebird::simulator
