#include "control/common/go_text.hh"
#include "control/monitor/http/page.hh"
#include "control/page/files.hh"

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
    {"eventz", "Events"},        {"servicez", "Services"},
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

std::string filled(std::string_view rest, const snapshot& from);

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
  const websocket_settings& web = from.server.websocket;
  if (name == "console") return web.port == 0 ? "" : filled(console_html, from);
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
  // Only the browser knows by which name it reaches this machine. `ws:` includes `wss:`.
  const std::uint64_t port = from.server.websocket.told_port;
  return {.content_type = "text/html; charset=utf-8",
          .body = filled(root_html, from),
          .is_document = true,
          .connects_to = port == 0 ? "" : "ws://*:" + std::to_string(port)};
}

page_plan file(const char* content_type, std::string_view content) {
  return {{}, [content_type, content](const snapshot&) -> page {
            return {.content_type = content_type, .body = std::string(content), .no_sniff = true};
          }};
}

}  // namespace

page_plan plan_root(const query&) {
  return {{}, render_root};
}

page_plan plan_console_js(const query&) {
  return file("text/javascript; charset=utf-8", console_js);
}

page_plan plan_live_css(const query&) {
  return file("text/css; charset=utf-8", live_css);
}

page_plan plan_services_js(const query&) {
  return file("text/javascript; charset=utf-8", services_js);
}

page_plan plan_live_js(const query&) {
  return file("text/javascript; charset=utf-8", live_js);
}

}  // namespace wirebird::control
