#include "dataplane/worker/monitoring.hh"

#include "dataplane/sockets/listening/descriptor_message.hh"
#include "protocol/plane/messages.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <span>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::worker {

namespace {

constexpr duration rest_with_pages_max = std::chrono::milliseconds(1);
/// For `busy_time` after input from the gateway, a worker at a port looks for more this often.
constexpr duration busy_look_interval = std::chrono::microseconds(50);
constexpr duration busy_time = std::chrono::milliseconds(5);
/// Sockets to control: those that the relay accepts, and as many that are closing.
constexpr std::size_t own_sockets_max = 1024;

/// Time between two connections to the broker, for a control that closes them at once.
constexpr duration reconnect_pause = std::chrono::milliseconds(100);

/// Creates a socket pair and sends one end to control, with the letter `purpose` (plane::hello).
/// returns: the other end, non-blocking; -1 if there is no descriptor, or if control has not taken
/// earlier ones and their queue is full.
int connect_through(int handover, char purpose) noexcept {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return -1;
  const bool is_sent = sockets::send_descriptors(handover, {&purpose, 1}, std::span(ends).last(1));
  close(ends[1]);
  if (is_sent) return ends[0];
  close(ends[0]);
  return -1;
}

}  // namespace

monitoring::monitoring(const control_address& control, sockets::transport* sockets, arena& memory,
                       timer_wheel& timers)
    : control_(control),
      sockets_(sockets != nullptr
                   ? *sockets
                   : own_.emplace(sockets::options{own_sockets_max}, memory, timers)),
      relay_(*this, timers) {}

monitoring::~monitoring() {
  const std::unique_ptr<internal_offer> left(offered_.load());
  if (left != nullptr) close(left->descriptor);
}

bool monitoring::offer_internal(int descriptor, std::string_view account) {
  auto made = std::make_unique<internal_offer>(internal_offer{descriptor, std::string(account)});
  internal_offer* none = nullptr;
  if (!offered_.compare_exchange_strong(none, made.get())) return false;
  static_cast<void>(made.release());
  return true;
}

void monitoring::connect_internal(instant now) {
  struct into_account final : stream::acceptor {
    into_account(broker::broker& to, std::string_view name) noexcept : own(to), account(name) {}
    stream::handler* on_accepted(stream::connection& made, instant at) override {
      return own.on_internal(made, account, at);
    }
    broker::broker& own;
    std::string_view account;
  };
  const std::unique_ptr<internal_offer> offer(offered_.exchange(nullptr));
  into_account acceptor(*broker_, offer->account);
  sockets_.admit(acceptor, sockets::precedence::second, {offer->descriptor, {}}, now);
}

bool monitoring::poll(instant now) {
  connect_control(now);
  connect_client(now);
  if (broker_ != nullptr && offered_.load(std::memory_order_relaxed) != nullptr)
    connect_internal(now);
  if (!own_) return false;
  const bool is_asked = must_look_.load(std::memory_order_relaxed) && must_look_.exchange(false);
  // Requests to the server come rarely, and may wait a millisecond: a look is a system call.
  const bool has_pages = relay_.connections() > 0 || own_->lingering() > 0;
  const duration interval = has_busy_client() ? busy_look_interval : rest_with_pages_max;
  const bool is_due = own_->connections() > 0 && now - looked_at_ >= interval;
  if (!has_pages && !is_due && !is_asked && !is_shared_) return false;
  looked_at_ = now;
  const std::uint64_t before = own_->counts().receives.value();
  own_->poll(now);
  const bool has_input = own_->counts().receives.value() != before;
  if (has_input) heard_at_ = now;
  return has_input || own_->has_work();
}

bool monitoring::has_busy_client() const noexcept {
  return clients_given_ > 0 && looked_at_ - heard_at_ < busy_time;
}

duration monitoring::rest_limit(duration time) const noexcept {
  if (!own_ || (relay_.connections() == 0 && clients_given_ == 0)) return time;
  return std::min(time, has_busy_client() ? busy_look_interval : rest_with_pages_max);
}

void monitoring::connect_control(instant now) {
  if (broker_ == nullptr || !control_.serves_requests.load(std::memory_order_acquire)) return;
  if (broker_->serves_control() || now - connected_at_ < reconnect_pause) return;
  connected_at_ = now;
  if (stream::connection* const made = connect(protocol::plane::connection_to_broker))
    made->set_handler(broker_->on_control(*made, now));
}

void monitoring::connect_client(instant now) {
  if (broker_ == nullptr) return;
  const unsigned wanted = control_.clients_wanted.load(std::memory_order_relaxed);
  if (wanted == clients_given_) return;
  clients_given_ = wanted;
  const int descriptor = connect_through(control_.handover, protocol::plane::connection_as_client);
  if (descriptor >= 0) sockets_.admit(*broker_, sockets::precedence::first, {descriptor, {}}, now);
}

void monitoring::shutdown(instant now) {
  broker_ = nullptr;
  relay_.shutdown(now);
}

stream::connection* monitoring::connect(char purpose) {
  const int descriptor = connect_through(control_.handover, purpose);
  if (descriptor < 0) return nullptr;
  return sockets_.adopt_connection(descriptor, sockets::precedence::second);
}

stream::connection* monitoring::open(stream::handler& user, instant) {
  if (!control_.up.load(std::memory_order_acquire)) return nullptr;
  stream::connection* const made = connect(protocol::plane::connection_of_http_client);
  if (made != nullptr) made->set_handler(user);
  return made;
}

}  // namespace wirebird::worker
