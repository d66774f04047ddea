#include "control/server/ocsp/ocsp_service.hh"

#include "control/server/ocsp/events.hh"
#include "control/server/ocsp/setup.hh"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace wirebird::agent {

namespace {

void write_ocsp_lines(log& to, const std::vector<ocsp::reports::line>& lines) {
  for (const auto& [level, text] : lines) {
    switch (level) {
      case log_level::fatal: to.fatal(text); break;
      case log_level::error: to.error(text); break;
      case log_level::warning: to.warning(text); break;
      default: to.info(text); break;
    }
  }
}

}  // namespace

ocsp_service::ocsp_service(event_loop& loop, log& to) : loop_(loop), log_(to) {}
ocsp_service::~ocsp_service() = default;

result<> ocsp_service::start(const config::options& options, worker::worker& first) {
  first_worker_ = &first;
  system_account_ = options.system_account;
  if (result<> prepared = prepare(options); !prepared) return prepared;
  commit();
  if (!options.ocsp.mode) return {};
  for (const ocsp::staple_plan& each : current_->staples()) {
    each.target->wait_for_first_attempt();
    const result<ocsp::response> latest = each.target->current();
    const std::string about = " for certificate at '" + each.cert_file + "': ";
    if (!latest && !ocsp::tolerates_missing_staples(options))
      return std::unexpected("bad OCSP status update" + about + latest.error());
    if (latest && latest->says != ocsp::status::good && each.must_be_good)
      return std::unexpected("found existing OCSP status" + about +
                             ocsp::status_name(latest->says));
  }
  return {};
}

result<> ocsp_service::prepare(const config::options& options) {
  auto new_setup = ocsp::setup::make(options, current_.get());
  if (!new_setup) return std::unexpected(new_setup.error());
  try {
    if ((*new_setup)->is_needed() && !thread_) thread_ = std::make_unique<ocsp::ocsp_thread>(loop_);
  } catch (const std::runtime_error& error) {
    return std::unexpected(std::string("cannot start OCSP: ") + error.what());
  }
  prepared_ = std::move(*new_setup);
  return {};
}

void ocsp_service::commit() {
  current_ = std::move(prepared_);
  write_ocsp_lines(log_, current_->lines());
  if (thread_) current_->apply(*thread_);
}

ocsp_service::changes ocsp_service::serve(const protocol::server_info& identity) {
  if (!thread_) return {};
  ocsp::reports taken = thread_->take_reports();
  write_ocsp_lines(log_, taken.lines);
  for (const std::string& each : taken.peer_warnings) log_.about_client(log_level::warning, each);
  if (!events_ && !taken.rejections.empty() && !system_account_.empty())
    events_ = std::make_unique<internal_client>(loop_, *first_worker_, system_account_,
                                                [](const auto&) {});
  if (events_) {
    for (const ocsp::rejection& each : taken.rejections)
      ocsp::publish_rejection(each, identity, *events_);
    events_->flush();
  }
  return {std::ranges::count(taken.lines, log_level::fatal, &ocsp::reports::line::level) > 0,
          std::move(taken.cache_statistics)};
}

void ocsp_service::stop() {
  if (!thread_) return;
  thread_->stop();
  for (auto taken = thread_->take_reports(); !taken.empty(); taken = thread_->take_reports())
    write_ocsp_lines(log_, taken.lines);
}

}  // namespace wirebird::agent
