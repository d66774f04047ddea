#include "perf/load/wire/tls_wire.hh"

#include "perf/load/quantity.hh"
#include "perf/load/wire/tls_client.hh"

#include <cstddef>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include <openssl/ssl.h>

namespace wirebird::load {

namespace {

std::shared_ptr<const tls::context> client_context(const tls::credentials& files, bool verifies) {
  tls::settings rules;
  rules.verifies_servers = verifies;
  const auto result = tls::context::make(rules, files);
  if (!result.value) throw start_error("TLS: " + result.error);
  return result.value;
}

class tls_sockets final : public wire {
 public:
  tls_sockets(tls::credentials files, bool verifies)
      : files_(std::move(files)), verifies_(verifies) {}

  [[nodiscard]] int connect(const std::string& host, const std::string& port) override {
    return below_->connect(host, port);
  }
  void start_tls(int connection, const std::string& host) override {
    if (!shared_) {
      context_ = client_context(files_, verifies_);
      shared_.emplace(tls_client::shared{*below_, *context_});
    }
    secured_.emplace(connection, secured{std::make_unique<tls_client>(*shared_, connection, host)});
  }
  void start(int connection) override { below_->start(connection); }
  void close(int connection) noexcept override {
    if (const auto gone = secured_.extract(connection); gone && gone.mapped().readable.events != 0)
      std::erase_if(unread_, [&](const auto& one) {
        return one.data.u64 == gone.mapped().readable.data.u64;
      });
    below_->close(connection);
  }

  [[nodiscard]] ssize_t send(int connection, std::string_view bytes) override {
    const auto found = secured_.find(connection);
    if (found == secured_.end()) return below_->send(connection, bytes);
    return found->second.client->send(bytes);
  }

  [[nodiscard]] ssize_t receive(int connection, std::span<char> into, bool looks) override {
    const auto found = secured_.find(connection);
    if (found == secured_.end()) return below_->receive(connection, into, looks);
    const auto& [client, readable] = found->second;
    const ssize_t got = client->receive(into, looks);
    if (got > 0 && client->has_more() && readable.events != 0) unread_.push_back(readable);
    return got;
  }

  void add(int connection, std::uint32_t events, std::uint64_t index) override {
    if (secured_.contains(connection)) secured_.at(connection).readable = {EPOLLIN, {.u64 = index}};
    below_->add(connection, events, index);
  }

  [[nodiscard]] std::span<const epoll_event> wait(nanoseconds patience) override {
    if (unread_.empty()) return below_->wait(patience);
    const auto ready = below_->wait(0);
    for (const epoll_event& each : ready)
      if ((each.events & EPOLLIN) != 0)
        std::erase_if(unread_, [&](const auto& one) { return one.data.u64 == each.data.u64; });
    events_ = std::exchange(unread_, {});
    events_.insert(events_.end(), ready.begin(), ready.end());
    return events_;
  }

 private:
  struct secured {
    std::unique_ptr<tls_client> client;
    epoll_event readable{};
  };

  std::unique_ptr<wire> below_ = open_kernel_wire();
  tls::credentials files_;
  bool verifies_;
  std::shared_ptr<const tls::context> context_;  // made for the first handshake, as the next
  std::optional<tls_client::shared> shared_;
  std::unordered_map<int, secured> secured_;
  std::vector<epoll_event> unread_;  // these may have input which epoll cannot see
  std::vector<epoll_event> events_;
};

}  // namespace

std::unique_ptr<wire> open_tls_wire(tls::credentials files, bool verifies) {
  // The wire ends after main(), and needs OpenSSL until then.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
  return std::make_unique<tls_sockets>(std::move(files), verifies);
}

}  // namespace wirebird::load
