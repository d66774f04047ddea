#include "perf/nic/workload.hh"

#include <algorithm>
#include <cstring>
#include <limits>
#include <vector>

namespace wirebird::bench {

namespace {

constexpr std::size_t responders = 4;
/// Messages with different payloads that a publisher sends in turn.
constexpr std::size_t variants = 7;
/// Turns without progress after which a run has failed: 20 simulated seconds.
constexpr std::uint64_t stalled_turns_max = 1'000'000;

std::string inbox_of(std::size_t requester) {
  return "_INBOX.0123456789abcdef." + std::to_string(100'000 + requester);
}

}  // namespace

workload::workload(const settings& chosen)
    : settings_(chosen),
      senders_(chosen.requests > 0 ? chosen.requests : chosen.pubs),
      server_(chosen, now_) {
  add_clients();
  subscribe();
}

/// The size and the payload, as they end a PUB and a MSG.
std::string workload::body(std::size_t variant) const {
  std::string text = std::to_string(settings_.size) + "\r\n";
  random dice(variant + 1);
  for (std::size_t i = 0; i < settings_.size; ++i) text += static_cast<char>(dice.next());
  return text + "\r\n";
}

/// The first clients go to the workers in turn, the others where their ports take them.
void workload::add_clients() {
  constexpr std::size_t dealt_max = 256;
  constexpr std::size_t handshakes_max = 64;
  const std::size_t wanted = senders_ + (settings_.requests > 0 ? responders : settings_.subs);
  for (std::uint16_t port = 1024; clients_.size() < wanted; ++port) {
    require(port != 0, "too few ports");
    const std::size_t index = clients_.size();
    const unsigned worker = server_.worker_of(port);
    if (worker != index % settings_.workers && index < dealt_max) continue;
    client& added = clients_.emplace_back(settings_, *server_.cores()[worker].nic, port, now_);
    by_port_[port] = &added;
    added.connect();
    const bool waits = index < settings_.workers || index % handshakes_max == 0;
    while (waits && !added.is_connected()) turn(false);
  }
}

void workload::subscribe() {
  const auto subject_of = [&](std::size_t i) {
    return "bench." + std::to_string(10 + i % senders_);
  };
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    std::string& output = clients_[i].output;
    output = "CONNECT {\"verbose\":false,\"pedantic\":false}\r\n";
    if (settings_.requests > 0)
      output += i < senders_ ? "SUB " + inbox_of(i) + " 1\r\n" : "SUB work q 1\r\n";
    else if (settings_.ticks != 0)
      output = "CONNECT {\"verbose\":false,\"pedantic\":false,\"headers\":true}\r\n" +
               (i < senders_ ? "" : ticks_.subscriptions(i - senders_));
    else if (i >= senders_)
      output += "SUB " + subject_of(i) + " 1\r\n";
  }
  while (!std::ranges::all_of(clients_, &client::is_drained)) turn(false);
  for (int i = 0; i < 10; ++i) turn(false);  // the subscriptions reach all workers
  if (settings_.ticks != 0) return repeat_ticks();

  std::vector<std::string> bodies;
  bodies.reserve(variants);
  for (std::size_t variant = 0; variant < variants; ++variant) bodies.push_back(body(variant));
  published_bytes_ = ("PUB " + subject_of(0) + " ").size() + bodies[0].size();
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    client& one = clients_[i];
    one.input.clear();
    if (settings_.requests > 0) {
      if (i < senders_) one.output = "PUB work " + inbox_of(i) + " " + bodies[0];
      continue;
    }
    std::string cycle;
    for (const std::string& each : bodies)
      cycle +=
          (i < senders_ ? "PUB " + subject_of(i) + " " : "MSG " + subject_of(i) + " 1 ") + each;
    if (i < senders_)
      one.repeat(cycle);
    else
      one.expect(cycle);
  }
}

void workload::drain(memory_nic& nic) {
  constexpr std::uint16_t ethertype_arp = 0x0806;
  constexpr std::size_t destination_port_at = 36;
  for (; nic.pending() > 0; nic.complete()) {
    nic.read(0, packet_);
    const byte_view front = packet_.buffers.front();
    if (load_be16(&front[12]) == ethertype_arp)
      answer_arp(nic, front);
    else
      by_port_.at(load_be16(&front[destination_port_at]))->on_packet(packet_);
  }
}

void workload::turn(bool is_measured) {
  now_ += std::chrono::microseconds(20);
  // Subscribers come first, so that their ACKs find room in the ring.
  for (bool has_sent = true; std::exchange(has_sent, false);)
    for (std::size_t i = clients_.size(); i-- > 0;) has_sent = clients_[i].transmit() || has_sent;
  for (server::core& one : server_.cores()) {
    server::iterate(one, now_, is_measured);
    drain(*one.nic);
  }
}

