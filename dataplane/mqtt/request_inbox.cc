#include "dataplane/base/check.hh"
#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

std::string request_inbox::reply_for(const mqtt::message& message) {
  WIREBIRD_ASSERT(has_response_topic(message));
  const std::string block = block_of(message.properties);
  const message_properties asked = properties_in(block);
  if (!asked.correlation_data || !client_.is_version_5() ||
      client_.subscriber.sids_for(asked.response_subject).empty())
    return asked.response_subject;
  if (prefix_.empty()) prefix_ = "_INBOX." + unique_name(worker_) + ".";
  if (!port_.is_subscribed(broker::inbox_sid) && !port_.subscribe_to_inbox(prefix_ + "*"))
    return asked.response_subject;
  const std::size_t count_max = worker_.has_spare_heap() ? requests_max : 16;
  for (; requests_.size() >= count_max || bytes_ > bytes_max; requests_.erase(requests_.begin())) {
    const request& oldest = requests_.begin()->second;
    bytes_ -= oldest.response_subject.size() + oldest.correlation_data.size();
  }
  bytes_ += asked.response_subject.size() + asked.correlation_data->size();
  requests_[++last_number_] = {asked.response_subject, *asked.correlation_data};
  return prefix_ + std::to_string(last_number_);
}

const request_inbox::request* request_inbox::find(std::string_view reply) const {
  const auto found = requests_.find(last_number_in(reply));
  return found == requests_.end() ? nullptr : &found->second;
}

}  // namespace wirebird::mqtt
