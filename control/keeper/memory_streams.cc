#include "control/keeper/memory_streams.hh"

#include "control/keeper/engine_request.hh"

#include <cstdint>
#include <exception>
#include <span>

#include <boost/json/parse.hpp>

namespace wirebird::agent {

namespace {

/// The engine leaves out empty lists. throws: if a value has another type.
std::span<const boost::json::value> jsz_list(const boost::json::value& parent, const char* key) {
  const boost::json::value* const list = parent.as_object().if_contains(key);
  if (list == nullptr || list->is_null()) return {};
  return {list->as_array().data(), list->as_array().size()};
}

}  // namespace

result<bool> lists_memory_streams(std::string_view reply) {
  try {
    const boost::json::value document = boost::json::parse(reply);
    for (const boost::json::value& account : jsz_list(document.at("data"), "account_details"))
      for (const boost::json::value& detail : jsz_list(account, "stream_detail"))
        if (detail.at("config").at("storage").as_string() != "file") return {true};
    return {false};
  } catch (const std::exception&) {
    return error_result("the reply has no list of streams");
  }
}

result<bool> has_memory_streams(std::uint16_t port, const std::string& server_id,
                                const std::string& secret) {
  const auto reply =
      request_from_engine(port, secret, "$SYS.REQ.SERVER." + server_id + ".JSZ",
                          R"({"accounts":true,"streams":true,"config":true,"limit":10000000})");
  if (!reply) return error_result(reply.error);
  return lists_memory_streams(*reply);
}

}  // namespace wirebird::agent
