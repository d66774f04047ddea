#include "dataplane/worker/tls_stages.hh"

#include "dataplane/tls/tls_stage.hh"

#include <algorithm>
#include <utility>

namespace wirebird::worker {

void tls_stages::put_in_front(listener_set& listeners, listener_kind kind) {
  auto made = std::make_unique<tls::tls_stage>(listeners.of(kind), around_);
  stages_[static_cast<std::size_t>(kind)] = made.get();
  listeners.put_in_front(kind, std::move(made));
}

void tls_stages::use(const tls_contexts& contexts, std::size_t heap_bytes_max) {
  around_.heap_bytes_max = heap_bytes_max;
  for (std::size_t kind = 0; kind < listener_kinds; ++kind)
    if (stages_[kind] != nullptr) stages_[kind]->use(contexts[kind]);
}

std::shared_ptr<const tls::context> tls_stages::of_remote(protocol::link_kind kind,
                                                          std::string_view remote) const {
  const auto found = remotes_.find({kind, std::string(remote)});
  return found == remotes_.end() ? nullptr : found->second;
}

bool tls_stages::is_reviewing() const noexcept {
  return std::ranges::any_of(stages_, [](const tls::tls_stage* stage) {
    return stage != nullptr && stage->is_reviewing();
  });
}

void tls_stages::on_tls_failure(const endpoint& remote, std::string_view why) noexcept {
  log_.on_client_error({0, remote, {}, {}, {}}, why);
}

}  // namespace wirebird::worker
