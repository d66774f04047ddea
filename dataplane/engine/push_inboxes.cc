#include "dataplane/engine/push_inboxes.hh"

#include "protocol/json_reader.hh"

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

namespace wirebird::engine {

namespace {

/// The inboxes of client libraries have about 30 bytes.
constexpr std::size_t push_inbox_bytes_max = 128;
/// A consumer with a longer `inactive_threshold` outlasts a backlog.
constexpr std::chrono::nanoseconds short_threshold_max = std::chrono::minutes(1);

struct push_consumer {
  std::string name;  ///< `STREAM.CONSUMER`; only a response has it
  std::string inbox;
  bool expires_soon = false;
};

std::string inbox_key(std::string_view subject, std::string_view queue) {
  return std::string(subject).append(queue.empty() ? "" : " ").append(queue);
}

/// returns: nothing unless the request or response is for a push consumer with acknowledgements.
std::optional<push_consumer> read_push_consumer(std::string_view json) {
  if (json.find(R"("deliver_subject")") == std::string_view::npos) return std::nullopt;
  std::string stream;
  std::string name;
  std::string subject;
  std::string queue;
  std::string durable_name;
  std::string ack_policy;
  std::int64_t threshold = 0;
  const std::array<protocol::json_member, 5> settings{{{"deliver_subject", &subject},
                                                       {"deliver_group", &queue},
                                                       {"durable_name", &durable_name},
                                                       {"ack_policy", &ack_policy},
                                                       {"inactive_threshold", &threshold}}};
  const protocol::json_members config{settings};
  const std::array<protocol::json_member, 3> members{
      {{"stream_name", &stream}, {"name", &name}, {"config", &config}}};
  if (!protocol::read_json_object(json, members) || subject.empty() || ack_policy == "none")
    return std::nullopt;
  return push_consumer{
      stream + "." + name, inbox_key(subject, queue),
      threshold > 0 ? threshold <= short_threshold_max.count() : durable_name.empty()};
}

}  // namespace

bool push_inboxes::on_described(std::string_view response) {
  std::optional<push_consumer> found = read_push_consumer(response);
  if (!found || found->inbox.size() > push_inbox_bytes_max) return false;
  if (inboxes_.size() >= inboxes_max && !inboxes_.contains(found->inbox)) {
    std::erase_if(inboxes_, [](const auto& each) { return each.second.is_withdrawn; });
    // An inbox that never gets a subscriber is never withdrawn. This also keeps such sweeps rare.
    if (inboxes_.size() > inboxes_max - inboxes_max / 8) inboxes_.clear();
  }
  inbox& known = inboxes_[std::move(found->inbox)];
  known.consumer = std::move(found->name);
  known.expires_soon = found->expires_soon;
  known.is_current = !known.is_withdrawn;
  return known.is_withdrawn;
}

bool push_inboxes::may_move(std::string_view consumer, std::string_view request) const {
  const std::optional<push_consumer> wanted = read_push_consumer(request);
  if (!wanted) return false;
  const auto known = inboxes_.find(wanted->inbox);
  return known == inboxes_.end() || known->second.consumer != consumer || !known->second.is_current;
}

push_inboxes::inbox* push_inboxes::find(std::string_view subject, std::string_view queue) {
  const auto found =
      queue.empty() ? inboxes_.find(subject) : inboxes_.find(inbox_key(subject, queue));
  return found == inboxes_.end() ? nullptr : &found->second;
}

void push_inboxes::on_subscribed(std::string_view subject, std::string_view queue) {
  if (inbox* const known = find(subject, queue)) known->is_withdrawn = false;
}

std::string_view push_inboxes::on_withdrawn(std::string_view subject, std::string_view queue) {
  inbox* const known = find(subject, queue);
  if (known == nullptr) return {};
  known->is_withdrawn = true;
  known->is_current = false;
  return known->expires_soon ? std::string_view(known->consumer) : std::string_view();
}

}  // namespace wirebird::engine
