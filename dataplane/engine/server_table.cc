#include "dataplane/engine/server_table.hh"

#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"
#include "protocol/server_description.hh"
#include "protocol/statsz_role.hh"

#include <array>
#include <cstdint>
#include <utility>

namespace wirebird::engine {

namespace {

/// Clients do not see the engine's tag, but the placement of a stream may name it.
std::optional<std::string> with_engine_tag(std::string_view event) {
  // wirebird-control writes no white space, and begins the object `server` with its tags.
  constexpr std::string_view front = R"({"server":{"tags":[)";
  if (!event.starts_with(front)) return std::nullopt;
  event.remove_prefix(front.size());
  std::string tagged(front);
  protocol::append_json_string(tagged, protocol::engine_tag);
  return tagged.append(event.starts_with(']') ? "" : ",").append(event);
}

}  // namespace

server_table::server_table(const engine_gate& gate)
    : gate_(gate),
      control_inbox_(protocol::engine_inbox(gate.server_id)),
      own_events_("$SYS.SERVER." + gate.server_id) {}

bool server_table::admits(std::string_view subject, std::string_view reply) noexcept {
  // wirebird-control answers all requests to this node, and asks the engine for its part.
  if (subject.starts_with("$SYS.REQ.")) return reply.starts_with(control_inbox_);
  if (subject.ends_with(".SHUTDOWN") || subject.ends_with(".LAMEDUCK")) leaving_.on_end(subject);
  // After a LAMEDUCK or SHUTDOWN event with its name, the engine would list itself as offline.
  return !subject.starts_with(own_events_) || broker::system_editor::is_event(subject);
}

void server_table::on_route(const std::string& engine_id) {
  if (std::exchange(engine_id_, engine_id) != engine_id) first_without_storage_.reset();
}

bool server_table::is_for_connection_counts(std::string_view subject) noexcept {
  return subject == "$SYS.SERVER.ACCOUNT.*.CONNS" || subject == "$SYS.ACCOUNT.*.SERVER.CONNS" ||
         subject.starts_with("$SYS._INBOX_.");
}

std::optional<std::string> server_table::edited(std::string_view event, instant now) {
  protocol::server_description sender;
  std::string time;
  std::uint64_t sequence = 0;
  std::string role;
  bool expects_one_too_many = false;
  const std::array<protocol::json_member, 8> of_sender{{{"name", &sender.name},
                                                        {"id", &sender.id},
                                                        {"cluster", &sender.cluster},
                                                        {"domain", &sender.domain},
                                                        {"ver", &sender.version},
                                                        {"jetstream", &sender.has_jetstream},
                                                        {"seq", &sequence},
                                                        {"time", &time}}};
  const protocol::json_members server{of_sender};
  const std::array<protocol::json_member, 3> members{
      {{"server", &server},
       {protocol::role_key, &role},
       {protocol::one_too_many_key, &expects_one_too_many}}};
  if (!protocol::read_json_object(event, members) || sender.name.empty()) return std::nullopt;
  if (sender.has_jetstream && role != protocol::broker_role) leaving_.observe(event, now);
  // That server gets an entry of its own with its next event. This one corrects the shared entry.
  const bool has_gained_storage = sender.has_jetstream && sender.name == first_without_storage_;
  const bool is_own = sender.id == gate_.server_id;
  if (sender.has_jetstream && role != protocol::broker_role && !has_gained_storage && !is_own)
    return role == protocol::node_role ? with_engine_tag(event) : std::nullopt;
  // The engine itself ignores the servers of other domains.
  if (!sender.domain.empty() && !gate_.domain.empty() && sender.domain != gate_.domain)
    return std::nullopt;
  if (has_gained_storage) {
    first_without_storage_.reset();
  } else if (!is_own && (role == protocol::server_role ||
                         !sender.name.ends_with(protocol::broker_name_suffix))) {
    if (!first_without_storage_) first_without_storage_ = sender.name;
    if (sender.name != *first_without_storage_) return std::nullopt;
  }
  if (is_own) expects_one_too_many_ = expects_one_too_many && !gate_.has_stored_streams;
  sender.name = gate_.server_name;
  if (is_own && expects_one_too_many_ && first_without_storage_)
    sender.name += "-surplus";  // the shared entry cannot represent two servers
  sender.has_jetstream = !first_without_storage_ && !expects_one_too_many_;
  if (is_own && gate_.has_used_cluster_traffic)
    supports_cluster_traffic_ = !supports_cluster_traffic_;
  sender.supports_cluster_traffic = supports_cluster_traffic_;
  protocol::json_object_writer replacement;
  replacement.add_json("server", protocol::server_object(sender, time, sequence));
  return std::move(replacement).finish();
}

}  // namespace wirebird::engine
