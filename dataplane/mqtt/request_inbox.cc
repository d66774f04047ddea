#include "dataplane/base/check.hh"
#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

namespace {

/// A request may get any number of responses. It stays for this time after its last use, and then
/// for as long as it is one of the client's latest requests.
constexpr duration correlation_lifetime = accounts::default_response_threshold;
constexpr std::uint64_t latest_requests_kept = 1024;

}  // namespace

struct request_inbox::entry final : broker::reply_entry {
  entry(request_inbox& of, request asked) : inbox(of), content(std::move(asked)) {}
  void on_dropped(broker::counters& counts) override { counts.mqtt_correlations_dropped.add(); }
  void on_expired(instant now) override {
    if (inbox.last_number_ - number < latest_requests_kept)
      inbox.worker_.replies().renew(*this, correlation_lifetime, now);
  }

  request_inbox& inbox;
  std::uint64_t number = inbox.last_number_;
  request content;
};

request_inbox::request_inbox(mqtt_client& client) noexcept
    : client_part(client),
      holder_{nullptr, broker::reply_kind::mqtt_request, worker_.replies().new_holder_number()} {}

request_inbox::~request_inbox() {
  worker_.replies().release(holder_);
}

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
  std::string reply = prefix_ + std::to_string(++last_number_);
  auto added =
      std::make_unique<entry>(*this, request{asked.response_subject, *asked.correlation_data});
  entry& kept = *added;
  broker::reply_store& store = worker_.replies();
  holder_.account = &worker_.rules.account_table->record(port_.account());
  store.add(holder_, store.key_of(holder_.number, reply), std::move(added),
            sizeof kept + kept.content.response_subject.capacity() +
                kept.content.correlation_data.capacity());
  store.renew(kept, correlation_lifetime, worker_.now);
  return reply;
}

std::optional<request_inbox::request> request_inbox::on_response(std::string_view reply) {
  broker::reply_store& store = worker_.replies();
  broker::reply_entry* const found = store.find(holder_.kind, store.key_of(holder_.number, reply));
  if (found == nullptr) return std::nullopt;
  store.renew(*found, correlation_lifetime, worker_.now);
  return static_cast<entry*>(found)->content;
}

}  // namespace wirebird::mqtt
