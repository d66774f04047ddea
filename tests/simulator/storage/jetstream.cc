#include "tests/simulator/storage/jetstream.hh"

#include "dataplane/base/check.hh"
#include "protocol/base64.hh"
#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"
#include "protocol/mqtt/jetstream.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/subject.hh"

#include <algorithm>

namespace wirebird::simulator {

namespace {

using protocol::json_object_writer;
using protocol::mqtt::header_value;
using protocol::mqtt::number_in;
using protocol::mqtt::split_object;

constexpr const char* success = R"({"success":true})";

std::uint64_t number_of(std::string_view json, const char* key) {
  return number_in(split_object(json)[key]);
}

std::string ack_subjects(const std::string& stream, const std::string& consumer) {
  return "$JS.ACK." + stream + "." + consumer + ".*.*.*.*.*";
}

std::string stream_info(const stored_stream& stream, const std::string& filter) {
  std::size_t bytes = 0;
  std::map<std::string_view, unsigned> counts;
  for (const auto& [sequence, each] : stream.messages) {
    bytes += each.subject.size() + each.headers.size() + each.payload.size();
    if (!filter.empty() && protocol::matches(filter, each.subject)) ++counts[each.subject];
  }
  json_object_writer subjects;
  for (const auto& [subject, count] : counts) subjects.add(subject, count);
  json_object_writer state;
  state.add("messages", stream.messages.size());
  state.add("bytes", bytes);
  state.add("last_seq", stream.last_sequence);
  state.add("consumer_count", stream.consumers.size());
  state.add("subjects", std::move(subjects));
  return R"({"config":)" + stream.configuration + R"(,"state":)" + std::move(state).finish() + "}";
}

std::string consumer_info(const stored_stream& stream, const stored_consumer& of) {
  std::size_t waiting = 0;
  for (auto at = stream.next_of(of.filter, of.delivered + 1); at != 0;
       at = stream.next_of(of.filter, at + 1))
    ++waiting;
  json_object_writer info;
  info.add_json("config", of.configuration);
  info.add("num_pending", waiting);
  info.add("num_ack_pending", of.pending.size());
  info.add("push_bound", of.inactive_since == never);
  info.begin_object("delivered");
  info.add("stream_seq", of.delivered);
  info.add("consumer_seq", of.deliveries);
  info.end_object();
  info.begin_object("ack_floor");
  info.add("stream_seq", of.pending.empty() ? of.delivered : of.pending.begin()->first - 1);
  info.end_object();
  return std::move(info).finish();
}

std::string get_message(const stored_stream& stream, const std::string& json) {
  std::uint64_t sequence = number_of(json, "seq");
  if (const std::string last = text_in(json, "last_by_subj"); !last.empty())
    sequence = stream.last_of(last);
  if (const std::string next = text_in(json, "next_by_subj"); !next.empty())
    sequence = stream.next_of(next, sequence);
  if (!stream.messages.contains(sequence)) return api_error(10037, "no message found");
  const engine_message& found = stream.messages.at(sequence);
  json_object_writer body;
  body.add("seq", sequence);
  body.add("subject", found.subject);
  body.add("hdrs", protocol::to_base64(found.headers));
  body.add("data", protocol::to_base64(found.payload));
  body.add("time", std::to_string(found.stored.time_since_epoch().count()));
  return R"({"message":)" + std::move(body).finish() + "}";
}

/// A stream with interest retention keeps only what a consumer has yet to acknowledge.
void drop_unwanted(stored_stream& stream) {
  if (stream.configuration.find(R"("interest")") == std::string::npos) return;
  std::erase_if(stream.messages, [&stream](const auto& entry) {
    for (const auto& [name, each] : stream.consumers)
      if (entry.first > each.delivered ? protocol::matches(each.filter, entry.second.subject)
                                       : each.pending.contains(entry.first))
        return false;
    return true;
  });
}

}  // namespace

std::string api_error(unsigned code, const std::string& description) {
  return R"({"type":"response","error":{"code":400,"err_code":)" + std::to_string(code) +
         R"(,"description":")" + description + "\"}}";
}

std::string text_in(std::string_view json, const char* key) {
  std::string text;
  const std::array wanted{protocol::json_member{key, &text}};
  return protocol::read_json_object(json, wanted) ? text : "";
}

