// The two kinds of client of the mode request. Each is the handler of its own reader, and belongs
// to one thread.
#pragma once

#include "perf/load/messages/batch.hh"
#include "perf/load/messages/message_reader.hh"
#include "perf/load/options.hh"
#include "perf/load/wire/connection.hh"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::load {

/// A connection with bytes that the socket did not take yet.
struct peer {
  peer(const options& given, const server_address& server, std::string_view subscription,
       std::string_view login)
      : settings(given), link(server.host, server.port) {
    link.set_up(subscription, login, !settings.header_lines.empty());
  }

  /// Whether the other side is in another process, and may be any program.
  [[nodiscard]] bool is_alone() const { return settings.side != run_side::both; }
  /// Whether a payload begins with the stamp of some request of this run.
  [[nodiscard]] bool has_own_stamp(const char* head) const {
    constexpr std::uint64_t requests_in_a_day = std::uint64_t{1} << 34U;  // of one requester
    const std::uint64_t word = stamp::read<std::uint64_t>(head) ^ settings.run_key;
    return stamp::publisher_of(word) < settings.requesters &&
           stamp::sequence_of(word) < requests_in_a_day;
  }
  void on_ping() { output += "PONG\r\n"; }

  /// Sends as much of `output` as the socket takes. returns: false when the connection is lost.
  bool flush() {
    while (sent < output.size()) {
      const ssize_t taken = the_wire().send(link.number(), std::string_view(output).substr(sent));
      if (taken < 0 && errno == EINTR) continue;
      if (taken < 0) return errno == EAGAIN;
      sent += static_cast<std::size_t>(taken);
    }
    output.clear();
    sent = 0;
    return true;
  }

  const options& settings;
  connection link;
  message_reader reader;
  std::string output;
  std::size_t sent = 0;
};

/// All responders share a node. If each node had one, no request would cross a route.
struct responder : peer {
  /// The responders of several processes with --only share one queue group.
  explicit responder(const options& given)
      : peer(given, given.server(),
             "SUB " + given.subject + " responders" +
                 (given.side == run_side::both ? given.queue_suffix() : "") + " 1\r\n",
             given.login) {}

  void on_expected(const char*) {}
  void on_message(const message& request) {
    const bool is_own = request.size >= sizeof settings.run_key && has_own_stamp(request.head);
    if (request.reply.empty() || (!is_own && !is_alone())) {
      ++foreign;
      return;
    }
    if (is_own &&
        (request.size != settings.size_bytes || !request.headers.contains(settings.header_lines)))
      ++changed_requests;
    ++responses;
    output.append("PUB ").append(request.reply).append(" ");
    output.append(std::to_string(request.size)).append("\r\n");
    // Only the head of a long request is at hand; the rest is the same in every message.
    const std::size_t head = std::min(request.size, head_bytes);
    output.append(request.head, head);
    if (request.size == settings.payload.size())
      output.append(settings.payload, head);
    else
      output.append(request.size - head, 'r');
    output += "\r\n";
  }

  std::uint64_t responses = 0;
  std::uint64_t changed_requests = 0;
  std::uint64_t foreign = 0;
};

/// Invariant: it has at most one request under way.
struct requester : peer {
  requester(const options& given, std::uint64_t index, const std::string& own_inbox)
      : peer(given, given.server_of(index), "SUB " + own_inbox + " 1\r\n", given.publisher_login),
        number(index),
        inbox(own_inbox),
        request(given.publisher_subject, inbox, given, index, 1) {
    reader.expect(inbox, "1", given.size_bytes);
  }

  void ask(nanoseconds due) {
    request.stamp_next(1);
    due_at = due;
    waiting = true;
  }
  void on_expected(const char* head) {
    const std::uint64_t wanted = stamp::encode(number, request.stamped() - 1) ^ settings.run_key;
    take_answer(stamp::read<std::uint64_t>(head) == wanted || (is_alone() && !has_own_stamp(head)));
  }
  /// The service of another program may answer with anything.
  void on_message(const message& answer) {
    if (answer.subject == inbox && answer.size == settings.size_bytes && answer.reply.empty())
      on_expected(answer.head);
    else
      take_answer(is_alone());
  }
  void take_answer(bool is_right) {
    if (waiting && is_right)
      waiting = false;
    else
      ++wrong_answers;
  }

  std::uint64_t number;
  std::string inbox;
  batch request;
  nanoseconds due_at = 0;  ///< in a closed loop, when the request was sent
  std::uint64_t wrong_answers = 0;
  bool waiting = false;
};

}  // namespace wirebird::load
