#include "dataplane/mqtt/will_transfer.hh"

#include "dataplane/mqtt/last_will.hh"
#include "dataplane/mqtt/mqtt_service.hh"
#include "protocol/base64.hh"
#include "protocol/json_reader.hh"

namespace wirebird::mqtt {

namespace {

constexpr std::string_view adopters_subject = "$SYS.MQTT.WILLS";
constexpr const char* offers_prefix = "$SYS.MQTT.WILLS.";
constexpr std::string_view adopter_queue = "wills";
constexpr std::uint64_t will_calls_sid = 1;
constexpr std::uint64_t will_offers_sid = 2;
/// A shutdown waits for 5 s, and needs the rest to store the wills that no server has adopted.
constexpr duration transfer_time_max = 3s;
constexpr duration offer_check_interval = 5ms;
/// The time in which other servers store their wills before this one ends the quorum.
constexpr duration last_wills_time = 500ms;
constexpr std::size_t unconfirmed_wills_max = 256;
constexpr std::size_t nonce_size = sizeof(cipher_inputs::nonce);

std::string will_subject(std::string_view address, std::string_view rest) {
  return std::string(reply_root).append(address).append(live_envelope).append(rest);
}

std::string confirmation_subject(std::string_view inbox) {
  return std::string(reply_root).append(inbox).append(".WA");
}

bool is_unique_name(std::string_view text) {
  return !text.empty() && text.size() <= 32 && std::ranges::all_of(text, [](char each) {
    return each >= '0' && each <= 'z' && each != '>';
  });
}

/// `body_bytes` is authenticated because it says where the description begins.
cipher_inputs cipher_inputs_of(const mqtt_rules& rules, std::string_view key,
                               std::string_view nonce, std::string_view subject,
                               std::size_t body_bytes) {
  cipher_inputs inputs{.key = rules.sha256(key),
                       .associated = std::to_string(body_bytes).append(" ").append(subject)};
  std::ranges::copy(nonce.substr(0, nonce_size), inputs.nonce.begin());
  return inputs;
}

/// Whether most replicas of the stream in this response to STREAM.INFO run on other servers.
bool has_quorum_without(std::string_view server, std::string_view info) {
  const auto is_other = [server](std::string_view object, std::string_view key) {
    std::string name;
    bool is_offline = false;
    const std::array wanted{protocol::json_member{key, &name},
                            protocol::json_member{"offline", &is_offline}};
    return !object.empty() && protocol::read_json_object(object, wanted) && !name.empty() &&
           name != server && !is_offline;
  };
  const std::string_view cluster = split_object(info)["cluster"];
  std::uint64_t others = is_other(cluster, "leader") ? 1 : 0;
  const std::string_view list = split_object(cluster)["replicas"];
  for (auto at = list.find('{'); at != std::string_view::npos; at = list.find('{', at + 1))
    if (is_other(list.substr(at, list.find('}', at) + 1 - at), "name")) ++others;
  return 2 * others > number_at(info, "config", "num_replicas");
}

}  // namespace

will_transfer::will_transfer(mqtt_service& service) : service_(service), worker_(service.worker) {
  if (worker_.has_links()) worker_.soon([this] { connect(); });
}

void will_transfer::connect() {
  const auto id = worker_.rules.account_table->system();
  if (!id || worker_.rules.is_standalone) return;
  if (client_ == nullptr) {
    system_ = &worker_.account(*id);
    client_ = system_->make_client(*this);
  }
  if (!client_->connect()) on_disconnected();
}

void will_transfer::on_connected() {
  if (inbox_.empty()) client_->subscribe(adopters_subject, will_calls_sid, {});
}

void will_transfer::on_disconnected() {
  worker_.after(1s, [this] { connect(); });
}

void will_transfer::on_message(std::uint64_t sid, const internal_message& received) {
  using protocol::json_member;
  std::string account, server, cluster, domain;
  offer offered;
  bool is_storage_ending = false;
  const std::array wanted{json_member{"account", &account},
                          json_member{"server", &server},
                          json_member{"cluster", &cluster},
                          json_member{"domain", &domain},
                          json_member{"address", &offered.address},
                          json_member{"key", &offered.key},
                          json_member{"storage_ends", &is_storage_ending}};
  if (received.payload.empty() || !protocol::read_json_object(received.payload, wanted)) return;
  const auto id = worker_.rules.account_table->id_of(account);
  if (!id || worker_.rules.account_table->find(*id) == nullptr) return;
  if (sid == will_offers_sid) {
    const auto found = departures_.find(*id);
    if (found != departures_.end() && found->second.adopter.address.empty() &&
        is_unique_name(offered.address))
      found->second.adopter = offered;
    return;
  }
  if (server == worker_.server().id || cluster != worker_.server().cluster ||
      !received.reply.starts_with(offers_prefix) || worker_.is_heap_full())
    return;
  mqtt_store& store = service_.store_of(*id);
  if (store.domain() != domain) return;
  if (is_storage_ending) return store.absent.publish_adopted();
  // A unique name has only 64 unpredictable bits, so the key consists of two.
  if (!offers_.contains(*id))
    offers_[*id] = {unique_name(worker_), unique_name(worker_) + unique_name(worker_)};
  store.streams.ensure([this, &store, reply = std::string(received.reply)](const auto& streams) {
    if (!streams.failed() && inbox_.empty()) make_offer(store, reply);
  });
}

void will_transfer::prepare_shutdown() {
  inbox_ = unique_name(worker_);
  deadline_ = worker_.now + transfer_time_max;
  if (client_ == nullptr) return;
  client_->unsubscribe(will_calls_sid);
  worker_.after(transfer_time_max, [this] {
    for (auto& [account, each] : departures_) give_up(each);
  });
}

void will_transfer::warn_adopters() {
  for (const auto& [account, unused] : offers_) search(service_.store_of(account));
}

bool will_transfer::has_peers() const {
  return system_ != nullptr && system_->interested_peers(adopters_subject) > 0;
}

will_transfer::readiness will_transfer::readiness_for(mqtt_store& store) {
  search(store);
  const departure& own = departures_.at(store.account.id());
  return own.unsent.empty() ? own.state : readiness::pending;
}

void will_transfer::search(mqtt_store& store) {
  if (departures_.contains(store.account.id())) return;
  departure& own = departures_[store.account.id()];
  if (!has_peers() || worker_.now >= deadline_) return give_up(own);
  client_->subscribe(offers_prefix + inbox_, will_offers_sid, {});
  const auto on_confirmed = [this, &store, &own](const internal_message& answer, std::string_view) {
    raw_members members = split_object(answer.payload);
    if (const auto found = own.unconfirmed.extract(number_in(members["record"])))
      found.mapped()(members["adopted"] == "true" ? outcome::adopted : outcome::refused);
    send_wills(store);
  };
  std::ignore = store.listen(confirmation_subject(inbox_), on_confirmed);
  ++worker_.shutdown_holds;
  // The search for an adopter leaves half of the time for sending the wills.
  await_adopter(store, transfer_time_max / 2 / offer_check_interval);
  if (!store.is_local()) return call_peers(store, false);
  store.call("STREAM.INFO", retained_stream, {}, [this, &store, &own](const api_response& info) {
    if (info.failed()) return give_up(own);
    const bool is_storage_ending = !has_quorum_without(worker_.server().name, info.json);
    call_peers(store, is_storage_ending);
    if (!is_storage_ending) return;
    give_up(own);
    ++worker_.shutdown_holds;
    worker_.after(last_wills_time, [this] { --worker_.shutdown_holds; });
  });
}

void will_transfer::call_peers(mqtt_store& store, bool is_storage_ending) {
  const broker::server_description self = worker_.server();
  const std::string call =
      object_of("account", store.account.name(), "server", self.id, "cluster", self.cluster,
                "domain", store.domain(), "storage_ends", is_storage_ending);
  client_->send({adopters_subject, call, {}, offers_prefix + inbox_});
}

/// The offer may overtake the adopter's subscription, which belongs to another account.
void will_transfer::await_adopter(mqtt_store& store, unsigned checks_left) {
  departure& own = departures_.at(store.account.id());
  if (checks_left == 0 || !has_peers()) give_up(own);
  if (own.state == readiness::pending) {
    const std::string& address = own.adopter.address;
    if (address.empty() || !store.account.has_queue(will_subject(address, "any"), adopter_queue))
      return worker_.after(offer_check_interval,
                           [this, &store, checks_left] { await_adopter(store, checks_left - 1); });
    own.state = readiness::ready;
    send_wills(store);
  }
  --worker_.shutdown_holds;
}

void will_transfer::pass(mqtt_store& store, const std::string& hash, std::uint64_t sequence,
                         delayed_will will, handler done) {
  if (readiness_for(store) == readiness::impossible) return done(outcome::refused);
  ++worker_.shutdown_holds;
  const auto on_done = [this, next = std::move(done)](outcome result) {
    next(result);
    --worker_.shutdown_holds;
  };
  departures_.at(store.account.id()).unsent.push_back({hash, sequence, std::move(will), on_done});
  send_wills(store);
}

void will_transfer::send_wills(mqtt_store& store) {
  departure& own = departures_.at(store.account.id());
  while (own.state == readiness::ready && !own.unsent.empty() &&
         own.unconfirmed.size() < unconfirmed_wills_max) {
    const outgoing_will next = std::move(own.unsent.front());
    own.unsent.pop_front();
    last_will& will = *next.will.source;
    if (!will.authorize(store) || !own.unconfirmed.emplace(next.sequence, next.done).second) {
      next.done(outcome::refused);
      continue;
    }
    protocol::json_object_writer will_json = will.describe(store);
    add_members(will_json, "session", next.hash, "record", next.sequence, "inbox", inbox_,
                "ms_left", std::max<duration>(next.will.due - worker_.now, 0s) / 1ms);
    will_json.add("property_bytes", will.content.properties.size());
    const std::string json = std::move(will_json).finish();
    const std::string body = will.content.properties + will.content.payload;
    const std::string nonce = unique_name(worker_, nonce_size);
    const std::string sealed = store.rules().encrypt(
        cipher_inputs_of(store.rules(), own.adopter.key, nonce, will.content.subject, body.size()),
        body + json);
    // As a part of the envelope's subject, the JSON and the tag do not count against `max_payload`.
    const std::string encoded = protocol::to_base64(sealed.substr(body.size()));
    store.post(
        {own.adopter.address, live_envelope, nonce},
        {will.content.subject, std::string_view(sealed).substr(0, body.size()), {}, encoded});
  }
}

void will_transfer::give_up(departure& of) {
  of.state = readiness::impossible;
  for (const auto& [sequence, done] : std::exchange(of.unconfirmed, {})) done(outcome::unconfirmed);
  for (const outgoing_will& each : std::exchange(of.unsent, {})) each.done(outcome::refused);
}

void will_transfer::make_offer(mqtt_store& store, const std::string& reply) {
  const offer& own = offers_.at(store.account.id());
  // The store loses its subscriptions while its account is removed or short of memory.
  if (!store.account.has_queue(will_subject(own.address, "any"), adopter_queue))
    std::ignore = store.listen(
        will_subject(own.address, ">"),
        [this, &store](const auto& will, std::string_view tag) { on_will(store, will, tag); },
        adopter_queue);
  client_->send(
      {reply, object_of("account", store.account.name(), "address", own.address, "key", own.key)});
}

void will_transfer::on_will(mqtt_store& store, const internal_message& sealed,
                            std::string_view nonce) {
  using protocol::json_member;
  const mqtt_rules& rules = store.rules();
  const std::string& key = offers_.at(store.account.id()).key;
  const std::size_t body_bytes = sealed.payload.size();
  const auto opened =
      rules.decrypt(cipher_inputs_of(rules, key, nonce, sealed.subject, body_bytes),
                    std::string(sealed.payload) + protocol::from_base64(sealed.reply).value_or(""));
  if (!opened || opened->size() <= body_bytes) return;
  const std::string will_json = opened->substr(body_bytes);
  const std::string_view body = std::string_view(*opened).substr(0, body_bytes);
  const std::string_view properties =
      body.substr(0, number_in(split_object(will_json)["property_bytes"]));
  const std::string headers = block_of(std::string(properties));
  const internal_message received{sealed.subject, body.substr(properties.size()), headers};
  std::string hash, inbox;
  std::uint64_t sequence = 0;
  std::int64_t left = 0;
  const std::array wanted{json_member{"session", &hash}, json_member{"record", &sequence},
                          json_member{"inbox", &inbox}, json_member{"ms_left", &left}};
  if (!protocol::read_json_object(will_json, wanted) || !is_unique_name(hash) ||
      !is_unique_name(inbox))
    return;
  ++worker_.shutdown_holds;
  const auto confirm = [&store, inbox, sequence](bool is_adopted) {
    store.send({confirmation_subject(inbox), object_of("record", sequence, "adopted", is_adopted)});
    --store.worker.shutdown_holds;
  };
  const auto will = inbox_.empty() ? last_will::adopt(store, received, will_json) : nullptr;
  if (will == nullptr) return confirm(false);
  const instant due =
      worker_.now + std::clamp<std::int64_t>(left, 0, std::int64_t{UINT32_MAX} * 1000) * 1ms;
  store.absent.adopt(hash, sequence, {will, due}, confirm);
}

}  // namespace wirebird::mqtt
