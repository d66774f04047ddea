#include "dataplane/broker/broker_checks.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/broker_parts.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"

#include <algorithm>
#include <map>
#include <utility>

namespace wirebird::broker {

/// One pass over the state of a worker.
class invariant_checks::of_worker {
 public:
  using heap_sums = std::map<const accounts::account_record*, std::size_t>;

  explicit of_worker(broker& checked) noexcept : all_(*checked.state_) {}

  [[nodiscard]] std::size_t visited() const noexcept { return visited_; }

  void verify() {
    WIREBIRD_ASSERT(all_.flow.batch.opened.empty() && all_.flow.batch.asked == nullptr);
    for_each_client([this](client_session& each) { verify_client(each); });
    for_each_link([this](link_session& each) { verify_link(each); });
    verify_arena_sums();
    verify_plans();
  }

  /// returns: false if the worker may have further charges, which only their owners can list.
  bool add_heap_charges(heap_sums& sums) {
    for (const account_state* const each : all_.tenants.used()) sums[each->record.get()] += 0;
    for_each_client([&sums](client_session& each) {
      if (each.has_policy()) add(sums, each.dropping().held().charge_);
      if (each.terms().is_control) return;
      const bool is_member = each.is_member_ && each.is_open();
      sums[each.account().record.get()] +=
          each.subscribed().held_bytes() + (is_member ? client_session::member_bytes() : 0);
    });
    for_each_link([&sums](link_session& each) {
      for (const auto& [account, share] : each.charges_.by_account_) add(sums, share.charge);
    });
    return all_.mqtt == nullptr && all_.flow.intervals == nullptr;
  }

 private:
  struct arena_sums {
    std::size_t output = 0;
    std::size_t messages = 0;
    std::size_t claimed = 0;
    std::size_t lines = 0;
  };

  static void add(heap_sums& sums, const heap_charge& charge) {
    if (charge.bytes() > 0) sums[charge.payer()] += charge.bytes();
  }

  void for_each_client(const auto& visit) {
    for (const auto* const list : {&all_.sessions, &all_.internals})
      for (const std::unique_ptr<client_session>& each : *list) visit(*each);
    if (all_.control != nullptr) visit(*all_.control);
    visited_ += all_.sessions.size() + all_.internals.size() + 1;
  }

  void for_each_link(const auto& visit) {
    all_.all_links.for_each([&](link_session& each) {
      visit(each);
      ++visited_;
    });
  }

  void verify_client(client_session& one) {
    using enum pause_reason;
    verify_connection(one, one.input_.partial());
    const bool waits_for_rate = one.limiter_ != nullptr && one.limiter_->is_armed();
    const bool is_reviewed = one.login_ != nullptr && one.login_->review_.is_queued();
    if (!one.is_open()) {
      WIREBIRD_ASSERT(!waits_for_rate && !is_reviewed);
      return;
    }
    // A policy has limits of its own, and its output outlasts it.
    WIREBIRD_ASSERT(one.counts_ != nullptr || std::as_const(one).output().size() <= backlog_max());
    WIREBIRD_ASSERT(one.is_paused_for(rate) == waits_for_rate);
    WIREBIRD_ASSERT(one.is_paused_for(review) == is_reviewed);
    WIREBIRD_ASSERT(!one.is_paused_for(turn) || one.upkeep_.is_queued());
    WIREBIRD_ASSERT(!one.is_paused_for(verdict) || awaits_login(one));
    WIREBIRD_ASSERT(!one.is_paused_for(engine) || std::ranges::count(all_.engine.held_, one.id()));
    WIREBIRD_ASSERT(!one.is_paused_for(storage) || one.dialect() != nullptr);
    WIREBIRD_ASSERT(!one.is_paused_for(predecessor) && !one.is_paused_for(first_list));
  }

  /// A lowered `max_pending` applies to a client only from its next message on.
  [[nodiscard]] std::uint64_t backlog_max() const noexcept {
    return std::max(all_.flow.max_pending_max, all_.rules.max_pending) +
           all_.flow.memory_use.shares().output / under_way_fraction;
  }

