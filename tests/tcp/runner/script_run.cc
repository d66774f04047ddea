#include "tests/tcp/runner/script_run.hh"

#include <algorithm>
#include <fstream>
#include <functional>
#include <stdexcept>

namespace wirebird::tcp {

namespace {

/// How much earlier or later than a script says a timer may fire: the wheel has ticks.
constexpr duration timer_slack = 4ms;

std::string name_of(const std::optional<stream::end_reason>& reason) {
  if (!reason) return "no";
  std::string name(to_string(*reason));
  std::replace(name.begin(), name.end(), ' ', '_');
  return name;
}

}  // namespace

void script_run::TestBody() {
  std::ifstream in(script_);
  ASSERT_TRUE(in) << script_;
  std::string text;
  for (int number = 1; std::getline(in, text) && !HasFailure(); ++number) {
    SCOPED_TRACE(script_.filename().string() + ":" + std::to_string(number) + ": " + text);
    try {
      const script_line line(text);
      if (!line.empty()) play(line);
    } catch (const std::invalid_argument& wrong) {
      FAIL() << wrong.what();
    }
  }
  if (!HasFailure()) expect_silence();
}

void script_run::play(const script_line& line) {
  const std::string& event = line.event();
  at_ += line.pause();
  if (event == ">") return hear(line);
  if (line.pause() > duration::zero() && event != "skip") wait_until(at_);
  if (HasFailure()) return;
  const std::map<std::string, std::function<void()>> events{
      {"options", [&] { set_options(line); }},
      {"open", [&] { open(line); }},
      {"<", [&] { say(line, false); }},
      {"<<", [&] { say(line, true); }},
      {"icmp", [&] { report_error(line); }},
      {"expect", [&] { judge(line); }},
      {"skip", [&] { skip_for(sim::clock::start + at_ - clock_.now()); }},
  };
  const auto found = events.find(event);
  found != events.end() ? found->second() : act(line);
}

void script_run::wait_until(duration at) {
  silence_until(std::max(at, clock_.since_start()));
}

void script_run::set_options(const script_line& line) {
  options chosen;
  bool quick_acks = false;
  for (const auto& [name, value] : line.words()) {
    if (name == "quick_acks")
      quick_acks = true;
    else if (name == "ecn")
      chosen.ecn = true;
    else if (name == "tso")
      device.sends_attached_text = true;
    else if (name == "receive_buffer")
      chosen.receive_buffer_bytes = number_in(value);
    else if (name == "half_open_max")
      chosen.half_open_max = number_in(value);
    else if (name == "connections_max")
      chosen.connections_max = number_in(value);
    else if (name == "time_wait_max")
      chosen.time_wait_max = number_in(value);
    else if (name == "send_cost")
      chosen.send_cost = duration_in(value);
    else if (name == "steady_timeouts")
      chosen.steady_timeouts = number_in(value);
    else if (name == "user_timeout")
      chosen.user_timeout = duration_in(value);
    else
      throw std::invalid_argument("no option is called '" + name + "'");
  }
  start(chosen, pool_frames, quick_acks);
}

// The words are those of the peer's SYN, and the window of its ACK.
void script_run::open(const script_line& line) {
  spoken syn{.flags = "S"};
  const std::string mss = line.value_of("mss", "1000");
  if (mss != "none") syn.mss = static_cast<std::uint16_t>(number_in(mss));
  for (const auto& [name, value] : line.words()) {
    if (name == "sackOK")
      syn.sack_ok = true;
    else if (name == "ecn")
      syn.flags = "SEW";
    else if (name == "ws")
      syn.ws = static_cast<std::uint8_t>(number_in(value));
    else if (name == "ts")
      syn.ts = number_in(value);
    else if (name != "mss" && name != "win" && name != "rtt")
      throw std::invalid_argument("open has no '" + name + "'");
  }
  send(syn);
  ASSERT_EQ(said.size(), 1U) << story();
  our_clock_ = said.front().ts.value_or(0);
  said.clear();
  const duration round_trip = duration_in(line.value_of("rtt", "0ms"));
  clock_.advance(round_trip);
  at_ += round_trip;
  spoken ack{.seq = 1, .ack = 1, .win = number_in(line.value_of("win", "65535"))};
  if (syn.ts) {
    ack.ts = *syn.ts;
    ack.echo = our_clock_;
  }
  send(ack);
  expect_silence();
}

void script_run::say(const script_line& line, bool in_a_burst) {
  script_line::spoken_segment said_by_peer = line.segment();
  if (said_by_peer.has_push) said_by_peer.what.flags += 'P';
  if (said_by_peer.what.echo) *said_by_peer.what.echo += our_clock_;
  if (in_a_burst) return input(to_datagram(said_by_peer.what, said_by_peer.port));
  send_from(said_by_peer.port, said_by_peer.what);
}

std::string script_run::difference(const script_line::spoken_segment& wanted,
                                   const spoken& heard) const {
  const spoken& what = wanted.what;
  std::string flags = heard.flags;
  std::erase(flags, 'P');
  std::sort(flags.begin(), flags.end());
  const auto size = static_cast<std::uint32_t>(heard.text.size());
  if (flags != what.flags) return "flags";
  if (wanted.has_push && heard.flags.find('P') == std::string::npos) return "PSH";
  if (heard.seq != what.seq) return "number";
  if (heard.ack != what.ack) return "ack";
  if (wanted.length && size != *wanted.length) return "length";
  if (heard.text != script_text(heard.seq, heard.seq + size)) return "text";
  if (what.win && heard.win != what.win) return "window";
  if (what.mss && heard.mss != what.mss) return "mss";
  if (what.ws && heard.ws != what.ws) return "window scale";
  if (what.sack_ok && !heard.sack_ok) return "sackOK";
  if (what.echo && heard.echo != what.echo) return "echo of the timestamp";
  if (what.ecn != heard.ecn) return "ECN field";
  if (what.sack != heard.sack) return "SACK blocks";
  return "";
}

void script_run::hear(const script_line& line) {
  const script_line::spoken_segment wanted = line.segment();
  if (line.pause() > duration::zero()) wait_until(at_ - timer_slack);
  if (HasFailure()) return;
  for (iterate(); said.empty() && clock_.since_start() < at_ + timer_slack; iterate())
    clock_.advance(1ms);
  ASSERT_FALSE(said.empty()) << "heard nothing" << story();
  const spoken heard = said.front();
  said.pop_front();
  raw_said.pop_front();
  if (heard.flags.find('S') != std::string::npos) our_clock_ = heard.ts.value_or(0);
  const std::string differs = difference(wanted, heard);
  ASSERT_EQ(differs, "") << "heard " << describe(heard) << story();
}

void script_run::act(const script_line& line) {
  const std::string& event = line.event();
  const std::string number = line.words().empty() ? "" : line.words().front().first;
  if (event == "connect") {
    open_connection = stack_->connect(here_, peer_, user, clock_.now());
    ASSERT_NE(open_connection, nullptr);
    user.below = open_connection;
    return;
  }
  if (event == "room") {
    room_left = number_in(number);
    return iterate();
  }
  if (event == "close_at_end") return static_cast<void>(user.closes_at_end = true);
  ASSERT_NE(user.below, nullptr) << "no connection" << story();
  if (event == "write") {
    const std::uint32_t end = written_ + number_in(number);
    write(script_text(written_, end));
    written_ = end;
  } else if (event == "keepalive") {
    user.below->enable_keepalive(clock_.now());
  } else if (event == "pause") {
    user.below->pause_reading();
  } else if (event == "resume") {
    user.below->resume_reading();
    iterate();
  } else if (event == "close") {
    user.below->close(clock_.now());
    iterate();
  } else if (event == "abort") {
    user.below->abort(clock_.now());
    iterate();
  } else {
    throw std::invalid_argument("no event is called '" + event + "'");
  }
}

void script_run::report_error(const script_line& line) {
  const std::map<std::string, path_error::kind> kinds{
      {"too_big", path_error::kind::too_big},
      {"refused", path_error::kind::refused},
      {"unreachable", path_error::kind::unreachable}};
  const auto found = line.words().empty() ? kinds.end() : kinds.find(line.words()[0].first);
  if (found == kinds.end()) throw std::invalid_argument("no such ICMP error");
  report(found->second, number_in(line.value_of("seq", "1")), number_in(line.value_of("mtu", "0")));
}

std::map<std::string, std::string> script_run::state() {
  std::map<std::string, std::string> all{
      {"received", std::to_string(user.received.size())},
      {"end_of_stream", std::to_string(user.ends_of_stream)},
      {"state", std::string(to_string(stack_->status_of({here_, peer_}).is))},
      {"ended", name_of(user.ended)},
      {"opened", std::to_string(accepts)},
      {"connections", std::to_string(stack_->connections())},
      {"half_open", std::to_string(stack_->half_open_connections())},
      {"time_waits", std::to_string(stack_->time_waits())}};
  stack_->counts().for_each(
      [&](const char* name, std::uint64_t value) { all.emplace(name, std::to_string(value)); });
  if (user.below == nullptr) return all;
  const stream::path_facts path = user.below->facts();
  all["cwnd"] = std::to_string(path.congestion_window);
  all["ssthresh"] = std::to_string(path.threshold);
  all["in_flight"] = std::to_string(path.in_flight);
  all["unacknowledged"] = std::to_string(user.below->output().size());
  all["rto"] = std::to_string(path.timeout / 1ms) + "ms";
  all["rtt"] = std::to_string(path.round_trip / 1ms) + "ms";
  all["rttvar"] = std::to_string(path.variation / 1ms) + "ms";
  all["window_closed"] = std::to_string(path.window_closed / 1ms) + "ms";
  all["reordered"] = std::to_string(path.reordered);
  all["false_alarms"] = std::to_string(path.false_alarms);
  return all;
}

void script_run::judge(const script_line& line) {
  iterate();
  const auto all = state();
  for (const auto& [name, value] : line.words()) {
    const auto found = all.find(name);
    if (found == all.end()) throw std::invalid_argument("nothing is called '" + name + "'");
    EXPECT_EQ(found->second, value) << name << story();
  }
  EXPECT_EQ(user.received, script_text(1, 1 + static_cast<std::uint32_t>(user.received.size())));
}

}  // namespace wirebird::tcp
