// What a PUBREL does: it copies its message from `$MQTT_qos2in` to `$MQTT_msgs`, and deletes it.
#include "dataplane/mqtt/message_copies.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "dataplane/mqtt/retained_messages.hh"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::mqtt {

namespace {

/// With the sequence, this makes the ID of the copy. Without it, the time of the message does.
constexpr std::string_view unreleased_id_header = "Nmqtt-Id";
constexpr std::size_t held_bytes_max = std::size_t{128} * 1024;
/// For the ID, and for the memory of an entry beside its texts.
constexpr std::size_t held_extra_bytes = 256;

void add_header(std::string& block, std::string_view name, std::string_view value) {
  block.insert(block.size() - 2, std::string(name).append(":").append(value).append("\r\n"));
}

std::size_t held_bytes_of(std::string_view headers, std::string_view payload) noexcept {
  return held_extra_bytes + headers.size() + payload.size();
}

}  // namespace

/// A copy that has failed must not be overtaken. So a copy that is sent while an earlier one is
/// unanswered has the condition that the earlier one is the last message of the stream. If another
/// publisher has come between them, it is repeated, with a smaller window.
struct client_publisher::release_batch {
  enum class step : std::uint8_t { unloaded, loading, loaded, copying, finished };
  struct entry {
    std::uint16_t id = 0;
    step at = step::unloaded;
    std::optional<reason_code> answer{};
    std::uint64_t sequence = 0;  ///< in `$MQTT_qos2in`; 0: the message was only in memory
    std::string copy_id{};
    mqtt::message content{};
  };

  std::vector<entry> entries;
  std::size_t window = 1;  ///< limits `open_copies`
  std::size_t open_copies = 0;
  std::size_t next = 0;  ///< no earlier entry waits for its copy, apart from a repetition
  std::size_t repeated = SIZE_MAX;  ///< the first entry whose condition has failed
  std::size_t last_copy = 0;
  std::size_t answered = 0;
};

bool client_publisher::hold(std::uint16_t id, std::string& headers, const std::string& payload,
                            instant until) {
  mqtt_store& store = client_.session->store;
  const std::size_t bytes = held_bytes_of(headers, payload);
  const std::size_t before = held_ == nullptr ? 0 : held_->charge.bytes();
  if (before + bytes > held_bytes_max || !worker_.has_spare_heap(bytes) ||
      bytes > std::min(port_.max_payload(), store.message_bytes_max()))
    return false;
  if (held_ == nullptr) held_ = std::make_unique<held_messages>();
  add_header(headers, unreleased_id_header, unique_name(worker_));
  held_->messages[id] = {{.headers = headers, .payload = payload}, until};
  store.account.charge(held_->charge, before + held_bytes_of(headers, payload));
  return true;
}

std::optional<stream_message> client_publisher::take_held(std::uint16_t id) {
  if (held_ == nullptr || !held_->messages.contains(id)) return std::nullopt;
  auto [stored, until] = std::move(held_->messages.extract(id).mapped());
  client_.session->store.account.charge(
      held_->charge, held_->charge.bytes() - held_bytes_of(stored.headers, stored.payload));
  if (held_->messages.empty()) held_.reset();
  if (until != never && (stored.sequence == 0 || worker_.now > until)) return std::nullopt;
  return std::move(stored);
}

void client_publisher::release(const std::vector<std::uint16_t>& ids) {
  auto batch = std::make_shared<release_batch>();
  batch->entries.reserve(ids.size());
  for (const std::uint16_t id : ids) batch->entries.push_back({id});
  // The replicas of a stream may disagree about the condition, and an error has no domain.
  if (!worker_.has_links()) batch->window = ids.size();
  advance(batch);
}

void client_publisher::advance(const std::shared_ptr<release_batch>& batch) {
  using step = release_batch::step;
  const mqtt_session& session = *client_.session;
  if (batch->repeated != SIZE_MAX) {
    if (batch->open_copies > 0) return;
    batch->next = std::exchange(batch->repeated, SIZE_MAX);
    batch->window = std::max<std::size_t>(batch->window / 2, 1);
  }
  for (; batch->next < batch->entries.size() && session.client() != nullptr; ++batch->next) {
    const open_release own{batch, batch->next};
    const step& at = batch->entries[own.index].at;
    if (has_failed_release_ && (at == step::unloaded || at == step::loaded))
      complete_release(own, std::nullopt);
    if (at == step::unloaded) load_released(own);
    if (at == step::loading || session.client() == nullptr) return;
    if (at == step::loaded && !copy_released(own)) return;
  }
}

/// One load at a time bounds the memory. It costs little, because a load needs no sync.
void client_publisher::load_released(const open_release& own) {
  mqtt_session& session = *client_.session;
  release_batch::entry& entry = own.batch->entries[own.index];
  if (const auto held = take_held(entry.id)) return on_released_loaded(own, *held);
  entry.at = release_batch::step::loading;
  const auto on_loaded = session.while_connected([this, own, &session](const api_response& found) {
    if (found.error == api_error::message_not_found) {
      complete_release(own, reason_code::packet_id_not_found);
    } else if (!found.failed()) {
      on_released_loaded(own, found.message);
    } else if (session.fail_unless_ended("load a message", found)) {
      has_failed_release_ = !session.record.is_clean;
      complete_release(own, std::nullopt);
    }
    if (session.client() != nullptr) advance(own.batch);
  });
  const auto load = [&session, on_loaded, id = std::to_string(entry.id)] {
    session.store.load_last(unreleased_stream, session.unreleased_subject(id), on_loaded);
  };
  session.store.is_busy() ? session.when_free(load) : load();
}

