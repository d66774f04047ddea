// Input that has arrived is processed, whatever the connection waits for and however it ends. Whole
// workers in virtual time; tests/ends adds filters, links and the shutdown of the real server.
#include "dataplane/broker/connection/publisher.hh"
#include "tests/broker/auth_stub.hh"
#include "tests/worker/simulated_machine.hh"
#include "tests/worker/simulated_workers.hh"

#include <deque>
#include <functional>
#include <tuple>

#include <gtest/gtest.h>

namespace wirebird::worker::last_input {
namespace {

using namespace std::chrono_literals;
using broker::pause_reason;

enum class transport : std::uint8_t { own_stack, kernel };
enum class ending : std::uint8_t { close, reset, close_then_output, network_failure };

struct peer final : stream::handler {
  void on_bytes(slice_queue& unread, instant /*now*/) override {
    for (; !unread.empty(); unread.consume(unread.front().size()))
      received += as_text(unread.front().bytes());
  }
  void on_end_of_stream(instant now) override { wire->close(now); }
  void on_progress(instant /*now*/) override {}
  void on_ended(stream::end_reason /*reason*/, instant /*now*/) override { wire = nullptr; }

  stream::connection* wire = nullptr;
  stream::connection* server_end = nullptr;
  broker::publisher* session = nullptr;
  std::string received;
};

/// Shows the test the server's side of the newest connection.
struct spy final : stream::acceptor {
  stream::handler* on_accepted(stream::connection& fresh, instant now) override {
    next->server_end = &fresh;
    return next->session = static_cast<broker::publisher*>(inside->on_accepted(fresh, now));
  }
  stream::acceptor* inside = nullptr;
  peer* next = nullptr;
  std::uint16_t port = 5000;
};

/// `line` is "PUB result" or "MSG result 1".
std::string results(const std::string& line, int count = 20) {
  std::string text;
  for (int i = 0; i < count; ++i) text += line + " 4\r\n" + std::to_string(1000 + i) + "\r\n";
  return text;
}

simulated_workers::options two_workers() {
  simulated_workers::options made;
  made.rules.login.required = true;
  made.rules.login.timeout = made.rules.write_deadline = made.rules.ping_interval = 1h;
  made.rules.max_pending = 4 << 20;
  return made;
}

/// A job on the first worker, and a collector of its results on the second.
class scene {
 public:
  explicit scene(transport over) : over_(over) {
    for (std::size_t i = 0; i < spies_.size(); ++i) {
      worker& each = workers[i];
      spies_[i].inside = &each.broker;
      each.broker.judge_logins_at(logins[i]);
      logins[i].add("free");
      logins[i].add("limited").flow.rate.messages = std::make_shared<auth::rate_bucket>(1);
      if (over == transport::own_stack)
        EXPECT_TRUE(each.port->tcp.listen({{}, spies_[i].port}, spies_[i]));
      else
        spies_[i].port =
            each.sockets.emplace(sockets::options{}, each.memory, each.timers, each.tasks)
                .listen({ip_address::from_v4(INADDR_LOOPBACK), 0}, spies_[i])
                .port;
    }
    collector = &log_in(connect(1, others_), "free", "SUB result 1\r\n");
    job = &connect(0, job_host_);
  }
  virtual ~scene() {
    hoard.clear();
    is_second_frozen = false;
    workers.shut_down(clock_.now());
    for (peer& each : peers_)
      if (each.wire != nullptr) each.wire->abort(clock_.now());
    until([this] { return workers[0].broker.sessions() + workers[1].broker.sessions() == 0; }, 1ms);
    play(5s);
    for (std::size_t i = 0; i < spies_.size(); ++i) workers[i].sockets.reset();
    workers.end();
  }

