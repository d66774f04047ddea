#pragma once

#include "dataplane/base/heap.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/api/reply_store.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/options.hh"

#include <functional>

namespace wirebird::broker {

class account_port;

using continuation = std::function<void()>;

/// Cancels pending work, such as timers and the handlers of requests, at cancel() or at its end.
class work_handle {
 public:
  /// returns: a function that calls `next` until then. Afterwards it returns false, or nothing.
  [[nodiscard]] auto guard(auto next) const {
    return [token = std::weak_ptr(token_), call = std::move(next)](const auto&... arguments) {
      return token.expired() ? decltype(call(arguments...))() : call(arguments...);
    };
  }
  void cancel() noexcept { token_.reset(); }

 private:
  std::shared_ptr<char> token_ = std::make_shared<char>();
};

struct server_description {
  std::string_view id;  ///< changes with each start
  std::string_view name;
  std::string_view cluster;  ///< empty unless other servers can share it
  bool has_jetstream;
  std::size_t workers;
};

/// The data of worker_services.
struct worker_state {
  const options& rules;            ///< the present configuration
  const protocol::limits& limits;  ///< of the server, as it enforces them
  counters& counts;
  timer_wheel& timers;
  /// A shutdown waits until this is 0. Connections that process their last input count too.
  std::size_t& shutdown_holds;
  instant now;  ///< the time of this iteration
};

/// What one worker offers to a module above the broker. It outlives the module, and all calls
/// between the two are made on the worker's thread.
class worker_services : public worker_state {
 public:
  // A continuation runs outside any fan-out, so it may publish. One that is pending when the module
  // ends is dropped. If it refers to an object with a shorter life, a work_handle has to guard it.
  /// Runs it in a later step, behind the earlier ones.
  virtual void soon(continuation) = 0;
  virtual void after(duration, continuation) = 0;
  /// Runs it when the other workers have taken all that this worker has published and subscribed
  /// to.
  virtual void after_other_workers(continuation) = 0;
  /// Whether the worker did not run at this deadline, so that input may have stayed unread.
  [[nodiscard]] virtual bool was_stalled_at(instant) const noexcept = 0;
  [[nodiscard]] std::uint64_t unix_ms() const noexcept {
    return static_cast<std::uint64_t>((now.time_since_epoch() + rules.wall_clock_offset) /
                                      std::chrono::milliseconds(1));
  }

  /// Whether an owner of `held` bytes of the heap may take `more`. It may hold as much as is free.
  [[nodiscard]] virtual bool may_take(std::size_t held, std::size_t more) const noexcept = 0;
  /// Whether half of the heap stays free. For caches, and for buffers that only save time.
  [[nodiscard]] bool has_spare_heap(std::size_t more = 0) const noexcept {
    return may_take(committed_heap_bytes(), more);
  }
  [[nodiscard]] bool is_heap_full() const noexcept { return !may_take(0, 0); }
  /// What the output of all connections of this worker may take.
  [[nodiscard]] virtual std::size_t output_bytes_max() const noexcept = 0;

  [[nodiscard]] virtual reply_store& replies() noexcept = 0;
  /// The result lives as long as this object.
  [[nodiscard]] virtual account_port& account(accounts::account_id) = 0;
  [[nodiscard]] virtual server_description server() const noexcept = 0;
  /// Whether routes, gateways or leaf connections are configured.
  [[nodiscard]] virtual bool has_links() const noexcept = 0;
  /// The lowest `max_payload` of the hubs that this process has dialled.
  [[nodiscard]] virtual std::int64_t hub_max_payload() const noexcept = 0;
  /// returns: a text that no other call on any server returns, and that peers cannot predict.
  [[nodiscard]] virtual std::string unique_text() = 0;

  virtual void log(std::string_view line) = 0;  ///< as a notice
  /// returns: a peer's text as a log line has to show it: escaped, and in double quotes.
  [[nodiscard]] virtual std::string quote(std::string_view) const = 0;

 protected:
  explicit worker_services(const worker_state& data) noexcept : worker_state(data) {}
  ~worker_services() = default;
};

}  // namespace wirebird::broker
