#include "control/common/go_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/page/files.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::control {

namespace {

constexpr std::pair<const char*, const char*> links[] = {
    {"varz", "General"},         {"jsz", "JetStream"},          {"connz", "Connections"},
    {"accountz", "Accounts"},    {"accstatz", "Account Stats"}, {"subsz", "Subscriptions"},
    {"routez", "Routes"},        {"leafz", "LeafNodes"},        {"gatewayz", "Gateways"},
    {"healthz", "Health Probe"}, {"metrics", "Metrics"},        {"workerz", "Workers"},
    {"eventz", "Events"},        {"servicez", "Services"},      {"trafficz", "Traffic"},
    {"historyz", "History"},     {"streamz", "Streams"},        {"tierz", "Tier"},
    {"netz", "Network"},
};

/// Escapes text for HTML, also within quotes.
std::string html_text(std::string_view text) {
  std::string made;
  for (const char letter : text) {
    switch (letter) {
      case '<': made += "&lt;"; break;
      case '>': made += "&gt;"; break;
      case '&': made += "&amp;"; break;
      case '"': made += "&quot;"; break;
      default: made += letter;
    }
  }
  return made;
}

/// returns: an empty text if there is no such file.
std::string_view embedded(std::string_view name) {
  for (const auto& [each, content] : page_files)
    if (each == name) return content;
  return {};
}

std::string word(std::string_view name, const snapshot& from) {
  // A browser resolves relative links from the folder of the page; with a base path, that is the
  // folder above it.
  std::string base = from.server.http_base_path;
  while (base.ends_with('/')) base.pop_back();
  const std::string prefix = base.empty() ? "./" : "./" + base.substr(base.rfind('/') + 1) + "/";
  if (name == "base") return html_text(prefix);
  if (name == "name") return html_text(from.server.server_name);
  if (name == "version") return html_text(from.server.wirebird);
  if (name == "dialect") return html_text(from.server.version);
  if (name == "uptime") return uptime(from.now_ns - from.start_ns());
  const protocol::plane::websocket_settings& web = from.server.websocket;
  if (name == "ws_scheme") return web.is_secure ? "wss" : "ws";
  if (name == "ws_host") return web.advertise.empty() ? "" : html_text(web.told_host);
  if (name == "ws_port") return std::to_string(web.told_port);
  std::string list;
  for (const auto& [path, label] : links)
    list += "<li><a href=\"" + html_text(prefix) + path + "\">" + label + "</a></li>\n";
  return list;
}

/// Replaces each `@word@`.
std::string filled(std::string_view rest, const snapshot& from) {
  std::string body;
  while (!rest.empty()) {
    const std::size_t at = std::min(rest.find('@'), rest.size());
    body += rest.substr(0, at);
    rest.remove_prefix(at);
    if (rest.empty()) break;
    const std::size_t end = rest.find('@', 1);
    body += word(rest.substr(1, end - 1), from);
    rest.remove_prefix(end + 1);
  }
  return body;
}

page render_root(const snapshot& from) {
  // Only the browser knows by which name it reaches this machine. Chromium takes `ws:` for `wss:`
  // only on the default port.
  const std::uint64_t port = from.server.websocket.told_port;
  const std::string any_host = "://*:" + std::to_string(port);
  return {.content_type = "text/html; charset=utf-8",
          .body = filled(embedded("root.html"), from),
          .is_document = true,
          .connects_to = port == 0 ? "" : "ws" + any_host + " wss" + any_host};
}

}  // namespace

page_plan plan_root(const query&) {
  return {{}, render_root};
}

std::optional<page> dashboard_file(std::string_view path) {
  const bool is_script = path.ends_with(".js");
  if (!path.starts_with('/') || !(is_script || path.ends_with(".css"))) return std::nullopt;
  const std::string_view content = embedded(path.substr(1));
  if (content.empty()) return std::nullopt;
  return page{
      .content_type = is_script ? "text/javascript; charset=utf-8" : "text/css; charset=utf-8",
      .body = std::string(content),
      .no_sniff = true};
}

}  // namespace wirebird::control
