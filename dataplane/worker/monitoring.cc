#include "dataplane/worker/monitoring.hh"

#include "dataplane/sockets/listening/descriptor_message.hh"
#include "protocol/plane/messages.hh"

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <span>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::worker {

namespace {

/// Time between two connections to the broker, for a control that closes them at once.
constexpr duration reconnect_pause = std::chrono::milliseconds(100);

/// Creates a socket pair and sends one end to control, with the text `purpose` (plane::hello).
/// returns: the other end, non-blocking; -1 if there is no descriptor, or if control has not taken
/// earlier ones and their queue is full.
int connect_through(int handover, std::string_view purpose) noexcept {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return -1;
  const bool is_sent = sockets::send_descriptors(handover, purpose, std::span(ends).last(1));
  close(ends[1]);
  if (is_sent) return ends[0];
  close(ends[0]);
  return -1;
}

/// Lets a function choose the handler of a socket.
template <typename Function>
class acceptor_of final : public stream::acceptor {
 public:
  explicit acceptor_of(Function choose) noexcept : choose_(choose) {}
  stream::handler* on_accepted(stream::connection& made, instant) override { return choose_(made); }

 private:
  Function choose_;
};

}  // namespace

monitoring::monitoring(const control_address& control, sockets::transport& sockets,
                       timer_wheel& timers, stream::scheduler& tasks)
    : control_(control), sockets_(sockets), relay_(*this, timers, tasks) {}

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
  const std::unique_ptr<internal_offer> offer(offered_.exchange(nullptr));
  acceptor_of acceptor(
      [&](stream::connection& made) { return broker_->on_internal(made, offer->account, now); });
  sockets_.admit(acceptor, sockets::precedence::second, {offer->descriptor, {}}, now);
}

void monitoring::connect_catalogue(accounts::account_id account, instant now) {
  if (broker_ == nullptr) return;
  const int descriptor = connect_through(
      control_.handover, protocol::plane::connection_of_catalogue + std::to_string(account));
  if (descriptor < 0) return;
  acceptor_of acceptor(
      [&](stream::connection& made) { return broker_->on_catalogue(made, account, now); });
  sockets_.admit(acceptor, sockets::precedence::second, {descriptor, {}}, now);
}

void monitoring::poll(instant now) {
  connect_control(now);
  connect_client(now);
  if (broker_ != nullptr && offered_.load(std::memory_order_relaxed) != nullptr)
    connect_internal(now);
}

bool monitoring::awaits_control() const noexcept {
  return broker_ != nullptr && control_.serves_requests.load(std::memory_order_acquire) &&
         !broker_->serves_control();
}

void monitoring::connect_control(instant now) {
  if (!awaits_control() || now - connected_at_ < reconnect_pause) return;
  connected_at_ = now;
  if (stream::connection* const made = connect(protocol::plane::connection_to_broker))
    made->set_handler(broker_->on_control(*made, now));
}

void monitoring::connect_client(instant now) {
  if (broker_ == nullptr) return;
  const unsigned wanted = control_.clients_wanted.load(std::memory_order_relaxed);
  if (wanted == clients_given_) return;
  clients_given_ = wanted;
  const int descriptor =
      connect_through(control_.handover, {&protocol::plane::connection_as_client, 1});
  if (descriptor >= 0) sockets_.admit(*broker_, sockets::precedence::first, {descriptor, {}}, now);
}

void monitoring::shutdown(instant now) {
  broker_ = nullptr;
  relay_.shutdown(now);
}

stream::connection* monitoring::connect(char purpose) {
  const int descriptor = connect_through(control_.handover, {&purpose, 1});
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
