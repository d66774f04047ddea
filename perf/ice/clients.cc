#include "perf/ice/clients.hh"

#include <cmath>
#include <utility>

namespace wirebird::ice {

namespace {

using std::chrono::milliseconds;

constexpr std::uint32_t logins_at_once = 64;
/// A server sends one PING soon after the login. The clients leave it unanswered.
constexpr std::size_t ping_bytes = 6;
/// The run ends after this much silence, in which a surplus message would arrive.
constexpr milliseconds final_silence{2};
/// Before a lone message, the ACKs of its predecessor cross the wire and the server handles them.
constexpr std::chrono::microseconds lone_pause{30};
constexpr std::time_t stall_seconds = 30;
/// The quiet client pauses for one to two times this long.
constexpr std::uint64_t probe_pause_ns = 300'000;

std::string json_list_of(const std::vector<nanoseconds>& times) {
  std::string list;
  for (const nanoseconds each : times)
    list.append(list.empty() ? "" : ",").append(std::to_string(each.count()));
  return "[" + list + "]";
}

}  // namespace

clients::clients(const settings& chosen)
    : settings_(chosen), plan_(chosen), streams_(plan_.scripts.size()), sessions_(size()) {
  for (const script& each : plan_.scripts) cycle_bytes_ += each.incoming_bytes;
  if (chosen.bare != 0) connected_ = logged_in_ = static_cast<std::uint32_t>(size());
}

std::optional<std::uint32_t> clients::next_to_connect() noexcept {
  if (connected_ == size() || connected_ - logged_in_ == logins_at_once) return std::nullopt;
  return connected_++;
}

void clients::log_in(std::uint32_t client, std::string_view bytes) {
  session& own = sessions_[client];
  own.input += own.tls ? own.tls->decrypt(bytes) : std::string(bytes);
  if (own.input.find("-ERR") != std::string::npos) fail("the server says " + own.input);
  if (own.awaits == session::step::info && own.input.ends_with('\n')) {
    own.input = settings_.tls != 0 ? own.tls.emplace().decrypt({}) : "";
    own.awaits = session::step::handshake;
  }
  std::string output;
  if (own.awaits == session::step::handshake && (!own.tls || own.tls->is_established())) {
    output = "CONNECT {\"verbose\":false,\"pedantic\":false,\"headers\":true}\r\n" +
             plan_.scripts[client].subscriptions + "PING\r\n";
    if (own.tls) own.tls->encrypt(output);
    own.awaits = session::step::pong;
  }
  if (own.awaits == session::step::pong && own.input.find("PONG\r\n") != std::string::npos) {
    own.awaits = session::step::done;
    ++logged_in_;
  }
  if (own.tls) output = own.tls->take_output();
  streams_[client].text = own.output += output;
  streams_[client].unsent += output.size();
  if (!output.empty()) ready_.push_back(client);
}

void clients::begin_load(nanoseconds now) {
  for (std::uint32_t client = 0; client < size(); ++client) {
    const script& its = plan_.scripts[client];
    stream& own = streams_[client];
    own.text = its.text;
    own.position = 0;
    own.write_bytes = static_cast<std::uint32_t>(its.write_bytes);
    own.message_bytes = static_cast<std::uint32_t>(its.message_bytes);
    own.responds = its.responds;
    if (settings_.tls != 0 && !its.text.empty()) encrypt_ahead(client);
  }
  if (plan_.quiet_client) probe_due_ = now;
}

/// Many writes at a time, so that OpenSSL's state seldom enters the cache.
void clients::encrypt_ahead(std::uint32_t client) {
  constexpr std::size_t writes = 64;
  const script& its = plan_.scripts[client];
  session& own = sessions_[client];
  for (std::size_t i = 0; i < writes; ++i, own.encrypted_bytes += its.write_bytes)
    own.tls->encrypt({&its.text[own.encrypted_bytes % its.text.size()], its.write_bytes});
  streams_[client].text = own.output = own.tls->take_output();
  streams_[client].write_bytes = static_cast<std::uint32_t>(own.output.size() / writes);
}

std::optional<std::uint32_t> clients::next_to_send() {
  if (!ready_.empty()) {
    const std::uint32_t client = ready_.front();
    ready_.pop_front();
    return client;
  }
  const std::size_t turn = turns_ % plan_.turns.size();
  if (phase_ == phase::login || (phase_ >= phase::drain && turn == 0) ||
      turns_ >= delivered_bytes_ * plan_.turns.size() / cycle_bytes_ + plan_.turns_ahead)
    return std::nullopt;
  if (plan_.is_lone && now_ < last_delivery_ + lone_pause) return std::nullopt;
  ++turns_;
  published_at_ = now_;
  spread_deliveries_ = 0;
  stream& own = streams_[plan_.turns[turn]];
  own.unsent += own.write_bytes;
  return plan_.turns[turn];
}

std::uint32_t clients::send_probe() {
  probe_start_ = std::exchange(probe_due_, nanoseconds::max());
  ++probes_;
  stream& own = streams_[*plan_.quiet_client];
  own.unsent += own.write_bytes;
  return *plan_.quiet_client;
}

void clients::on_sent(std::uint32_t client, std::size_t bytes) {
  stream& own = streams_[client];
  own.unsent -= bytes;
  own.position += bytes;
  if (own.position < own.text.size() || phase_ == phase::login) return;
  own.position = 0;
  if (settings_.tls != 0) encrypt_ahead(client);
}

std::size_t clients::inspect(std::uint32_t client, std::string_view bytes) {
  if (phase_ != phase::login)
    return settings_.tls != 0 ? streams_[client].records.count(bytes) : bytes.size();
  log_in(client, bytes);
  return 0;
}

void clients::on_delivered(std::uint32_t client, std::size_t bytes, nanoseconds now) {
  stream& own = streams_[client];
  const std::uint64_t messages = (own.received % own.message_bytes + bytes) / own.message_bytes;
  own.received += bytes;
  if (messages == 0) return;
  last_delivery_ = now;
  if (client == plan_.quiet_client) {
    const std::optional<nanoseconds> start = std::exchange(probe_start_, std::nullopt);
    if (phase_ == phase::measurement && start >= phase_start_) round_trips_.push_back(now - *start);
    if (phase_ < phase::drain)
      probe_due_ = now + nanoseconds(probe_pause_ns + dice_.below(probe_pause_ns));
    return;
  }
  delivered_bytes_ += messages * own.message_bytes;
  if (plan_.is_spread_timed) time_spread(now);
  if (!own.responds) return;
  own.unsent += messages * own.write_bytes;
  ready_.push_back(client);
}

void clients::time_spread(nanoseconds now) {
  ++spread_deliveries_;
  if (phase_ != phase::measurement) return;
  if (spread_deliveries_ == 1) first_deliveries_.push_back(now - published_at_);
  if (spread_deliveries_ == settings_.readers) last_deliveries_.push_back(now - published_at_);
}

double clients::delivered_cycles() const noexcept {
  return static_cast<double>(delivered_bytes_) / static_cast<double>(cycle_bytes_);
}

bool clients::is_phase_over(nanoseconds now) const noexcept {
  const nanoseconds age = now - phase_start_;
  switch (phase_) {
    case phase::login: return logged_in_ == size();
    case phase::warm_up:
      return age >= milliseconds(settings_.warm_ms) && delivered_cycles() >= settings_.warm_cycles;
    case phase::measurement:
      return age >= milliseconds(settings_.ms) && delivered_cycles() >= warm_cycles_ + 1;
    case phase::drain:
      return now >= last_delivery_ + final_silence && !probe_start_ &&
             turns_ % plan_.turns.size() == 0 && !has_missing_bytes();
    case phase::done: break;
  }
  return false;
}

bool clients::advance(nanoseconds now) {
  constexpr std::uint64_t calls_per_check = 1024;
  now_ = now;
  if (++calls_ % calls_per_check == 0) check_progress();
  if (!is_phase_over(now)) return false;
  phase_ = static_cast<phase>(static_cast<int>(phase_) + 1);
  if (phase_ == phase::warm_up) begin_load(now);
  if (phase_ == phase::measurement) warm_cycles_ = delivered_cycles();
  if (phase_ == phase::drain) {
    measured_cycles_ = delivered_cycles() - warm_cycles_;
    measured_time_ = now - phase_start_;
  }
  if (phase_ == phase::done) check_counts();
  phase_start_ = now;
  return true;
}

/// This uses the calendar, because a worker's clock may run much more slowly.
void clients::check_progress() {
  const std::uint64_t progress = logged_in_ + delivered_bytes_;
  if (std::exchange(progress_, progress) != progress) progress_time_ = std::time(nullptr);
  if (std::time(nullptr) - progress_time_ > stall_seconds)
    fail("nothing arrives any more, after " + std::to_string(logged_in_) + " logins and " +
         std::to_string(turns_) + " writes");
}

/// requires: the last cycle has been sent completely.
std::uint64_t clients::expected_bytes(std::uint32_t client) const noexcept {
  const script& its = plan_.scripts[client];
  return client == plan_.quiet_client ? probes_ * its.message_bytes
                                      : turns_ / plan_.turns.size() * its.incoming_bytes;
}

bool clients::has_missing_bytes() const noexcept {
  for (std::uint32_t client = 0; client < size(); ++client)
    if (streams_[client].received < expected_bytes(client)) return true;
  return false;
}

void clients::check_counts() const {
  for (std::uint32_t client = 0; client < size(); ++client) {
    const std::uint64_t surplus = streams_[client].received - expected_bytes(client);
    if (surplus != 0 && surplus != ping_bytes)
      fail("client " + std::to_string(client) + " has received " + std::to_string(surplus) +
           " bytes too many");
  }
}

std::string clients::report() const {
  return R"("deliveries": )" +
         std::to_string(std::llround(measured_cycles_ * static_cast<double>(plan_.deliveries))) +
         R"(, "ns": )" + std::to_string(measured_time_.count()) + R"(, "round_trips_ns": )" +
         json_list_of(round_trips_) + R"(, "first_deliveries_ns": )" +
         json_list_of(first_deliveries_) + R"(, "last_deliveries_ns": )" +
         json_list_of(last_deliveries_);
}

}  // namespace wirebird::ice
