#include "control/keeper/single_replica_report.hh"

#include "control/keeper/engine_request.hh"
#include "control/keeper/keeper_messages.hh"
#include "control/keeper/store_format.hh"
#include "protocol/json_access.hh"

#include <set>
#include <string_view>
#include <vector>

namespace wirebird::agent {

namespace {

struct single_replica_lines {
  std::string streams;
  std::string push_consumers;
  bool has_sources = false;
  bool has_consumers = false;
  std::set<std::string> accounts;  ///< all that the engine lists
};

/// throws: if a value has another form.
void add_single_replica(single_replica_lines& lines, const std::string& account, json_ref stream) {
  json_ref config = stream.at("config");
  lines.streams += "stream " + account + " " + text_at(config, "/name");
  for (json_ref subject : json_list(config, "subjects")) lines.streams += " " + text_at(subject);
  lines.streams += "\n";
  if (config.as_object().contains("mirror") || config.as_object().contains("sources"))
    lines.has_sources = true;
  if (stream.at("state").at("consumer_count").as_int64() > 0) lines.has_consumers = true;
  for (json_ref consumer : json_list(stream, "consumer_detail"))
    if (json_ref inbox = json_at(consumer.at("config"), "/deliver_subject"); inbox.is_string())
      lines.push_consumers += "push " + account + " " + text_at(inbox) + "\n";
}

result<single_replica_lines> list_single_replicas(const engine_access& engine,
                                                  bool with_consumers) {
  const std::string options = R"({"accounts":true,"streams":true,"config":true,"limit":10000000)" +
                              std::string(with_consumers ? R"(,"consumer":true})" : "}");
  const auto read = [](json_ref document) -> result<single_replica_lines> {
    single_replica_lines lines;
    for (json_ref account : json_list(document.at("data"), "account_details")) {
      const std::string& name = *lines.accounts.insert(text_at(account, "/id")).first;
      for (json_ref stream : json_list(account, "stream_detail"))
        if (stream.at("config").at("num_replicas").as_int64() == 1)
          add_single_replica(lines, name, stream);
    }
    return lines;
  };
  return read_reply(request_from_engine(engine.port, engine.secret,
                                        "$SYS.REQ.SERVER." + engine.id + ".JSZ", options),
                    "streams", read);
}

}  // namespace

std::string describe_single_replicas(const engine_access& engine,
                                     const std::filesystem::path& store) {
  constexpr std::string_view incomplete = "incomplete\n";
  auto listed = list_single_replicas(engine, false);
  // The consumers of all streams can make a long list, so this asks for them only if necessary.
  if (listed && listed->has_consumers) listed = list_single_replicas(engine, true);
  if (!listed) return std::string(incomplete);
  std::string text = listed->push_consumers + listed->streams;
  if (listed->has_sources) text += "sources\n";
  for (const std::string& account : stored_accounts(store))
    if (!listed->accounts.contains(account)) text += "unlisted " + account + "\n";
  if (const auto owners = memory_stream_owners(store))
    for (const std::string& each : *owners) text += "memory " + each + "\n";
  else
    text += incomplete;
  if (text.size() < keeper_packet_bytes_max) return text;
  text.resize(text.rfind('\n', keeper_packet_bytes_max - incomplete.size() - 2) + 1);
  return text.append(incomplete);
}

}  // namespace wirebird::agent