void client_publisher::on_released_loaded(const open_release& own, const stream_message& stored) {
  release_batch::entry& entry = own.batch->entries[own.index];
  const std::string_view id = header_value(stored.headers, unreleased_id_header);
  entry.sequence = stored.sequence;
  entry.copy_id = std::to_string(stored.sequence).append("@").append(id.empty() ? stored.time : id);
  entry.at = release_batch::step::copying;
  mqtt_session& session = *client_.session;
  std::optional<mqtt::message> found = read_unreleased(stored);
  if (!found || !may_publish(*found, entry.id) ||
      has_expired(expiry_in(stored.headers), worker_.unix_ms()))
    return remover_of(session, own, false)({});
  found->user = port_.credentials().user;
  note_retain(*found);
  entry.content = std::move(*found);
  entry.at = release_batch::step::loaded;
}

/// The message is copied before it is deleted, so a crash cannot lose it, and JetStream discards a
/// second copy by its ID. The steps from here on go on if the client leaves.
bool client_publisher::copy_released(const open_release& own) {
  release_batch& batch = *own.batch;
  if (batch.open_copies >= batch.window) return false;
  mqtt_session& session = *client_.session;
  release_batch::entry& entry = batch.entries[own.index];
  std::string headers = stored_headers(entry.content, entry.copy_id);
  const bool has_condition = batch.open_copies > 0;
  if (has_condition) {
    add_header(headers, "Nats-Expected-Last-Msg-Id", batch.entries[batch.last_copy].copy_id);
    if (headers.size() + entry.content.payload.size() > session.store.message_bytes_max() ||
        session.store.is_busy())
      return false;
  }
  entry.at = release_batch::step::copying;
  batch.last_copy = own.index;
  ++batch.open_copies;
  const auto on_copied = [own, has_condition, &session](const api_response& copied) {
    --own.batch->open_copies;
    if (has_condition && copied.failed() && copied.error != api_error::timeout) {
      own.batch->entries[own.index].at = release_batch::step::loaded;
      own.batch->repeated = std::min(own.batch->repeated, own.index);
    } else {
      publish_released(session, own, copied);
    }
    if (session.client() != nullptr) session.client()->publisher.advance(own.batch);
  };
  session.store.append(
      {message_stream.subject(entry.content.subject), entry.content.payload, headers},
      session.before_successor(on_copied));
  return true;
}

void client_publisher::publish_released(mqtt_session& session, const open_release& own,
                                        const api_response& copied) {
  mqtt_store& store = session.store;
  release_batch::entry& entry = own.batch->entries[own.index];
  const mqtt::message content = std::exchange(entry.content, {});
  mqtt_client* const client = session.client();
  if (copied.failed() && client != nullptr)
    client->publisher.has_failed_release_ = !session.record.is_clean;
  // A request without an answer may have succeeded, and then its repetition is a duplicate.
  if (copied.failed() && copied.error != api_error::timeout)
    return remover_of(session, own, false)(copied);
  const response_handler remove = remover_of(session, own, true);
  const message_copies copies(store, content, entry.copy_id);
  if (!copied.is_duplicate && !store.is_published(entry.copy_id))
    client == nullptr ? copies.publish(store.client(), {})
                      : copies.publish(*client->port, client->publisher.reply_for(content));
  // The live copy has promised the copies of the importers, whatever has become of this one.
  if (copied.failed()) {
    copies.store_imported(ignore_response);
    return remove(copied);
  }
  copies.store_imported([remove, &store, content](const api_response& exported) {
    if (exported.failed() || !is_to_be_retained(content)) return remove(exported);
    retain(store, content, remove);
  });
}

response_handler client_publisher::remover_of(mqtt_session& session, const open_release& own,
                                              bool is_published) {
  const std::uint64_t sequence = own.batch->entries[own.index].sequence;
  const auto on_released = session.before_successor([=, &session](const api_response& outcome) {
    if (outcome.failed() && is_published)
      session.store.announce_published(own.batch->entries[own.index].copy_id);
    if (outcome.failed())
      session.fail_unless_ended("release a message", outcome);
    else if (sequence != 0 && session.unreleased > 0)
      --session.unreleased;
    if (session.client() != nullptr)
      session.client()->publisher.complete_release(own, reason_code::success);
  });
  return [on_released, sequence, &store = session.store](const api_response& copied) {
    if (copied.failed() || sequence == 0) return on_released(copied);
    store.delete_message(unreleased_stream, sequence, on_released);
  };
}

void client_publisher::complete_release(const open_release& own,
                                        std::optional<reason_code> answer) {
  auto& entries = own.batch->entries;
  std::size_t& answered = own.batch->answered;
  entries[own.index].at = release_batch::step::finished;
  entries[own.index].answer = answer;
  for (; answered < entries.size() && entries[answered].at == release_batch::step::finished;
       ++answered) {
    const release_batch::entry& next = entries[answered];
    if (!next.answer) continue;
    const bool hides_code =
        !client_.is_version_5() || (v5_ && v5_->permitted_responses.erase(next.id) > 0);
    client_.send(ack_packet(packet_type::pubcomp, next.id,
                            hides_code ? reason_code::success : *next.answer));
  }
  if (answered == entries.size()) client_.reader.set_gate(gate::open);
}

}  // namespace wirebird::mqtt
