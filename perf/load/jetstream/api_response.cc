#include "perf/load/jetstream/api_response.hh"

#include "perf/load/jetstream/errors.hh"
#include "perf/load/wire/client_set.hh"
#include "protocol/json_access.hh"

#include <boost/json/value.hpp>

namespace wirebird::load {

namespace {

/// returns: the cause in the user's terms, or nothing if the server's description has to do.
std::string_view cause_of(std::int64_t code, std::string_view description) {
  const auto mentions = [description](std::string_view words) {
    return description.find(words) != description.npos;
  };
  if (mentions("no space left") || mentions("quota exceeded")) return "the server's disk is full";
  if (mentions("error creating store"))
    return "the server cannot create files, as when its disk is full";
  switch (code) {
    case api_code::not_enabled: return "the server has no JetStream";
    case api_code::account_without_jetstream: return "the account has no JetStream";
    case api_code::unavailable: return "JetStream has no quorum, or has not elected a leader yet";
    case api_code::not_clustered: return "too few nodes for --replicas";
    case api_code::no_peers:
      return mentions("insufficient storage") ? "the servers' storage is full or reserved"
                                              : "too few nodes for --replicas";
    case api_code::server_resources:
      return "the servers' storage is full or reserved, or too few nodes are up for --replicas";
    case api_code::storage_resources:
      return "the file storage is full or reserved, by the limit of the account or of the server";
    case api_code::memory_resources:
      return "the memory storage is full or reserved, by the limit of the account or of the server";
    case api_code::account_resources: return "the account has reached its limit of storage";
    case api_code::stream_limit: return "the account has reached its limit of streams";
    case api_code::consumer_limit: return "the account has reached its limit of consumers";
    case api_code::stream_bytes_limit: return "the account limits the size of a stream";
    case api_code::no_tier:
      return "the account's limits have no tier for this number of --replicas";
    case api_code::store_failed: return "the server cannot store messages; its disk may be full";
    case api_code::subject_overlap:
      return "another stream has this subject; name another --subject";
    default: return {};
  }
}

}  // namespace

api_response::api_response(std::string_view body)
    : root_(std::make_shared<const boost::json::value>(json_or_null(body))) {
  if (!root_->is_object())
    throw run_fault("a response is not from JetStream: \"" + excerpt_of(body) + "\"");
}

bool api_response::has(const std::string& path) const {
  return !json_at(*root_, path).is_null();
}

std::int64_t api_response::number(const std::string& path, std::int64_t otherwise) const {
  return number_at<std::int64_t>(*root_, path, otherwise);
}

std::string api_response::text(const std::string& path) const {
  return text_at(*root_, path);
}

std::vector<std::string> api_response::texts(const std::string& path) const {
  std::vector<std::string> all;
  for (const boost::json::value& each : list_at(*root_, path))
    if (each.is_string()) all.emplace_back(each.get_string());
  return all;
}

std::int64_t api_response::error_code() const {
  return has("/error") ? number("/error/err_code", -1) : 0;
}

void api_response::throw_if_error(std::string_view action) const {
  if (!has("/error")) return;
  const std::string description = text("/error/description");
  const std::string cause(cause_of(error_code(), description));
  throw api_error(error_code(), (cause.empty() ? "" : cause + ": ") + std::string(action) + " (" +
                                    excerpt_of(description, 150) + ", error " +
                                    std::to_string(error_code()) + ")");
}

}  // namespace wirebird::load
