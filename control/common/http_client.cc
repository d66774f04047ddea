#include "control/common/http_client.hh"

#include "control/os/http_pool.hh"
#include "protocol/credentials/pem.hh"

#include <algorithm>
#include <cctype>
#include <optional>
#include <stdexcept>
#include <utility>

namespace wirebird::control {

namespace {

using agent::http_pool;

/// A registry of a thousand servers has less than one MiB.
constexpr std::size_t response_bytes_max = 8 << 20;
/// Connecting to a name includes its lookup, which takes 5 s if the first DNS server is down.
constexpr http_client::milliseconds named_connect_limit{8000};

bool is_control_character(char letter) {
  return std::iscntrl(static_cast<unsigned char>(letter)) != 0;
}

void add_tls(http_pool::request& to, const tls_files& files, std::string host) {
  to.ca.path = files.ca_file;
  if (files.prepare_https != nullptr) {
    to.prepare_tls = [&files, host](ssl_ctx_st* context) mutable {
      files.prepare_https(context, files, host);
    };
    return;
  }
  if (!files.ca_file.empty()) to.ca.text = read_pem(files.ca_file, "CERTIFICATE");
  if (files.cert_file.empty()) return;
  to.certificate.text = read_pem(files.cert_file, "CERTIFICATE");
  to.key.text = read_pem(files.key_file.empty() ? files.cert_file : files.key_file, "PRIVATE KEY");
}

std::vector<http_endpoint> without_tls(const std::vector<host_port>& servers) {
  std::vector<http_endpoint> made;
  for (const host_port& each : servers) made.push_back({each, false});
  return made;
}

}  // namespace

struct http_client::connection_cache {
  agent::event_loop loop;
  http_pool pool{loop};
};

http_endpoint http_endpoint::parse(std::string_view text) {
  constexpr std::string_view secure = "https:";
  const auto lower = [](char letter) { return std::tolower(static_cast<unsigned char>(letter)); };
  return {host_port::parse(text),
          std::ranges::equal(text.substr(0, secure.size()), secure, {}, lower)};
}

std::string http_client::answer::summary() const {
  // Consul quotes a refused value first and gives the reason last.
  constexpr std::size_t half = 100;
  std::string shown = body.size() <= 2 * half
                          ? body
                          : body.substr(0, half) + " ... " + body.substr(body.size() - half);
  std::ranges::replace_if(
      shown, [](char each) { return each < ' ' || each > '~'; }, ' ');
  shown.erase(shown.find_last_not_of(' ') + 1);
  return "status " + std::to_string(status) + (shown.empty() ? "" : ": " + shown);
}

http_client::http_client(const std::vector<host_port>& servers)
    : http_client(without_tls(servers), {}) {}

http_client::http_client(std::vector<http_endpoint> servers, tls_files files)
    : servers_(std::move(servers)), tls_(std::move(files)) {}

http_client::~http_client() = default;

void http_client::set_header(const std::string& name, const std::string& value) {
  if (std::ranges::any_of(value, is_control_character))
    throw std::runtime_error("the value for " + name + " contains a control character");
  header_ = value.empty() ? "" : name + ": " + value;
}

http_client::answer http_client::ask_server(std::size_t index, const request& asked) {
  if (!connections_) connections_ = std::make_unique<connection_cache>();
  const http_endpoint& server = servers_.at(index);
  const std::string place = server.text();
  if (server.host.find_first_of("/\\?#@ ") != std::string::npos)
    throw std::runtime_error(place + ": not a host name");
  const std::string default_host = server.host.empty() ? "localhost" : "";
  http_pool::request sent{
      .url = (server.is_secure ? "https://" : "http://") + default_host + place + asked.target,
      .timeout = asked.limit,
      .bytes_max = response_bytes_max,
      .method = std::string(to_string(asked.method)),
      .body = asked.body,
      .connect_timeout = server.is_address() ? usual_limit : named_connect_limit,
      .follows_redirects = false,
      .stop_at = asked.stop_at};
  if (asked.method != verb::get) sent.headers.emplace_back("Content-Type: application/json");
  if (!header_.empty()) sent.headers.push_back(header_);
  if (!server.authorization.empty())
    sent.headers.push_back("Authorization: " + server.authorization);
  if (server.is_secure) add_tls(sent, tls_, default_host + server.host);

  std::optional<http_pool::response> got;
  const auto transfer =
      connections_->pool.send(std::move(sent), [&got](auto ended) { got = std::move(ended); });
  connections_->loop.run_until([&got] { return got.has_value(); });
  const bool is_late = got->failed == http_pool::failure::timeout;
  const bool is_open_stream = is_late && !asked.stop_at.empty() && got->status != 0;
  if (is_late) got->error = "no response within " + std::to_string(asked.limit.count()) + " ms";
  if (got->failed != http_pool::failure::none && !is_open_stream)
    throw std::runtime_error(place + ": " + got->error);
  own_address_ = got->local_address;
  return {got->status, std::move(got->body), std::move(got->headers)};
}

http_client::answer http_client::ask(const request& asked) {
  for (std::size_t tried = 1;; ++tried) {
    const bool is_last = tried >= servers_.size();
    const std::size_t index = std::exchange(current_, (current_ + 1) % servers_.size());
    try {
      answer made = ask_server(index, asked);
      const bool is_usable = made.status < 500;
      if (is_usable) current_ = index;
      if (is_usable || is_last) return made;
    } catch (const std::runtime_error&) {
      if (is_last) throw;
    }
  }
}

}  // namespace wirebird::control
