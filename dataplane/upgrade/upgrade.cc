#include "dataplane/upgrade/upgrade.hh"

#include "protocol/url.hh"

#include <algorithm>
#include <array>
#include <optional>

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/rfc7230.hpp>
#include <openssl/evp.h>
#include <openssl/sha.h>

namespace wirebird::upgrade {

namespace {

namespace http = boost::beast::http;
using boost::beast::iequals;
using request = http::request<http::empty_body>;

constexpr std::string_view no_masking_header = "Nats-No-Masking";

outcome refuse(http::status status, std::string_view why) {
  const std::string text(http::obsolete_reason(status));
  outcome made;
  made.refusal = why;
  made.is_forbidden = status == http::status::forbidden;
  made.response = "HTTP/1.1 " + std::to_string(static_cast<unsigned>(status)) + " " + text +
                  "\r\nContent-Type: text/plain; charset=utf-8\r\nSec-WebSocket-Version: 13\r\n"
                  "Connection: close\r\nContent-Length: " +
                  std::to_string(text.size() + 1) + "\r\n\r\n" + text + "\n";
  return made;
}

/// The elements of all headers with this name, without blanks in front.
std::vector<std::string_view> elements_of(const request& asked, http::field name, char separator) {
  std::vector<std::string_view> elements;
  for (auto [at, end] = asked.equal_range(name); at != end; ++at)
    for (std::string_view rest = at->value(); !rest.empty();) {
      const std::size_t size = elements.emplace_back(rest.substr(0, rest.find(separator))).size();
      rest.remove_prefix(std::min(rest.find_first_not_of(' ', size + 1), rest.size()));
    }
  return elements;
}

bool has_token(const request& asked, http::field name, std::string_view token) {
  return std::ranges::any_of(elements_of(asked, name, ','), [token](std::string_view element) {
    return http::token_list(element).exists(token);
  });
}

/// Whether it is 16 bytes in base64.
bool is_key(std::string_view text) {
  constexpr std::string_view alphabet =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  constexpr std::size_t letters = 22;
  return text.find_first_not_of(alphabet) == letters && text.substr(letters) == "==";
}

/// RFC 6455 4.2.1. The words are nats-server's where it has the check. returns: empty if there is
/// no fault.
/// HTTP/1.0 passes, as in nats-server: nginx sends it unless `proxy_http_version` says otherwise.
std::string_view header_fault(const request& asked) {
  if (asked[http::field::host].empty()) return "'Host' missing in request";
  if (!has_token(asked, http::field::upgrade, "websocket"))
    return "invalid value for header 'Upgrade'";
  if (!has_token(asked, http::field::connection, "upgrade"))
    return "invalid value for header 'Connection'";
  if (asked[http::field::sec_websocket_key].empty()) return "key missing";
  if (!is_key(asked[http::field::sec_websocket_key])) return "key is not 16 bytes in base64";
  if (!has_token(asked, http::field::sec_websocket_version, "13")) return "invalid version";
  return {};
}

/// RFC 6454 4.
struct origin {
  std::string scheme;
  std::string_view host;
  std::string_view port;

