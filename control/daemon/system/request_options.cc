#include "control/daemon/system/request_options.hh"

#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdint>

namespace wirebird::control {

namespace {

/// In the words of nats-server where the first letter is wrong, as in a text that is no JSON.
std::string fault_of(std::string_view body) {
  const std::size_t begin = body.find_first_not_of(" \t\r\n");
  constexpr std::string_view beginnings = "{[\"-0123456789tfn";
  if (begin == body.npos || beginnings.find(body[begin]) != beginnings.npos)
    return "the request is no JSON object with known options";
  return "invalid character '" + std::string(1, body[begin]) + "' looking for beginning of value";
}

enum class option_type { text, flag, integer, count };

/// An option in the JSON of a request, and the parameter of the endpoint that means the same.
struct request_option {
  std::string_view request;  ///< empty: every request
  option_type type;
  std::string_view key;
  std::string_view other_name{};  ///< of the parameter; empty: it equals the key

  [[nodiscard]] std::string_view parameter() const { return other_name.empty() ? key : other_name; }
  [[nodiscard]] bool belongs_to(std::string_view kind) const {
    return request.empty() || request == kind;
  }
};

/// A key can have another type or meaning in each request. The first row that applies counts.
constexpr request_option request_option_table[] = {
    {"HEALTHZ", option_type::text, "account"},
    {"HEALTHZ", option_type::text, "stream"},
    {"HEALTHZ", option_type::text, "consumer"},
    {"HEALTHZ", option_type::flag, "details"},
    {"HEALTHZ", option_type::flag, "js-enabled"},
    {"HEALTHZ", option_type::flag, "js-enabled-only"},
    {"HEALTHZ", option_type::flag, "js-server-only"},
    {"HEALTHZ", option_type::flag, "js-meta-only"},
    {"HEALTHZ", option_type::flag, "core-only"},
    {"STREAMZ", option_type::text, "stream"},
    {"STREAMZ", option_type::text, "consumer"},
    {"STREAMZ", option_type::flag, "no_internal"},
    {"JSZ", option_type::flag, "accounts"},
    {"JSZ", option_type::flag, "streams"},
    {"JSZ", option_type::flag, "consumer", "consumers"},
    {"JSZ", option_type::flag, "direct_consumer", "direct-consumers"},
    {"JSZ", option_type::flag, "config"},
    {"JSZ", option_type::flag, "leader_only", "leader-only"},
    {"JSZ", option_type::flag, "raft"},
    {"JSZ", option_type::flag, "stream_leader_only", "stream-leader-only"},
    {"PROFILEZ", option_type::text, "name"},
    {"PROFILEZ", option_type::integer, "debug"},
    {"PROFILEZ", option_type::integer, "duration"},
    {"RAFTZ", option_type::text, "group"},
    {"IPQUEUESZ", option_type::flag, "all"},
    {"IPQUEUESZ", option_type::text, "filter", "queues"},
    {"GATEWAYZ", option_type::text, "name", "gw_name"},
    {"GATEWAYZ", option_type::text, "account_name", "acc_name"},
    {"GATEWAYZ", option_type::flag, "accounts", "accs"},
    {"SERVICEZ", option_type::text, "name"},
    {"SERVICEZ", option_type::text, "kind"},
    {"SERVICEZ", option_type::flag, "measured"},
    {"", option_type::text, "acc"},
    {"", option_type::text, "account", "acc"},
    {"", option_type::text, "filter_subject"},
    {"", option_type::text, "list"},
    {"", option_type::text, "mqtt_client"},
    {"", option_type::text, "order"},
    {"", option_type::text, "search"},
    {"", option_type::text, "sort"},
    {"", option_type::text, "test"},
    {"", option_type::text, "user"},
    {"", option_type::flag, "abnormal"},
    {"", option_type::flag, "auth"},
    {"", option_type::flag, "buckets"},
    {"", option_type::flag, "include_unused", "unused"},
    {"", option_type::integer, "offset"},
    {"", option_type::integer, "limit"},
    {"", option_type::count, "cid"},
    {"", option_type::count, "since"},
    {"", option_type::count, "seconds"},
};

/// Requests name a state by its index.
constexpr std::array<std::string_view, 3> connection_states{"open", "closed", "any"};

/// Receives the value of one option.
class option_value {
 public:
  [[nodiscard]] protocol::json_member bind(const request_option& option) {
    if (option.type == option_type::flag) return {option.key, &flag_};
    if (option.type == option_type::integer) return {option.key, &integer_};
    if (option.type == option_type::count) return {option.key, &count_};
    return {option.key, &text_};
  }
  /// returns: an empty text if the option is absent or has its default.
  [[nodiscard]] std::string as_parameter() const {
    if (integer_ != 0) return std::to_string(integer_);
    if (count_ != 0) return std::to_string(count_);
    return flag_ ? "1" : text_;
  }

