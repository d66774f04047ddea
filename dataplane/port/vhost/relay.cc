#include "dataplane/port/vhost/relay.hh"

#include "dataplane/port/signals_blocked.hh"

#include <cstdlib>
#include <cstring>

#include <poll.h>
#include <rte_log.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>

namespace wirebird::port::vhost {

namespace {

constexpr int reconnect_interval_ms = 100;
constexpr int first_peer_seconds = 10;

/// 0 stops the timer.
void set_timer(const owned_descriptor& timer, int seconds) {
  const itimerspec once{{0, 0}, {seconds, 0}};
  timerfd_settime(timer.get(), 0, &once, nullptr);
}

bool has_input(int descriptor, int timeout_ms = 0) {
  pollfd watched{descriptor, POLLIN, 0};
  return poll(&watched, 1, timeout_ms) > 0;
}

}  // namespace

relay::relay(unsigned queue_pairs)
    : queue_pairs_(queue_pairs),
      wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      give_up_(timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)),
      setup_(queue_pairs) {}

result<std::unique_ptr<relay>> relay::open(const std::string& path, bool listens,
                                           unsigned queue_pairs) {
  std::unique_ptr<relay> new_relay(new relay(queue_pairs));
  if (!new_relay->wake_ || !new_relay->give_up_) return std::unexpected(std::strerror(errno));
  auto opened = peer_socket::open(path, listens);
  if (!opened) return std::unexpected(opened.error());
  new_relay->peer_socket_ = std::move(*opened);
  result<> done = new_relay->wait_for_first_peer();
  if (done) done = new_relay->listen_for_driver();
  if (!done) return std::unexpected(done.error());
  const signals_blocked blocked_signals;
  new_relay->thread_ = std::thread([self = new_relay.get()] { self->run(); });
  return new_relay;
}

relay::~relay() {
  is_ending_ = true;
  eventfd_write(wake_.get(), 1);
  if (thread_.joinable()) thread_.join();
  remove_driver_socket();
}

result<> relay::wait_for_first_peer() {
  set_timer(give_up_, first_peer_seconds);
  for (;; has_input(peer_socket_->descriptor(), reconnect_interval_ms)) {
    const result<std::uint64_t> features = meet_peer();
    if (features) {
      features_ = *features;
      set_timer(give_up_, 0);
      return {};
    }
    if (peer_ || has_input(give_up_.get())) return std::unexpected(features.error());
  }
}

/// The driver takes only a path. Containers with a read-only root still have /dev/shm.
result<> relay::listen_for_driver() {
  for (std::string name : {"/dev/shm/wirebird-XXXXXX", "/tmp/wirebird-XXXXXX"}) {
    if (mkdtemp(name.data()) == nullptr) continue;
    folder_ = name;
    auto opened = peer_socket::open(driver_path(), true);
    if (!opened) return std::unexpected(driver_path() + ": " + opened.error());
    driver_socket_ = std::move(*opened);
    return {};
  }
  return std::unexpected(std::string("cannot create a directory in /dev/shm or /tmp: ") +
                         std::strerror(errno));
}

void relay::remove_driver_socket() {
  if (driver_socket_ == nullptr) return;
  driver_socket_.reset();
  rmdir(folder_.c_str());
}

result<> relay::share(mutable_bytes memory) {
  const std::lock_guard held(lock_);
  serve_driver();
  return setup_.share(memory);
}

const std::uint16_t* relay::sent_index(unsigned queue) {
  const std::lock_guard held(lock_);
  serve_driver();
  return setup_.sent_index(queue);
}

void relay::attach() {
  const std::lock_guard held(lock_);
  serve_driver();
  set_up_peer(features_);
  is_attached_ = true;
  eventfd_write(wake_.get(), 1);
}

void relay::detach() {
  is_attached_ = false;
  set_timer(give_up_, 1);
  const std::lock_guard held(lock_);
  if (is_up_.exchange(false)) setup_.stop(peer_);
  peer_ = {};
  eventfd_write(wake_.get(), 1);
}

void relay::run() {
  pthread_setname_np(pthread_self(), "vhost relay");
  while (!is_ending_) {
    std::unique_lock held(lock_);
    serve_driver();
    if (is_attached_) check_peer();
    const int driver =
        driver_socket_ != nullptr ? driver_socket_->descriptor() : driver_.descriptor();
    const int peer = is_attached_ ? peer_.descriptor() : -1;
    const int timeout_ms = is_attached_ && !peer_ ? reconnect_interval_ms : -1;
    held.unlock();
    std::array<pollfd, 3> watched{
        {{wake_.get(), POLLIN, 0}, {driver, POLLIN, 0}, {peer, POLLIN, 0}}};
    poll(watched.data(), watched.size(), timeout_ms);
    eventfd_t times = 0;
    eventfd_read(wake_.get(), &times);
  }
}

void relay::serve_driver() {
  if (driver_socket_ != nullptr) {
    auto accepted = driver_socket_->next_connection();
    if (!accepted) return;
    driver_ = channel(std::move(*accepted), -1);
    remove_driver_socket();
  }
  while (has_input(driver_.descriptor())) {
    std::optional<message> asked = driver_.receive();
    if (!asked) return;
    const bool changes_memory = asked->kind == request::set_mem_table;
    setup_.serve(std::move(*asked), driver_, features_);
    if (changes_memory && is_up_) setup_.send_memory(peer_);
  }
}

void relay::check_peer() {
  // A back end sends nothing unasked, so any input is the end of the connection.
  if (peer_ && !has_input(peer_.descriptor())) return;
  peer_ = {};
  if (is_up_.exchange(false))
    has_lost_peer_ = true;
  else
    set_up_peer(meet_peer());
}

result<std::uint64_t> relay::meet_peer() {
  auto connected = peer_socket_->next_connection();
  if (!connected) return std::unexpected(connected.error());
  peer_ = channel(std::move(*connected), give_up_.get());
  return negotiate(peer_, queue_pairs_);
}

/// An unsuitable back end keeps its connection, so that it is not tried again until it restarts.
void relay::set_up_peer(const result<std::uint64_t>& features) {
  const result<> done =
      features ? setup_.replay(peer_, *features) : std::unexpected(features.error());
  is_up_ = done.has_value();
  const std::string error = done.error_or("");
  if (std::exchange(last_error_, error) != error && !done)
    rte_log(RTE_LOG_WARNING, RTE_LOGTYPE_USER1, "%s\n", error.c_str());
}

}  // namespace wirebird::port::vhost