  [[nodiscard]] bool is_at(const origin& other) const {
    return iequals(host, other.host) && port == other.port;
  }
};

origin origin_of(const std::string& scheme, std::string_view authority) {
  const protocol::authority parts = protocol::split_authority(authority);
  return {scheme, parts.host, parts.port.value_or(scheme == "https" ? "443" : "80")};
}

std::optional<origin> origin_of(std::string_view url) {
  const protocol::url_parts parts = protocol::split_url(url);
  if (!parts.scheme || parts.login) return std::nullopt;
  return origin_of(*parts.scheme, parts.authority);
}

/// Only browsers send Origin, and only they cannot lie about it (RFC 6455 10.2).
std::string_view origin_fault(const request& asked, const rules& by) {
  if (!by.same_origin && by.allowed_origins.empty()) return {};
  std::string_view said = asked[http::field::origin];
  if (said.empty()) said = asked["Sec-WebSocket-Origin"];
  if (said.empty()) return {};
  const std::optional<origin> from = origin_of(said);
  if (!from) return "origin not allowed: not a URL";
  if (by.same_origin &&
      !from->is_at(origin_of(by.is_secure ? "https" : "http", asked[http::field::host])))
    return "origin not allowed: not same origin";
  const auto matches = [&from](std::string_view url) {
    const std::optional<origin> allowed = origin_of(url);
    return allowed && allowed->scheme == from->scheme && allowed->is_at(*from);
  };
  if (by.allowed_origins.empty() || std::ranges::any_of(by.allowed_origins, matches)) return {};
  return "origin not allowed: not in the allowed list";
}

/// Whether a response accepts our offer as it is (RFC 7692 7.1.1.1).
bool confirms_deflate(std::string_view extensions) {
  bool has_no_context = false;
  for (const auto& [name, parameters] : http::ext_list(extensions)) {
    if (!iequals(name, "permessage-deflate")) return false;
    for (const auto& parameter : parameters) {
      if (iequals(parameter.first, "server_no_context_takeover"))
        has_no_context = true;
      else if (!iequals(parameter.first, "client_no_context_takeover") &&
               !iequals(parameter.first, "server_max_window_bits"))
        return false;
    }
  }
  return has_no_context;
}

/// All connections of a worker share one compressor, so we decline an offer that limits its window
/// (RFC 7692 7.1.2.1).
bool offers_deflate(const request& asked) {
  const auto is_acceptable = [](const auto& parameter) {
    return iequals(parameter.first, "client_max_window_bits") ||
           iequals(parameter.first, "client_no_context_takeover") ||
           iequals(parameter.first, "server_no_context_takeover");
  };
  // One by one: in a list, Beast 1.81 gives an offer without parameters those of the one before.
  for (const auto offer : elements_of(asked, http::field::sec_websocket_extensions, ','))
    for (const auto& [name, parameters] : http::ext_list(offer))
      if (iequals(name, "permessage-deflate") &&
          std::all_of(parameters.begin(), parameters.end(), is_acceptable))
        return true;
  return false;
}

/// RFC 6265 4.2.1. Of several with one name the first has the most specific path (5.4).
std::string cookie(const request& asked, const std::string& name) {
  if (name.empty()) return "";
  const std::string prefix = name + "=";
  for (std::string_view pair : elements_of(asked, http::field::cookie, ';')) {
    if (!pair.starts_with(prefix)) continue;
    pair.remove_prefix(prefix.size());
    const bool is_quoted = pair.size() > 1 && pair.starts_with('"') && pair.ends_with('"');
    return std::string(is_quoted ? pair.substr(1, pair.size() - 2) : pair);
  }
  return "";
}

/// RFC 6455 4.2.2, step 5.4.
std::string accept_key(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, SHA_DIGEST_LENGTH> hash{};
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), hash.data());
  std::array<unsigned char, 2 * SHA_DIGEST_LENGTH> letters{};
  const int size = EVP_EncodeBlock(letters.data(), hash.data(), SHA_DIGEST_LENGTH);
  return {letters.begin(), letters.begin() + size};
}

std::string key_text(const request_terms& terms) {
  std::array<unsigned char, 2 * sizeof terms.key> letters{};
  const int size = EVP_EncodeBlock(letters.data(), terms.key.data(), sizeof terms.key);
  return {letters.begin(), letters.begin() + size};
}

/// returns: the first subprotocol of MQTT that the client offers; empty if there is none.
std::string_view mqtt_subprotocol(const request& asked) {
  for (const auto offer : elements_of(asked, http::field::sec_websocket_protocol, ','))
    for (const std::string_view name : http::token_list(offer))
      if (iequals(name, "mqtt") || iequals(name, "mqttv3.1")) return name;
  return {};
}

