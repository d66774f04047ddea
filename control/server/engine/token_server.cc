#include "control/server/engine/token_server.hh"

#include "control/server/process/files.hh"
#include "control/server/process/thread_failure.hh"
#include "dataplane/auth/password.hh"
#include "dataplane/sockets/listening/listener.hh"
#include "protocol/credentials/nkey.hh"

#include <array>
#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <netinet/in.h>
#include <sys/socket.h>

namespace wirebird::agent {

namespace {

/// A further connection replaces the oldest one.
constexpr std::size_t token_exchanges_max = 64;
constexpr std::size_t token_request_bytes_max = 2048;
constexpr std::size_t awaited_tokens_max = 4096;
constexpr duration token_exchange_time_max = std::chrono::seconds(5);
constexpr duration token_wait_max = std::chrono::milliseconds(1500);
/// The engine would drop its request after 1.9 s, so a wait for another request ends before that.
constexpr duration account_load_wait_max = std::chrono::milliseconds(1700);
constexpr duration token_accept_pause = std::chrono::milliseconds(5);

std::string token_response(const char* status, const std::string& body = {}) {
  return std::string("HTTP/1.1 ") + status +
         "\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
         body;
}

/// The engine has ended, or no longer waits for the response.
bool is_abandoned(int socket) {
  char byte = 0;
  const ssize_t size = recv(socket, &byte, 1, MSG_PEEK);
  return size == 0 || (size < 0 && errno == ECONNRESET);
}

}  // namespace

struct token_server::exchange {
  exchange(event_loop& loop, int accepted) : socket(accepted), watch(loop, accepted) {
    request.header_limit(token_request_bytes_max);
  }

  owned_descriptor socket;
  descriptor_watch watch;
  instant accepted_at = event_loop::now();
  std::string input;
  boost::beast::http::request_parser<boost::beast::http::empty_body> request;
  std::string response;  ///< what is left to send
};

token_server::token_server() = default;

token_server::~token_server() {
  if (loop_) loop_->stop_thread();
  loads_.stop();
}

result<std::string> token_server::open(const std::string& secret, minter plain) {
  const sockets::open_result bound =
      sockets::bind_listener({ip_address::from_v4(INADDR_LOOPBACK), 0});
  if (bound.error != 0) return std::unexpected(cause_of(bound.error));
  listener_watch_.reset();
  listener_.reset(bound.descriptor);
  if (const int error = sockets::start_listening(listener_.get()); error != 0)
    return std::unexpected(cause_of(error));
  path_prefix_ = "/" + secret + "/";
  plain_ = std::move(plain);
  try {
    listener_watch_.emplace(loop_.emplace(), listener_.get(), [this] { accept(); });
    loads_.start();
    loop_->start_thread("token server", [this] {
      std::erase_if(exchanges_, [this](exchange& each) { return !serve(each); });
    });
  } catch (const std::system_error& error) {
    return std::unexpected(loop_ ? thread_failure(error) : error.code().message());
  }
  return "http://127.0.0.1:" + std::to_string(bound.port) + "/" + secret + "/";
}

void token_server::load_with(loader load) {
  const std::lock_guard guard(mutex_);
  load_ = std::move(load);
}

void token_server::add(const std::string& key, std::string token) {
  const std::lock_guard guard(mutex_);
  if (!held_.contains(key) && awaited_.erase(key) > 0 && loop_) loop_->wake();
  if (std::string& known = tokens_[key]; !token.empty()) known = std::move(token);
}

void token_server::expect(const std::string& key) {
  const std::lock_guard guard(mutex_);
  if (!tokens_.contains(key) && awaited_.try_emplace(key).second && load_) load_(key);
}

void token_server::hold(const std::string& key, std::uint64_t serial) {
  const std::lock_guard guard(mutex_);
  held_[key] = serial;
}

void token_server::release(std::uint64_t serial) {
  const std::lock_guard guard(mutex_);
  std::erase_if(held_, [this, serial](const auto& held) {
    if (held.second > serial) return false;
    if (awaited_.erase(held.first) > 0 && loop_) loop_->wake();
    return true;
  });
}

void token_server::accept() {
  const int accepted = accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (accepted < 0) return std::this_thread::sleep_for(token_accept_pause);  // lack of descriptors
  exchanges_.emplace_back(*loop_, accepted);
  if (exchanges_.size() > token_exchanges_max) exchanges_.pop_front();
}

bool token_server::serve(exchange& one) {
  namespace http = boost::beast::http;
  const instant deadline = one.accepted_at + token_exchange_time_max;
  if (event_loop::now() >= deadline) return false;
  loop_->wake_at(deadline);
  if (!one.request.is_header_done()) {
    std::array<char, token_request_bytes_max> bytes{};
    const ssize_t size = recv(one.socket.get(), bytes.data(), bytes.size(), 0);
    if (size <= 0) return size < 0 && errno == EAGAIN;
    one.input.append(bytes.data(), static_cast<std::size_t>(size));
    boost::beast::error_code error;
    const boost::asio::const_buffer input(one.input.data(), one.input.size());
    one.input.erase(0, one.request.put(input, error));
    if (error) return error == http::error::need_more;
    if (one.request.get().method() != http::verb::get) return false;
    one.watch.set(-1);
  }
  if (is_abandoned(one.socket.get())) return false;
  if (one.response.empty()) one.response = response_to(one).value_or("");
  if (one.response.empty()) return true;
  one.watch.set(one.socket.get(), descriptor_watch::writable);
  const ssize_t sent =
      send(one.socket.get(), one.response.data(), one.response.size(), MSG_NOSIGNAL);
  if (sent < 0) return errno == EAGAIN;
  return !one.response.erase(0, static_cast<std::size_t>(sent)).empty();
}

std::optional<std::string> token_server::response_to(const exchange& one) {
  const std::string path = one.request.get().target();
  constexpr const char* not_found = "404 Not Found";
  const std::size_t begin = path_prefix_.size();
  if (!auth::is_clear_password(path_prefix_, path.substr(0, begin)))
    return token_response(not_found);
  const std::string key = path.substr(begin);
  if (key.empty()) return token_response("200 OK");  // the engine's check at its start
  if (!auth::read_nkey(auth::key_role::account, key)) return token_response(not_found);
  const std::lock_guard guard(mutex_);
  const auto found = tokens_.find(key);
  const bool is_known = found != tokens_.end();
  if (!is_known || held_.contains(key)) {
    if (!awaited_.contains(key)) {
      if (awaited_.size() >= awaited_tokens_max) awaited_.erase(awaited_.begin());
      awaited_.emplace(key, event_loop::now() + token_wait_max);
      if (load_ && !is_known) load_(key);
    }
    if (const instant deadline = awaited_[key]; event_loop::now() < deadline) {
      loop_->wake_at(deadline);
      return std::nullopt;
    }
  }
  if (!is_known) return token_response(not_found);
  const std::string& token = found->second;
  if (token.empty()) return token_response("200 OK", plain_(key));
  const instant wait_until = one.accepted_at + account_load_wait_max;
  if (!loads_.admit(key) && event_loop::now() < wait_until) {
    loop_->wake_at(wait_until);
    return std::nullopt;
  }
  return token_response("200 OK", token);
}

}  // namespace wirebird::agent
