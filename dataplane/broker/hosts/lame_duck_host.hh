#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/api/lame_duck_port.hh"
#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/link/links.hh"

#include <functional>
#include <utility>

namespace wirebird::broker {

/// Implements lame_duck_port.
class lame_duck_host final : public lame_duck_port {
 public:
  struct collaborators {
    const connection_index& by_id;
    const heap_rules& heap;
    counters& counts;
    subscriptions& interest;
    link_interest& linked;
    const route_table& routes;
    const fanout& fanouts;
    worker_links& peers;
    links& all_links;
    const std::vector<std::unique_ptr<client_session>>& sessions;
    const std::size_t& open_clients;
    const std::size_t& input_drains;
    std::function<void(request_observer*)> observe_requests;
  };

  explicit lame_duck_host(collaborators with) noexcept : with_(std::move(with)) {}

  lame_duck_listener* listener = nullptr;

 private:
  void listen(lame_duck_listener* next) noexcept override { listener = next; }
  void observe_requests(request_observer* next) noexcept override { with_.observe_requests(next); }
  std::uint64_t hash(std::string_view text) const noexcept override {
    return with_.interest.hash()(text);
  }
  bool is_heap_full() const noexcept override { return with_.heap.is_full(); }
  std::size_t open_clients() const noexcept override { return with_.open_clients; }
  std::size_t places() const noexcept override { return with_.sessions.size(); }
  std::uint64_t client_at(std::size_t at) const noexcept override {
    WIREBIRD_ASSERT(at < places());
    return with_.sessions[at]->id();
  }
  std::optional<connection_state> state_of(std::uint64_t id) const override;
  bool has_peer_ended(std::uint64_t id) const noexcept override;
  bool has_unprocessed_input(std::uint64_t id) const noexcept override;
  void close_after_input(std::uint64_t id, duration limit, instant now) override;
  bool is_finishing_input() const noexcept override { return with_.input_drains > 0; }
  void count_timeouts(std::size_t n) noexcept override { with_.counts.lame_duck_timeouts.add(n); }
  bool review_groups(group_reviewer&, bool includes_all, instant now) override;
  bool is_passed_on(std::uint64_t& mark) noexcept override;
  void request_receipts(instant now) override;
  std::size_t missing_receipts(instant progress_since) override;
  void request_receipt(std::uint64_t id, instant now) override;
  bool awaits_receipt(std::uint64_t id) const noexcept override;

  [[nodiscard]] publisher* find_open(std::uint64_t id) const noexcept;
  [[nodiscard]] successor find_successor(const queue_group&);
  void review(const queue_group&, group_reviewer&, instant now);

  collaborators with_;
  subject_walk position_{{}, subject_walk::part::groups};
};

}  // namespace wirebird::broker
