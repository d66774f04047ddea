// Block `services`: the catalogue of services and the HTTP gateway, both in wirebird-control.
#include "control/config/rows/address.hh"
#include "control/config/rows/types.hh"
#include "protocol/subject.hh"

#include <string>
#include <string_view>
#include <vector>

namespace wirebird::config {

namespace {

constexpr number_rule up_to_8_mib{.most = 8 * 1024 * 1024};

void read_http_gateway(reading& to, const entry& one) {
  read_endpoint(to, one, "services gateway", to.into.services.gateway);
}

void read_proxy_allow(reading& to, const entry& one) {
  to.into.services.proxy_allow = read_networks(to, one, "proxy_allow", "be a service's");
}

void read_service_prefix(reading& to, const entry& one, std::string& prefix) {
  read_text(to, one, prefix);
  if (!protocol::is_literal(prefix) || prefix.find_first_of(" \t\r\n") != std::string::npos)
    to.error(one.content.where,
             "services prefix " + quoted(prefix) + " is not a subject without wildcards");
}

void read_header_names(reading& to, const entry& one, std::string& choice) {
  read_text(to, one, choice);
  if (choice != "both" && choice != "canonical" && choice != "original")
    to.error(one.content.where,
             "header_names " + quoted(choice) + " is none of both, canonical and original");
}

constexpr auto services_rows = rows_for<options, &options::services>({
    {"catalogue", as_boolean<&services_options::catalogue>,
     "Ask services on $SRV for /servicez (default: only with a gateway)", with_flag("catalogue")},
    {"gateway", read_by<read_http_gateway, &services_options::gateway>("address:port"),
     "HTTP gateway to services, on the kernel's network", refused_as("services gateway"),
     with_flag("http_gateway", "addr:port")},
    {"proxy_protocol", as_boolean<&services_options::proxy_protocol>,
     "Expect a PROXY protocol header from proxy_protocol_trusted on the gateway's port",
     refused_as("services proxy_protocol")},
    {"user", as_text<&services_options::user>,
     "User as which the gateway logs in (default: no login)"},
    {"password_file", as_text<&services_options::password_file>,
     "File with the user's password, which wirebird-control reads"},
    {"token_file", as_text<&services_options::token_file>,
     "File with the server's token, in place of a user"},
    {"timeout", as_deadline<&services_options::timeout>,
     "Time until a service's response has to begin (default: 5s)",
     with_flag("http_gateway_timeout", "duration")},
    {"max_body",
     named("number from 1 to 8 MiB; 0: the default",
           as_number<up_to_8_mib, &services_options::max_body>),
     "Bytes of the body of a request to the gateway"},
    {"max_connections", as_number<number_rule{}, &services_options::max_connections>,
     "Connections to the gateway; a further one replaces the slowest"},
    {"max_requests", as_number<number_rule{}, &services_options::max_requests>,
     "Requests that wait for one service; further ones get 503"},
    {"max_memory", as_number<number_rule{}, &services_options::max_memory>,
     "Bytes of all requests and responses; above, the slowest are cut"},
    {"proxy_allow",
     read_by<read_proxy_allow, &services_options::proxy_allow>("list of ADDRESS/LENGTH"),
     "Networks of plain HTTP services (default: all but link-local; the loopback only for services "
     "on this machine)",
     omit_default, with_flag("http_gateway_proxy_allow", "networks")},
    {"prefix", read_by<read_service_prefix, &services_options::prefix>("subject"),
     "Prefix of the subjects on which services are discovered"},
    {"cors_origins", as_web_origins<&services_options::cors_origins>,
     "Origins whose web pages may call subjects (default: only the gateway's own)",
     with_flag("http_gateway_cors_origins", "origins")},
    {"header_names",
     read_by<read_header_names, &services_options::header_names>("both, canonical or original"),
     "Spelling of the names of HTTP headers in messages"},
    {"utf8_headers", as_boolean<&services_options::utf8_headers>,
     "Pass UTF-8 in headers of messages; Java clients fail on it"},
    {"route_prereleases", as_boolean<&services_options::route_prereleases>,
     "A pre-release of a newer major version takes the default traffic"},
    {"keep_cookie_paths", as_boolean<&services_options::keep_cookie_paths>,
     "Do not put /NAME in front of the cookie paths of HTTP services"},
    {"keep_redirect_urls", as_boolean<&services_options::keep_redirect_urls>,
     "Pass on redirects of HTTP services unchanged if they name a host"},
    {"no_via", as_boolean<&services_options::no_via>,
     "Do not add a Via header to requests for HTTP services"},
});

}  // namespace

constexpr option_table services_table{"Service Options", "services", services_rows,
                                      applied_as("Reloaded: services")};

}  // namespace wirebird::config
