// How the server is reached, and what belongs to its process.
#include "control/config/rows/address.hh"
#include "control/config/rows/allow_networks.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/proxy_protocol.hh"
#include "control/config/rows/types.hh"
#include "control/config/version.hh"

#include <algorithm>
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

void read_http(reading& to, const entry& one) {
  read_monitor_address(to, one, to.into.monitor.http_port);
}

void read_https(reading& to, const entry& one) {
  read_monitor_address(to, one, to.https_port);
}
void read_https_port(reading& to, const entry& one) {
  read_optional_port(to, one, to.https_port);
}
template <bool HasTls>
std::optional<value> http_address(const options& of) {
  if (!of.monitor.http_port || of.monitor.tls.has_value() != HasTls) return std::nullopt;
  return value{join_address(of.monitor.host, *of.monitor.http_port)};
}

void judge_monitor_address(reload_plan& plan, const options& now, const options& next) {
  const auto port = [](const options& of, bool has_tls) {
    const auto number = of.monitor.http_port;
    const bool is_off = !number || of.monitor.tls.has_value() != has_tls;
    return is_off ? "0" : *number == 0 ? "-1" : std::to_string(*number);
  };
  const auto host = [](const options& of) {
    return canonical_host(of.monitor.host.empty() ? of.host : of.monitor.host);
  };
  if (now.monitor.http_port && host(now) != host(next))
    plan.refuse_change("HTTPHost", now.monitor.host, next.monitor.host);
  plan.refuse_change("HTTPPort", port(now, false), port(next, false));
  plan.refuse_change("HTTPSPort", port(now, true), port(next, true));
}

std::string_view without_outer_slashes(std::string_view path) {
  while (path.starts_with('/')) path.remove_prefix(1);
  while (path.ends_with('/')) path.remove_suffix(1);
  return path;
}

/// With JetStream, the default depends on the storage engine.
std::string_view version_in_use(const options& of) {
  return of.reported_version.empty() && !of.jetstream.is_on ? std::string_view(nats_version)
                                                            : of.reported_version;
}

