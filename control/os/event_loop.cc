#include "control/os/event_loop.hh"

#include <system_error>
#include <vector>

#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <pthread.h>

namespace wirebird::agent {

namespace asio = boost::asio;
using std::chrono::steady_clock;
using loop_executor = asio::io_context::executor_type;
using loop_timer =
    asio::basic_waitable_timer<steady_clock, asio::wait_traits<steady_clock>, loop_executor>;

struct event_loop::context {
  asio::io_context io{1};
  asio::executor_work_guard<loop_executor> work{io.get_executor()};
  loop_timer first_timer{io};  ///< makes Asio open its descriptors at once
  std::vector<task> after_turn;
};

event_loop::event_loop() try : context_(std::make_unique<context>()) {
} catch (const boost::system::system_error& error) {
  throw std::system_error(error.code().value(), std::generic_category());
}

event_loop::~event_loop() = default;

void event_loop::post(task next) {
  asio::post(context_->io, std::move(next));
}

void event_loop::wake() {
  post([] {});
}

event_loop::handle event_loop::at(instant time, task due) {
  auto timer =
      std::make_shared<loop_timer>(context_->io, steady_clock::time_point(time.time_since_epoch()));
  timer->async_wait([alive = std::weak_ptr(timer), run = std::move(due)](auto) {
    if (!alive.expired()) run();
  });
  return timer;
}

bool event_loop::run_until(const std::function<bool()>& turn, instant deadline) {
  constexpr int events_per_turn_max = 256;
  asio::io_context& io = context_->io;
  for (next_turn_ = deadline; !turn(); next_turn_ = deadline) {
    if (now() >= deadline) return false;
    for (const task& each : std::exchange(context_->after_turn, {})) each();
    if (next_turn_ == never)
      io.run_one();
    else
      io.run_one_until(steady_clock::time_point(next_turn_.time_since_epoch()));
    for (int count = 0; count < events_per_turn_max && io.poll_one() > 0;) ++count;
  }
  return true;
}

void event_loop::start_thread(const char* name, task turn) {
  thread_ = std::thread([this, name, each_turn = std::move(turn)] {
    pthread_setname_np(pthread_self(), name);
    run_until([&] {
      if (!is_stopping_) each_turn();
      return is_stopping_;
    });
  });
}

void event_loop::stop_thread() {
  if (!has_thread()) return;
  post([this] { is_stopping_ = true; });
  thread_.join();
}

struct descriptor_watch::registration : std::enable_shared_from_this<registration> {
  registration(event_loop::context& of, event_loop::task callback)
      : loop(of), descriptor(of.io), on_ready(std::move(callback)) {}
  ~registration() { descriptor.release(); }

  void wait(asio::posix::descriptor_base::wait_type type) {
    descriptor.async_wait(type, [this, type, alive = weak_from_this()](auto) {
      if (alive.expired()) return;
      loop.after_turn.emplace_back([this, type, alive] {
        if (!alive.expired()) wait(type);
      });
      if (on_ready) event_loop::task{on_ready}();  // the callback may destroy this object
    });
  }

  event_loop::context& loop;
  asio::posix::basic_stream_descriptor<loop_executor> descriptor;
  event_loop::task on_ready;
};

void descriptor_watch::set(int descriptor, unsigned events) {
  if (watched_ == std::pair(descriptor, events)) return;
  watched_ = {descriptor, events};
  registration_.reset();
  if (descriptor < 0) return;
  registration_ = std::make_shared<registration>(*loop_.context_, on_ready_);
  boost::system::error_code ignored;  // a descriptor that epoll refuses counts as always ready
  static_cast<void>(registration_->descriptor.assign(descriptor, ignored));
  if ((events & readable) != 0) registration_->wait(asio::posix::descriptor_base::wait_read);
  if ((events & writable) != 0) registration_->wait(asio::posix::descriptor_base::wait_write);
}

}  // namespace wirebird::agent