outcome agree(const request& asked, const rules& by, bool is_leaf, bool is_mqtt) {
  outcome made;
  made.is_leaf = is_leaf;
  made.is_mqtt = is_mqtt;
  made.has_no_masking = is_leaf && iequals(asked[no_masking_header], "true");
  made.compresses = by.compression && offers_deflate(asked);
  made.cookies = {cookie(asked, by.cookie_names.user), cookie(asked, by.cookie_names.password),
                  cookie(asked, by.cookie_names.token), cookie(asked, by.cookie_names.jwt)};
  made.forwarded_for = parse_ip(asked["X-Forwarded-For"]);
  made.response =
      "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
      "Sec-WebSocket-Accept: " +
      accept_key(asked[http::field::sec_websocket_key]) + "\r\n";
  if (made.compresses)
    made.response +=
        "Sec-WebSocket-Extensions: permessage-deflate; server_no_context_takeover; "
        "client_no_context_takeover\r\n";
  if (made.has_no_masking) made.response.append(no_masking_header).append(": true\r\n");
  if (is_mqtt) {
    const std::string_view offered = mqtt_subprotocol(asked);
    made.response.append("Sec-WebSocket-Protocol: ").append(offered.empty() ? "mqtt" : offered);
    made.response += "\r\n";
  }
  for (const auto& [name, value] : by.headers) made.response += name + ": " + value + "\r\n";
  made.response += "\r\n";
  return made;
}

}  // namespace

void prepare_handshakes() {
  static_cast<void>(accept_key(""));
}

outcome answer(std::string_view head, const rules& by) noexcept {
  if (head.size() > head_bytes_max)
    return refuse(http::status::request_header_fields_too_large, "request too long");
  http::request_parser<http::empty_body> parser;
  parser.header_limit(head_bytes_max);
  boost::beast::error_code error;
  parser.put(boost::asio::const_buffer(head.data(), head.size()), error);
  if (error) return refuse(http::status::bad_request, "malformed request");
  const request& asked = parser.get();
  if (asked.method() != http::verb::get)
    return refuse(http::status::method_not_allowed, "request method must be GET");
  if (!parser.is_done()) return refuse(http::status::bad_request, "request has a body");
  if (const std::string_view fault = header_fault(asked); !fault.empty())
    return refuse(http::status::bad_request, fault);
  if (const std::string_view fault = origin_fault(asked, by); !fault.empty())
    return refuse(http::status::forbidden, fault);
  const std::string_view path = asked.target().substr(0, asked.target().find('?'));
  const bool is_leaf = path.ends_with("/leafnode");
  const bool is_mqtt =
      path.ends_with("/mqtt") || (by.serves_mqtt && !is_leaf && !mqtt_subprotocol(asked).empty());
  if (is_mqtt && !by.serves_mqtt)
    return refuse(http::status::not_found, "MQTT needs a port in the block mqtt");
  if (is_leaf && !by.serves_leaf_nodes)
    return refuse(http::status::not_found, "leaf nodes need a port in the block leafnodes");
  return agree(asked, by, is_leaf, is_mqtt);
}

std::string request_for(const request_terms& terms) {
  std::string text =
      "GET " + terms.path + "/leafnode HTTP/1.1\r\nHost: " + terms.host +
      "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: " + key_text(terms) +
      "\r\nSec-WebSocket-Version: 13\r\n";
  if (terms.asks_for_no_masking) text.append(no_masking_header).append(": true\r\n");
  if (terms.asks_for_compression)
    text +=
        "Sec-WebSocket-Extensions: permessage-deflate; server_no_context_takeover; "
        "client_no_context_takeover\r\n";
  return text + "\r\n";
}

response_outcome read_response(std::string_view head, const request_terms& terms) noexcept {
  http::response_parser<http::empty_body> parser;
  parser.header_limit(head_bytes_max);
  parser.skip(true);
  boost::beast::error_code error;
  parser.put(boost::asio::const_buffer(head.data(), head.size()), error);
  if (error || !parser.is_header_done()) return {"malformed response"};
  const auto& said = parser.get();
  if (said.result() != http::status::switching_protocols)
    return {"status " + std::to_string(said.result_int())};
  if (!iequals(said[http::field::upgrade], "websocket") ||
      !http::token_list(said[http::field::connection]).exists("upgrade") ||
      said[http::field::sec_websocket_accept] != accept_key(key_text(terms)))
    return {"invalid websocket connection"};
  const std::string_view extensions = said[http::field::sec_websocket_extensions];
  const bool compresses = !extensions.empty();
  if (compresses && !(terms.asks_for_compression && confirms_deflate(extensions)))
    return {"an extension that was not requested"};
  return {{}, terms.asks_for_no_masking && iequals(said[no_masking_header], "true"), compresses};
}

}  // namespace wirebird::upgrade
