#include "control/registry/instance.hh"

#include "control/registry/cluster_types.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace wirebird::control {

namespace {

namespace json = boost::json;

constexpr std::size_t word_bytes_max = 128;

/// returns: null for malformed text.
json::value parsed(std::string_view text) {
  boost::system::error_code malformed;
  return json::parse(text, malformed);
}

// Each of these takes any value, and returns an empty one for what is missing or of another type.
const json::value& member(const json::value& of, std::string_view name) {
  static const json::value none;
  const json::value* const found = of.is_object() ? of.get_object().if_contains(name) : nullptr;
  return found != nullptr ? *found : none;
}
std::string text_of(const json::value& one) {
  return one.is_string() ? std::string(one.get_string()) : "";
}
std::uint64_t number_of(const json::value& one) {
  boost::system::error_code no_number;
  return one.to_number<std::uint64_t>(no_number);
}
std::span<const json::value> elements_of(const json::value& one) {
  if (!one.is_array()) return {};
  return {one.get_array().data(), one.get_array().size()};
}
services_report::figures figures_of(const json::value& one) {
  services_report::figures made;
  if (one.is_object())
    for (const auto& each : one.get_object()) made.emplace(each.key(), number_of(each.value()));
  return made;
}

/// Metadata are free text (ADR-32), so `http` may mean something else to a service. One that has
/// endpoints is called by them, unless the gateway can connect to the value.
bool is_http_service(const service_instance& one) {
  const host_port said = host_port::parse(one.http);
  return said.port != 0 && (one.endpoints.empty() || (said.is_address() && !said.is_unspecified()));
}

std::optional<service_instance> instance_of(const json::value& stats) {
  service_instance made{.name = text_of(member(stats, "name")),
                        .id = text_of(member(stats, "id")),
                        .version = text_of(member(stats, "version")).substr(0, word_bytes_max),
                        .http = text_of(member(member(stats, "metadata"), "http")),
                        .rtt_us = number_of(member(stats, "rtt_us"))};
  if (!is_service_word(made.name) || !is_service_word(made.id)) return std::nullopt;
  const auto count = [&made](const json::value& figures) {
    made.requests += number_of(member(figures, "num_requests"));
    made.errors += number_of(member(figures, "num_errors"));
  };
  count(stats);  // early clients count for the whole service
  for (const json::value& each : elements_of(member(stats, "endpoints"))) {
    count(each);
    if (std::string subject = text_of(member(each, "subject")); !subject.empty())
      made.endpoints.push_back({text_of(member(each, "name")), std::move(subject)});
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
          {"rtt_us", one.rtt_us}};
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
  return instance_of(parsed(answer));
}

std::string service_instance::own_subject(std::string_view prefix) const {
  return stats_subject(prefix) + "." + name + "." + id;
}

std::string services_report::to_json() const {
  json::array all;
  for (const service_instance& each : instances) all.push_back(stats_of(each));
  return json::serialize(json::object{{"complete", is_complete},
                                      {"prefix", prefix},
                                      {"instances", std::move(all)},
                                      {"results", json::object(results.begin(), results.end())},
                                      {"cuts", json::object(cuts.begin(), cuts.end())},
                                      {"connections", connections},
                                      {"omitted_answers", omitted_answers},
                                      {"held_bytes", held_bytes}});
}

services_report services_report::parse(std::string_view text) {
  const json::value read = parsed(text);
  services_report made;
  made.is_complete = member(read, "complete") == json::value(true);
  made.prefix = text_of(member(read, "prefix"));
  for (const json::value& each : elements_of(member(read, "instances")))
    if (auto one = instance_of(each)) made.instances.push_back(std::move(*one));
  made.results = figures_of(member(read, "results"));
  made.cuts = figures_of(member(read, "cuts"));
  made.connections = number_of(member(read, "connections"));
  made.omitted_answers = number_of(member(read, "omitted_answers"));
  made.held_bytes = number_of(member(read, "held_bytes"));
  return made;
}

}  // namespace wirebird::control
