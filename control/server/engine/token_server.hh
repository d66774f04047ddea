#pragma once

#include "control/os/event_loop.hh"
#include "control/server/engine/account_loads.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace wirebird::agent {

/// The account server of the storage engine's URL resolver, on the loopback interface. It has a
/// thread of its own, because the engine waits only 1.9 s and may need a token at any time.
class token_server {
 public:
  using minter = std::function<std::string(const std::string& key)>;
  using loader = std::function<void(const std::string& key)>;

  token_server();
  ~token_server();

  /// `secret` is the path. `plain` makes the token of an account without JetStream, on the server's
  /// thread. returns: the URL.
  result<std::string> open(const std::string& secret, minter plain);
  /// It is called for an unknown account, on any thread. The request waits a moment for the result.
  void load_with(loader);
  /// Makes the account known. An empty token keeps the one that it has, or the plain one.
  void add(const std::string& key, std::string token = {});
  /// Has the account loaded if it is unknown, but lets no request wait for that.
  void expect(const std::string& key);
  /// Requests for this account wait until release() has reached `serial`, but only for a moment.
  void hold(const std::string& key, std::uint64_t serial);
  void release(std::uint64_t serial);
  [[nodiscard]] account_loads& loads() noexcept { return loads_; }

 private:
  struct exchange;

  void accept();
  /// returns: whether the exchange goes on.
  [[nodiscard]] bool serve(exchange&);
  /// returns: nothing while the request has to wait.
  [[nodiscard]] std::optional<std::string> response_to(const exchange&);

  std::string path_prefix_;
  minter plain_;
  owned_descriptor listener_;
  std::optional<event_loop> loop_;  ///< from open() on
  std::optional<descriptor_watch> listener_watch_;
  std::list<exchange> exchanges_;
  account_loads loads_{[this] {
    if (loop_) loop_->wake();
  }};

  std::mutex mutex_;  ///< guards the members below
  loader load_;
  std::map<std::string, std::string> tokens_;  ///< empty for the plain one
  std::map<std::string, instant> awaited_;     ///< requests for these accounts wait until then
  std::map<std::string, std::uint64_t> held_;
};

}  // namespace wirebird::agent
