#include "dataplane/mqtt/session_handover.hh"

#include "dataplane/mqtt/mqtt_session.hh"
#include "protocol/headers.hh"
#include "protocol/json_reader.hh"

namespace wirebird::mqtt {

void session_handover::ask(const std::string& owner, const std::string& hash,
                           const handover_request& request, duration timeout, handler next) {
  const std::uint64_t number = ++last_number_;
  open_.emplace(number, std::move(next));
  if (owner == store_.id())
    return store_.worker.soon([=, this] { finish(number, answer(hash, request)); });
  store_.send({std::string(reply_root).append(owner).append(".HO.").append(hash),
               object_of("record", request.sequence, "ms_left", request.time_left / 1ms,
                         "spare_live", request.spares_live_client, "resumes", request.resumes),
               {},
               store_.reply_prefix() + "HA." + std::to_string(number)});
  store_.worker.after(timeout, [this, number] { finish(number, handover_answer::unreachable); });
}

bool session_handover::take(const internal_message& message) {
  using enum handover_answer;
  if (!message.subject.starts_with(store_.reply_prefix())) return false;
  const std::string_view kind = message.subject.substr(store_.reply_prefix().size());
  if (kind.starts_with("HO.")) {
    on_request(kind.substr(3), message);
    return true;
  }
  if (!kind.starts_with("HA.")) return false;
  const std::uint64_t number = number_in(kind.substr(3));
  if (protocol::headers(message.headers).status() == "503") finish(number, unreachable);
  // A service with a wide subscription may answer too.
  const std::uint64_t value = number_in(split_object(message.payload)["handover"]);
  for (const handover_answer each : {free, busy, refused})
    if (value == static_cast<std::uint64_t>(each)) finish(number, each);
  return true;
}

void session_handover::on_request(std::string_view hash, const internal_message& message) {
  handover_request request;
  std::int64_t left = 0;
  const std::array wanted{protocol::json_member{"record", &request.sequence},
                          protocol::json_member{"ms_left", &left},
                          protocol::json_member{"resumes", &request.resumes},
                          protocol::json_member{"spare_live", &request.spares_live_client}};
  if (!message.reply.starts_with(reply_root) ||
      !protocol::read_json_object(message.payload, wanted))
    return;
  request.time_left = std::clamp<std::int64_t>(left, 0, INT32_MAX) * 1ms;
  store_.send({message.reply, object_of("handover", static_cast<unsigned>(answer(hash, request)))});
}

handover_answer session_handover::answer(std::string_view hash, const handover_request& request) {
  handover_answer result = handover_answer::free;
  for (const auto& each : store_.sessions_of(hash))
    result = std::max(result, each->on_successor(request));
  if (result == handover_answer::free) store_.absent.on_successor(hash, request.resumes);
  return result;
}

void session_handover::finish(std::uint64_t number, handover_answer result) {
  if (const auto found = open_.extract(number)) found.mapped()(result);
}

}  // namespace wirebird::mqtt
