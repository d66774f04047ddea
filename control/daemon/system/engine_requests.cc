#include "control/daemon/system/engine_requests.hh"

#include <chrono>
#include <utility>

namespace wirebird::control {

engine_requests::engine_requests(boost::asio::io_context& loop, const std::string& server_id,
                                 std::function<protocol::plane::engine_settings()> engine,
                                 system_publisher publish)
    : loop_(loop),
      inbox_("_INBOX." + server_id + ".engine."),
      own_jsz_subject_("$SYS.REQ.SERVER." + server_id + ".JSZ"),
      engine_(std::move(engine)),
      publish_(std::move(publish)),
      // Above the numbers of an earlier control, whose responses may still arrive.
      next_number_(
          static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count())) {
}

void engine_requests::ask(std::shared_ptr<engine_query> asked, std::function<void()> done) {
  const protocol::plane::engine_settings engine = engine_();
  if (asked->is_optional && is_silent()) return done();
  const std::string& id = engine.id;
  const std::string inbox = inbox_ + std::to_string(next_number_++);
  if (id.empty() || waiting_.size() >= waiting_max ||
      !publish_("$SYS.REQ.SERVER." + id + "." + asked->name, asked->options, inbox))
    return done();
  boost::asio::steady_timer timeout(loop_, asked->timeout);
  waiting& added =
      waiting_.emplace(inbox, waiting{std::move(asked), std::move(done), std::move(timeout)})
          .first->second;
  added.timeout.async_wait([this, inbox, id, sent = added.asked](boost::system::error_code error) {
    if (error) return;
    if (sent->proves_silence && sent->response.empty()) silent_id_ = id;
    finish(inbox, "");
  });
}

void engine_requests::finish(const std::string& inbox, std::string_view response) {
  const auto found = waiting_.extract(inbox);
  if (found.empty()) return;
  found.mapped().asked->response = response;
  found.mapped().done();
}

bool engine_requests::on_message(const broker_client::message& one) {
  if (one.subject.starts_with(inbox_)) {
    silent_id_.clear();
    finish(std::string(one.subject), one.body);
    return true;
  }
  if (!one.subject.ends_with(".JSZ") || one.body.size() > broker_client::request_bytes_max)
    return false;
  if (one.subject != own_jsz_subject_) return engine_().is_on();  // the engine has got it, too
  const std::string id = engine_().id;
  return !id.empty() && publish_("$SYS.REQ.SERVER." + id + ".JSZ", one.body, one.reply);
}

}  // namespace wirebird::control
