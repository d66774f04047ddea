// Starts random calls while random_calls_test.py disturbs the servers, and keeps their books.
//
//   random_calls SEED CALLER_URLS SERVICE_URLS JETSTREAM_PREFIX
//
// For each line of input, it prints how often each status has been an outcome. At the end of the
// input it waits for all outcomes, and fails if one was missing, repeated or untrue.
#include "client/include/wirebird.hh"

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <iostream>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include <poll.h>

namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

constexpr std::size_t open_max = 200;
constexpr auto patience = 120s;

void require(bool condition, const std::string& otherwise) {
  if (!condition) throw std::logic_error(otherwise);
}

enum class kind : std::uint8_t { request, store, put, create, get, remove };

struct record {
  kind what = kind::request;
  std::string key{};
  steady::time_point earliest_timeout{};
  std::optional<wirebird_status> status{};
  std::uint64_t sequence = 0;
};

class books {
 public:
  books(unsigned long seed, const char* caller_urls, const char* service_urls, const char* prefix)
      : random_(seed) {
    for (wirebird::connection* const each : {&caller_, &service_}) {
      each->set("reconnect-ms", "-1");
      each->set("reconnect-pause-ms", 50ms);
      each->set("jetstream-prefix", prefix);
      each->set("skip-announced", "true");
    }
    caller_.connect(caller_urls);
    service_.connect(service_urls);
    service_.subscribe("service.*", "service");
    consumer_ = caller_.consume("ORDERS", "all", 16);
    watch_ = caller_.bucket_watch("state");
  }

  void run() {
    for (std::string line;;) {
      for (std::size_t i = below(8); i > 0 && open_ < open_max; --i) start_call();
      if (!turn(0)) continue;
      if (!std::getline(std::cin, line)) break;
      for (const auto& [status, count] : counts_)
        std::cout << wirebird::name_of(status) << '=' << count << ' ';
      std::cout << std::endl;
    }
    const steady::time_point end = steady::now() + patience;
    while (open_ > 0 || !has_seen_all_stored()) {
      require(steady::now() < end, open_ > 0 ? "a call has no outcome" : "a message is missing");
      turn(-1);
    }
    require(caller_.info().open_calls == 0, "the library knows a further call");
    require(catch_ups_ == 1, "the watch has not caught up exactly once");
    check_effects();
  }

 private:
  std::size_t below(std::size_t limit) { return random_() % limit; }

  /// Handles what has arrived, and sleeps briefly. returns: whether `input` is readable.
  bool turn(int input) {
    serve();
    wirebird::message received;
    for (wirebird_status status{}; (status = caller_.next(received, {})) != WIREBIRD_TIMEOUT;) {
      require(status != WIREBIRD_CLOSED && status != WIREBIRD_STOPPED, caller_.last_error());
      if (status == WIREBIRD_OUTCOME) on_outcome(caller_.outcome(), received);
      if (status == WIREBIRD_OK) on_stored(received);
      if (status == WIREBIRD_CAUGHT_UP) ++catch_ups_;
    }
    std::array<pollfd, 3> events{{{input, POLLIN, 0},
                                  {caller_.prepare_wait(), POLLIN, 0},
                                  {service_.prepare_wait(), POLLIN, 0}}};
    poll(events.data(), events.size(), 5);
    return events[0].revents != 0;
  }

  void start_call() {
    if (steady::now() < next_call_) return;
    next_call_ = std::max(next_call_, steady::now() - 10ms) + 2ms;
    const std::uint64_t tag = calls_.size();
    const std::string text = std::to_string(tag);
    const std::chrono::microseconds timeout =
        std::array{50us, 5000us, 300'000us, 900'000us}[below(4)];
    record made{static_cast<kind>(below(2) == 0 ? 0 : below(6)), "key" + std::to_string(below(5)),
                steady::now() + timeout};
    const wirebird::call how(tag, timeout, below(2) == 0 ? WIREBIRD_MORE : 0);
    const char* const subject =
        std::array{"service.quick",   "service.slow",    "service.mute", "service.twice",
                   "service.guarded", "service.guarded", "absent",       "secret"}[below(8)];
    wirebird_status status = WIREBIRD_OK;
    switch (made.what) {
      case kind::request: status = caller_.start_request({subject, text}, how); break;
      case kind::store: status = caller_.stream_publish({"orders", text}, {text}, how); break;
      case kind::put: status = caller_.bucket_put("state", made.key, text, how); break;
      case kind::create: status = caller_.bucket_create("state", made.key, text, how); break;
      case kind::get: status = caller_.bucket_get("state", made.key, how); break;
      case kind::remove: status = caller_.bucket_delete("state", made.key, 0, how); break;
    }
    require(status == WIREBIRD_OK || status == WIREBIRD_DISCONNECTED, caller_.last_error());
    if (status == WIREBIRD_OK) ++open_;
    if (status != WIREBIRD_OK) made.status = status;
    calls_.push_back(made);
    // Replies and errors also arrive during the calls that block.
    if (below(100) == 0) static_cast<void>(caller_.flush(2ms));
    if (wirebird::message reply; below(100) == 0)
      static_cast<void>(caller_.request({below(2) == 0 ? "secret" : "absent", "x"}, reply, 2ms));
  }

