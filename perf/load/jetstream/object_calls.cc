#include "perf/load/jetstream/object_calls.hh"

#include "dataplane/base/check.hh"
#include "perf/load/jetstream/errors.hh"
#include "protocol/base64.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <utility>

namespace wirebird::load {

namespace {

std::string object_name(std::uint64_t id) {
  return "object-" + std::to_string(id);
}

/// The two alphabets of base64 agree on these names, so the standard one serves for that of URLs.
std::string metadata_key(std::uint64_t id) {
  return "M." + protocol::to_base64(object_name(id));
}

std::string chunk_key(std::uint64_t id) {
  return "C." + std::to_string(id);
}

}  // namespace

std::optional<open_call> object_calls::put(caller& client, std::string_view token) {
  const std::optional<std::uint64_t> id = ledger_.claim(client.number);
  if (!id) return std::nullopt;
  begin(client, token, *id, step::absence);
  return open_call{call_kind::publish, *id};
}

open_call object_calls::get(caller& client, std::string_view token, std::uint64_t id) {
  begin(client, token, id, step::metadata);
  return {call_kind::fetch, id};
}

void object_calls::begin(caller& client, std::string_view token, std::uint64_t id, step first) {
  transfer& now = transfers_[client.number];
  WIREBIRD_ASSERT(now.awaited == step::nothing);
  now.bytes.clear();
  now = {.awaited = first, .id = id, .token = std::string(token), .bytes = std::move(now.bytes)};
  ask_for_metadata(client, now);
  ledger_.append_payload(id, now.bytes);
}

void object_calls::check(caller& client, const open_call&, const received_message& message) {
  transfer& now = transfers_.at(client.number);
  switch (now.awaited) {
    case step::absence:
      if (message.status != "404") {
        throw_if_status(message, "a get");
        throw run_fault("the server has an object that was never put");
      }
      now.awaited = step::acknowledgements;
      return publish_more(client, now);
    case step::acknowledgements:
      ledger_.acknowledge(now.id, acknowledged_sequence(message, outcome_));
      if (++now.done > layout_.chunks()) now.awaited = step::nothing;
      return publish_more(client, now);
    case step::metadata: return on_metadata(client, now, message);
    case step::consumer: return on_consumer(client, now, message);
    case step::chunks: return on_chunk(client, now, message);
    case step::deletion:
    case step::nothing:
      throw_if_status(message, "the deletion of a consumer");
      if (const api_response response(message.payload);
          response.error_code() != api_code::consumer_not_found)
        response.throw_if_error("cannot delete a consumer");
      now.awaited = step::nothing;
  }
}

void object_calls::ask_for_metadata(caller& client, const transfer& now) const {
  client.link.request(stream_.get_subject() + metadata_key(now.id), now.token, "");
}

void object_calls::publish_more(caller& client, transfer& now) const {
  for (; now.requested <= layout_.chunks() && now.requested < now.done + layout_.window;
       ++now.requested) {
    if (now.requested < layout_.chunks())
      client.link.request(stream_.subject() + chunk_key(now.id), now.token,
                          chunk_of(now, now.requested));
    else
      client.link.request(stream_.subject() + metadata_key(now.id), now.token, metadata_of(now.id),
                          header_block_of("Nats-Rollup: sub\r\n"));
  }
}

void object_calls::on_metadata(caller& client, transfer& now, const received_message& response) {
  if (response.status == "404" && settings_.jetstream.replicas > 1 && may_retry(now))
    return ask_for_metadata(client, now);
  if (response.status != "404") throw_if_status(response, "a get");
  if (response.payload != metadata_of(now.id)) {
    ++(response.status == "404" ? faults_.lost : faults_.garbled);
    throw wrong_messages();
  }
  now.awaited = step::consumer;
  now.retried_since = 0;
  now.consumer = "o" + client::new_id();
  protocol::json_object_writer config;
  config.add("name", now.consumer);
  config.add("filter_subject", stream_.subject() + chunk_key(now.id));
  config.add("ack_policy", "none");
  config.add("num_replicas", 1);
  config.add("mem_storage", true);
  config.add("inactive_threshold", message_lifetime);
  protocol::json_object_writer request;
  request.add("stream_name", stream_.name());
  request.add("config", std::move(config));
  client.link.request(api_subject("CONSUMER.CREATE.", now), now.token, std::move(request).finish());
}

void object_calls::on_consumer(caller& client, transfer& now,
                               const received_message& message) const {
  throw_if_status(message, "the creation of a consumer");
  api_response(message.payload).throw_if_error("cannot create a consumer");
  now.awaited = step::chunks;
  fetch_more(client, now);
}

void object_calls::fetch_more(caller& client, transfer& now) const {
  now.requested = std::min(now.done + layout_.window, layout_.chunks());
  client.link.request(api_subject("CONSUMER.MSG.NEXT.", now), now.token,
                      fetch_body(now.requested - now.done));
}

void object_calls::on_chunk(caller& client, transfer& now, const received_message& message) const {
  if (message.status == "503" && may_retry(now)) return fetch_more(client, now);
  throw_if_status(message, "a fetch");
  if (message.payload != chunk_of(now, now.done)) {
    ++faults_.garbled;
    throw wrong_messages();
  }
  if (++now.done < now.requested) return;
  if (now.done < layout_.chunks()) return fetch_more(client, now);
  now.awaited = step::deletion;
  client.link.request(api_subject("CONSUMER.DELETE.", now), now.token, "");
}

bool object_calls::may_retry(transfer& now) const {
  if (now.retried_since == 0) now.retried_since = now_ns();
  return now_ns() - now.retried_since < settings_.drain;
}

std::string_view object_calls::chunk_of(const transfer& now, std::size_t index) const {
  return std::string_view(now.bytes).substr(index * layout_.chunk_size, layout_.chunk_size);
}

std::string object_calls::metadata_of(std::uint64_t id) const {
  protocol::json_object_writer chunking;
  chunking.add("max_chunk_size", layout_.chunk_size);
  protocol::json_object_writer metadata;
  metadata.add("name", object_name(id));
  metadata.add("options", std::move(chunking));
  metadata.add("bucket", stream_.name().substr(stream_.name().find('_') + 1));
  metadata.add("nuid", std::to_string(id));
  metadata.add("size", layout_.size);
  metadata.add("chunks", layout_.chunks());
  return std::move(metadata).finish();
}

std::string object_calls::api_subject(const char* operation, const transfer& now) const {
  return api_prefix_of(settings_) + operation + stream_.name() + "." + now.consumer;
}

}  // namespace wirebird::load
