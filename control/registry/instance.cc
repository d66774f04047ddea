#include "control/registry/instance.hh"

#include "control/registry/cluster_types.hh"
#include "protocol/json_access.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json/serialize.hpp>

namespace wirebird::control {

namespace {

namespace json = boost::json;

constexpr std::size_t word_bytes_max = 128;

services_report::figures figures_of(const json::value& one) {
  services_report::figures made;
  if (one.is_object())
    for (const auto& each : one.get_object()) made.emplace(each.key(), number_at(each.value()));
  return made;
}

/// Metadata are free text (ADR-32), so `http` may mean something else to a service. One that has
/// endpoints is called by them, unless the gateway can connect to the value.
bool is_http_service(const service_instance& one) {
  const host_port said = host_port::parse(one.http);
  return said.port != 0 && (one.endpoints.empty() || (said.is_address() && !said.is_unspecified()));
}

std::optional<service_instance> instance_of(const json::value& stats) {
  service_instance made{.name = text_at(stats, "/name"),
                        .id = text_at(stats, "/id"),
                        .version = text_at(stats, "/version", word_bytes_max),
                        .http = text_at(stats, "/metadata/http"),
                        .rtt_us = number_at(stats, "/rtt_us")};
  if (!is_service_word(made.name) || !is_service_word(made.id)) return std::nullopt;
  const auto count = [&made](const json::value& figures) {
    made.requests += number_at(figures, "/num_requests");
    made.errors += number_at(figures, "/num_errors");
    made.processing_ns += number_at(figures, "/processing_time");
  };
  count(stats);  // early clients count for the whole service
  for (const json::value& each : list_at(stats, "/endpoints")) {
    count(each);
    if (std::string subject = text_at(each, "/subject"); !subject.empty())
      made.endpoints.push_back({text_at(each, "/name"), std::move(subject)});
  }
  if (!is_http_service(made)) made.http.clear();
  return made;
}

/// The reverse of instance_of().
json::object stats_of(const service_instance& one) {
  json::array endpoints;
  for (const service_instance::endpoint& each : one.endpoints)
    endpoints.push_back(json::object{{"name", each.name}, {"subject", each.subject}});
  return {{"name", one.name},
          {"id", one.id},
          {"version", one.version},
          {"metadata", json::object{{"http", one.http}}},
          {"endpoints", std::move(endpoints)},
          {"num_requests", one.requests},
          {"num_errors", one.errors},
          {"processing_time", one.processing_ns},
          {"rtt_us", one.rtt_us},
          {"account", one.account},
          {"silent_ms", one.silent_ms}};
}

}  // namespace

bool is_service_prefix(std::string_view text) noexcept {
  return protocol::is_literal(text) && text.find_first_of(" \t\r\n") == text.npos;
}

std::string stats_subject(std::string_view prefix) {
  return std::string(prefix) + ".STATS";
}

bool is_service_word(std::string_view text) noexcept {
  const auto is_plain = [](char one) {
    return (one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z') || (one >= '0' && one <= '9') ||
           one == '-' || one == '_';
  };
  return !text.empty() && text.size() <= word_bytes_max && std::ranges::all_of(text, is_plain);
}

std::optional<service_instance> service_instance::parse(std::string_view answer) {
  return instance_of(json_or_null(answer));
}

std::string service_instance::own_subject(std::string_view prefix) const {
  return stats_subject(prefix) + "." + name + "." + id;
}

std::string services_report::to_json() const {
  json::array all;
  for (const service_instance& each : instances) all.push_back(stats_of(each));
  return json::serialize(json::object{{"complete", is_complete},
                                      {"login_error", login_error},
                                      {"instances", std::move(all)},
                                      {"results", json::object(results.begin(), results.end())},
                                      {"cuts", json::object(cuts.begin(), cuts.end())},
                                      {"connections", connections},
                                      {"omitted_answers", omitted_answers},
                                      {"omitted_accounts", omitted_accounts},
                                      {"held_bytes", held_bytes}});
}

services_report services_report::parse(std::string_view text) {
  const json::value read = json_or_null(text);
  services_report made;
  made.is_complete = flag_at(read, "/complete");
  made.login_error = text_at(read, "/login_error");
  for (const json::value& each : list_at(read, "/instances")) {
    auto one = instance_of(each);
    if (!one) continue;
    one->account = text_at(each, "/account");
    one->silent_ms = number_at(each, "/silent_ms");
    made.instances.push_back(std::move(*one));
  }
  made.results = figures_of(json_at(read, "/results"));
  made.cuts = figures_of(json_at(read, "/cuts"));
  made.connections = number_at(read, "/connections");
  made.omitted_answers = number_at(read, "/omitted_answers");
  made.omitted_accounts = number_at(read, "/omitted_accounts");
  made.held_bytes = number_at(read, "/held_bytes");
  return made;
}

}  // namespace wirebird::control
