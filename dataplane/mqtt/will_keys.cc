// A sealed will is the ID of its key, the nonce, and the ciphertext in Base64.
#include "dataplane/mqtt/will_keys.hh"

#include "dataplane/mqtt/mqtt_service.hh"
#include "protocol/base64.hh"
#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::mqtt {

namespace {

constexpr std::string_view keys_subject = "$SYS.MQTT.KEYS";
/// This subject carries no messages. Each server has a queue group on it.
constexpr std::string_view servers_subject = "$SYS.MQTT.SERVERS";
constexpr std::uint64_t keys_sid = 1;
constexpr std::uint64_t servers_sid = 2;
constexpr std::size_t key_id_size = 8;
constexpr std::size_t nonce_size = sizeof(cipher_inputs::nonce);
/// A server without a store has a new key after each start.
constexpr std::size_t foreign_keys_max = 256;
/// Together they fit into any `max_payload` that JetStream can work with.
constexpr std::size_t keys_per_message = 16;

cipher_inputs cipher_inputs_of(const std::array<std::uint8_t, 32>& key, std::string_view nonce,
                               const mqtt_store& store, std::string_view client_id) {
  cipher_inputs inputs{.key = key,
                       .associated = object_of("account", store.account.name(), "id", client_id)};
  std::ranges::copy(nonce.substr(0, nonce_size), inputs.nonce.begin());
  return inputs;
}

std::string text_of_key(const std::array<std::uint8_t, 32>& bytes) {
  return {bytes.begin(), bytes.end()};
}

}  // namespace

will_keys::will_keys(mqtt_service& service) : service_(service), worker_(service.worker) {
  const mqtt_rules& rules = *worker_.rules.mqtt;
  if (rules.wills->secret.empty()) return;
  private_ = key_of(text_of_key(rules.sha256("private " + rules.wills->secret)));
  shared_ = key_of(text_of_key(rules.sha256("shared " + rules.wills->secret)));
  if (!worker_.server().cluster.empty()) worker_.soon([this] { connect(); });
}

will_keys::key will_keys::key_of(std::string_view text) const {
  key made{worker_.rules.mqtt->short_hash(text, key_id_size)};
  std::ranges::copy(text.substr(0, made.bytes.size()), made.bytes.begin());
  return made;
}

std::string will_keys::seal(const mqtt_store& store, std::string_view client_id,
                            std::string_view text, bool is_shared) const {
  const key& own = is_shared ? shared_ : private_;
  if (own.id.empty()) return {};
  const std::string nonce = unique_name(worker_, nonce_size);
  return own.id + nonce +
         protocol::to_base64(
             store.rules().encrypt(cipher_inputs_of(own.bytes, nonce, store, client_id), text));
}

std::optional<will_keys::opened_will> will_keys::open(const mqtt_store& store,
                                                      const session_record& record) const {
  const std::string_view sealed = record.will;
  if (sealed.size() <= key_id_size + nonce_size) return std::nullopt;
  const std::string_view id = sealed.substr(0, key_id_size);
  const key* const own = id == shared_.id ? &shared_ : id == private_.id ? &private_ : nullptr;
  const auto other = std::ranges::find(foreign_, id, &key::id);
  if (own == nullptr && other == foreign_.end()) return std::nullopt;
  auto text = store.rules().decrypt(
      cipher_inputs_of((own == nullptr ? *other : *own).bytes, sealed.substr(key_id_size), store,
                       record.client_id),
      protocol::from_base64(sealed.substr(key_id_size + nonce_size)).value_or(""));
  if (!text) return std::nullopt;
  return opened_will{std::move(*text), own != nullptr};
}

/// The other servers keep the key only in memory, and they may all be stopping too. Without links,
/// no subscriber is left that could miss the will.
bool will_keys::outlasts_stop(bool is_shared) const {
  return worker_.rules.mqtt->wills->is_kept &&
         (!worker_.has_links() || (is_shared && !peers().empty()));
}