  peer& client(std::size_t at, const std::string& operations) {
    return log_in(connect(at, others_), "free", operations);
  }
  peer& log_in(peer& one, const std::string& user, const std::string& operations = {}) {
    send(one, "CONNECT " + broker::login_as(user) + "\r\n" + operations + "PING\r\n");
    until([&one] { return one.received.ends_with("PONG\r\n"); });
    return one;
  }
  void send(peer& from, const std::string& text) {
    ASSERT_TRUE(from.wire->output().append_copy(as_bytes(text)));
    from.wire->flush(clock_.now());
  }
  /// Sends the operations until the job waits for this reason.
  void repeat_until(pause_reason reason, const std::function<std::string()>& operations) {
    until([&] {
      if (job->session->is_paused_for(reason)) return true;
      if (job->wire->output().empty() && !job->session->has_unprocessed_input())
        send(*job, operations());
      return false;
    });
  }
  /// The job publishes its results, which the server receives, and ends.
  void finish_job(ending how, int count = 20) {
    const std::string text = results("PUB result", count);
    until([this] { return job->wire->output().empty() && job->wire->facts().in_flight == 0; });
    send(*job, text);
    until([this] { return job->wire->output().empty() && job->wire->facts().in_flight == 0; });
    if (how == ending::network_failure) {
      job->server_end->set_user_timeout(1s);
      job_host_.port.plug(false);
    } else {
      how == ending::reset ? job->wire->abort(clock_.now()) : job->wire->close(clock_.now());
      until([this] { return is_closed() || job->session->has_peer_ended(); });
    }
    if (how == ending::close) return;
    until(
        [this] {
          if (is_closed() || job->session->is_peer_gone()) return true;
          job->session->reply("+OK\r\n", clock_.now());
          return false;
        },
        how == ending::reset ? 0ms : 2ms);
  }
  [[nodiscard]] bool is_closed() const {
    return workers[0].broker.open_sessions() < opened_on_first_;
  }
  [[nodiscard]] std::string collected() const {
    std::string text = collector->received.substr(collector->received.find("PONG\r\n") + 6);
    for (std::size_t at = 0; (at = text.find("PING\r\n")) != std::string::npos;) text.erase(at, 6);
    return text;
  }
  [[nodiscard]] const broker::counters& counts() const { return workers[0].broker.counts(); }
  [[nodiscard]] instant now() const { return clock_.now(); }

  void until(const std::function<bool()>& is_done, duration tick = 20us) {
    const auto deadline = std::chrono::steady_clock::now() + 30s;
    while (!is_done()) {
      ASSERT_LT(std::chrono::steady_clock::now(), deadline);
      step(std::max<duration>(tick, 20us));
    }
  }
  void play(duration length) {
    for (const instant end = now() + length; now() < end;) step(10ms);
  }

 private:
  peer& connect(std::size_t at, simulated_machine& host) {
    peer& made = *(spies_[at].next = &peers_.emplace_back());
    const endpoint server{workers.address(), spies_[at].port};
    while (workers.owner_of({host.address, ++last_port_}, server) != at) continue;
    made.wire = over_ == transport::own_stack
                    ? host.tcp.connect({host.address, last_port_}, server, made, now())
                    : kernel_.connect({ip_address::from_v4(INADDR_LOOPBACK), server.port}, made);
    until([&made] { return !made.received.empty(); });
    opened_on_first_ += at == 0 ? 1 : 0;
    return made;
  }
  void step(duration tick) {
    clock_.advance(tick);
    job_host_.iterate(now());
    others_.iterate(now());
    kernel_.poll(now());
    others_.tasks.iterate(now());
    static_cast<void>(workers.iterate(0, now()));
    if (!is_second_frozen) static_cast<void>(workers.iterate(1, now()));
  }

  transport over_;
  sim::clock clock_;
  sim::lan hub_{clock_, 1, {}};
  std::deque<peer> peers_;
  std::array<spy, 2> spies_;
  simulated_machine job_host_{clock_, hub_, 0};
  simulated_machine others_{clock_, hub_, 2};
  sockets::transport kernel_{{}, others_.memory, others_.wheel, others_.tasks};
  std::uint16_t last_port_ = 20000;
  std::size_t opened_on_first_ = 0;