  void verify_link(link_session& one) {
    using enum pause_reason;
    verify_connection(one, one.input_.input_.partial());
    if (one.input_.long_line_ != nullptr)
      charge(one.terms().account, {.lines = protocol::long_line_bytes});
    const bool is_in_first_list = one.list_hook<first_list_tag>::is_linked();
    if (!one.is_open()) {
      WIREBIRD_ASSERT(!one.succession_.is_armed() && !is_in_first_list);
      return;
    }
    WIREBIRD_ASSERT(one.is_paused_for(predecessor) == one.succession_.is_armed());
    WIREBIRD_ASSERT(!one.is_paused_for(turn) || one.upkeep_.is_queued());
    WIREBIRD_ASSERT(!one.is_paused_for(verdict) ||
                    (one.party() != nullptr ? awaits_login(one) : !one.is_registered()));
    WIREBIRD_ASSERT(!one.is_paused_for(first_list) || is_in_first_list || is_in_shared_walk(one) ||
                    one.to_send_.has_value() || one.upkeep_.is_queued());
    for (const pause_reason of_clients : {rate, review, engine, storage})
      WIREBIRD_ASSERT(!one.is_paused_for(of_clients));
  }

  void verify_connection(publisher& one, const partial_input& partial) {
    WIREBIRD_ASSERT(one.cursor().begin == nullptr);
    WIREBIRD_ASSERT(one.has_connection() || !one.is_queued());
    if (one.is_open())
      verify_pauses(one);
    else
      verify_closed(one);
    charge(one.charged_to_, {.output = one.charged_bytes_});
    if (partial.has_line()) charge(partial.line_payer_, {.lines = partial.line_.footprint()});
    if (partial.has_message())
      charge(one.terms().account, {.messages = partial.message_->block_bytes(),
                                   .claimed = partial.message_->claim.bytes});
  }

  void verify_pauses(publisher& one) {
    using enum pause_reason;
    const bool waits_for_memory = one.list_hook<memory_wait_tag>::is_linked();
    WIREBIRD_ASSERT(one.is_paused_for(memory) == waits_for_memory);
    WIREBIRD_ASSERT(!waits_for_memory || all_.flow.inputs.is_armed());
    WIREBIRD_ASSERT(waits_for_memory || one.pending_replies_ == nullptr);
    WIREBIRD_ASSERT(one.is_paused_for(subscriber) == (one.awaited() != nullptr));
    if (one.paced_ != nullptr)
      for (const publisher_wait* const wait :
           {&one.paced_->for_subscriber, &one.paced_->for_window})
        WIREBIRD_ASSERT(wait->is_stopped() == wait->is_armed());
    WIREBIRD_ASSERT(one.paced_ == nullptr || !one.paced_->for_turn.is_stopped() ||
                    all_.flow.gates.is_active());
    const barrier_wait wait = one.barrier_.waits_for();
    WIREBIRD_ASSERT(one.barrier_.is_linked() == (wait != barrier_wait::none));
    WIREBIRD_ASSERT(one.is_paused_for(lanes) == (wait == barrier_wait::lanes));
    WIREBIRD_ASSERT(!one.is_paused_for(barrier) || one.barrier_.is_linked());
    WIREBIRD_ASSERT(wait == barrier_wait::none || !one.may_read());
    WIREBIRD_ASSERT(!one.is_paused_for(fence) || one.terms().link == link_class::route);
    WIREBIRD_ASSERT(!one.is_paused_for(fanout) || has_unfinished_fanout(one));
    WIREBIRD_ASSERT(!one.is_paused_for(order) || waits_for_older_records(one));
  }

  void verify_closed(publisher& one) const {
    WIREBIRD_ASSERT(!one.list_hook<memory_wait_tag>::is_linked());
    WIREBIRD_ASSERT(!one.list_hook<partial_input_tag>::is_linked());
    WIREBIRD_ASSERT(!one.list_hook<waiting_tag>::is_linked());
    WIREBIRD_ASSERT(!all_.flow.inputs.holds_reserve(one));
    WIREBIRD_ASSERT(!one.barrier_.is_linked() && one.awaited() == nullptr);
    WIREBIRD_ASSERT(!one.keepalive_.is_armed() && !one.write_watch_.is_armed());
    WIREBIRD_ASSERT(one.drain_ == nullptr && !one.has_policy() && one.charged_bytes_ == 0);
    WIREBIRD_ASSERT(one.party() == nullptr || one.party()->pending() == nullptr);
  }