std::string will_keys::cluster_prefix() const {
  return worker_.rules.mqtt->short_hash(worker_.server().cluster) + ".";
}

void will_keys::connect() {
  const auto id = worker_.rules.account_table->system();
  if (!id) return;
  if (client_ == nullptr) {
    system_ = &worker_.account(*id);
    client_ = system_->make_client(*this);
  }
  if (!client_->connect()) on_disconnected();
}

void will_keys::on_connected() {
  client_->subscribe(keys_subject, keys_sid, {});
  client_->send({keys_subject, object_of("cluster", cluster_prefix(), "asks", true)});
  if (!announced_.empty()) client_->subscribe(servers_subject, servers_sid, announced_);
}

void will_keys::on_disconnected() {
  worker_.after(1s, [this] { connect(); });
}

/// A cluster without a configured name may change its name.
void will_keys::announce_server() {
  const broker::server_description server = worker_.server();
  const std::string name =
      cluster_prefix().append(server.id) + "." + worker_.rules.mqtt->short_hash(server.name);
  if (client_ == nullptr || name == announced_ || !client_->connect()) return;
  if (!std::exchange(announced_, name).empty()) client_->unsubscribe(servers_sid);
  client_->subscribe(servers_subject, servers_sid, announced_);
}

std::set<std::string> will_keys::peers() const {
  std::set<std::string> ids;
  if (system_ == nullptr) return ids;
  const std::string prefix = cluster_prefix();
  for (const std::string& each : system_->queues(servers_subject, servers_subject))
    if (each.starts_with(prefix))
      ids.insert(each.substr(prefix.size(), each.rfind('.') - prefix.size()));
  ids.erase(std::string(worker_.server().id));
  return ids;
}

bool will_keys::has_peer(const std::string& origin) const {
  const auto is_meant = [prefix = cluster_prefix(), end = "." + origin](const std::string& each) {
    return each.starts_with(prefix) && each.ends_with(end);
  };
  return system_ != nullptr &&
         std::ranges::any_of(system_->queues(servers_subject, servers_subject), is_meant);
}

void will_keys::share(const std::vector<std::string>& returned) {
  if (client_ == nullptr) return;
  std::vector<std::string> keys{protocol::to_base64(text_of_key(shared_.bytes))};
  const auto send = [&](const std::vector<std::string>& servers) {
    client_->send({keys_subject, object_of("cluster", cluster_prefix(), "keys",
                                           std::exchange(keys, {}), "returned", servers)});
  };
  for (const key& each : foreign_) {
    if (keys.size() == keys_per_message) send({});
    keys.push_back(protocol::to_base64(text_of_key(each.bytes)));
  }
  send(returned);
}

void will_keys::on_message(std::uint64_t sid, const internal_message& received) {
  using protocol::json_member;
  std::string cluster;
  std::vector<std::string> keys;
  std::vector<std::string> returned;
  bool asks = false;
  const std::array wanted{json_member{"cluster", &cluster}, json_member{"keys", &keys},
                          json_member{"returned", &returned}, json_member{"asks", &asks}};
  if (sid != keys_sid || received.payload.empty() ||
      !protocol::read_json_object(received.payload, wanted) || cluster != cluster_prefix())
    return;
  for (const std::string& each : keys) {
    const std::string text = protocol::from_base64(each).value_or("");
    if (text.size() != shared_.bytes.size()) continue;
    key learnt = key_of(text);
    if (learnt.id == shared_.id || std::ranges::contains(foreign_, learnt.id, &key::id)) continue;
    if (foreign_.size() == foreign_keys_max) foreign_.pop_front();
    foreign_.push_back(std::move(learnt));
  }
  if (asks && !announced_.empty()) share({});
  if (std::ranges::contains(returned, worker_.server().id)) service_.confirm_sessions();
}

}  // namespace wirebird::mqtt