/// As in wirebird-bench, a publisher is only so far ahead of its slowest subscriber.
void workload::feed_publishers() {
  const std::size_t many = (settings_.subs > 100 ? 256 << 10 : 4 << 20) / published_bytes_ + 1;
  const std::size_t ahead = settings_.window != 0 ? settings_.window : many;
  const std::size_t delivered_bytes = published_bytes_ + 2;  // with the sid
  std::vector<std::uint64_t> slowest(senders_, std::numeric_limits<std::uint64_t>::max());
  done_ = 0;
  for (std::size_t i = senders_; i < clients_.size(); ++i) {
    const std::uint64_t messages = clients_[i].matched_bytes() / delivered_bytes;
    done_ += messages;
    slowest[i % senders_] = std::min(slowest[i % senders_], messages);
  }
  for (std::size_t i = 0; i < senders_; ++i)
    clients_[i].allow((slowest[i] + ahead) * published_bytes_);
}

void workload::repeat_ticks() {
  constexpr std::size_t cycle_ticks = 8192;
  for (client& each : clients_) each.input.clear();
  for (std::size_t i = 0; i < senders_; ++i) {
    std::string cycle;
    std::array<char, load::mixed_traffic::frame_bytes_max> bytes;
    for (std::size_t tick = i * cycle_ticks; tick < (i + 1) * cycle_ticks; ++tick)
      cycle.append(bytes.data(), ticks_.write_publish(bytes.data(), ticks_.describe(tick)));
    clients_[i].repeat(cycle);
    clients_[i].allow(std::numeric_limits<std::uint64_t>::max());
  }
}

void workload::feed_ticks() {
  using load::mixed_traffic;
  for (std::size_t i = 0; i < mixed_traffic::subscribers; ++i) {
    std::string& input = clients_[senders_ + i].input;
    std::string_view rest = input;
    while (rest.size() >= mixed_traffic::frame_bytes_max) {
      const std::size_t payload_at =
          rest.find('\n') + 1 + (rest[0] == 'H' ? mixed_traffic::headers.size() : 0);
      std::uint64_t stamp = 0;
      std::memcpy(&stamp, &rest[payload_at], sizeof stamp);
      const mixed_traffic::description tick = ticks_.describe(stamp);
      require(ticks_.is_delivery_line(rest.data(), tick, i) &&
                  rest.substr(payload_at + sizeof stamp)
                      .starts_with({tick.body, tick.payload_bytes - sizeof stamp}),
              "a wrong tick");
      rest.remove_prefix(payload_at + tick.payload_bytes + 2);
      if (ticks_.delivery_to(i) == 1) ++done_;  // every tick has exactly one first delivery
    }
    input.erase(0, input.size() - rest.size());
  }
}

/// Each requester has one request outstanding; responders echo the payload.
void workload::feed_requests() {
  const std::string rest = " " + body(0);
  const std::string request_front = "MSG work 1 ";
  const std::size_t inbox_bytes = inbox_of(0).size();
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    client& one = clients_[i];
    std::string_view input = one.input;
    if (i >= senders_) {
      const std::size_t size = request_front.size() + inbox_bytes + rest.size();
      for (; input.size() >= size; input.remove_prefix(size)) {
        require(input.starts_with(request_front) && input.substr(0, size).ends_with(rest),
                "a wrong request");
        one.output.append("PUB ").append(input.substr(request_front.size(), inbox_bytes)) += rest;
      }
    } else if (!input.empty()) {
      const std::string reply = "MSG " + inbox_of(i) + " 1" + rest;
      require(reply.starts_with(input), "a wrong reply");
      if (input.size() < reply.size()) continue;
      one.output = "PUB work " + inbox_of(i) + rest;
      input = {};
      ++done_;
    }
    one.input.erase(0, one.input.size() - input.size());
  }
}

std::uint64_t workload::run(std::uint64_t count, bool is_measured) {
  const std::uint64_t first = done_;
  for (std::uint64_t stalled = 0; done_ - first < count;) {
    const std::uint64_t before = done_;
    turn(is_measured);
    if (settings_.idle != 0)
      done_ += settings_.workers;
    else if (settings_.requests > 0)
      feed_requests();
    else if (settings_.ticks != 0)
      feed_ticks();
    else
      feed_publishers();
    stalled = done_ == before ? stalled + 1 : 0;
    require(stalled < stalled_turns_max, "no message arrives any more");
  }
  return done_ - first;
}

}  // namespace wirebird::bench
