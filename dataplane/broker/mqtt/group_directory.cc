#include "dataplane/broker/mqtt/group_directory.hh"

#include "dataplane/broker/mqtt/group_copies.hh"
#include "dataplane/broker/mqtt/shared_group.hh"
#include "protocol/mqtt/fields.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::broker {

namespace {

constexpr std::size_t receipt_bytes = 17;
/// A batch has to fit into the `max_payload` of any server.
constexpr std::size_t receipt_batch_bytes = 56 * receipt_bytes;
/// The queue name of an announcement continues with the hash and the queue name of its group.
constexpr std::string_view announcement_mark = "consumer:";

/// The subjects below this root pass leaf connections in both directions.
std::string receipt_subject(const std::string& hash) {
  return std::string(mqtt::reply_root).append(hash).append(".GR");
}

std::uint64_t read_receipt_hash(mqtt::field_reader& fields) noexcept {
  const std::uint64_t high = fields.long_number();
  return high << 32U | fields.long_number();
}

}  // namespace

std::uint64_t group_receipt::topic_of(std::string_view subject) noexcept {
  return siphash({}, as_bytes(subject));
}

group_receipt group_receipt::of(group_event kind, std::string_view subject,
                                std::string_view payload) noexcept {
  // Each copy of a Sparkplug B death gets a timestamp of its own.
  if (mqtt::sparkplug_kind_of(subject) == mqtt::sparkplug_kind::death) payload = subject;
  const std::uint64_t key = topic_of(subject);
  return {kind, key, siphash({key, 0}, as_bytes(payload))};
}

group_copies& group_directory::add_member(const std::string& hash) {
  local_group& group = groups_[hash];
  if (group.members++ > 0) return *group.copies;
  group.copies = std::make_shared<group_copies>(store_, hash);
  const auto on_batch = [copies = group.copies](const internal_message& batch) {
    for (mqtt::field_reader fields(batch.payload); fields.rest().size() >= receipt_bytes;) {
      const group_receipt receipt{static_cast<group_event>(fields.byte()),
                                  read_receipt_hash(fields), read_receipt_hash(fields)};
      if (receipt.event <= group_event::live_dropped) copies->on_receipt(receipt);
    }
  };
  group.listener = store_.listen(receipt_subject(hash), on_batch);
  return *group.copies;
}

void group_directory::remove_member(const std::string& hash) {
  local_group& group = groups_.at(hash);
  if (--group.members > 0) return;
  store_.stop_listening(group.listener);
  groups_.erase(hash);
}

void group_directory::broadcast(const std::string& hash, const group_receipt& receipt) {
  if (unsent_receipts_.empty()) store_.context().soon([this] { send_receipts(); });
  std::string& batch = unsent_receipts_[hash];
  batch.push_back(static_cast<char>(receipt.event));
  for (const std::uint64_t half :
       {receipt.topic >> 32U, receipt.topic, receipt.content >> 32U, receipt.content})
    mqtt::append_uint32(batch, static_cast<std::uint32_t>(half));
  // The store does not receive its own messages.
  if (const auto local = groups_.find(hash); local != groups_.end())
    local->second.copies->on_receipt(receipt);
}

void group_directory::send_receipts() {
  for (const auto& [hash, receipts] : std::exchange(unsent_receipts_, {}))
    for (std::size_t at = 0; at < receipts.size(); at += receipt_batch_bytes)
      store_.send(
          {receipt_subject(hash), std::string_view(receipts).substr(at, receipt_batch_bytes)});
}

/// Only the servers that are known to use the same JetStream have the same prefix.
std::string group_directory::announcement_subject(std::string_view subject) {
  if (announcement_prefix_.empty()) {
    const client_state& state = store_.context().state;
    std::string storage = "domain " + store_.domain();
    if (store_.domain().empty())
      storage = state.names.is_clustered() ? state.names.cluster : state.identity->server_id;
    announcement_prefix_ = "$MQTT.share." + store_.context().short_hash(storage) + ".";
  }
  return std::string(announcement_prefix_).append(subject);
}

std::uint64_t group_directory::announce_consumer(const std::string& hash, std::string_view subject,
                                                 std::string_view queue) {
  return store_.listen(
      announcement_subject(subject), [](const auto&) {},
      std::string(announcement_mark).append(hash).append(queue));
}

std::optional<std::string> group_directory::choose_live_queues(const mqtt::message& message,
                                                               const match_result& plan) {
  // The filter of the member may hide this topic.
  if (message.subject.starts_with('$')) return std::nullopt;
  const match_ref announced = store_.context().state.interest.match(
      announcement_subject(message.subject), store_.account().id);
  std::set<std::string_view> served;
  for (std::size_t i = 0; i < announced->groups(); ++i) {
    const std::string_view name = announced->group_name(i);
    constexpr std::size_t queue_at = announcement_mark.size() + shared_group::hash_size;
    if (name.size() <= queue_at || !name.starts_with(announcement_mark)) continue;
    // Permissions that deny these subjects still admit a subscription that begins with wildcards.
    const auto has_prefix = [this](const subscription* one) {
      return plain_subject(one->group->subject->text()).starts_with(announcement_prefix_);
    };
    if (std::ranges::none_of(announced->group(i).all, has_prefix) &&
        std::ranges::none_of(announced->link_members(i), has_prefix))
      continue;
    served.insert(name.substr(queue_at));
    broadcast(std::string(name.substr(announcement_mark.size(), shared_group::hash_size)),
              group_receipt::of(group_event::live_dropped, message.subject, message.payload));
  }
  if (served.empty()) return std::nullopt;
  std::string queues;
  for (std::size_t i = 0; i < plan.groups(); ++i)
    if (!served.contains(plan.group_name(i)))
      queues.append(queues.empty() ? "" : " ").append(plan.group_name(i));
  return queues;
}

}  // namespace wirebird::broker
