// What a client contributes to the traffic insight of its worker.
#include "dataplane/broker/client/client_session.hh"

namespace wirebird::broker {

sampled_client client_session::as_sampled() const noexcept {
  return {id(), account().id, connect_ == nullptr ? std::string_view() : connect_->name};
}

[[gnu::noinline]] void client_session::sample_published(const protocol::batch_item& item,
                                                        instant now) noexcept {
  with_.traffic.sample(item, as_sampled(), terms_.is_control ? nullptr : &meter_, now);
}

[[gnu::noinline]] void client_session::note_if_unmatched(const publication& message,
                                                         const match_result& plan) noexcept {
  const bool is_probe = message.from.trace != nullptr && message.from.trace->is_trace_only();
  if (terms_.is_control || is_probe || message.is_kept || plan.fan_out() != 0) return;
  with_.traffic.on_unmatched(message.item, as_sampled(), last_input_);
}

void client_session::note_refused(std::string_view subject, instant now) noexcept {
  with_.traffic.on_refused(subject, as_sampled(), now);
}

void client_session::rank_traffic() noexcept {
  if (!is_open() || terms_.is_control) return;
  traffic_insight::tables& counted = with_.traffic.counted();
  if (counted.losses.wants_reading(id(), meter_.losses())) {
    if (auto* const watched = counted.losses.on_reading(id(), meter_.losses(), facts())) {
      watched->port = remote().port;
      watched->address = remote().address.octets;
      watched->name.assign(summary().name);
    }
  }
  const protocol::plane::traffic_record added = meter_.end_window(traffic_);
  if (!counted.clients.count(added)) return;
  const session_summary self = summary();
  protocol::plane::busy_client_row row{};
  row.cid = id();
  row.rates = added;
  row.account_id = account().id;
  row.port = remote().port;
  row.address = remote().address.octets;
  row.name.assign(self.name);
  row.user.assign(self.user);
  const std::uint64_t key = meter_.subject_key();
  const protocol::plane::subject_row* const subject =
      key == 0 ? nullptr : counted.busiest.find(key);
  if (subject != nullptr && subject->account_id == row.account_id) row.subject = subject->subject;
  counted.clients.add(row);
}

}  // namespace wirebird::broker