 private:
  std::string text_;
  std::int64_t integer_ = 0;
  std::uint64_t count_ = 0;
  bool flag_ = false;
};

/// As in nats-server, the letter case of a tag and the spaces around it do not count.
std::string normalised_tag(std::string tag) {
  tag.erase(tag.find_last_not_of(' ') + 1);
  tag.erase(0, tag.find_first_not_of(' '));
  for (char& each : tag) each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  return tag;
}

}  // namespace

std::string request_options::read(std::string_view kind, std::string_view body) {
  if (body.empty()) return "";
  bool with_subjects = false, with_details = false;
  std::int64_t state = 0;
  std::vector<protocol::json_member> members{{"server_name", &server_name_},
                                             {"cluster", &cluster_},
                                             {"host", &host_},
                                             {"exact_match", &is_exact_},
                                             {"domain", &domain_},
                                             {"tags", &tags_},
                                             {"subscriptions", &with_subjects},
                                             {"subscriptions_detail", &with_details},
                                             {"state", &state}};
  if (kind == "STATZ") members.push_back({"accounts", &accounts_});
  std::array<option_value, std::size(request_option_table)> values;
  for (std::size_t i = 0; i < values.size(); ++i) {
    const request_option& option = request_option_table[i];
    if (option.belongs_to(kind) &&
        std::ranges::count(members, option.key, &protocol::json_member::key) == 0)
      members.push_back(values[i].bind(option));
  }
  if (!protocol::read_json_object(body, members)) return fault_of(body);
  for (std::size_t i = 0; i < values.size(); ++i)
    if (const std::string value = values[i].as_parameter(); !value.empty())
      query_.add(request_option_table[i].parameter(), value);
  if (with_details || with_subjects) query_.add("subs", with_details ? "detail" : "1");
  if (state > 0 && state < std::ssize(connection_states))
    query_.add("state", connection_states[static_cast<std::size_t>(state)]);
  return "";
}

bool request_options::names(const snapshot& server) const {
  const auto has_tag = [&server](const std::string& tag) {
    return std::ranges::count(server.server.server_tags, normalised_tag(tag), normalised_tag) > 0;
  };
  const auto matches = [this](const std::string& own, const std::string& wanted) {
    return wanted.empty() || (is_exact_ ? own == wanted : own.find(wanted) != std::string::npos);
  };
  return (matches(server.server.server_name, server_name_) ||
          matches(server.server.peer_name(), server_name_)) &&
         matches(server.cluster.name, cluster_) && matches(server.server.host, host_) &&
         (domain_.empty() || domain_ == server.server.engine.domain) &&
         std::ranges::all_of(tags_, has_tag);
}

void add_request_options(protocol::json_object_writer& out, std::string_view kind,
                         const query& asked) {
  for (const request_option& each : request_option_table) {
    if (!each.belongs_to(kind)) continue;
    if (each.type == option_type::text)
      out.add_if_set(each.key, asked.text(each.parameter()));
    else if (each.type != option_type::flag)
      out.add_unless_zero(each.key, asked.unsigned_integer(each.parameter()));
    else if (asked.boolean(each.parameter()))
      out.add(each.key, true);
  }
  if (const std::string_view state = asked.text("state"); !state.empty()) {
    const auto* const found = std::ranges::find(connection_states, state == "all" ? "any" : state);
    if (found == connection_states.end())
      throw bad_query("Error decoding state for " + std::string(state));
    out.add("state", found - connection_states.begin());
  }
  if (asked.text("subs") == "detail")
    out.add("subscriptions_detail", true);
  else if (asked.boolean("subs"))
    out.add("subscriptions", true);
}

}  // namespace wirebird::control
