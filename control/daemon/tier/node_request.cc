#include "control/daemon/tier/node_request.hh"

#include "control/daemon/monitor/streams/sample.hh"
#include "control/daemon/system/request_options.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace wirebird::control::tier {

namespace {

struct node_endpoint {
  std::string_view name;
  std::string_view request;
  bool is_wirebird_only = false;
};

constexpr std::array<node_endpoint, 17> node_endpoints{{
    {"varz", "VARZ"},
    {"connz", "CONNZ"},
    {"subsz", "SUBSZ"},
    {"routez", "ROUTEZ"},
    {"leafz", "LEAFZ"},
    {"gatewayz", "GATEWAYZ"},
    {"jsz", "JSZ"},
    {"accountz", "ACCOUNTZ"},
    {"accstatz", ""},  // a request about accounts, which every server gets
    {"healthz", "HEALTHZ"},
    {"streamz", "STREAMZ"},
    {"trafficz", "TRAFFICZ", true},
    {"historyz", "HISTORYZ", true},
    {"workerz", "WORKERZ", true},
    {"eventz", "EVENTZ", true},
    {"servicez", "SERVICEZ", true},
    {"netz", "NETZ", true},
}};

}  // namespace

bool is_subject_token(std::string_view id) noexcept {
  return id.find_first_of(" \t\r\n.*>") == std::string_view::npos;
}

bool is_listed_by_jsz(const node& of, const query& asked) {
  return asked.text("endpoint") == "streamz" && !of.serves_streamz;
}

node_request request_for_endpoint(const node& of, const query& asked) {
  const std::string name(asked.text("endpoint"));
  const auto* const found = std::ranges::find(node_endpoints, name, &node_endpoint::name);
  if (found == node_endpoints.end()) {
    std::string known;
    for (const node_endpoint& each : node_endpoints) known.append(" ").append(each.name);
    throw bad_query("endpoint must be one of:" + known);
  }
  if (found->is_wirebird_only && !of.has_insight())
    throw bad_query(of.name + " does not serve " + name + " to other servers");
  if (!is_subject_token(of.id))
    throw bad_query("the id of " + of.name + " cannot be part of a subject");
  if (is_listed_by_jsz(of, asked))
    return {"$SYS.REQ.SERVER." + of.id + ".JSZ", streams::listing_options(true)};
  protocol::json_object_writer options;
  add_request_options(options, found->request, asked);
  if (!found->request.empty())
    return {"$SYS.REQ.SERVER." + of.id + "." + std::string(found->request),
            std::move(options).finish()};
  options.add("server_name", of.name);
  options.add("exact_match", true);
  return {"$SYS.REQ.ACCOUNT.PING.STATZ", std::move(options).finish()};
}

}  // namespace wirebird::control::tier
