#include "control/daemon/system/request_queue.hh"

#include <iterator>
#include <utility>

namespace wirebird::control {

void request_queue::backlog::push(task next, std::size_t& total_bytes) {
  bytes += next.bytes;
  total_bytes += next.bytes;
  tasks.push_back(std::move(next));
}

request_queue::task request_queue::backlog::pop(std::size_t& total_bytes) {
  task first = std::move(tasks.front());
  tasks.pop_front();
  bytes -= first.bytes;
  total_bytes -= first.bytes;
  return first;
}

bool request_queue::add(const std::string& account, task request, std::size_t budget) {
  const auto own = accounts_.try_emplace(account).first;
  const bool fits = request_bytes_ + own->second.requests.bytes + request.bytes <= budget;
  if (fits) own->second.requests.push(std::move(request), request_bytes_);
  review(own);
  advance();
  return fits;
}

bool request_queue::has_room_for_reply(const std::string& account, std::size_t bytes,
                                       std::size_t budget) const {
  return reply_bytes_ + accounts_.at(account).replies.bytes + bytes <= budget;
}

void request_queue::finish(const std::string& account, task reply) {
  const auto own = accounts_.find(account);
  --own->second.running;
  if (!account.empty()) --running_;
  if (reply.run) {
    if (own->second.replies.tasks.empty()) sending_.push_back(own);
    own->second.replies.push(std::move(reply), reply_bytes_);
  }
  review(own);
  advance();
}

void request_queue::review(table::iterator account) {
  account_state& state = account->second;
  if (state.has_turn || !state.replies.tasks.empty()) return;
  const bool is_operator = account->first.empty();
  if (state.requests.tasks.empty()) {
    if (state.running == 0) accounts_.erase(account);
  } else if (state.running < (is_operator ? running_max : running_per_account_max)) {
    state.has_turn = true;
    if (is_operator)
      starting_.push_front(account);
    else
      starting_.push_back(account);
  }
}

request_queue::task request_queue::take_request(account_state& account) {
  std::list<task>& waiting = account.requests.tasks;
  const clock::duration waited = now_() - waiting.front().arrived;
  account.took_newest = !account.took_newest && waited >= long_wait && waited < wait_max;
  if (account.took_newest) waiting.splice(waiting.begin(), waiting, std::prev(waiting.end()));
  return account.requests.pop(request_bytes_);
}

bool request_queue::send_next() {
  if (sending_.empty() || !can_send_()) return false;
  const auto account = sending_.front();
  sending_.pop_front();
  const task reply = account->second.replies.pop(reply_bytes_);
  if (!account->second.replies.tasks.empty()) sending_.push_back(account);
  review(account);
  reply.run();
  return true;
}

bool request_queue::start_next() {
  if (starting_.empty()) return false;
  const auto account = starting_.front();
  if (!account->first.empty()) {
    if (running_ == running_max) return false;
    ++running_;
  }
  starting_.pop_front();
  account->second.has_turn = false;
  ++account->second.running;
  const task request = take_request(account->second);
  review(account);
  request.run();
  return true;
}

void request_queue::advance() {
  if (std::exchange(is_advancing_, true)) return;  // a task may finish at once
  while (send_next() || start_next()) {
  }
  is_advancing_ = false;
}

}  // namespace wirebird::control
