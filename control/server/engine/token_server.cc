#include "control/server/engine/token_server.hh"

#include "control/server/process/files.hh"
#include "dataplane/auth/password.hh"
#include "dataplane/sockets/listening/listener.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/credentials/nkey.hh"

#include <array>
#include <cerrno>
#include <chrono>
#include <list>
#include <utility>
#include <vector>

#include <netinet/in.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

namespace wirebird::agent {

namespace {

/// A further connection replaces the oldest one.
constexpr std::size_t token_exchanges_max = 64;
constexpr std::size_t token_request_bytes_max = 2048;
constexpr std::size_t awaited_tokens_max = 4096;
constexpr duration token_exchange_time_max = std::chrono::seconds(5);
constexpr duration token_wait_max = std::chrono::milliseconds(1500);
constexpr int token_look_ms = 5;

std::string token_response(const char* status, const std::string& body = {}) {
  return std::string("HTTP/1.1 ") + status +
         "\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
         body;
}

}  // namespace

token_server::~token_server() {
  if (!thread_.joinable()) return;
  eventfd_write(stop_.get(), 1);
  thread_.join();
}

result<std::string> token_server::open(const std::string& secret, minter plain) {
  const sockets::open_result bound =
      sockets::bind_listener({ip_address::from_v4(INADDR_LOOPBACK), 0});
  if (bound.error != 0) return error_result(cause_of(bound.error));
  listener_.reset(bound.descriptor);
  if (const int error = sockets::start_listening(listener_.get()); error != 0)
    return error_result(cause_of(error));
  if (stop_.reset(eventfd(0, EFD_CLOEXEC)); !stop_) return error_result(cause_of(errno));
  request_prefix_ = "GET /" + secret + "/";
  plain_ = std::move(plain);
  thread_ = std::thread([this] { run(); });
  return {"http://127.0.0.1:" + std::to_string(bound.port) + "/" + secret + "/"};
}

void token_server::load_with(loader load) {
  const std::lock_guard guard(mutex_);
  load_ = std::move(load);
}

void token_server::add(const std::string& key, std::string token) {
  const std::lock_guard guard(mutex_);
  awaited_.erase(key);
  if (std::string& known = tokens_[key]; !token.empty()) known = std::move(token);
}

void token_server::expect(const std::string& key) {
  const std::lock_guard guard(mutex_);
  if (!tokens_.contains(key) && awaited_.try_emplace(key).second && load_) load_(key);
}

void token_server::run() {
  std::list<exchange> open;
  for (;;) {
    std::vector<pollfd> waited{{stop_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}};
    for (const exchange& each : open)
      if (!each.is_read) waited.push_back({each.socket.get(), POLLIN, 0});
    poll(waited.data(), waited.size(), open.empty() ? -1 : token_look_ms);
    if (waited[0].revents != 0) return;
    const instant now = worker::read_clock();
    if (waited[1].revents != 0) {
      owned_descriptor accepted(
          accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
      if (accepted)
        open.push_back({std::move(accepted), now + token_exchange_time_max});
      else
        poll(nullptr, 0, token_look_ms);  // the process may lack descriptors
    }
    for (auto next = open.begin(); next != open.end();)
      next = serve(*next, now) ? std::next(next) : open.erase(next);
    if (open.size() > token_exchanges_max) open.pop_front();
  }
}

bool token_server::serve(exchange& one, instant now) {
  if (now >= one.deadline) return false;
  if (!one.is_read) {
    std::array<char, token_request_bytes_max> bytes{};
    const ssize_t size = recv(one.socket.get(), bytes.data(), bytes.size(), 0);
    if (size <= 0) return size < 0 && errno == EAGAIN;
    one.request.append(bytes.data(), static_cast<std::size_t>(size));
    one.is_read = one.request.find("\r\n\r\n") != std::string::npos;
    if (!one.is_read) return one.request.size() < token_request_bytes_max;
  }
  if (one.response.empty()) one.response = response_to(one.request, now).value_or("");
  if (one.response.empty()) return true;
  const ssize_t sent =
      send(one.socket.get(), one.response.data(), one.response.size(), MSG_NOSIGNAL);
  if (sent < 0) return errno == EAGAIN;
  return !one.response.erase(0, static_cast<std::size_t>(sent)).empty();
}

std::optional<std::string> token_server::response_to(const std::string& request, instant now) {
  constexpr const char* not_found = "404 Not Found";
  const std::size_t begin = request_prefix_.size();
  if (!auth::is_clear_password(request_prefix_, request.substr(0, begin)))
    return token_response(not_found);
  const std::string key = request.substr(begin, request.find(' ', begin) - begin);
  if (key.empty()) return token_response("200 OK");  // the engine's check at its start
  if (!auth::read_nkey(auth::key_role::account, key)) return token_response(not_found);
  const std::lock_guard guard(mutex_);
  if (const auto found = tokens_.find(key); found != tokens_.end())
    return token_response("200 OK", found->second.empty() ? plain_(key) : found->second);
  if (!awaited_.contains(key)) {
    if (awaited_.size() >= awaited_tokens_max) awaited_.erase(awaited_.begin());
    awaited_.emplace(key, now + token_wait_max);
    if (load_) load_(key);
  }
  if (now < awaited_[key]) return std::nullopt;
  return token_response(not_found);
}

}  // namespace wirebird::agent
