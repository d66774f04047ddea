#include "control/keeper/engine_report.hh"

#include "control/keeper/engine_request.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr std::string_view all_stream_configurations =
    R"({"accounts":true,"streams":true,"config":true,"limit":10000000})";

result<std::string> request_jsz(const engine_access& engine, std::string_view options) {
  return request_from_engine(engine.port, engine.secret, "$SYS.REQ.SERVER." + engine.id + ".JSZ",
                             options);
}

/// The origin sends a heartbeat every second. throws: if the value has another form.
bool is_silent_source(json_ref source) {
  constexpr std::int64_t silence_ns = 3'000'000'000;
  const std::int64_t inactive_ns = source.at("active").as_int64();
  return inactive_ns < 0 || inactive_ns > silence_ns || source.as_object().contains("error");
}

/// JSZ has limits as unsigned numbers, and an older nats-server always shows 0.
/// throws: for another type.
bool shows_storage_limit(json_ref shown, std::int64_t limit) {
  if (shown.is_uint64()) return limit < 0;
  return shown.as_int64() == limit || shown.as_int64() == 0;
}

}  // namespace

result<bool> lists_memory_streams(std::string_view body) {
  const result<std::string> reply{std::string(body)};
  return read_reply(reply, "list of streams", [&](json_ref document) -> result<bool> {
    for (json_ref account : json_list(document.at("data"), "account_details"))
      for (json_ref detail : json_list(account, "stream_detail"))
        if (detail.at("config").at("storage").as_string() != "file") return true;
    return false;
  });
}

result<bool> has_memory_streams(const engine_access& engine) {
  const auto reply = request_jsz(engine, all_stream_configurations);
  if (!reply) return std::unexpected(reply.error());
  return lists_memory_streams(*reply);
}

std::string describe_usage(const engine_access& engine, bool with_streams) {
  const result<engine_capacity> capacity = read_capacity(engine);
  if (!capacity) return capacity.error();
  const result<bool> in_memory = with_streams ? has_memory_streams(engine) : result<bool>{true};
  if (!in_memory) return in_memory.error();
  std::string text;
  for (const storage_capacity& each : {capacity->memory, capacity->file})
    text += std::to_string(each.total) + " " + std::to_string(each.reserved_by_streams) + " ";
  return text + (*in_memory ? "1" : "0");
}

result<std::set<std::string>> accounts_with_silent_sources(const engine_access& engine) {
  const auto reply = request_jsz(
      engine, R"({"accounts":true,"streams":true,"stream_leader_only":true,"limit":10000000})");
  return read_reply(
      reply, "list of streams", [&](json_ref document) -> result<std::set<std::string>> {
        std::set<std::string> names;
        for (json_ref account : json_list(document.at("data"), "account_details"))
          for (json_ref detail : json_list(account, "stream_detail")) {
            const boost::json::value* const mirror = detail.as_object().if_contains("mirror");
            if ((mirror != nullptr && is_silent_source(*mirror)) ||
                std::ranges::any_of(json_list(detail, "sources"), is_silent_source))
              names.emplace(account.at("id").as_string().c_str());
          }
        return names;
      });
}

result<account_status> check_clustered_account(const engine_access& engine,
                                               const std::string& account,
                                               const account_setup& expected) {
  protocol::json_object_writer options;
  options.add("account", account);
  const auto reply = request_jsz(engine, std::move(options).finish());
  const bool is_wanted = !expected.tiers.empty();
  return read_reply(reply, "limits", [&](json_ref document) -> result<account_status> {
    const auto listed = json_list(document.at("data"), "account_details");
    // The engine fetches a token only when it needs the account.
    if (listed.empty() && !expected.token.empty()) return account_status{is_wanted, true};
    if (listed.empty()) return account_status{false, !is_wanted};
    const auto flat = expected.tiers.find("");
    if (flat == expected.tiers.end()) return account_status{true, is_wanted};
    return account_status{
        true, shows_storage_limit(listed[0].at("reserved_memory"), flat->second.memory) &&
                  shows_storage_limit(listed[0].at("reserved_storage"), flat->second.storage)};
  });
}

result<std::map<unsigned, std::string>> streams_by_replicas(const engine_access& engine,
                                                            const std::string& account) {
  protocol::json_object_writer options;
  options.add("account", account);
  for (const char* const key : {"streams", "config"}) options.add(key, true);
  const auto reply = request_jsz(engine, std::move(options).finish());
  return read_reply(reply, "list of streams",
                    [&](json_ref document) -> result<std::map<unsigned, std::string>> {
                      std::map<unsigned, std::string> names;
                      json_ref listed = document.at("data").at("account_details").at(0);
                      for (json_ref detail : json_list(listed, "stream_detail"))
                        names.emplace(detail.at("config").at("num_replicas").to_number<unsigned>(),
                                      detail.at("name").as_string().c_str());
                      return names;
                    });
}

bool has_current_assignments(const engine_access& engine) {
  const auto reply =
      request_from_engine(engine.port, engine.secret, "$SYS.REQ.SERVER." + engine.id + ".HEALTHZ",
                          R"({"js-meta-only":true})");
  const auto is_ok = [](json_ref document) -> result<bool> {
    return document.at("data").at("status").as_string() == "ok";
  };
  return read_reply(reply, "status", is_ok).value_or(false);
}

}  // namespace wirebird::agent
