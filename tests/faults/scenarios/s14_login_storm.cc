#include "tests/faults/clients/crowd.hh"
#include "tests/faults/clients/load_pump.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/health.hh"
#include "tests/faults/residence.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"

#include <algorithm>
#include <string>
#include <string_view>

namespace wirebird::faults {

namespace {

// Of "word", cost 11: some 0.1 s of a processor for each login.
constexpr std::string_view hash = "$2a$11$CCCCCCCCCCCCCCCCCCCCC.2nOz1Lnrigxvwnv6Dy4fM2KYRgIZR7W";
constexpr int timeout_s = 4;
constexpr int delay_max_s = 10;  // of a refusal, for an address that keeps failing
constexpr std::string_view violation = "-ERR 'Authorization Violation'\r\n";
constexpr std::string_view timed_out = "-ERR 'Authentication Timeout'\r\n";

// The probe is there by `no_auth_user`, which costs no bcrypt.
std::string with_logins(run_size size) {
  return with_monitoring(size) + "authorization { timeout: " + std::to_string(timeout_s) +
         ", users: [\n  {user: probe, password: \"" + std::string(hash) +
         "\"}\n  {user: known, password: \"" + std::string(hash) +
         "\"}\n] }\nno_auth_user: probe\n";
}

enum class kind : std::uint8_t { right, wrong_password, unknown_user };

std::string login_of(kind which) {
  const std::string user = which == kind::unknown_user ? "nobody" : "known";
  const std::string word = which == kind::right ? "word" : "guess";
  return R"(CONNECT {"verbose":false,"user":")" + user + R"(","pass":")" + word + "\"}\r\nPING\r\n";
}

/// Of five one is wrong, half of those by name.
kind kind_of(std::size_t number) {
  if (number % 5 != 0) return kind::right;
  return number % 2 == 0 ? kind::wrong_password : kind::unknown_user;
}

struct tally {
  std::size_t in = 0;
  std::size_t refused = 0;
  std::size_t late = 0;
  std::size_t open = 0;   ///< without an answer
  std::size_t wrong = 0;  ///< with an answer that is not theirs
};

tally count(crowd& clients) {
  tally seen;
  for (std::size_t i = 0; i < clients.members().size(); ++i) {
    const crowd::member& one = clients.members()[i];
    const bool is_right = kind_of(i) == kind::right;
    if (one.received == "PONG\r\n") {
      ++seen.in;
      if (!is_right) ++seen.wrong;
    } else if (one.ended_at == 0) {
      ++seen.open;
    } else if (one.received == violation) {
      ++seen.refused;
      if (is_right) ++seen.wrong;
    } else if (one.received == timed_out) {
      ++seen.late;
    } else {
      ++seen.wrong;
    }
  }
  return seen;
}

void storm(stage& on) {
  const std::size_t batch = on.is_full() ? 50 : 10;
  constexpr std::size_t batches = 100;  // ten a second
  const std::size_t most = on.is_full() ? batches : 12;
  const std::size_t before = on.broker().child().resident_bytes();
  crowd clients(on.broker().host(), on.broker().port());
  health well;
  const load::nanoseconds began = load::now_ns();
  for (std::size_t i = 0; i < most; ++i) {
    const std::size_t first = clients.members().size();
    clients.join(batch);
    for (std::size_t at = first; at < first + batch; ++at) clients.say(at, login_of(kind_of(at)));
    well.look(on);
    const auto due =
        began + static_cast<load::nanoseconds>(i + 1) * load::nanoseconds_per_second / 10;
    clients.drive([&] { return load::now_ns() >= due; }, seconds(1));
  }
  const std::size_t after = on.broker().child().resident_bytes();
  const bool all =
      clients.drive([&] { return count(clients).open == 0; }, seconds(3 * timeout_s + delay_max_s));
  const double took = load::seconds_of(load::now_ns() - began);
  const tally seen = count(clients);
  on.judge().figure(std::to_string(batch * most) + " logins in " + std::to_string(took) +
                    " s: " + std::to_string(seen.in) + " in, " + std::to_string(seen.refused) +
                    " refused, " + std::to_string(seen.late) + " timed out");
  on.judge().expect(all, "each is answered or timed out; not: " + std::to_string(seen.open));
  on.judge().expect(seen.wrong == 0,
                    "each client gets its own answer; wrong: " + std::to_string(seen.wrong));
  on.judge().expect(seen.in > 0 && seen.refused > 0, "the right ones get in, and the wrong do not");
  const double rate = static_cast<double>(seen.in + seen.refused) / took;
  on.judge().figure(std::to_string(rate) + " logins a second judged in time");
  well.judge(on, "storm");
  const std::size_t each = (after - std::min(after, before)) / (batch * most);
  on.judge().figure(std::to_string(each) + " bytes of memory each");
  constexpr std::size_t bytes_each_max = 16 * 1024;
  if (on.is_full()) on.judge().expect(each <= bytes_each_max, "at most 16 KiB for each that waits");
  on.expect_counters({"login_timeouts"}, seen.late, seen.late);
}

/// Pays for the failures of this address, or refusals would come late.
void log_in_rightly(stage& on) {
  crowd one(on.broker().host(), on.broker().port());
  one.join(1);
  one.say(0, login_of(kind::right));
  const std::string& heard = one.members()[0].received;
  on.judge().expect(one.drive([&] { return heard == "PONG\r\n"; }, seconds(10)), "let in alone");
}

double login_ms(stage& on, kind which) {
  log_in_rightly(on);
  crowd one(on.broker().host(), on.broker().port());
  one.join(1);
  const load::nanoseconds began = load::now_ns();
  one.say(0, login_of(which));
  static_cast<void>(one.drive([&] { return one.ended() == 1; }, seconds(10)));
  const std::string& heard = one.members()[0].received;
  on.judge().expect(heard == violation || (!on.is_full() && heard == timed_out), "refused alone");
  return static_cast<double>(load::now_ns() - began) / 1e6;
}

/// The time of an answer does not tell whether a user exists.
void compare_times(stage& on) {
  // The shortest time is the one that a busy machine distorts least, and more samples improve it.
  double one = login_ms(on, kind::unknown_user);
  double other = login_ms(on, kind::wrong_password);
  const auto are_alike = [&] { return std::max(one, other) <= 1.1 * std::min(one, other); };
  for (int i = 1; on.is_full() ? i < 10 || (i < 200 && !are_alike()) : i < 5; ++i) {
    one = std::min(one, login_ms(on, kind::unknown_user));
    other = std::min(other, login_ms(on, kind::wrong_password));
  }
  on.judge().figure("an unknown user takes " + milliseconds_text(one) + ", a wrong password " +
                    milliseconds_text(other));
  if (on.is_full()) on.judge().expect(are_alike(), "within 10 per cent");
}

void run_s14(stage& on) {
  // Enough messages for a p99.9 that says something about each part of the storm.
  load_pump pump(on.broker().host(), on.broker().port(), "under.load", 1, 128,
                 on.is_full() ? 50'000 : 500);
  const residence start(on);
  static_cast<void>(support::eventually([] { return false; }, seconds(on.is_full() ? 3 : 1)));
  const double idle = residence(on).p999_ms_since(start);
  const residence before(on);
  storm(on);
  const double during = residence(on).p999_ms_since(before);
  on.judge().figure("residence time p99.9: " + milliseconds_text(idle) + " before, " +

                    milliseconds_text(during) + " in the storm");
  const std::string complaint = pump.stop();
  on.judge().expect(complaint.empty(), "all of them came, once and in order " + complaint);
  compare_times(on);
}

}  // namespace

const scenario s14_login_storm{
    .name = "S14",
    .title = "a storm of logins with bcrypt",
    .configuration = with_logins,
    .run = run_s14,
    .newcomers = false,
    .own_cpu = true,
};

}  // namespace wirebird::faults
