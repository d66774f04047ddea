#pragma once

#include "dataplane/broker/api/lame_duck_port.hh"

#include <algorithm>
#include <array>
#include <list>
#include <unordered_map>

namespace wirebird::lame_duck {

enum class request_state : std::uint8_t {
  idle,        ///< the client has no open request of a kind that gets answers
  waiting,     ///< it has one
  continuous,  ///< it has one, although a recent request has already got its answer
};

/// The requests that the clients of one worker have received and sent, by reply subject. A request
/// is open until its answer, or for one grace period.
class request_ledger final : public broker::request_observer {
 public:
  request_ledger(const broker::lame_duck_port& port, duration grace) noexcept
      : port_(port), grace_(grace) {}

  void on_published(const message& sent, std::uint32_t count) override {
    for (const role as : {member, subscriber}) add_answers(as, sent, count);
    if (!sent.reply.empty()) add_request(requester, sent);
  }
  void on_delivered(const message& received, bool is_for_queue) override {
    add_answers(requester, received, 1);
    if (is_for_queue || !received.reply.empty())
      add_request(is_for_queue ? member : subscriber, received);
  }

  void expire(instant now) {
    for (; !entries_.empty() && entries_.front().began + grace_ <= now; entries_.pop_front()) {
      const entry& oldest = entries_.front();
      if (oldest.open > 0) oldest.of->has_unanswered = true;
      oldest.of->open -= oldest.open;
      index_.erase(oldest.key);
    }
  }

  /// Whether any of the client's queue messages was not seen to get exactly one answer.
  [[nodiscard]] bool is_irregular(std::uint64_t client) {
    const history& of = clients_[client][member];
    return of.has_unanswered || of.has_several_answers || of.has_untracked;
  }
  /// Until then the client may work on a queue message that is not open. Its first request shows
  /// only after a whole grace period that it gets a single answer.
  [[nodiscard]] instant doubtful_until(std::uint64_t client) {
    const history& of = clients_[client][member];
    return (is_irregular(client) ? of.last : std::min(of.first, of.last)) + grace_;
  }
  [[nodiscard]] bool may_owe_answer(std::uint64_t client, instant now) {
    return clients_[client][member].open > 0 || now < doubtful_until(client);
  }

  /// Requests that began after `since` are recent.
  [[nodiscard]] request_state state_of(std::uint64_t client, instant since, instant now) {
    request_state state = request_state::idle;
    for (const history& of : clients_[client]) {
      if (of.has_unanswered && of.last_answered == instant::min()) continue;
      if (of.open == 0 && (!of.has_several_answers || now >= of.last + of.longest_answer * 5 / 4))
        continue;
      if (of.last_answered > since) return request_state::continuous;
      state = request_state::waiting;
    }
    return state;
  }

 private:
  /// About 7 MiB for a worker. Answered requests keep up to half of the entries.
  static constexpr std::size_t entries_max = 65'536;
  static constexpr std::uint32_t open_max = 4096;  ///< leaves entries for the other clients

  enum role : std::uint8_t { member, subscriber, requester };
  /// The requests of one client in one role. The times are those at which requests began.
  struct history {
    std::uint32_t open = 0;
    bool has_unanswered = false, has_several_answers = false, has_untracked = false;
    instant first = never, last = instant::min(), last_answered = instant::min();
    duration longest_answer{};
  };
  struct entry {
    std::uint64_t key;
    history* of;
    instant began;
    std::uint32_t open;  ///< requests may share a reply subject
  };

  [[nodiscard]] std::uint64_t key_of(std::uint64_t client, role as, std::string_view reply) const {
    return port_.hash(reply) + client * 3 + as;
  }

  void add_request(role as, const message& request) {
    history& of = clients_[request.client][as];
    of.first = std::min(of.first, request.now);
    of.last = request.now;
    if (request.reply.empty() || of.open >= open_max || entries_.size() >= entries_max ||
        port_.is_heap_full()) {
      of.has_untracked = true;
      return;
    }
    const std::uint64_t key = key_of(request.client, as, request.reply);
    const auto [known, is_new] = index_.try_emplace(key);
    if (is_new) known->second = entries_.insert(entries_.end(), {key, &of, {}, 0});
    entries_.splice(entries_.end(), entries_, known->second);
    entries_.back().began = request.now;
    ++entries_.back().open;
    ++entries_.back().of->open;
  }

  void add_answers(role as, const message& answer, std::uint32_t count) {
    const auto known = index_.find(key_of(answer.client, as, answer.subject));
    if (known == index_.end()) return;
    entry& request = *known->second;
    history& of = *request.of;
    if (count > request.open) of.has_several_answers = true;
    of.open -= std::min(count, request.open);
    request.open -= std::min(count, request.open);
    of.last_answered = std::max(of.last_answered, request.began);
    of.longest_answer = std::max(of.longest_answer, answer.now - request.began);
    // The entry stays if there is room, so that a second answer is noticed.
    if (request.open > 0 || request.began == of.first || entries_.size() < entries_max / 2) return;
    entries_.erase(known->second);
    index_.erase(known);
  }

  const broker::lame_duck_port& port_;
  duration grace_;
  std::unordered_map<std::uint64_t, std::array<history, 3>> clients_;
  std::list<entry> entries_;  ///< oldest first
  std::unordered_map<std::uint64_t, std::list<entry>::iterator> index_;
};

}  // namespace wirebird::lame_duck
