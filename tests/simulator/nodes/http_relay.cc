#include "tests/simulator/nodes/http_relay.hh"

#include "dataplane/stream/filter.hh"
#include "tests/simulator/nodes/host.hh"

namespace wirebird::simulator {

namespace {

// In production the relay reaches control through Unix sockets, whose system calls cost this much.
constexpr duration socket_pair_time = 20us;
constexpr duration socket_write_time = 8us;

class http_session final : public stream::handler {
 public:
  explicit http_session(stream::connection& peer) : peer_(peer) {}

 private:
  void on_bytes(slice_queue& unread, instant now) override {
    for (; !unread.empty(); unread.consume(unread.front().size()))
      input_.append(as_text(unread.front().bytes()));
    on_progress(now);
  }
  void on_progress(instant now) override {
    const std::size_t end = input_.find("\r\n\r\n");
    if (end == std::string::npos || input_.find("GET ") > end || !peer_.output().empty()) return;
    const std::string body(input_.find("/healthz") < end ? 15 : 32 * 1024, 'x');
    input_.erase(0, end + 4);
    check(peer_.output().append_copy(as_bytes("HTTP/1.1 200 OK\r\n\r\n" + body)),
          "control has memory");
    peer_.flush(now);
  }
  void on_end_of_stream(instant now) override { peer_.abort(now); }
  void on_ended(stream::end_reason, instant) override {}

  stream::connection& peer_;
  std::string input_;
};

class charged_socket final : public stream::filter {
 public:
  charged_socket(stream::connection& wire, stream::handler& above, core& worker)
      : filter(wire, above, worker.self.memory), worker_(worker) {}
  void flush(instant now) override {
    worker_.spend(socket_write_time);
    filter::flush(now);
  }

 private:
  core& worker_;
};

class relayed_monitoring final : private relay::control_dialer, private stream::acceptor {
 public:
  relayed_monitoring(host& server, host& control)
      : worker_(server.cores.front()),
        source_(address_of(server.device.number)),
        control_{address_of(control.device.number), monitoring_port},
        relay_(*this, worker_.self.timers, worker_.self.tasks) {
    tcp::stack& stack = worker_.self.port->tcp;
    check(stack.listen({{}, monitoring_port}, relay_) &&
              control.cores.front().self.port->tcp.listen(control_, *this),
          "the ports are free");
    stack.serve_in_background(monitoring_port);
  }

 private:
  stream::connection* open(stream::handler& user, instant now) override {
    worker_.spend(socket_pair_time);
    stream::connection* const wire =
        worker_.self.port->tcp.connect({source_, 0}, control_, user, now);
    return wire == nullptr ? nullptr : &sockets_.emplace_back(*wire, user, worker_);
  }
  stream::handler* on_accepted(stream::connection& peer, instant) override {
    return &sessions_.emplace_back(peer);
  }

  core& worker_;
  ip_address source_;
  endpoint control_;
  std::deque<charged_socket> sockets_;
  relay::relay relay_;
  std::deque<http_session> sessions_;
};

}  // namespace

void serve_monitoring(simulation& sim, node& server) {
  host& control = sim.machine(sim.add_machine({.bytes_per_second = 500'000'000}, 4096));
  sim.keep<relayed_monitoring>(server.machine(), control);
}

}  // namespace wirebird::simulator
