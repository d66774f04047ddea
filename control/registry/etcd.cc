#include "control/registry/etcd.hh"

#include "protocol/base64.hh"
#include "protocol/credentials/secret_file.hh"
#include "protocol/json_access.hh"

#include <stdexcept>
#include <string_view>
#include <thread>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace wirebird::control {

namespace json = boost::json;

namespace {

json::object keys_with_prefix(const std::string& prefix) {
  std::string end = prefix;
  ++end.back();
  return {{"key", protocol::to_base64(prefix)}, {"range_end", protocol::to_base64(end)}};
}

/// The status, and the message of etcd's JSON error or else the body.
std::string etcd_error(http_client::answer answer) {
  if (std::string text = text_at(json_or_null(answer.body), "/message"); !text.empty())
    answer.body = std::move(text);
  return answer.summary();
}

}  // namespace

etcd::etcd(const discovery_settings& from)
    : settings_(from),
      http_(from.etcd, from.etcd_tls),
      servers_prefix_("/wirebird/" + from.service + "/"),
      instances_prefix_("/wirebird/" + from.service + ".http/") {}

void etcd::log_in() {
  if (settings_.etcd_user.empty()) return;
  const file_version current = version_of_file(settings_.etcd_password_file);
  if (std::exchange(password_version_, current) != current) is_logged_in_ = false;
  if (is_logged_in_) return;
  http_.set_header("Authorization", "");
  const std::string password = read_secret(settings_.etcd_password_file);
  const json::value asked{{"name", settings_.etcd_user}, {"password", password}};
  const auto answer =
      http_.ask(http_client::verb::post, "/v3/auth/authenticate", json::serialize(asked));
  const std::string token = answer.status == 200 ? text_at(json::parse(answer.body), "/token") : "";
  // etcd's own client also goes on without a token, so credentials can precede `auth enable`.
  const bool is_open = answer.body.find("authentication is not enabled") != std::string::npos;
  if (token.empty() && !is_open) {
    const std::string note = note_on_spaces(settings_.etcd_password_file, password);
    throw std::runtime_error("login refused: " + etcd_error(answer) +
                             (note.empty() ? "" : "; " + note));
  }
  http_.set_header("Authorization", token);
  is_logged_in_ = true;
}

http_client::answer etcd::post(const std::string& target, const json::value& asked) {
  for (bool has_old_login = is_logged_in_;; has_old_login = false) {
    log_in();
    auto answer = http_.ask(http_client::verb::post, target, json::serialize(asked));
    if (answer.status == 200 || !has_old_login) return answer;
    is_logged_in_ = false;
  }
}

json::value etcd::call(const std::string& target, const json::value& asked) {
  const auto answer = post(target, asked);
  if (answer.status != 200) throw std::runtime_error(target + ": " + etcd_error(answer));
  return json::parse(answer.body);
}

std::string etcd::own_key() const {
  const std::string& prefix = settings_.self.http.empty() ? servers_prefix_ : instances_prefix_;
  return protocol::to_base64(prefix + settings_.self.id);
}

void etcd::put() {
  const server_entry self = complete_entry(settings_, http_.own_address());
  static_cast<void>(call(
      "/v3/kv/put",
      {{"key", own_key()}, {"value", protocol::to_base64(self.to_json())}, {"lease", lease_}}));
}

bool etcd::is_own_key_missing() {
  if (!may_read_) return false;
  const auto answer = post("/v3/kv/range", {{"key", own_key()}, {"count_only", true}});
  may_read_ = answer.status != 403;
  // etcd writes 64-bit numbers as text, and omits a count of zero.
  return answer.status == 200 && text_at(json::parse(answer.body), "/count").empty();
}

void etcd::announce() {
  if (!lease_.empty()) {
    const json::value kept = call("/v3/lease/keepalive", {{"ID", lease_}});
    if (!text_at(kept, "/result/TTL").empty()) {
      if (is_own_key_missing()) put();
      return;
    }
  }
  const json::value granted =
      call("/v3/lease/grant", {{"TTL", std::to_string(settings_.ttl.count())}});
  lease_ = text_at(granted, "/ID");
  try {
    put();
  } catch (const std::exception&) {
    lease_.clear();
    throw;
  }
}

void etcd::withdraw() {
  if (lease_.empty()) return;
  static_cast<void>(call("/v3/lease/revoke", {{"ID", std::exchange(lease_, "")}}));
}

void etcd::wait_for_change(const std::vector<std::string>& prefixes) {
  // After a failure the next view comes at once.
  const std::string since = std::to_string(std::stoull(std::exchange(revision_, "")) + 1);
  std::string watches;
  for (const std::string& each : prefixes) {
    json::object changes = keys_with_prefix(each);
    changes["start_revision"] = since;
    watches += json::serialize(json::value{{"create_request", changes}}) + "\n";
  }
  log_in();
  // A watch that etcd cancels, for an expired token or after a compaction, stays open.
  const std::string changed = "\"events\"", canceled = "\"canceled\"";
  const auto began = std::chrono::steady_clock::now();
  const auto answer = http_.ask(http_client::request{
      http_client::verb::post, "/v3/watch", watches, wait_max, {changed, canceled}});
  // If every watch fails, the views become a poll, which must not flood etcd.
  if (answer.body.find(changed) == std::string::npos)
    std::this_thread::sleep_until(began + std::chrono::seconds(1));
}

std::vector<server_entry> etcd::next_view() {
  std::vector<std::string> prefixes{servers_prefix_};
  if (settings_.with_instances) prefixes.insert(prefixes.begin(), instances_prefix_);
  if (!revision_.empty()) wait_for_change(prefixes);
  std::vector<server_entry> servers;
  std::string oldest_revision;
  for (const std::string& prefix : prefixes) {
    const json::value found = call("/v3/kv/range", keys_with_prefix(prefix));
    if (oldest_revision.empty()) oldest_revision = text_at(found, "/header/revision");
    for (const json::value& each : list_at(found, "/kvs")) {
      server_entry one =
          server_entry::parse(protocol::from_base64(text_at(each, "/value")).value_or(""));
      if (!one.id.empty()) servers.push_back(std::move(one));
    }
  }
  revision_ = oldest_revision;
  return servers;
}

}  // namespace wirebird::control