std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    parts.emplace_back(text.substr(0, text.find(separator)));
    text.remove_prefix(std::min(text.size(), parts.back().size() + 1));
  }
  return parts;
}

std::uint64_t stored_stream::last_of(std::string_view filter) const {
  for (auto each = messages.rbegin(); each != messages.rend(); ++each)
    if (protocol::matches(filter, each->second.subject)) return each->first;
  return 0;
}

std::uint64_t stored_stream::next_of(std::string_view filter, std::uint64_t first) const {
  for (auto each = messages.lower_bound(first); each != messages.end(); ++each)
    if (protocol::matches(filter, each->second.subject)) return each->first;
  return 0;
}

void jetstream::connect(uplink& link) {
  link_ = &link;
  for (const auto& [name, stream] : streams) {
    link.set_interest(stream.subject, true);
    for (const auto& [consumer, state] : stream.consumers)
      link.set_interest(ack_subjects(name, consumer), true);
  }
}

std::optional<std::string> jetstream::handle(const engine_message& request) {
  wake();
  const std::vector<std::string> tokens = split(request.subject, '.');
  const std::string& last = tokens.back();
  if (request.subject == "$JS.API.INFO") return R"({"limits":{"max_storage":-1}})";
  if (request.subject == "$JS.API.STREAM.NAMES") return R"({"total":0,"streams":[]})";
  if (request.subject.starts_with("$JS.API.STREAM."))
    return call_stream(tokens[3] == "MSG" ? "MSG." + tokens[4] : tokens[3], last, request.payload);
  if (request.subject.starts_with("$JS.API.CONSUMER."))
    return call_consumer(tokens[tokens.size() - 3], tokens[tokens.size() - 2], last,
                         request.payload);
  if (request.subject.starts_with("$JS.ACK.")) {
    auto& consumers = streams.at(tokens[2]).consumers;
    if (!consumers.contains(tokens[3])) return std::nullopt;
    auto& pending = consumers[tokens[3]].pending;
    const std::uint64_t sequence = number_in(tokens.at(5));
    const bool is_progress = request.payload == "+WPI";
    if (!request.payload.starts_with("-NAK") && !is_progress) pending.erase(sequence);
    if (pending.contains(sequence))
      pending[sequence].repeat_at =
          time_.now() + (is_progress ? consumers[tokens[3]].ack_wait
                                     : duration(number_of(request.payload.substr(4), "delay")));
    return "";
  }
  for (auto& [name, stream] : streams)
    if (protocol::matches(stream.subject, request.subject)) return store(stream, request);
  return std::nullopt;
}

std::string jetstream::store(stored_stream& stream, engine_message added) {
  const std::string id(header_value(added.headers, "Nats-Msg-Id"));
  if (stream.message_ids.contains(id))
    return R"({"duplicate":true,"seq":)" + std::to_string(stream.message_ids[id]) + "}";
  const std::uint64_t previous = stream.last_of(added.subject);
  for (const auto& [name, actual] : {std::pair{"Nats-Expected-Last-Sequence", stream.last_sequence},
                                     std::pair{"Nats-Expected-Last-Subject-Sequence", previous}})
    if (const auto expected = header_value(added.headers, name);
        !expected.empty() && number_in(expected) != actual)
      return api_error(10071, "wrong last sequence: " + std::to_string(actual));
  if (previous != 0 && number_of(stream.configuration, "max_msgs_per_subject") == 1) {
    if (text_in(stream.configuration, "discard") == "new")
      return api_error(10077, "maximum messages per subject exceeded");
    stream.messages.erase(previous);
  }
  added.stored = time_.now();
  stream.messages[++stream.last_sequence] = std::move(added);
  if (!id.empty()) stream.message_ids[id] = stream.last_sequence;
  return R"({"seq":)" + std::to_string(stream.last_sequence) + "}";
}

