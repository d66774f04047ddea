#pragma once

#include "dataplane/mqtt/vocabulary.hh"
#include "protocol/base64.hh"
#include "protocol/json_reader.hh"
#include "protocol/subject.hh"

namespace wirebird::mqtt::test {

/// The streams of MQTT. All of them exist, and a test makes the deliveries of the consumers itself.
struct fake_jetstream {
  /// returns: the response, if the subject is one of JetStream.
  std::optional<std::string> handle(const kept_message& request) {
    const std::string& subject = request.subject;
    if (subject.starts_with("$JS.ACK.")) {
      acknowledgements.push_back(subject + " " + request.payload);
      return "";
    }
    if (const auto found = fixed_responses.find(subject); found != fixed_responses.end())
      return found->second();
    if (!has_leader && subject.ends_with(message_stream.name)) return std::nullopt;
    for (const stream_names& each :
         {session_stream, message_stream, unreleased_stream, pubrel_stream, retained_stream}) {
      if (subject.starts_with(each.prefix)) return append(each, request);
      if (const std::size_t at = subject.find(each.name); at != std::string::npos)
        return call(subject.substr(0, at), each, subject.substr(subject.rfind('.') + 1),
                    request.payload);
    }
    return std::nullopt;
  }

  bool has_no_responder(std::string_view subject) const {
    return !has_leader && subject.starts_with(message_stream.prefix);
  }

  /// returns: the messages on these subjects, oldest first.
  std::vector<stream_message> find(std::string_view filter) const {
    std::vector<stream_message> found;
    for (const auto& [sequence, each] : messages)
      if (protocol::matches(filter, each.subject)) found.push_back(each);
    return found;
  }

  std::map<std::uint64_t, stream_message> messages;  ///< of all streams, by sequence
  std::map<std::string, std::string> consumers;      ///< their delivery subjects by name
  std::vector<std::string> acknowledgements;
  std::uint64_t last_sequence = 0;
  /// By subject. They replace the usual handling of a request.
  std::map<std::string, std::function<std::optional<std::string>()>> fixed_responses;
  bool has_leader = true;  ///< of `$MQTT_msgs`

 private:
  static std::string error(api_error code, const std::string& description = "failed") {
    return R"({"error":)" +
           object_of("err_code", static_cast<std::uint64_t>(code), "description", description) +
           "}";
  }

  std::string append(const stream_names& to, const kept_message& sent) {
    const std::vector<stream_message> old = find(sent.subject);
    const std::string_view id = header_value(sent.headers, "Nats-Msg-Id");
    for (const stream_message& each : old)
      if (!id.empty() && header_value(each.headers, "Nats-Msg-Id") == id)
        return object_of("seq", each.sequence, "duplicate", true);
    const std::string_view expected = header_value(sent.headers, expected_sequence_header);
    if (!header_value(sent.headers, "Nats-Expected-Last-Sequence").empty() ||
        (!expected.empty() && number_in(expected) != (old.empty() ? 0 : old.back().sequence)))
      return error(api_error::wrong_sequence, "wrong last sequence: 0");
    if (to.name == unreleased_stream.name && !old.empty())
      return error(api_error::store_failed, "maximum messages per subject exceeded");
    if (to.name != message_stream.name && !old.empty()) messages.erase(old.back().sequence);
    ++last_sequence;
    messages[last_sequence] = {last_sequence, sent.subject, sent.headers, sent.payload};
    return object_of("stream", to.name, "seq", last_sequence);
  }

  std::string call(const std::string& operation, const stream_names& in, const std::string& name,
                   const std::string& json) {
    std::string filter;
    std::uint64_t from = 0;
    const std::array wanted{
        protocol::json_member{"last_by_subj", &filter}, protocol::json_member{"filter", &filter},
        protocol::json_member{"next_by_subj", &filter}, protocol::json_member{"seq", &from}};
    if (!json.empty() && !protocol::read_json_object(json, wanted)) return error(api_error::other);
    if (operation.ends_with("STREAM.INFO."))
      return R"({"config":{"max_msgs_per_subject":1,"subjects":[")" + in.subject(">") +
             R"("]},"state":)" + object_of("last_seq", last_sequence, "bytes", 1 << 30) + "}";
    if (operation.ends_with("MSG.GET.")) {
      std::vector<stream_message> found = find(filter);
      std::erase_if(found, [from](const stream_message& each) { return each.sequence < from; });
      if (found.empty()) return error(api_error::message_not_found);
      const stream_message& one = from == 0 ? found.back() : found.front();
      return R"({"message":)" +
             object_of("seq", one.sequence, "subject", one.subject, "hdrs",
                       protocol::to_base64(one.headers), "data", protocol::to_base64(one.payload)) +
             "}";
    }
    if (operation.ends_with("MSG.DELETE.")) messages.erase(from);
    if (operation.ends_with("PURGE."))
      for (const stream_message& each : find(filter)) messages.erase(each.sequence);
    if (operation.ends_with("CONSUMER.DELETE.")) consumers.erase(name);
    if (operation.ends_with("CREATE."))
      consumers[name] = read_consumer(split_object(json)["config"])->deliver_subject;
    return "{}";
  }
};

}  // namespace wirebird::mqtt::test
