#include "control/daemon/orders/order_sender.hh"

#include <chrono>
#include <utility>

namespace wirebird::control {

namespace {

constexpr auto answer_time_max = std::chrono::seconds(5);
/// A reload may wait ten minutes for the check of a store. Only a few requests may wait so long.
constexpr std::chrono::seconds reload_time_max = std::chrono::minutes(12);
constexpr std::size_t waiting_reloads_max = 64;

}  // namespace

std::uint32_t order_sender::open(callback done, bool is_reload) {
  const auto timeout =
      is_reload && open_.size() < waiting_reloads_max ? reload_time_max : answer_time_max;
  const std::uint32_t id = ++last_id_;
  const auto entry =
      open_.emplace(id, open_order{std::move(done), boost::asio::steady_timer(loop_, timeout)});
  entry.first->second.deadline.async_wait([this, id](boost::system::error_code error) {
    if (!error) finish(id, order_result::no_answer, "");
  });
  return id;
}

void order_sender::on_answer(std::uint32_t id, bool is_accepted, std::string_view text) {
  finish(id, is_accepted ? order_result::accepted : order_result::refused, text);
}

void order_sender::on_unsupported(std::uint32_t id) {
  finish(id, order_result::unsupported, "");
}

void order_sender::finish(std::uint32_t id, order_result result, std::string_view text) {
  const auto found = open_.find(id);
  if (found == open_.end()) return;
  const callback done = std::move(found->second.done);
  open_.erase(found);
  done(result, text);
}

}  // namespace wirebird::control
