#include "dataplane/mqtt/group_directory.hh"

#include "dataplane/base/siphash.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "protocol/mqtt/fields.hh"
#include "protocol/mqtt/subgroups.hh"

namespace wirebird::mqtt {

namespace {

constexpr std::size_t receipt_bytes = 17;
/// A batch has to fit into the `max_payload` of any server.
constexpr std::size_t receipt_batch_bytes = 56 * receipt_bytes;
/// The queue name of such an announcement continues with the hash and the queue name of its group.
constexpr std::string_view consumer_mark = "consumer:";
/// The key of a group is the front of its hash, which is the same in all JetStream domains. A group
/// announces its filter with its key and its queue name, and gets relayed messages at its key.
constexpr std::size_t group_key_size = 8;
/// The tag of a relayed message has its stored_copy as a digit, a letter that counts the attempts,
/// and the storage() of the sender. This tag is for a message that replaces its stored copy.
constexpr std::string_view unstored_tag = "ua";

/// The subjects below this root pass leaf connections in both directions.
std::string receipt_subject(const std::string& hash) {
  return std::string(reply_root).append(hash).append(".GR");
}

envelope to_group(std::string_view key, std::string_view tag) noexcept {
  return {key.substr(0, group_key_size), live_envelope, tag};
}

std::string_view queue_behind_key(std::string_view announced) noexcept {
  return announced.substr(std::min(announced.size(), group_key_size));
}

std::uint64_t read_receipt_hash(field_reader& fields) noexcept {
  const std::uint64_t high = fields.long_number();
  return high << 32U | fields.long_number();
}

}  // namespace

copy_receipt copy_receipt::of(copy_event kind, const internal_message& message) noexcept {
  // A Sparkplug B death gets a new timestamp on its way, so only its subject identifies it.
  const bool is_death = sparkplug_kind_of(message.subject) == sparkplug_kind::death;
  const std::uint64_t key = siphash({}, as_bytes(message.subject));
  return {kind, key, siphash({key, 0}, as_bytes(is_death ? message.subject : message.payload))};
}

copy_matcher& group_directory::add_member(const shared_group& of, mqtt_session& member) {
  local_group& group = groups_[of.hash()];
  group.members.push_back(&member);
  if (group.members.size() > 1) return *group.copies;
  group.sid = of.sid();
  group.copies = std::make_shared<copy_matcher>(store_, of.sid(), of.hash());
  const std::string key = of.hash().substr(0, group_key_size);
  const std::string relays = std::string(reply_root).append(key).append(live_envelope);
  const auto on_message = [this, hash = of.hash()](const auto& each, std::string_view tag) {
    on_relayed(hash, each, std::string(tag));
  };
  const auto on_batch = [copies = group.copies](const internal_message& batch, auto) {
    for (field_reader fields(batch.payload); fields.rest().size() >= receipt_bytes;) {
      const copy_receipt receipt{static_cast<copy_event>(fields.byte()), read_receipt_hash(fields),
                                 read_receipt_hash(fields)};
      if (receipt.event <= copy_event::live_dropped) copies->on_receipt(receipt);
    }
  };
  group.listeners = {store_.listen(receipt_subject(of.hash()), on_batch),
                     store_.listen(relays + ">", on_message, shared_group::queue),
                     store_.announce(group_filter_prefix + of.subject(), key + queue_of(of.sid()))};
  return *group.copies;
}

void group_directory::remove_member(const std::string& hash, mqtt_session& member) {
  local_group& group = groups_.at(hash);
  std::erase(group.members, &member);
  if (!group.members.empty()) return;
  for (const std::uint64_t each : group.listeners) store_.stop_listening(each);
  group.copies->on_group_left();
  groups_.erase(hash);
}

std::string group_directory::subgroup_of(const std::string& sid) const {
  return subgroup_name(queue_of(sid), shared_group(store_, sid).hash().substr(0, group_key_size));
}

bool group_directory::on_live(const std::string& hash, mqtt_session& member, stored_copy copy,
                              const broker::live_message& live) {
  const internal_message& message = live.content;
  const auto matching = store_.announced(group_filter_prefix, message.subject);
  if (matching.size() < 2) return withholds(hash, member, copy, message);
  const std::string queue = queue_of(groups_.at(hash).sid);
  std::vector<std::string_view> unserved;
  for (const std::string_view each : matching) {
    const std::string_view key = each.substr(0, group_key_size);
    if (queue_behind_key(each) != queue || hash.starts_with(key)) continue;
    // A group has no subgroup if all its members are behind a nats-server. Of the groups that have
    // the message, only the one with the lowest key relays it.
    if (!live.is_for_subgroup ||
        !store_.account.has_queue(message.subject, subgroup_name(queue, key)))
      unserved.push_back(key);
    else if (key < hash)
      return withholds(hash, member, copy, message);
  }
  const std::string tag = std::to_string(static_cast<unsigned>(copy)) + "a" + storage();
  for (const std::string_view key : unserved) store_.post(to_group(key, tag), message);
  return withholds(hash, member, copy, message);
}

bool group_directory::withholds(const std::string& hash, mqtt_session& member, stored_copy copy,
                                const internal_message& message) {
  if (copy == stored_copy::none) return false;
  // Only a member with QoS 1 prevents the deletion of the consumer.
  if (copy == stored_copy::possible || !member.groups.has_joined(groups_.at(hash).sid))
    return groups_.at(hash).copies->hold(member, copy, message);
  broadcast(hash, copy_receipt::of(copy_event::live_dropped, message));
  return true;
}

void group_directory::relay_unstored(const internal_message& message) {
  for (const std::string& each : store_.announced(group_filter_prefix, message.subject))
    store_.post(to_group(each, unstored_tag), message);
}

void group_directory::on_relayed(const std::string& hash, const internal_message& message,
                                 std::string tag) {
  local_group& group = groups_.at(hash);
  const bool is_unstored = tag.starts_with(unstored_tag.front());
  // Without a consumer, the group has taken the live copy of an unstored message.
  if (tag.size() < 2 || is_hidden_from(group.sid, message.subject) ||
      (is_unstored && !group.copies->may_have_consumer()))
    return;
  stored_copy copy = is_unstored || tag[0] == '0' ? stored_copy::none : stored_copy::possible;
  if (tag[0] == '2' && tag.substr(2) == storage()) copy = stored_copy::certain;
  for (std::size_t left = group.members.size(); left > 0; --left) {
    mqtt_session& member = *group.members[group.turn++ % group.members.size()];
    mqtt_client& client = *member.client();
    if (!client.takes_messages() || !client.subscriber.may_receive(group.sid, message.subject))
      continue;
    if (is_unstored) broadcast(hash, copy_receipt::of(copy_event::delivered, message));
    if (!withholds(hash, member, copy, message))
      client.subscriber.send_live(std::string(group.sid), message);
    return;
  }
  // A member on another worker may have the permission.
  if (tag[1] < 'a' || tag[1]++ >= 'z') return store_.worker.counts.deliveries_refused.add();
  store_.post(to_group(hash, tag), message);
}

void group_directory::broadcast(const std::string& hash, const copy_receipt& receipt) {
  if (unsent_receipts_.empty())
    store_.worker.soon([this] {
      for (const auto& [group, receipts] : std::exchange(unsent_receipts_, {}))
        for (std::size_t at = 0; at < receipts.size(); at += receipt_batch_bytes)
          store_.send({receipt_subject(group), receipts.substr(at, receipt_batch_bytes)});
    });
  std::string& batch = unsent_receipts_[hash];
  batch.push_back(static_cast<char>(receipt.event));
  for (const std::uint64_t half :
       {receipt.topic >> 32U, receipt.topic, receipt.content >> 32U, receipt.content})
    append_uint32(batch, static_cast<std::uint32_t>(half));
  // The store does not receive its own messages.
  if (const auto local = groups_.find(hash); local != groups_.end())
    local->second.copies->on_receipt(receipt);
}

const std::string& group_directory::storage() {
  if (storage_.empty())
    storage_ = store_.domain().empty() ? store_.cluster_tag()
                                       : store_.rules().short_hash("domain " + store_.domain());
  return storage_;
}

std::uint64_t group_directory::announce_consumer(const shared_group& group) {
  return store_.announce("$MQTT.share." + storage() + "." + group.subject(),
                         std::string(consumer_mark) + group.hash() + queue_of(group.sid()));
}

std::optional<std::string> group_directory::choose_live_queues(const mqtt::message& message) {
  const std::vector<std::string> all = store_.account.queues(message.subject, {});
  // The filter of the member may hide this topic.
  if (all.empty() || message.subject.starts_with('$')) return std::nullopt;
  constexpr std::size_t queue_at = consumer_mark.size() + shared_group::hash_size;
  std::multimap<std::string, std::string> served;  // hashes by queue name
  std::set<std::string> served_keys;
  for (const auto& each : store_.announced("$MQTT.share." + storage() + ".", message.subject))
    if (each.size() > queue_at && each.starts_with(consumer_mark)) {
      served.emplace(each.substr(queue_at),
                     each.substr(consumer_mark.size(), shared_group::hash_size));
      served_keys.insert(each.substr(consumer_mark.size(), group_key_size));
    }
  if (served.empty()) return std::nullopt;
  for (const std::string& each : store_.announced(group_filter_prefix, message.subject))
    if (!served_keys.contains(each.substr(0, group_key_size)))
      served.erase(std::string(queue_behind_key(each)));
  for (const auto& [queue, hash] : served)
    broadcast(hash, copy_receipt::of(copy_event::live_dropped, {message.subject, message.payload}));
  std::string queues;
  for (const std::string& each : all)
    if (!served.contains(each)) queues.append(queues.empty() ? "" : " ").append(each);
  return queues;
}

}  // namespace wirebird::mqtt
