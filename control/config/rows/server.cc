// How the server is reached, and what belongs to its process.
#include "control/config/rows/address.hh"
#include "control/config/rows/option.hh"
#include "control/config/rows/proxy_protocol.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <utility>

namespace wirebird::config {

namespace {

void read_client_listen(reading& to, const entry& one) {
  const auto address = read_address(to, one);
  if (!address) return;
  if (address->host) to.into.host = *address->host;
  store_port(to, one, address->port == 0 ? 4222 : address->port, to.into.port);
}

void read_client_port(reading& to, const entry& one) {
  const auto port = to.integer(one.content);
  if (port) store_port(to, one, *port == 0 ? 4222 : *port, to.into.port);
}

std::optional<value> client_port(const options& of) {
  return value{of.port == 0 ? std::int64_t{-1} : std::int64_t{of.port}, {}, false};
}

void read_http(reading& to, const entry& one) {
  read_monitor_address(to, one, to.into.monitor.http_port);
}
void read_https(reading& to, const entry& one) {
  read_monitor_address(to, one, to.https_port);
}
void read_http_port(reading& to, const entry& one) {
  if (const auto port = to.integer(one.content))
    store_optional_port(to, one, *port, to.into.monitor.http_port);
}
void read_https_port(reading& to, const entry& one) {
  if (const auto port = to.integer(one.content)) store_optional_port(to, one, *port, to.https_port);
}
template <bool HasTls>
std::optional<value> http_address(const options& of) {
  if (!of.monitor.http_port || of.monitor.tls.has_value() != HasTls) return std::nullopt;
  return value{join_address(of.monitor.host, *of.monitor.http_port), {}, false};
}

void judge_monitor_address(reload_plan& plan, const options& now, const options& next) {
  const auto port = [](const options& of, bool has_tls) {
    const auto number = of.monitor.http_port;
    const bool is_off = !number || of.monitor.tls.has_value() != has_tls;
    return is_off ? "0" : *number == 0 ? "-1" : std::to_string(*number);
  };
  plan.refuse_change("HTTPHost", now.monitor.host, next.monitor.host);
  plan.refuse_change("HTTPPort", port(now, false), port(next, false));
  plan.refuse_change("HTTPSPort", port(now, true), port(next, true));
}

/// A name, or a number without quotes.
void read_user(reading& to, const entry& one) {
  if (one.content.as<std::int64_t>() != nullptr)
    to.into.user = printed(one.content);
  else
    read_text(to, one, to.into.user);
}

/// A list, or text with commas.
void read_server_tags(reading& to, const entry& one) {
  std::vector<std::string> tags;
  if (const auto* written = one.content.as<std::string>()) {
    tags = split(*written, ',');
  } else if (const auto* list = one.content.as<array>()) {
    for (const value& element : *list) {
      const auto* tag = element.as<std::string>();
      if (tag == nullptr) {
        to.error(one.content.where, "error parsing tags: unsupported type " +
                                        std::string(type_name(element)) +
                                        " where string is expected");
        return;
      }
      tags.push_back(*tag);
    }
  } else {
    to.error(one.content.where,
             "error parsing tags: unsupported type " + std::string(type_name(one.content)));
    return;
  }
  to.into.server_tags = std::move(tags);
}

void read_server_metadata(reading& to, const entry& one) {
  const auto* const fields = one.content.as<map>();
  if (fields == nullptr) {
    to.error(one.content.where,
             "error parsing metadata: unsupported type " + std::string(type_name(one.content)));
    return;
  }
  std::map<std::string, std::string> sorted;
  for (const entry& each : *fields) read_text(to, each, sorted[each.key]);
  to.into.server_metadata.clear();
  for (const auto& [key, text] : sorted)
    to.into.server_metadata.insert(to.into.server_metadata.end(), {key, text});
}

std::optional<value> current_server_metadata(const options& of) {
  if (of.server_metadata.empty()) return std::nullopt;
  map fields;
  for (std::size_t i = 0; i + 1 < of.server_metadata.size(); i += 2)
    fields.push_back({of.server_metadata[i], {of.server_metadata[i + 1], {}, false}});
  return value{std::move(fields), {}, false};
}

/// Client libraries fail on a version that is not three numbers.
void read_reported_version(reading& to, const entry& one) {
  constexpr std::size_t digits_max = 4;
  const auto is_number = [](const std::string& part) {
    return !part.empty() && part.size() <= digits_max &&
           part.find_first_not_of("0123456789") == std::string::npos;
  };
  const std::string text = printed(one.content);
  const std::vector<std::string> parts = split(text, '.');
  const bool is_version = std::ranges::count(text, '.') == 2 && parts.size() == 3 &&
                          std::ranges::all_of(parts, is_number) && text.find(' ') == text.npos;
  if (is_version || text.empty())
    to.into.reported_version = text;
  else
    to.error(one.content.where,
             "reported_version must be three numbers such as \"2.9.10\", not " + quoted(text));
}

/// nats-server 2.9.10 spells this line differently.
void judge_client_advertise(reload_plan& plan, const options& now, const options& next) {
  if (now.client_advertise != next.client_advertise)
    plan.changes.push_back("Reload: client_advertise = " + next.client_advertise);
}

void read_no_cache(reading& to, const entry& one) {
  if (to.boolean(one.content) == true)
    to.without_effect(one, "the cache of subject matches is always on");
}

void read_lame_duck_duration(reading& to, const entry& one) {
  constexpr duration least = std::chrono::seconds(30);
  const auto length = to.length(one);
  if (!length) return;
  to.into.leave.length = *length;
  if (*length < least)
    to.error(one.content.where,
             "invalid lame_duck_duration of " + printed(one.content) + ", minimum is 30 seconds");
}

void read_lame_duck_grace(reading& to, const entry& one) {
  const auto length = to.length(one);
  if (!length) return;
  to.into.leave.grace = *length;
  if (*length < duration::zero())
    to.error(one.content.where, "invalid lame_duck_grace_period, needs to be positive");
}

/// A number that is not positive is the default.
template <auto Field>
inline constexpr value_type as_report_number{"number from 1 on", flag_kind::number,
                                             [](reading& to, const entry& one) {
                                               if (const auto number = to.integer(one.content))
                                                 to.into.cluster.*Field =
                                                     *number > 0 && *number <= UINT32_MAX
                                                         ? static_cast<std::uint32_t>(*number)
                                                         : cluster_options().*Field;
                                             },
                                             current<&options::cluster, Field>};

constexpr std::array server_table{
    option{"host net", "a addr net", "host", as_text<&options::host>, refused_as("Host"),
           "Bind to host address (default: 0.0.0.0)"},
    option{"port",
           "p port",
           "port",
           {"port; -1: any free one", flag_kind::number, read_client_port, client_port},
           refused_as("Port"),
           "Use port for clients (default: 4222; -1: any free one)"},
    option{"listen",
           "",
           "",
           {"host:port or port", flag_kind::text, read_client_listen},
           stateless,
           "Host and port in one"},
    option{"server_name", "n name server_name", "server_name", as_text<&options::server_name>,
           refused_as("ServerName"), "Server name (default: the server id)"},
    option{"pid_file pidfile", "P pid", "file", as_text<&options::pid_file>, applied,
           "File to store PID"},
    option{"http",
           "",
           "",
           {"host:port or port", flag_kind::text, read_http, http_address<false>},
           judged_by(judge_monitor_address, "refused"),
           "Serve monitoring over HTTP (default: off)"},
    option{"http_port monitor_port",
           "m http_port",
           "port",
           {"port; 0: off; -1: any free one", flag_kind::number, read_http_port},
           stateless,
           "Use port for http monitoring"},
    option{"https",
           "",
           "",
           {"host:port or port", flag_kind::text, read_https, http_address<true>},
           judged_by(judge_monitor_address, "refused"),
           "Serve monitoring over HTTPS"},
    option{"https_port",
           "ms https_port",
           "port",
           {"port; 0: off; -1: any free one", flag_kind::number, read_https_port},
           stateless,
           "Use port for https monitoring"},
    option{"http_base_path", "", "", as_text<&options::monitor, &monitoring::base_path>,
           refused_as("HTTPBasePath"), "Path prefix of the monitoring endpoints"},
    option{"", "c config", "file", command(flag_kind::text), stateless, "Configuration file"},
    option{"", "t", "", command(flag_kind::boolean), stateless, "Test configuration and exit"},
    option{"", "effective", "", command(flag_kind::boolean), stateless,
           "Print file and flags as one configuration file, and exit"},
    option{"", "sl signal", "<signal>[=<pid>]", command(flag_kind::text), stateless,
           "Send signal to a running server and exit (ldm, stop, quit, term, reopen, reload); "
           "<pid>: a PID or a file with one"},
    option{"client_advertise", "client_advertise", "string", as_text<&options::client_advertise>,
           judged_by(judge_client_advertise, "changes"),
           "Client URL to advertise to other servers"},
    option{"ports_file_dir", "ports_file_dir", "dir", as_text<&options::ports_file_dir>, applied,
           "Create a ports file in this directory (<executable_name>_<pid>.ports)"},
    option{"server_tags",
           "",
           "",
           {"list", flag_kind::text, read_server_tags, current<&options::server_tags>},
           applied_as("Reloaded: tags"),
           "Tags that /varz shows"},
    option{"server_metadata",
           "",
           "",
           {"block of texts", flag_kind::text, read_server_metadata, current_server_metadata},
           applied_as("Reloaded: metadata"),
           "Keys and values that /varz and $SYS messages show"},
    option{"reported_version",
           "reported_version",
           "version",
           {"MAJOR.MINOR.PATCH", flag_kind::text, read_reported_version,
            current<&options::reported_version>},
           refused,
           "Version of nats-server to report to clients and peers (default: as --version prints)"},
    option{"proxy_protocol", "proxy_protocol", "", as_boolean<&options::proxy_protocol>,
           refused_as("ProxyProtocol"),
           "Expect a PROXY protocol header on every client connection: for load balancers"},
    option{"monitor_proxy_protocol", "monitor_proxy_protocol", "",
           as_boolean<&options::monitor, &monitoring::proxy_protocol>, refused,
           "Expect a PROXY protocol header from proxy_protocol_trusted on the monitoring port"},
    option{"proxy_protocol_trusted",
           "proxy_protocol_trusted",
           "networks",
           {"list of ADDRESS/LENGTH", flag_kind::text, read_trusted_senders, trusted_senders_value},
           refused,
           "Load balancers that send PROXY protocol headers; other addresses connect without one"},
    option{"user",
           "run_as",
           "user",
           {"text or number", flag_kind::text, read_user, current<&options::user>},
           refused,
           "Become this user of the system after a start as root"},
    option{"lame_duck_duration",
           "",
           "",
           {"duration from 30s on", flag_kind::text, read_lame_duck_duration,
            current<&options::leave, &lame_duck::length>},
           refused_as("LameDuckDuration"),
           "Time in which lame duck mode closes all clients"},
    option{"lame_duck_grace_period",
           "",
           "",
           {"duration below lame_duck_duration", flag_kind::text, read_lame_duck_grace,
            current<&options::leave, &lame_duck::grace>},
           refused_as("LameDuckGracePeriod"),
           "Time before lame duck mode closes the first client"},
    option{"ignore_unsupported", "ignore_unsupported", "", as_boolean<&options::ignore_unsupported>,
           stateless, "Start although options ask for what is not supported"},
    option{"disable_sublist_cache no_sublist_cache",
           "",
           "",
           {"boolean; no effect", flag_kind::boolean, read_no_cache},
           stateless,
           "The cache of subject matches has a fixed size and is always on"},
    option{"connect_error_reports", "", "", as_report_number<&cluster_options::connect_reports>,
           applied, "Log each Nth failure to connect to a route"},
    option{"reconnect_error_reports", "", "", as_report_number<&cluster_options::reconnect_reports>,
           applied, "Log each Nth failure to connect again to a route"},
};

}  // namespace

std::span<const option> server_rows() noexcept {
  return server_table;
}

}  // namespace wirebird::config