 public:
  std::array<broker::auth_stub, 2> logins;
  simulated_workers workers{two_workers(), clock_, hub_};
  std::vector<slice> hoard;
  peer* job = nullptr;
  peer* collector = nullptr;
  bool is_second_frozen = false;
};

std::string filler() {
  return "PUB filler 8000\r\n" + std::string(8000, 'x') + "\r\n";
}

/// Makes the job wait. returns: the action that ends the wait.
std::function<void()> make_wait(scene& in, pause_reason reason) {
  if (reason == pause_reason::verdict) {
    in.logins[0].answers_at_once = false;
    in.send(*in.job, "CONNECT " + broker::login_as("free") + "\r\n");
    return [&in] { in.logins[0].judge_all(); };
  }
  in.log_in(*in.job, reason == pause_reason::rate ? "limited" : "free", "SUB work queue 1\r\n");
  if (reason == pause_reason::engine) {
    in.job->session->wait_for_engine();
    return [&in] { in.job->session->on_engine_ready(in.now()); };
  }
  if (reason == pause_reason::memory) {
    for (arena& memory = in.workers[0].memory; buffer* const block = memory.take(2048);)
      in.hoard.emplace_back(*block, block->bytes, 0);
    in.job->session->reply(std::string(100'000, ' '), in.now());
    return [&in] { in.hoard.clear(); };
  }
  if (reason == pause_reason::rate) {
    in.send(*in.job, filler() + filler());
    return [] {};
  }
  peer& other = in.client(reason == pause_reason::subscriber ? 0 : 1, "SUB filler 1\r\n");
  if (reason == pause_reason::subscriber) {
    other.wire->pause_reading();
    in.repeat_until(reason, filler);
    in.play(100ms);  // the first wait is short
    in.repeat_until(reason, filler);
    return [&other] { other.wire->resume_reading(); };
  }
  in.is_second_frozen = true;
  in.repeat_until(reason, [reason, count = 1]() mutable {
    if (reason == pause_reason::fanout) return filler();
    const std::string sid = std::to_string(++count);
    return "SUB " + sid + std::string(2000, 's') + " " + sid +
           (reason == pause_reason::barrier ? "\r\nPING\r\n" : "\r\n");
  });
  return [&in] { in.is_second_frozen = false; };
}

std::vector<std::tuple<transport, pause_reason, ending>> table() {
  using enum pause_reason;
  std::vector<std::tuple<transport, pause_reason, ending>> rows;
  for (const pause_reason reason :
       {fanout, memory, barrier, lanes, subscriber, verdict, rate, engine}) {
    for (const transport over : {transport::own_stack, transport::kernel}) {
      rows.emplace_back(over, reason, ending::close);
      rows.emplace_back(over, reason, ending::reset);
      if (reason == memory) continue;  // the other ends need output
      rows.emplace_back(over, reason, ending::close_then_output);
      if (over == transport::own_stack) rows.emplace_back(over, reason, ending::network_failure);
    }
  }
  return rows;
}

using a_waiting_job = ::testing::TestWithParam<std::tuple<transport, pause_reason, ending>>;

TEST_P(a_waiting_job, delivers_all_results_in_order_after_its_end) {
  const auto [over, reason, how] = GetParam();
  scene in(over);
  const auto release = make_wait(in, reason);
  in.until([&in, wanted = reason] { return in.job->session->is_paused_for(wanted); });
  in.finish_job(how);
  ASSERT_FALSE(in.is_closed());
  ASSERT_TRUE(in.job->session->has_unprocessed_input());
  release();
  in.until([&in] { return in.is_closed(); }, 5ms);
  in.until([&in] { return in.collected() == results("MSG result 1"); });
  EXPECT_EQ(in.counts().input_discarded_bytes.value(), 0U);
}

INSTANTIATE_TEST_SUITE_P(all, a_waiting_job, ::testing::ValuesIn(table()));

class a_reset_job : public ::testing::TestWithParam<transport>, public scene {
 protected:
  a_reset_job() : scene(GetParam()) {}
};

TEST_P(a_reset_job, keeps_its_rate_limit_and_loses_the_rest_at_the_time_limit) {
  log_in(*job, "limited");
  finish_job(ending::reset, 300);
  play(broker::ended_client_time_max - 1s);
  ASSERT_FALSE(is_closed());
  play(2s);
  ASSERT_TRUE(is_closed());
  const auto published = static_cast<int>(counts().in_msgs.value());
  EXPECT_LT(published, 200);
  until([&] { return collected() == results("MSG result 1", published); });
  EXPECT_EQ(counts().input_discarded_bytes.value(), results("PUB result", 300 - published).size());
  EXPECT_EQ(counts().input_timeouts.value(), 1U);
}

TEST_P(a_reset_job, stops_waiting_for_a_stopped_subscriber_before_the_time_limit) {
  make_wait(*this, pause_reason::subscriber);
  finish_job(ending::reset);
  play(broker::ended_client_time_max / 2 - 1s);
  EXPECT_EQ(collected(), "");
  play(3s);
  until([this] { return collected() == results("MSG result 1"); });
}

TEST_P(a_reset_job, leaves_its_queue_group_at_once) {
  make_wait(*this, pause_reason::rate);
  send(*job, "SUB later queue 2\r\n");
  EXPECT_EQ(workers[0].broker.subscriptions(), 1U);
  finish_job(ending::reset, 300);
  play(5s);
  EXPECT_FALSE(is_closed());
  EXPECT_EQ(workers[0].broker.subscriptions(), 0U);
}

TEST_P(a_reset_job, delivers_its_results_after_the_review_of_its_subscriptions) {
  std::string subscriptions;
  for (int sid = 0; sid < 30'000; ++sid) subscriptions += "SUB s " + std::to_string(sid) + "\r\n";
  log_in(*job, "free", subscriptions);
  const auto [next, before] = logins[0].replace("free");
  next->may.emplace();
  auth::user_mapping successors;
  successors.add(*before, next);
  workers[0].broker.review(successors);
  until([this] { return job->session->is_paused_for(pause_reason::review); });
  send(*job, results("PUB result"));
  until([this] { return job->session->has_unprocessed_input(); });
  job->wire->abort(now());
  until([this] { return is_closed() && collected() == results("MSG result 1"); });
}

TEST_P(a_reset_job, loses_its_input_to_a_kick) {
  make_wait(*this, pause_reason::engine);
  finish_job(ending::reset);
  workers[0].broker.kick(job->session->id(), now());
  play(1s);
  EXPECT_EQ(workers[0].broker.sessions(), 0U);
  EXPECT_EQ(counts().in_msgs.value(), 0U);
  EXPECT_EQ(counts().input_discarded_bytes.value(), results("PUB result").size());
}

TEST_P(a_reset_job, loses_its_input_to_a_failed_login) {
  const auto release = make_wait(*this, pause_reason::verdict);
  finish_job(ending::reset);
  logins[0].forget("free");
  release();
  until([this] { return is_closed(); });
  EXPECT_EQ(counts().in_msgs.value(), 0U);
  EXPECT_EQ(counts().input_discarded_bytes.value(), results("PUB result").size());
}

TEST_P(a_reset_job, loses_the_input_behind_a_protocol_error) {
  const auto release = make_wait(*this, pause_reason::engine);
  send(*job, filler() + "NONSENSE\r\n");
  finish_job(ending::reset);
  release();
  until([this] { return is_closed(); });
  EXPECT_EQ(counts().in_msgs.value(), 1U);
  EXPECT_GE(counts().input_discarded_bytes.value(), results("PUB result").size());
}

TEST_P(a_reset_job, ends_at_once_if_it_has_no_input_left) {
  make_wait(*this, pause_reason::engine);
  finish_job(ending::reset, 0);
  EXPECT_TRUE(is_closed());
}

INSTANTIATE_TEST_SUITE_P(on, a_reset_job,
                         ::testing::Values(transport::own_stack, transport::kernel));

}  // namespace
}  // namespace wirebird::worker::last_input
