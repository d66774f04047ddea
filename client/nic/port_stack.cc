#include "client/nic/port_stack.hh"

#include "client/failure.hh"
#include "client/nic/tcp_channel.hh"

#include <array>
#include <random>

namespace wirebird::client {

namespace {

constexpr std::size_t arena_bytes = std::size_t{2} << 30U;
constexpr std::size_t frames_max = 16'384;
constexpr std::size_t frames_per_turn = 512;
constexpr std::chrono::milliseconds linger_time{20};

instant instant_of(clock::time_point time) {
  return instant(time.time_since_epoch());
}

siphash_key new_secret() {
  std::random_device source;
  const auto word = [&source] { return std::uint64_t{source()} << 32U | source(); };
  return {word(), word()};
}

net::link_options addresses_of(const nic_settings& settings, const port::nic_spec& nic) {
  const auto address = parse_interface_address(settings.ip);
  if (!address) throw failure(cause::invalid, "--ip " + settings.ip + ": ADDRESS/LENGTH is wanted");
  net::link_options options{.address = *address, .gateway = parse_ip(settings.gateway)};
  options.routes = nic.routes;
  if (!settings.gateway.empty() && !options.gateway)
    throw failure(cause::invalid, "the gateway " + settings.gateway + " is not an IP address");
  if (const char* const fault = net::fault_of(options))
    throw failure(cause::invalid, "--ip " + settings.ip + ": " + fault);
  return options;
}

std::unique_ptr<port::port> open_port(const port::nic_spec& nic, const interface_address& ours,
                                      arena& memory) {
  port::port_options wanted;
  wanted.nic = nic;
  wanted.ours.address = ours;
  wanted.no_huge = !nic.is_hardware();
  wanted.memories = {&memory};
  wanted.frames_per_queue = frames_max;
  auto opened = port::port::open(wanted);
  if (!opened) throw failure(cause::unreachable, opened.error());
  return std::move(*opened);
}

}  // namespace

std::shared_ptr<own_stack> open_own_stack(const nic_settings& settings) {
  const auto nic = port::parse_nic_spec(settings.nic);
  if (!nic) throw failure(cause::invalid, nic.error());
  return std::make_shared<port_stack>(*nic, addresses_of(settings, *nic));
}

port_stack::port_stack(const port::nic_spec& nic, const net::link_options& addresses)
    : memory_(arena_bytes),
      nic_(open_port(nic, addresses.address, memory_)),
      queue_(nic_->queue(0)),
      timers_(instant_of(clock::now())),
      choices_(std::random_device()()),
      local_{addresses.address.address, 0},
      link_(addresses, queue_, timers_, choices_),
      tcp_({.ecn = nic.ecn}, queue_.frames(), memory_, link_, timers_, new_secret(), choices_,
           queue_.capabilities(), tasks_) {
  link_.report_path_errors_to(tcp_);
}

port_stack::~port_stack() {
  // The server hears of the end of all connections, as it does from a kernel.
  const clock::time_point end = clock::now() + linger_time;
  do port_stack::advance(clock::now());
  while (clock::now() < end);
}

std::unique_ptr<channel> port_stack::connect(const server_url& to) {
  const auto address = parse_ip(to.host);
  if (!address) throw failure(cause::invalid, to.host + ": an IP address is wanted with --nic");
  const auto number = static_cast<std::uint16_t>(std::stoi(to.port));
  return std::make_unique<tcp_channel>(shared_from_this(), endpoint{*address, number});
}

stream::connection* port_stack::dial(const endpoint& to, stream::handler& user) {
  return tcp_.connect(local_, to, user, instant_of(clock::now()));
}

void port_stack::abort(stream::connection& link) {
  const clock::time_point now = clock::now();
  forget(link);
  link.set_handler(aborted_);
  link.abort(instant_of(now));
  send(now);
}

void port_stack::advance(clock::time_point now) {
  for (tcp_channel* const each : holders_) each->release_frames();
  holders_.clear();
  receive_frames(instant_of(now));
  timers_.advance(instant_of(now));
  // The application may not call again soon, so nothing waits for another iteration.
  using stream::work_class;
  do {
    tasks_.begin(instant_of(now));
    tasks_.run([] {});
  } while (tasks_.has(work_class::interactive) || tasks_.has(work_class::input) ||
           tasks_.has(work_class::transition) || tasks_.has(work_class::send));
  send(now);
}

void port_stack::send(clock::time_point now) {
  for (stream::connection* const each : touched_) each->flush(instant_of(now));
  touched_.clear();
  tcp_.flush(instant_of(now));
  link_.flush();
}

void port_stack::receive_frames(instant now) {
  std::array<frame, burst_frames> burst;
  std::size_t taken = 0;
  for (std::size_t count = burst.size(); count == burst.size() && taken < frames_per_turn;) {
    count = queue_.receive(burst);
    if (count > 0) tcp_.on_burst(std::span(burst).first(count), link_, now);
    taken += count;
  }
}

}  // namespace wirebird::client
