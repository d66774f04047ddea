#include "dataplane/engine/ephemeral_inboxes.hh"

#include "protocol/json_reader.hh"

#include <array>
#include <utility>

namespace wirebird::engine {

namespace {

/// The inboxes of client libraries have about 30 bytes.
constexpr std::size_t ephemeral_inbox_bytes_max = 128;

std::string inbox_key(std::string_view subject, std::string_view queue) {
  return std::string(subject).append(queue.empty() ? "" : " ").append(queue);
}

}  // namespace

void ephemeral_inboxes::on_created(std::string_view response) {
  if (response.find(R"("deliver_subject")") == std::string_view::npos) return;
  std::string subject;
  std::string queue;
  std::string durable_name;
  std::string ack_policy;
  const std::array<protocol::json_member, 4> settings{{{"deliver_subject", &subject},
                                                       {"deliver_group", &queue},
                                                       {"durable_name", &durable_name},
                                                       {"ack_policy", &ack_policy}}};
  const protocol::json_members config{settings};
  const std::array<protocol::json_member, 1> members{{{"config", &config}}};
  if (!protocol::read_json_object(response, members) || subject.empty() || !durable_name.empty() ||
      ack_policy == "none" || subject.size() + queue.size() > ephemeral_inbox_bytes_max)
    return;
  std::string key = inbox_key(subject, queue);
  // An inbox that never gets a subscriber is never withdrawn, so only this removes its entry.
  if (subscribed_.size() >= inboxes_max) subscribed_.clear();
  if (!deferred_.contains(key)) subscribed_.insert(std::move(key));
}

void ephemeral_inboxes::on_subscribed(std::string_view subject, std::string_view queue) {
  if (deferred_.empty()) return;
  std::string key = inbox_key(subject, queue);
  if (deferred_.erase(key) > 0 && subscribed_.size() < inboxes_max)
    subscribed_.insert(std::move(key));
}

bool ephemeral_inboxes::defer_withdrawal(std::string_view subject, std::string_view queue,
                                         std::uint64_t mark) {
  if (subscribed_.empty()) return false;
  const auto found =
      queue.empty() ? subscribed_.find(subject) : subscribed_.find(inbox_key(subject, queue));
  if (found == subscribed_.end()) return false;
  auto inbox = subscribed_.extract(found);
  if (mark == 0 || deferred_.size() >= inboxes_max) return false;
  deferred_.emplace(std::move(inbox.value()), mark);
  return true;
}

std::string ephemeral_inboxes::take_withdrawals(std::uint64_t position) {
  std::string lines;
  std::erase_if(deferred_, [&](const auto& each) {
    if (each.second <= position) lines.append("LS- ").append(each.first).append("\r\n");
    return each.second <= position;
  });
  return lines;
}

}  // namespace wirebird::engine