/// A name, or a number without quotes.
void read_system_user(reading& to, const entry& one) {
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
    fields.push_back({of.server_metadata[i], {of.server_metadata[i + 1]}});
  return value{std::move(fields)};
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
void read_report_number(reading& to, const entry& one, std::uint32_t& field, std::uint32_t usual) {
  if (const auto number = to.integer(one.content))
    field = *number > 0 && *number <= UINT32_MAX ? static_cast<std::uint32_t>(*number) : usual;
}
template <auto Field>
constexpr read_by<read_report_number, &options::cluster, Field> as_report_number(
    "number from 1 on");

constexpr auto server_rows = rows_for<options>({
    {"host net", as_text<&options::host>, "Bind to host address (default: 0.0.0.0)",
     refused_as("Host"), compared_as<canonical_host, &options::host>,
     with_flag("a addr net", "host")},
    {"port",
     custom<read_client_port, optional_port_value, &options::port>("port; -1: any free one",
                                                                   flag_kind::number),
     "Use port for clients (default: 4222; -1: any free one)", refused_as("Port"),
     with_flag("p port", "port")},
    {"listen", unprinted<read_client_listen>("host:port or port"), "Host and port in one"},
    {"server_name", as_text<&options::server_name>, "Server name (default: the server id)",
     refused_as("ServerName"), with_flag("n name server_name", "server_name")},
    {"pid_file pidfile", as_text<&options::pid_file>, "File to store PID", applied,
     with_flag("P pid", "file")},
    {"http", custom<read_http, http_address<false>>("host:port or port"),
     "Serve monitoring over HTTP (default: off)", judged_by(judge_monitor_address, "refused")},
    {"http_port monitor_port",
     unprinted<read_optional_port, &options::monitor, &monitoring::http_port>(
         "port; 0: off; -1: any free one", flag_kind::number),
     "Use port for http monitoring", with_flag("m http_port", "port")},
    {"https", custom<read_https, http_address<true>>("host:port or port"),
     "Serve monitoring over HTTPS", judged_by(judge_monitor_address, "refused")},
    {"https_port", unprinted<read_https_port>("port; 0: off; -1: any free one", flag_kind::number),
     "Use port for https monitoring", with_flag("ms https_port", "port")},
    {"http_base_path", as_text<&options::monitor, &monitoring::base_path>,
     "Path prefix of the monitoring endpoints", refused_as("HTTPBasePath"),
     compared_as<without_outer_slashes, &options::monitor, &monitoring::base_path>},
    {"", command(flag_kind::text), "Configuration file", with_flag("c config", "file")},
    {"", command(flag_kind::boolean), "Test configuration and exit", with_flag("t")},
    {"", command(flag_kind::boolean), "Print file and flags as one configuration file, and exit",
     with_flag("effective")},
    {"", command(flag_kind::text),
     "Send signal to a running server and exit (ldm, stop, quit, term, reopen, reload); "
     "<pid>: a PID or a file with one",
     with_flag("sl signal", "<signal>[=<pid>]")},
    {"client_advertise", as_text<&options::client_advertise>,
     "Client URL to advertise to other servers", judged_by(judge_client_advertise, "changes"),
     with_flag("client_advertise", "string")},
    {"ports_file_dir", as_text<&options::ports_file_dir>,
     "Create a ports file in this directory (<executable_name>_<pid>.ports)", applied,
     with_flag("ports_file_dir", "dir")},
    {"server_tags", read_by<read_server_tags, &options::server_tags>("list"),
     "Tags that /varz shows", applied_as("Reloaded: tags")},
    {"server_metadata", custom<read_server_metadata, current_server_metadata>("block of texts"),
     "Keys and values that /varz and $SYS messages show", applied_as("Reloaded: metadata")},
    {"reported_version",
     read_by<read_reported_version, &options::reported_version>("MAJOR.MINOR.PATCH"),
     "Version of nats-server to report to clients and peers (default: as --version prints)",
     refused, compared_as<version_in_use>, with_flag("reported_version", "version")},
    {"plain_info", unprinted<read_nothing>("any; no effect"),
     "Accepted for compatibility: INFO has only the keys of nats-server"},
    {"allow_networks",
     read_by<read_client_networks, &options::allow_networks>("list of ADDRESS/LENGTH"),
     "Networks from which clients may connect, judged by the TCP peer (default: all)",
     for_new_connections, omit_default},
    {"proxy_protocol", as_boolean<&options::proxy_protocol>,
     "Expect a PROXY protocol header on every client connection: for load balancers",
     refused_as("ProxyProtocol"), with_flag("proxy_protocol")},
    {"monitor_proxy_protocol", as_boolean<&options::monitor, &monitoring::proxy_protocol>,
     "Expect a PROXY protocol header from proxy_protocol_trusted on the monitoring port", refused,
     with_flag("monitor_proxy_protocol")},
    {"proxy_protocol_trusted",
     read_by<read_trusted_senders, &options::proxy_protocol_trusted>("list of ADDRESS/LENGTH"),
     "Load balancers that send PROXY protocol headers; other addresses connect without one",
     refused, compared_as<canonical_networks, &options::proxy_protocol_trusted>, omit_default,
     with_flag("proxy_protocol_trusted", "networks")},
    {"user", read_by<read_system_user, &options::user>("text or number"),
     "Become this user of the system after a start as root", refused, with_flag("run_as", "user")},
    {"lame_duck_duration",
     read_by<read_lame_duck_duration, &options::leave, &lame_duck::length>("duration from 30s on"),
     "Time in which lame duck mode closes all clients", refused_as("LameDuckDuration")},
    {"lame_duck_grace_period",
     read_by<read_lame_duck_grace, &options::leave, &lame_duck::grace>(
         "duration below lame_duck_duration"),
     "Time before lame duck mode closes the first client", refused_as("LameDuckGracePeriod")},
    {"ignore_unsupported", as_boolean<&options::ignore_unsupported>,
     "Start although options ask for what is not supported", stateless,
     with_flag("ignore_unsupported")},
    {"disable_sublist_cache no_sublist_cache", unprinted<read_no_cache>("boolean; no effect"),
     "The cache of subject matches has a fixed size and is always on"},
    {"connect_error_reports", as_report_number<&cluster_options::connect_reports>,
     "Log each Nth failure to connect to a route", applied},
    {"reconnect_error_reports", as_report_number<&cluster_options::reconnect_reports>,
     "Log each Nth failure to connect again to a route", applied},
});

}  // namespace

constexpr option_table server_table{"Server Options", "", server_rows};

}  // namespace wirebird::config
