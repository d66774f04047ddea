#include "perf/load/wire/port_wire.hh"

#include "dataplane/port/port.hh"
#include "dataplane/worker/clock.hh"
#include "dataplane/worker/worker.hh"
#include "perf/load/quantity.hh"
#include "perf/load/wire/flow.hh"

#include <array>
#include <cerrno>
#include <random>
#include <vector>

namespace wirebird::load {

namespace {

constexpr std::size_t arena_bytes = std::size_t{2} << 30U;
constexpr std::size_t frames_max = 16'384;
constexpr std::size_t frames_per_turn = 512;
constexpr nanoseconds answer_time_max = 10 * nanoseconds_per_second;
constexpr nanoseconds farewell_time = nanoseconds_per_second / 50;

siphash_key new_secret() {
  std::random_device dice;
  const auto word = [&dice] { return std::uint64_t{dice()} << 32U | dice(); };
  return {word(), word()};
}

interface_address address_of(const std::string& text) {
  const auto address = parse_interface_address(text);
  if (!address) throw start_error("--ip " + text + ": ADDRESS/LENGTH is wanted");
  if (const char* fault = net::fault_of({.address = *address, .gateway = {}})) {
    throw start_error("--ip " + text + ": " + fault);
  }
  return *address;
}

std::unique_ptr<port::port> open_port(const std::string& nic, const interface_address& ours,
                                      arena& memory) {
  const auto spec = port::parse_nic_spec(nic);
  if (!spec.value) throw start_error(spec.error);
  port::port_options wanted;
  wanted.nic = *spec.value;
  wanted.ours.address = ours;
  wanted.no_huge = true;
  wanted.memories = {&memory};
  wanted.frames_per_queue = frames_max;
  auto opened = port::port::open(wanted);
  if (!opened) throw start_error(opened.error);
  return std::move(opened.value);
}

class port_wire final : public wire {
 public:
  port_wire(const std::string& nic, const interface_address& address)
      : nic_(open_port(nic, address, memory_)),
        choices_(std::random_device()()),
        local_{address.address, 0},
        path_({.address = address, .gateway = {}}, {}, nic_->queue(0), memory_, timers_, choices_,
              new_secret()) {}

  ~port_wire() override {
    // The server hears of the end of all connections, as it does from a kernel.
    const nanoseconds end = now_ns() + farewell_time;
    while (now_ns() < end) turn();
  }
  port_wire(const port_wire&) = delete;
  port_wire& operator=(const port_wire&) = delete;

  [[nodiscard]] int connect(const std::string& host, const std::string& port) override {
    const auto address = parse_ip(host);
    if (!address) throw start_error(host + ": an IP address is wanted with --nic");
    const endpoint server{*address, parse_bounded<std::uint16_t>(port, "--server", 1, 65'535)};
    flow& made = *flows_.emplace_back(std::make_unique<flow>());
    made.link = path_.tcp.connect(local_, server, made, now_);
    turn_until([&made] { return made.is_established() || made.has_ended(); });
    if (!made.is_established()) throw start_error("no server at " + to_string(server));
    return static_cast<int>(flows_.size() - 1);
  }
  void start(int connection) override { at(connection).waits = false; }
  void close(int connection) noexcept override {
    flow& closed = at(connection);
    closed.events = 0;
    if (closed.link != nullptr) closed.link->abort(now_);
  }

  [[nodiscard]] ssize_t send(int connection, std::string_view bytes) override {
    flow& to = at(connection);
    const auto* const begin = reinterpret_cast<const std::uint8_t*>(bytes.data());
    const std::size_t count = to.link == nullptr ? 0 : to.write({begin, bytes.size()});
    if (count == 0) return failure(to.link == nullptr ? EPIPE : EAGAIN);
    if (!std::exchange(to.is_touched, true)) touched_.push_back(&to);
    return static_cast<ssize_t>(count);
  }
  [[nodiscard]] ssize_t receive(int connection, std::span<char> into, bool looks) override {
    flow& from = at(connection);
    if (from.waits) turn_until([&from] { return from.is_readable(); });
    const std::size_t count = from.read(into, looks);
    return count > 0 || from.has_ended() ? static_cast<ssize_t>(count) : failure(EAGAIN);
  }

  void add(int connection, std::uint32_t events, std::uint64_t index) override {
    at(connection).events = events;
    at(connection).index = index;
  }
  [[nodiscard]] std::span<const epoll_event> wait(nanoseconds patience) override {
    const nanoseconds end = now_ns() + patience;
    do {
      turn();
      collect_events();
    } while (events_.empty() && now_ns() < end);
    return events_;
  }
  void advance() override { turn(); }

 private:
  [[nodiscard]] flow& at(int connection) { return *flows_[static_cast<std::size_t>(connection)]; }
  static ssize_t failure(int error) {
    errno = error;
    return -1;
  }

  template <typename Condition>
  void turn_until(Condition is_met) {
    const nanoseconds end = now_ns() + answer_time_max;
    while (!is_met() && now_ns() < end) turn();
  }

  // What a worker's poll loop does, for these connections.
  void turn() {
    now_ = worker::read_clock();
    receive_frames();
    path_.tcp.deliver(now_);
    timers_.advance(now_);
    for (flow* const each : touched_) {
      each->is_touched = false;
      if (each->link != nullptr) each->link->flush(now_);
    }
    touched_.clear();
    path_.tcp.flush(now_);
    path_.link.flush();
  }
  void receive_frames() {
    std::array<frame, burst_frames> burst;
    std::size_t taken = 0;
    for (std::size_t count = burst.size(); count == burst.size() && taken < frames_per_turn;) {
      count = path_.queue.receive(burst);
      for (frame& received : std::span(burst).first(count)) {
        auto segment = path_.link.input(std::move(received), now_);
        if (segment) path_.tcp.on_datagram(std::move(*segment), now_);
      }
      taken += count;
    }
  }
  void collect_events() {
    events_.clear();
    for (const auto& each : flows_) {
      std::uint32_t happened = (each->events & EPOLLIN) != 0 && each->is_readable() ? EPOLLIN : 0U;
      if ((each->events & EPOLLOUT) != 0 && each->becomes_writable()) happened |= EPOLLOUT;
      if (happened == 0) continue;
      epoll_event event{};
      event.events = happened;
      event.data.u64 = each->index;
      events_.push_back(event);
    }
  }

  // In the order in which they need each other.
  arena memory_{arena_bytes};
  std::unique_ptr<port::port> nic_;
  instant now_ = worker::read_clock();
  timer_wheel timers_{now_};
  random choices_;
  endpoint local_;
  std::vector<std::unique_ptr<flow>> flows_;
  std::vector<flow*> touched_;
  std::vector<epoll_event> events_;
  worker::port_path path_;
};

}  // namespace

std::unique_ptr<wire> open_port_wire(const std::string& nic, const std::string& address) {
  const interface_address ours = address_of(address);
  return std::make_unique<port_wire>(nic, ours);
}

}  // namespace wirebird::load