  [[nodiscard]] static bool awaits_login(publisher& one) {
    const pending_login* const login = one.party() == nullptr ? nullptr : one.party()->pending();
    return login != nullptr && login->is_armed();
  }

  [[nodiscard]] bool is_in_shared_walk(const link_session& one) {
    const auto& walking = all_.all_links.announcements().walking_;
    visited_ += walking.size();
    return std::ranges::count(walking, &one, &announcer::walker::link) > 0;
  }

  [[nodiscard]] bool has_unfinished_fanout(const publisher& one) {
    bool is_found = false;
    all_.fanouts.unfinished_.for_each([&](const auto& each) {
      is_found =
          is_found || (each.message.from.here == &one && each.at.waits == waiter::connection);
      ++visited_;
    });
    return is_found;
  }

  [[nodiscard]] bool waits_for_older_records(const publisher& one) {
    const auto& waiting = all_.arrivals.waiting_;
    visited_ += waiting.size();
    for (std::size_t i = 0; i < waiting.size(); ++i)
      if (waiting[i].connection == one.id()) return true;
    return false;
  }

  /// `payer`: null for a link that carries all accounts.
  void charge(const account_state* payer, const arena_sums& more) {
    for (arena_sums* const sums : {&of_worker_, &by_account_[payer]}) {
      sums->output += more.output;
      sums->messages += more.messages;
      sums->claimed += more.claimed;
      sums->lines += more.lines;
    }
  }

  void verify_arena_sums() {
    [[maybe_unused]] const memory_budget& budget = all_.flow.memory_use;
    WIREBIRD_ASSERT(budget.pinned_bytes_ == of_worker_.output);
    WIREBIRD_ASSERT(budget.message_bytes_ == of_worker_.messages);
    WIREBIRD_ASSERT(budget.claimed_bytes_ == of_worker_.claimed);
    WIREBIRD_ASSERT(budget.line_bytes_ == of_worker_.lines);
    for (const account_state* const each : all_.tenants.used()) {
      const arena_sums& sums = by_account_[each];
      WIREBIRD_ASSERT(each->output_bytes == sums.output);
      WIREBIRD_ASSERT(each->message_bytes == sums.messages);
      WIREBIRD_ASSERT(each->claimed_bytes == sums.claimed);
      WIREBIRD_ASSERT(each->line_bytes == sums.lines);
    }
  }

  /// A cached plan is live if the next message would use it. An unfinished fan-out may hold an
  /// older plan, whose ended subscriptions it skips.
  void verify_plans() {
    all_.interest.cache().for_each_current([this](const match_result& plan) {
      verify_live(plan.plain());
      verify_live(plan.links());
      for (std::size_t i = 0; i < plan.groups(); ++i) {
        verify_live(plan.group(i).all);
        verify_live(plan.link_members(i));
        verify_live(plan.standby(i));
      }
    });
  }

  void verify_live(std::span<subscription* const> listed) {
    WIREBIRD_ASSERT(std::ranges::none_of(listed, &subscription::retired));
    visited_ += listed.size() + 1;
  }

  broker::parts& all_;
  arena_sums of_worker_;
  std::map<const account_state*, arena_sums> by_account_;
  std::size_t visited_ = 0;
};

std::size_t invariant_checks::verify_worker(broker& checked) {
  if constexpr (!is_checking_build) return 0;
  of_worker pass(checked);
  pass.verify();
  return pass.visited();
}

std::size_t invariant_checks::verify_heap(std::span<broker* const> workers) {
  if constexpr (!is_checking_build) return 0;
  of_worker::heap_sums sums;
  bool is_complete = true;
  std::size_t visited = 0;
  for (broker* const each : workers) {
    of_worker pass(*each);
    is_complete = pass.add_heap_charges(sums) && is_complete;
    visited += pass.visited();
  }
  for (const auto& [record, bytes] : sums)
    WIREBIRD_ASSERT(is_complete ? record->heap_bytes == bytes : record->heap_bytes >= bytes);
  return visited;
}

}  // namespace wirebird::broker
