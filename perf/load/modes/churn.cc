#include "perf/load/modes/churn.hh"

#include "perf/load/mixed/traffic.hh"
#include "perf/load/wire/wire.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace wirebird::load {

namespace {

// Gets no messages; a PING is answered behind what is being sent.
struct pings {
  std::string& output;
  void on_expected(const char*) {}
  void on_message(const message&) {}
  void on_ping() { output += "PONG\r\n"; }
};

}  // namespace

churn::churn(const options& settings)
    : link_(settings.server().host, settings.server().port),
      scratch_(131'072),
      subject_(settings.subject),
      is_among_ticks_(settings.mode == run_mode::ticks || settings.mode == run_mode::jobs),
      per_nanosecond_(settings.churn / static_cast<double>(nanoseconds_per_second)),
      start_(now_ns()) {
  link_.set_up("", settings.login);
}

bool churn::step(nanoseconds now) {
  const auto due = static_cast<std::uint64_t>(static_cast<double>(now - start_) * per_nanosecond_);
  const std::uint64_t end = std::min(due, next_ + pairs_per_step_max);
  if (output_.size() > scratch_.size()) return flush() && read();  // the server is behind
  for (; next_ < end; ++next_) {
    const std::string number = std::to_string(next_);
    const std::string subject = is_among_ticks_ ? mixed_traffic::churn_subject(subject_, next_)
                                                : subject_ + ".churn." + number;
    output_ += "SUB " + subject + " " + number + "\r\n";
    if (next_ >= alive) output_ += "UNSUB " + std::to_string(next_ - alive) + "\r\n";
  }
  return flush() && read();
}

void churn::add_to(tally& result) const {
  result.churned = next_;
  if (!fault_.empty()) result.broken.push_back("the churning client: " + fault_);
}

bool churn::flush() {
  if (output_.empty()) return true;
  const ssize_t sent = the_wire().send(link_.number(), output_);
  if (sent < 0 && errno != EAGAIN && errno != EINTR) {
    fault_ = std::string("sending: ") + std::strerror(errno);
    return false;
  }
  if (sent > 0) output_.erase(0, static_cast<std::size_t>(sent));
  return true;
}

bool churn::read() {
  pings sink{output_};
  const read_outcome outcome = reader_.read(link_.number(), scratch_, sink);
  if (outcome == read_outcome::drained || outcome == read_outcome::more) return true;
  fault_ = reader_.fault();
  return false;
}

}  // namespace wirebird::load