std::string jetstream::call_stream(const std::string& operation, const std::string& name,
                                   const std::string& json) {
  if (operation == "CREATE" && !streams.contains(name)) {
    streams[name].configuration = json;
    std::vector<std::string> subjects;
    const std::array wanted{protocol::json_member{"subjects", &subjects}};
    check(protocol::read_json_object(json, wanted), "a stream's configuration is valid");
    streams[name].subject = subjects.at(0);
    link_->set_interest(streams[name].subject, true);
  }
  if (!streams.contains(name)) return api_error(10059, "stream not found");
  stored_stream& stream = streams[name];
  if (operation == "MSG.GET") return get_message(stream, json);
  if (operation == "MSG.DELETE")
    return stream.messages.erase(number_of(json, "seq")) > 0 ? success
                                                             : api_error(10057, "no message found");
  if (operation == "PURGE") {
    const std::string filter = text_in(json, "filter");
    while (stream.messages.erase(stream.last_of(filter)) > 0) continue;
    return success;
  }
  check(operation == "CREATE" || operation == "UPDATE" || operation == "INFO",
        "the scripted engine knows this call");
  if (operation == "UPDATE") stream.configuration = json;
  return stream_info(stream, text_in(json, "subjects_filter"));
}

std::string jetstream::call_consumer(const std::string& operation, const std::string& stream,
                                     const std::string& name, const std::string& json) {
  if (!streams.contains(stream)) return api_error(10059, "stream not found");
  stored_stream& in = streams[stream];
  if (operation == "CREATE") {
    if (!in.consumers.contains(name)) in.consumers[name].delivered = in.last_sequence;
    stored_consumer& made = in.consumers[name];
    made.configuration = split_object(json)["config"];
    made.filter = text_in(made.configuration, "filter_subject");
    made.deliver_subject = text_in(made.configuration, "deliver_subject");
    made.ack_wait = duration(number_of(made.configuration, "ack_wait"));
    made.inactive_threshold = duration(number_of(made.configuration, "inactive_threshold"));
    made.max_ack_pending = number_of(made.configuration, "max_ack_pending");
    link_->set_interest(ack_subjects(stream, name), true);
  }
  if (!in.consumers.contains(name)) return api_error(10014, "consumer not found");
  if (operation != "DELETE") return consumer_info(in, in.consumers[name]);
  link_->set_interest(ack_subjects(stream, name), false);
  in.consumers.erase(name);
  return success;
}

void jetstream::run(instant now) {
  for (auto& [stream_name, stream] : streams) {
    std::vector<std::string> expired;
    for (auto& [name, each] : stream.consumers) {
      const bool is_bound = link_->has_subscriber(each.deliver_subject);
      each.inactive_since = is_bound ? never : std::min(each.inactive_since, now);
      if (is_bound) deliver(std::string(stream_name).append(".").append(name), stream, each);
      if (is_bound || each.inactive_threshold == duration::zero()) continue;
      wake_at(each.inactive_since + each.inactive_threshold);
      if (each.inactive_since + each.inactive_threshold <= now) expired.push_back(name);
    }
    for (const std::string& name : expired) call_consumer("DELETE", stream_name, name, "");
    drop_unwanted(stream);
  }
}

void jetstream::deliver(const std::string& names, const stored_stream& stream,
                        stored_consumer& to) {
  std::erase_if(to.pending,
                [&](const auto& each) { return !stream.messages.contains(each.first); });
  while (to.pending.size() < to.max_ack_pending) {
    const std::uint64_t next = stream.next_of(to.filter, to.delivered + 1);
    if (next == 0) break;
    to.pending[to.delivered = next] = {};
  }
  for (auto& [sequence, attempt] : to.pending) {
    if (attempt.repeat_at <= time_.now()) {
      attempt = {attempt.count + 1, time_.now() + to.ack_wait};
      const engine_message& found = stream.messages.at(sequence);
      std::string reply = "$JS.ACK." + names;
      for (const std::uint64_t each :
           {std::uint64_t{attempt.count}, sequence, ++to.deliveries,
            static_cast<std::uint64_t>(found.stored.time_since_epoch().count())})
        reply.append(".").append(std::to_string(each));
      // The broker only needs to know whether further messages follow.
      const bool has_more = sequence < to.delivered && attempt.count == 1;
      reply.append(has_more || stream.next_of(to.filter, to.delivered + 1) != 0 ? ".1@" : ".0@");
      link_->publish(
          {to.deliver_subject, reply.append(found.subject), found.headers, found.payload});
    }
    wake_at(attempt.repeat_at);
  }
}

}  // namespace wirebird::simulator
