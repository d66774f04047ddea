#include "control/daemon/system/engine_requests.hh"

#include "control/daemon/monitor/engine.hh"
#include "protocol/json_access.hh"
#include "protocol/statsz_role.hh"

#include <charconv>
#include <chrono>
#include <utility>

#include <boost/json/serialize.hpp>

namespace wirebird::control {

engine_requests::engine_requests(boost::asio::io_context& loop, std::string_view server_id,
                                 std::function<protocol::plane::engine_settings()> engine,
                                 system_publisher publish)
    : loop_(loop),
      inbox_(protocol::engine_inbox(server_id)),
      engine_(std::move(engine)),
      publish_(std::move(publish)),
      // Above the numbers of an earlier control, whose responses may still arrive.
      next_number_(
          static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count())) {
}

void engine_requests::ask(std::shared_ptr<engine_query> asked, std::function<void()> done) {
  if (!asked->is_for_leader || asked->options == "{}")
    return send(std::move(asked), std::move(done));
  const auto totals = std::make_shared<engine_query>(*asked);
  totals->options.clear();
  send(totals, [this, totals, asked = std::move(asked), done = std::move(done)] {
    if (is_engine_leader(*totals)) return send(asked, done);
    asked->response = std::move(totals->response);
    done();
  });
}

void engine_requests::send(std::shared_ptr<engine_query> asked, std::function<void()> done) {
  const protocol::plane::engine_settings engine = engine_();
  if (asked->is_optional && is_silent()) return done();
  // This release would not answer at all.
  if (engine.version.starts_with("2.9."))
    for (const char* const name : {"RAFTZ", "IPQUEUESZ", "PROFILEZ", "EXPVARZ"})
      if (asked->name == name) return done();
  const std::string& id = engine.id;
  if (id.empty() || waiting_.size() >= waiting_max) return done();
  if (std::exchange(engine_id_, id) != id) passed_.clear();
  const std::uint64_t number = next_number_++;
  boost::asio::steady_timer timeout(loop_, asked->timeout);
  waiting& added =
      waiting_.emplace(number, waiting{std::move(asked), std::move(done), std::move(timeout)})
          .first->second;
  added.timeout.async_wait([this, number, id, sent = added.asked](boost::system::error_code error) {
    if (error) return;
    if (sent->proves_silence && sent->response.empty()) silent_id_ = id;
    finish(number, "");
  });
  advance();
}

void engine_requests::advance() {
  for (auto next = waiting_.lower_bound(next_to_pass_); next != waiting_.end();
       next = waiting_.lower_bound(next_to_pass_)) {
    if (passed_.size() >= passed_max) return wait_for_place();
    const std::uint64_t number = next->first;
    next_to_pass_ = number + 1;
    if (pass(number, *next->second.asked))
      passed_.insert(number);
    else
      finish(number, "");
  }
}

bool engine_requests::pass(std::uint64_t number, const engine_query& asked) {
  return publish_("$SYS.REQ.SERVER." + engine_id_ + "." + asked.name, asked.options,
                  inbox_ + std::to_string(number));
}

void engine_requests::wait_for_place() {
  if (std::exchange(is_probe_planned_, true)) return;
  probe_timer_.expires_after(std::chrono::seconds(1));
  probe_timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    is_probe_planned_ = false;
    if (passed_.size() >= passed_max && !waiting_.contains(*passed_.begin()))
      static_cast<void>(pass(next_number_++, *engine_varz_query()));
    advance();
  });
}

void engine_requests::finish(std::uint64_t number, std::string_view response) {
  const auto found = waiting_.extract(number);
  if (found.empty()) return;
  found.mapped().asked->response = response;
  found.mapped().done();
}

/// The flags cannot change while an engine runs, so only its first response is read.
void engine_requests::read_feature_flags(std::string_view response) {
  const protocol::plane::engine_settings engine = engine_();
  if (engine.peer_name.empty() || engine.id == feature_flags_id_) return;
  const boost::json::value whole = json_or_null(response);
  const boost::json::value& server = json_at(whole, "/server");
  const boost::json::value& flags = json_at(server, "/feature_flags");
  feature_flags_id_ = name_at(server, "/id");
  feature_flags_ = flags.is_object() ? boost::json::serialize(flags) : "";
}

bool engine_requests::on_message(const broker_client::message& one) {
  if (!one.subject.starts_with(inbox_)) return false;
  silent_id_.clear();
  read_feature_flags(one.body);
  std::uint64_t number = 0;
  std::from_chars(one.subject.data() + inbox_.size(), one.subject.data() + one.subject.size(),
                  number);
  std::erase_if(passed_, [this, number](std::uint64_t each) {
    return each == number || (each < number && !waiting_.contains(each));
  });
  finish(number, one.body);
  advance();
  return true;
}

}  // namespace wirebird::control
