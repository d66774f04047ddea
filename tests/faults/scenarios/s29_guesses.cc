#include "tests/faults/clients/crowd.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"

#include <array>
#include <atomic>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>

#include <sys/socket.h>

namespace wirebird::faults {

namespace {

// Of "word", cost 12: 0.2 s of a processor and more, so that 100 guesses take longer than a login
// may. Of "U*U", cost 5.
constexpr std::string_view dear_hash =
    "$2a$12$CCCCCCCCCCCCCCCCCCCCC.xEan.wcvnhWHIaAXdeHW/bb1uHlKa0C";
constexpr std::string_view cheap_hash =
    "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";

// The probe's newcomers come by `no_auth_user`, and have to get in as well.
std::string with_users(run_size) {
  return "authorization { timeout: 12, users: [\n  {user: guessed, password: \"" +
         std::string(dear_hash) + "\"}\n  {user: hashed, password: \"" + std::string(cheap_hash) +
         "\"}\n  {user: clear, password: word}\n  {user: probe, password: word}\n] }\n"
         "no_auth_user: probe\n";
}

std::string login_of(const std::string& user, const std::string& password) {
  return R"(CONNECT {"verbose":false,"user":")" + user + R"(","pass":")" + password +
         "\"}\r\nPING\r\n";
}

/// Connections that try one password after the other, each as soon as it is refused, on a thread
/// of their own.
class guessers {
 public:
  guessers(stage& on, std::size_t count)
      : thread_([this, host = on.broker().host(), port = on.broker().port(), count] {
          try {
            guess(host, port, count);
          } catch (const std::runtime_error& error) {
            complaint_ = error.what();
          }
        }) {}
  /// returns: what went wrong, or an empty text.
  std::string stop() {
    stopping_ = true;
    thread_.join();
    return complaint_;
  }
  [[nodiscard]] std::size_t guesses() const { return guesses_; }

 private:
  void guess(const std::string& host, std::uint16_t port, std::size_t count) {
    crowd all(host, port);
    while (!stopping_) {
      const std::size_t known = all.members().size();
      const std::size_t missing = count + all.ended() - known;
      if (missing > 0) all.join(missing);
      for (std::size_t i = known; i < all.members().size(); ++i)
        all.say(i, login_of("guessed", "guess" + std::to_string(i)));
      guesses_ = all.members().size();
      all.drive_for(milliseconds(1));
    }
    // By a reset: a client that only half-closes still gets its answer.
    const linger no_farewell{.l_onoff = 1, .l_linger = 0};
    for (const crowd::member& one : all.members())
      ::setsockopt(one.socket.number(), SOL_SOCKET, SO_LINGER, &no_farewell, sizeof no_farewell);
  }

  std::atomic<bool> stopping_ = false;
  std::atomic<std::size_t> guesses_ = 0;
  std::string complaint_;
  std::thread thread_;
};

void run_s29(stage& on) {
  guessers attack(on, 100);
  const bool begun =
      support::eventually([&] { return attack.guesses() >= 100; }, support::patience);
  on.judge().expect(begun, "100 connections guess");
  struct honest {
    std::string user;
    std::string password;
  };
  const std::array kinds{honest{"guessed", "word"}, honest{"hashed", "U*U"},
                         honest{"clear", "word"}};
  std::size_t in = 0;
  std::string others;
  for (std::size_t i = 0; i < 15; ++i) {
    const honest& login = kinds[i % kinds.size()];
    crowd one(on.broker().host(), on.broker().port());
    one.join(1);
    const load::nanoseconds began = load::now_ns();
    one.say(0, login_of(login.user, login.password));
    const std::string& heard = one.members()[0].received;
    static_cast<void>(one.drive([&] { return heard.ends_with("\r\n"); }, seconds(20)));
    const double took = load::seconds_of(load::now_ns() - began);
    if (heard == "PONG\r\n") ++in;
    others += " " + login.user + " " + std::to_string(took) + " s" +
              (heard == "PONG\r\n" ? "," : " '" + heard + "',");
  }
  on.judge().figure("honest logins:" + others + " beside " + std::to_string(attack.guesses()) +
                    " guesses");
  on.judge().expect(in == 15, "15 of 15 honest clients get in; did: " + std::to_string(in));
  const std::string complaint = attack.stop();
  on.judge().expect(complaint.empty(), "the attack went on to the end " + complaint);
}

}  // namespace

const scenario s29_guesses{
    .name = "S29",
    .title = "100 connections guess a password that is kept as a bcrypt hash",
    .configuration = with_users,
    .run = run_s29,
};

}  // namespace wirebird::faults
