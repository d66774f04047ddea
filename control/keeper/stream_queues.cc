#include "control/keeper/stream_queues.hh"

#include "control/keeper/engine_request.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <string_view>
#include <utility>

namespace wirebird::agent {

namespace {

using counts_by_queue = std::map<std::string, std::uint64_t>;

constexpr std::string_view message_queue_suffix = "' messages";

result<std::string> ask_server(const engine_access& engine, const char* page, const char* options) {
  return request_from_engine(engine.port, engine.secret,
                             "$SYS.REQ.SERVER." + engine.id + "." + page, options);
}

/// returns: the lengths of the queues that are not empty.
result<counts_by_queue> read_queue_lengths(const engine_access& engine) {
  const auto read = [](json_ref reply) -> result<counts_by_queue> {
    counts_by_queue lengths;
    if (const boost::json::object* const queues = json_at(reply, "/data").if_object())
      for (const auto& each : *queues)
        if (each.key().ends_with(message_queue_suffix))
          lengths[each.key()] =
              number_at(each.value(), "/pending") + number_at(each.value(), "/in_progress");
    return lengths;
  };
  return read_reply(ask_server(engine, "IPQUEUESZ", ""), "queues", read);
}

result<counts_by_queue> read_last_sequences(const engine_access& engine) {
  const auto read = [](json_ref reply) -> result<counts_by_queue> {
    counts_by_queue sequences;
    for (json_ref account : list_at(reply, "/data/account_details"))
      for (json_ref stream : list_at(account, "/stream_detail"))
        sequences["[ACC:" + text_at(account, "/id") + "] stream '" + text_at(stream, "/name") +
                  std::string(message_queue_suffix)] = number_at(stream, "/state/last_seq");
    return sequences;
  };
  return read_reply(
      ask_server(engine, "JSZ", R"({"accounts":true,"streams":true,"limit":10000000})"), "streams",
      read);
}

}  // namespace

stream_queues::state stream_queues::look(const engine_access& engine) {
  bool has_advanced = false;
  if (is_listed_) {
    const result<counts> lengths = read_queue_lengths(engine);
    if (!lengths) return state::stalled;
    if (!unfinished_) {
      unfinished_.emplace();
      for (const auto& [name, length] : *lengths) (*unfinished_)[name].queued = length;
    }
    has_advanced = std::erase_if(*unfinished_, [&lengths](const auto& each) {
                     return !lengths->contains(each.first);
                   }) > 0;
    if (unfinished_->empty()) return state::finished;
  }
  const result<counts> sequences = read_last_sequences(engine);
  if (sequences && follow(*sequences)) has_advanced = true;
  if (unfinished_ && unfinished_->empty()) return state::finished;
  return has_advanced ? state::advancing : state::stalled;
}

bool stream_queues::follow(const counts& sequences) {
  if (!unfinished_) {
    unfinished_.emplace();
    for (const auto& [name, sequence] : sequences) (*unfinished_)[name].queued = UINT64_MAX;
  }
  bool has_stored = false;
  for (auto& [name, each] : *unfinished_) {
    const auto found = sequences.find(name);
    const std::uint64_t last = found == sequences.end() ? 0 : found->second;
    const std::optional<std::uint64_t> before = std::exchange(each.sequence, last);
    if (!before) continue;
    const std::uint64_t stored = last - std::min(last, *before);
    has_stored = has_stored || stored > 0;
    each.queued -= stored == 0 && !is_listed_ ? each.queued : std::min(each.queued, stored);
  }
  const auto is_finished = [](const auto& each) { return each.second.queued == 0; };
  return std::erase_if(*unfinished_, is_finished) > 0 || has_stored;
}

}  // namespace wirebird::agent
