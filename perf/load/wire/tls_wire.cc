#include "perf/load/wire/tls_wire.hh"

#include "perf/load/quantity.hh"

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <unordered_map>
#include <utility>
#include <vector>

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace wirebird::load {

namespace {

class tls_sockets final : public wire {
 public:
  tls_sockets() {
    std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL
    SSL_CTX_set_mode(context_.get(), SSL_MODE_ENABLE_PARTIAL_WRITE |
                                         SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                         SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_options(context_.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_read_ahead(context_.get(), 1);
    SSL_CTX_set_default_read_buffer_len(context_.get(), read_ahead_bytes);
  }

  [[nodiscard]] int connect(const std::string& host, const std::string& port) override {
    return below_->connect(host, port);
  }
  void start(int connection) override { below_->start(connection); }
  void close(int connection) noexcept override {
    secured_.erase(connection);
    below_->close(connection);
  }

  // A caller offers what was not taken again, as OpenSSL demands.
  [[nodiscard]] ssize_t send(int connection, std::string_view bytes) override {
    SSL* const ssl = secured_.at(connection).ssl.get();
    std::size_t sent = 0;
    for (std::size_t more = 0; sent < bytes.size(); sent += more)
      if (SSL_write_ex(ssl, bytes.data() + sent, bytes.size() - sent, &more) != 1)
        return result_of(ssl, sent);
    return static_cast<ssize_t>(sent);
  }

  [[nodiscard]] ssize_t receive(int connection, std::span<char> into, bool looks) override {
    const auto found = secured_.find(connection);
    if (found == secured_.end()) return receive_greeting(connection, into, looks);
    SSL* const ssl = found->second.ssl.get();
    std::size_t got = 0;
    if (looks)
      return SSL_peek_ex(ssl, into.data(), into.size(), &got) == 1 ? static_cast<ssize_t>(got)
                                                                   : result_of(ssl, 0);
    for (std::size_t more = 0; got < into.size(); got += more)
      if (SSL_read_ex(ssl, into.data() + got, into.size() - got, &more) != 1)
        return result_of(ssl, got);
    if (found->second.readable.events != 0) unread_.push_back(found->second.readable);
    return static_cast<ssize_t>(got);
  }

  void add(int connection, std::uint32_t events, std::uint64_t index) override {
    secured_.at(connection).readable = {EPOLLIN, {.u64 = index}};
    below_->add(connection, events, index);
  }

  [[nodiscard]] std::span<const epoll_event> wait(nanoseconds patience) override {
    const auto ready = below_->wait(unread_.empty() ? patience : 0);
    for (const epoll_event& each : ready)
      if ((each.events & EPOLLIN) != 0)
        std::erase_if(unread_, [&](const auto& one) { return one.data.u64 == each.data.u64; });
    events_ = std::exchange(unread_, {});
    events_.insert(events_.end(), ready.begin(), ready.end());
    return events_;
  }

 private:
  static constexpr std::size_t read_ahead_bytes = 96 * 1024;

  struct secured {
    std::unique_ptr<SSL, decltype(&SSL_free)> ssl{nullptr, SSL_free};
    epoll_event readable{};
  };

  // After a call that failed, when the calls before it have moved so many bytes.
  static ssize_t result_of(SSL* ssl, std::size_t moved) {
    const int error = SSL_get_error(ssl, 0);
    if (error == SSL_ERROR_SSL) {
      ERR_clear_error();
      errno = EPROTO;
    }
    return moved > 0 || error == SSL_ERROR_ZERO_RETURN ? static_cast<ssize_t>(moved) : -1;
  }

  ssize_t receive_greeting(int connection, std::span<char> into, bool looks) {
    const ssize_t got = below_->receive(connection, into, looks);
    if (looks || got <= 0 || into[static_cast<std::size_t>(got) - 1] != '\n') return got;
    auto& ssl = secured_[connection].ssl;
    ssl.reset(SSL_new(context_.get()));
    if (!ssl || SSL_set_fd(ssl.get(), connection) != 1 || SSL_connect(ssl.get()) != 1)
      throw start_error("the TLS handshake has failed");
    return got;
  }

  std::unique_ptr<wire> below_ = open_kernel_wire();
  std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_{SSL_CTX_new(TLS_client_method()),
                                                             SSL_CTX_free};
  std::unordered_map<int, secured> secured_;
  std::vector<epoll_event> unread_;  // OpenSSL may hold input of these, which epoll cannot see
  std::vector<epoll_event> events_;
};

}  // namespace

std::unique_ptr<wire> open_tls_wire() {
  // The wire ends after main(), and needs OpenSSL until then.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
  return std::make_unique<tls_sockets>();
}

}  // namespace wirebird::load
