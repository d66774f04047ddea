#include "control/keeper/account_requests.hh"

#include "control/keeper/engine_request.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr std::int64_t not_enabled_for_account = 10039;

/// throws: if the response has another form.
bool shows_tier(json_ref info, const std::string& name, const expected_limits& expected) {
  const boost::json::value* tier = &info;
  if (!name.empty()) {
    const boost::json::value* const tiers = info.as_object().if_contains("tiers");
    tier = tiers == nullptr ? nullptr : tiers->as_object().if_contains(name);
  }
  const auto shows = [tier](const char* key, std::int64_t limit) {
    const std::int64_t shown = tier->at("limits").at(key).as_int64();
    return shown == limit || (shown < 0 && limit < 0);
  };
  return tier != nullptr && shows("max_memory", expected.memory) &&
         shows("max_storage", expected.storage) && shows("max_streams", expected.streams) &&
         shows("max_consumers", expected.consumers);
}

}  // namespace

result<std::string> request_in_account(const engine_access& engine, const std::string& account,
                                       std::string_view subject) {
  protocol::json_object_writer requester;
  requester.add("acc", account);
  requester.add("name", config::engine_supervisor_user);
  return request_from_engine(
      engine.port, engine.secret, subject, "",
      "NATS/1.0\r\nNats-Request-Info: " + std::move(requester).finish() + "\r\n\r\n");
}

result<> push_token(const engine_access& engine, const std::string& account,
                    const std::string& token) {
  const auto reply = request_from_engine(engine.port, engine.secret,
                                         "$SYS.REQ.ACCOUNT." + account + ".CLAIMS.UPDATE", token);
  return read_reply(reply, "result", [&](json_ref document) -> result<> {
    if (document.as_object().contains("data")) return {};
    return std::unexpected("it refuses the token");
  });
}

result<account_status> check_account(const engine_access& engine, const std::string& account,
                                     const account_setup& expected) {
  const auto reply = request_in_account(engine, account, "$JS.API.INFO");
  return read_reply(reply, "limits", [&](json_ref info) -> result<account_status> {
    const boost::json::value* const error = info.as_object().if_contains("error");
    if (error != nullptr && error->at("err_code").as_int64() != not_enabled_for_account)
      return std::unexpected(error->at("description").as_string().c_str());
    if (error != nullptr) return account_status{false, expected.tiers.empty()};
    const auto is_shown = [&info](const auto& tier) {
      return shows_tier(info, tier.first, tier.second);
    };
    return account_status{true,
                          !expected.tiers.empty() && std::ranges::all_of(expected.tiers, is_shown)};
  });
}

bool has_loaded_account(const engine_access& engine, const std::string& account) {
  protocol::json_object_writer options;
  options.add("account", account);
  const auto reply =
      request_from_engine(engine.port, engine.secret, "$SYS.REQ.SERVER." + engine.id + ".ACCOUNTZ",
                          std::move(options).finish());
  // ACCOUNTZ also shows the empty account that a subscription on the route has caused.
  const auto is_enabled = read_reply(reply, "account", [](json_ref document) -> result<bool> {
    return document.at("data").at("account_detail").at("jetstream_enabled").as_bool();
  });
  return is_enabled && *is_enabled;
}

result<tier_usage> read_tier_usage(const engine_access& engine, const std::string& account) {
  const auto reply = request_in_account(engine, account, "$JS.API.INFO");
  return read_reply(reply, "result", [&](json_ref info) -> result<tier_usage> {
    const boost::json::value* const error = info.as_object().if_contains("error");
    if (error != nullptr && error->at("err_code").as_int64() != not_enabled_for_account)
      return std::unexpected(error->at("description").as_string().c_str());
    const boost::json::value* const tiers = info.as_object().if_contains("tiers");
    tier_usage used{error == nullptr, tiers != nullptr};
    for (unsigned replicas = 1; tiers != nullptr && replicas <= replicas_max; ++replicas) {
      const boost::json::value* const tier = tiers->as_object().if_contains(tier_name(replicas));
      if (tier == nullptr) continue;
      if (tier->at("streams").as_int64() > 0) used.streams |= tier_of(replicas);
      if (tier->at("consumers").as_int64() > 0) used.consumers |= tier_of(replicas);
    }
    return used;
  });
}

result<engine_capacity> read_capacity(const engine_access& engine) {
  const auto reply =
      request_from_engine(engine.port, engine.secret, "$SYS.REQ.SERVER." + engine.id + ".JSZ", "");
  return read_reply(reply, "limits", [&](json_ref document) -> result<engine_capacity> {
    json_ref data = document.at("data");
    const auto of = [&data](const char* total, const char* reserved) {
      return storage_capacity{data.at("config").at(total).as_int64(), data.at(reserved).as_int64()};
    };
    return engine_capacity{of("max_memory", "reserved_memory"),
                           of("max_storage", "reserved_storage")};
  });
}

}  // namespace wirebird::agent
