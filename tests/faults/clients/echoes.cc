#include "tests/faults/clients/echoes.hh"

#include <stdexcept>

#include <sys/socket.h>

namespace wirebird::faults {

echoes::echoes(const std::string& host, std::uint16_t port, std::size_t count)
    : clients_(host, port), missing_(count) {
  clients_.join(count);
  for (std::size_t i = 0; i < count; ++i)
    clients_.say(i, "CONNECT {\"verbose\":false}\r\nSUB echo." + std::to_string(i) + " 1\r\n");
  complete();
}

void echoes::publish() {
  constexpr std::size_t missing_max = 32 * 1024;
  for (std::size_t i = 0; i < missing_.size(); ++i) {
    if (missing_[i].size() > missing_max) continue;
    std::string payload = std::to_string(++published_);
    payload.append(published_ * 997 % 4000, static_cast<char>('a' + published_ % 26));
    const std::string rest = std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
    clients_.say(i, "PUB echo." + std::to_string(i) + " " + rest);
    missing_[i] += "MSG echo." + std::to_string(i) + " 1 " + rest;
  }
}

// Whole lines only: the rest may be the beginning of a PING, which the crowd takes out.
bool echoes::compare() {
  bool is_complete = true;
  for (std::size_t i = 0; i < missing_.size(); ++i) {
    crowd::member& one = clients_.members()[i];
    const std::size_t whole = one.received.rfind('\n') + 1;
    if (missing_[i].compare(0, whole, one.received, 0, whole) != 0)
      throw std::runtime_error("a client got wrong bytes: " + one.received.substr(0, 80));
    missing_[i].erase(0, whole);
    one.received.erase(0, whole);
    is_complete = is_complete && (missing_[i].empty() || one.ended_at != 0);
  }
  return is_complete;
}

void echoes::talk(support::milliseconds span) {
  for (const support::deadline end(span); !end.passed(); compare()) {
    publish();
    clients_.drive_for(support::milliseconds(100));
  }
}

double echoes::complete() {
  const load::nanoseconds begin = load::now_ns();
  publish();
  if (!clients_.drive([this] { return compare(); }, support::seconds(120)))
    throw std::runtime_error("messages do not come back");
  return load::seconds_of(load::now_ns() - begin);
}

void echoes::leave() {
  for (const crowd::member& one : clients_.members()) ::shutdown(one.socket.number(), SHUT_WR);
  if (!clients_.drive([this] { return cut() == missing_.size(); }, support::patience))
    throw std::runtime_error("the broker does not close");
  clients_.leave();
}

}  // namespace wirebird::faults