  void on_outcome(const wirebird_outcome& ended, const wirebird::message& reply) {
    const std::string name = "call " + std::to_string(ended.tag);
    require(ended.tag < calls_.size() && !calls_[ended.tag].status,
            name + " has a further outcome");
    record& call = calls_[ended.tag];
    call.status = ended.status;
    call.sequence = ended.sequence;
    --open_;
    ++counts_[ended.status];
    require(ended.status != WIREBIRD_TIMEOUT || steady::now() >= call.earliest_timeout,
            name + " has timed out early");
    if (ended.status != WIREBIRD_OK) return;
    if (call.what == kind::request)
      require(reply.payload() == std::to_string(ended.tag), name + " has the reply to another");
    else
      require(ended.sequence != 0, name + " has no sequence");
    if (call.what == kind::get)
      require(calls_.at(std::stoul(std::string(reply.payload()))).key == call.key,
              name + " has the value of another key");
  }

  void on_stored(const wirebird::message& stored) {
    const wirebird::delivery about = stored.delivery().value();
    const bool is_entry = stored.subscription() == watch_;
    require(is_entry || stored.subscription() == consumer_, "a message has no subscription");
    if (is_entry) {
      require(entries_.empty() || about.sequence > entries_.rbegin()->first,
              "the watch has repeated a revision");
      entries_[about.sequence] = stored.payload();
    } else {
      orders_[about.sequence] = stored.payload();
      static_cast<void>(caller_.ack(stored, WIREBIRD_MORE));  // without it, the message comes again
    }
    if (!about.is_deleted) delivered_.insert(std::stoul(std::string(stored.payload())));
  }

  void serve() {
    wirebird::message request;
    for (wirebird_status status{}; (status = service_.next(request, {})) != WIREBIRD_TIMEOUT;) {
      require(status != WIREBIRD_CLOSED, service_.last_error());
      if (status != WIREBIRD_OK) continue;
      delivered_.insert(std::stoul(std::string(request.payload())));
      const std::string_view how = request.subject().substr(sizeof "service");
      if (how == "quick" || how == "twice")
        static_cast<void>(service_.publish({request.reply(), request.payload()}));
      if (how != "quick" && how != "mute")
        postponed_.push_back(
            {steady::now() + 100ms, std::string(request.reply()), std::string(request.payload())});
    }
    for (; !postponed_.empty() && postponed_[0].due <= steady::now(); postponed_.pop_front())
      static_cast<void>(service_.publish({postponed_[0].reply, postponed_[0].payload}));
  }

  /// The bucket keeps only some revisions of each key, so the watch need only reach the last one.
  [[nodiscard]] bool has_seen_all_stored() const {
    for (const record& each : calls_) {
      if (each.status != WIREBIRD_OK || each.what == kind::request) continue;
      if (each.what == kind::store ? !orders_.contains(each.sequence)
                                   : entries_.lower_bound(each.sequence) == entries_.end())
        return false;
    }
    return true;
  }

  void check_effects() const {
    for (std::uint64_t tag = 0; tag < calls_.size(); ++tag) {
      const record& each = calls_[tag];
      const wirebird_status status = each.status.value();
      const std::string text = std::to_string(tag);
      require(status == WIREBIRD_OK || status == WIREBIRD_TIMEOUT || status == WIREBIRD_UNKNOWN ||
                  !delivered_.contains(tag),
              "call " + text + " took effect despite " + wirebird_status_name(status));
      if (status != WIREBIRD_OK || each.what == kind::request || each.what > kind::create) continue;
      const auto& stored = each.what == kind::store ? orders_ : entries_;
      const auto found = stored.find(each.sequence);
      require(found == stored.end() || found->second == text,
              "call " + text + " has a wrong sequence");
    }
  }

  struct postponed_reply {
    steady::time_point due;
    std::string reply, payload;
  };

  std::mt19937_64 random_;
  wirebird::connection caller_, service_;
  std::uint64_t consumer_ = 0, watch_ = 0;
  std::vector<record> calls_;  ///< by tag
  std::size_t open_ = 0, catch_ups_ = 0;
  steady::time_point next_call_{};
  std::map<wirebird_status, std::size_t> counts_;
  std::set<std::uint64_t> delivered_;  ///< the tags that have reached the service or a stream
  std::map<std::uint64_t, std::string> orders_, entries_;  ///< by sequence
  std::deque<postponed_reply> postponed_;
};

}  // namespace

int main(int count, char** words) {
  try {
    require(count == 5, "usage: random_calls SEED CALLER_URLS SERVICE_URLS JETSTREAM_PREFIX");
    books(std::stoul(words[1]), words[2], words[3], words[4]).run();
  } catch (const std::exception& why) {
    std::cerr << "random_calls: " << why.what() << '\n';
    return 1;
  }
}
