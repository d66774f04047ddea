// Block `services`: the catalogue of services and the HTTP gateway, both in wirebird-control.
#include "control/config/rows/address.hh"
#include "control/config/rows/types.hh"
#include "protocol/subject.hh"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::config {

namespace {

constexpr reload_rule applied_to_services = applied_as("Reloaded: services");
constexpr number_rule up_to_8_mib{.most = 8 * 1024 * 1024};

void read_http_gateway(reading& to, const entry& one) {
  read_endpoint(to, one, "services gateway", to.into.services.gateway);
}

void read_proxy_allow(reading& to, const entry& one) {
  to.into.services.proxy_allow = read_networks(to, one, "proxy_allow", "be a service's");
}

/// An empty list is an error in a file, so no list is not printed as one.
std::optional<value> proxy_allow(const options& of) {
  return of.services.proxy_allow.empty() ? std::nullopt : as_value(of.services.proxy_allow);
}

/// `SCHEME://HOST[:PORT]`, as browsers send it: a path or a wildcard in it would never match.
bool is_web_origin(std::string_view text) {
  const std::size_t scheme_size = text.find("://");
  if (scheme_size == 0 || scheme_size == text.npos) return false;
  const std::string_view host = text.substr(scheme_size + 3);
  return !host.empty() && host.find_first_of("/*?#@ ") == host.npos;
}

void read_cors_origins(reading& to, const entry& one) {
  std::vector<std::string> origins;
  const auto add = [&](const value& each) {
    const auto text = to.text(each);
    if (!text) return;
    if (*text != "*" && !is_web_origin(*text))
      to.error(each.where, "cors_origins " + quoted(*text) +
                               " is neither * nor of the form SCHEME://HOST[:PORT]");
    origins.push_back(*text);
  };
  if (const auto* list = one.content.as<array>())
    for (const value& each : *list) add(each);
  else
    add(one.content);
  to.into.services.cors_origins = std::move(origins);
}

void read_service_prefix(reading& to, const entry& one) {
  std::string& prefix = to.into.services.prefix;
  read_text(to, one, prefix);
  if (!protocol::is_literal(prefix) || prefix.find_first_of(" \t\r\n") != std::string::npos)
    to.error(one.content.where,
             "services prefix " + quoted(prefix) + " is not a subject without wildcards");
}

void read_header_names(reading& to, const entry& one) {
  std::string& choice = to.into.services.header_names;
  read_text(to, one, choice);
  if (choice != "both" && choice != "canonical" && choice != "original")
    to.error(one.content.where,
             "header_names " + quoted(choice) + " is none of both, canonical and original");
}

constexpr std::array services_table{
    option{"catalogue", "catalogue", "",
           as_boolean<&options::services, &services_options::catalogue>, applied_to_services,
           "Ask services on $SRV for /servicez (default: only with a gateway)"},
    option{"gateway",
           "http_gateway",
           "addr:port",
           {"address:port", flag_kind::text, read_http_gateway,
            current<&options::services, &services_options::gateway>},
           refused_as("services gateway"),
           "HTTP gateway to services, on the kernel's network"},
    option{"proxy_protocol", "", "",
           as_boolean<&options::services, &services_options::proxy_protocol>,
           refused_as("services proxy_protocol"),
           "Expect a PROXY protocol header from proxy_protocol_trusted on the gateway's port"},
    option{"user", "", "", as_text<&options::services, &services_options::user>,
           applied_to_services, "User as which catalogue and gateway log in (default: no login)"},
    option{"password_file", "", "", as_text<&options::services, &services_options::password_file>,
           applied_to_services, "File with the user's password, which wirebird-control reads"},
    option{"token_file", "", "", as_text<&options::services, &services_options::token_file>,
           applied_to_services, "File with the server's token, in place of a user"},
    option{"timeout", "http_gateway_timeout", "duration",
           as_deadline<&options::services, &services_options::timeout>, applied_to_services,
           "Time until a service's response has to begin (default: 5s)"},
    option{"max_body", "", "",
           named("number from 1 to 8 MiB; 0: the default",
                 as_number<up_to_8_mib, &options::services, &services_options::max_body>),
           applied_to_services, "Bytes of the body of a request to the gateway"},
    option{"max_connections", "", "",
           as_number<number_rule{}, &options::services, &services_options::max_connections>,
           applied_to_services, "Connections to the gateway; a further one replaces the slowest"},
    option{"max_requests", "", "",
           as_number<number_rule{}, &options::services, &services_options::max_requests>,
           applied_to_services, "Requests that wait for one service; further ones get 503"},
    option{"max_memory", "", "",
           as_number<number_rule{}, &options::services, &services_options::max_memory>,
           applied_to_services, "Bytes of all requests and responses; above, the slowest are cut"},
    option{"proxy_allow",
           "",
           "",
           {"list of ADDRESS/LENGTH", flag_kind::text, read_proxy_allow, proxy_allow},
           applied_to_services,
           "Networks of plain HTTP services (default: all but link-local)"},
    option{"prefix",
           "",
           "",
           {"subject", flag_kind::text, read_service_prefix,
            current<&options::services, &services_options::prefix>},
           applied_to_services,
           "Prefix of the subjects on which services are discovered"},
    option{"cors_origins",
           "",
           "",
           {"list of SCHEME://HOST[:PORT] or *", flag_kind::text, read_cors_origins,
            current<&options::services, &services_options::cors_origins>},
           applied_to_services,
           "Origins whose web pages may call subjects (default: none)"},
    option{"header_names",
           "",
           "",
           {"both, canonical or original", flag_kind::text, read_header_names,
            current<&options::services, &services_options::header_names>},
           applied_to_services,
           "Spelling of the names of HTTP headers in messages"},
    option{"utf8_headers", "", "", as_boolean<&options::services, &services_options::utf8_headers>,
           applied_to_services, "Pass UTF-8 in headers of messages; Java clients fail on it"},
    option{"route_prereleases", "", "",
           as_boolean<&options::services, &services_options::route_prereleases>,
           applied_to_services, "A pre-release of a newer major version takes the default traffic"},
    option{"keep_cookie_paths", "", "",
           as_boolean<&options::services, &services_options::keep_cookie_paths>,
           applied_to_services, "Do not put /NAME in front of the cookie paths of HTTP services"},
    option{"keep_redirect_urls", "", "",
           as_boolean<&options::services, &services_options::keep_redirect_urls>,
           applied_to_services, "Pass on redirects of HTTP services unchanged if they name a host"},
    option{"no_via", "", "", as_boolean<&options::services, &services_options::no_via>,
           applied_to_services, "Do not add a Via header to requests for HTTP services"},
};

}  // namespace

std::span<const option> services_rows() noexcept {
  return services_table;
}

}  // namespace wirebird::config
