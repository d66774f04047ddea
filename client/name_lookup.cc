#include "client/name_lookup.hh"

#include "client/channel/socket_channel.hh"

#include <csignal>
#include <memory>

namespace wirebird::client {

name_lookup::name_lookup(const server_url& url) {
  const auto task = std::make_shared<std::packaged_task<std::vector<std::string>()>>(
      [url] { return look_up(url); });
  result_ = task->get_future();
  sigset_t all{}, before{};
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  try {
    thread_ = std::thread([task] { (*task)(); });
  } catch (const std::exception&) {
    // The lookup runs below, where signals are delivered again.
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (!thread_.joinable()) (*task)();
}

name_lookup::~name_lookup() {
  if (!creator_.is_this_process()) forget(thread_);
  if (thread_.joinable()) thread_.detach();
}

bool name_lookup::ends_within(clock::duration time) const {
  return result_.wait_for(time) == std::future_status::ready;
}

std::vector<std::string> name_lookup::take() {
  if (thread_.joinable()) thread_.join();
  return result_.get();
}

}  // namespace wirebird::client
