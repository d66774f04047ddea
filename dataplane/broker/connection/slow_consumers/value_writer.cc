#include "dataplane/broker/connection/slow_consumers/value_writer.hh"

#include "dataplane/broker/connection/output/traffic_counts.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "protocol/put_text.hh"

namespace wirebird::broker {

value_writer::value_writer(interval_client& client, std::uint64_t bytes_max, excess beyond,
                           instant now, bool is_bulk)
    : client_(client),
      policy_(client.policy()),
      to_(client.owner()),
      out_(to_.output()),
      now_(now),
      output_bytes_max_(bytes_max),
      excess_(beyond),
      is_bulk_(is_bulk) {}

value_writer::~value_writer() {
  if (!has_written()) return;
  client_.on_values_written(output_bytes_);
  output_context& flow = to_.flow();
  count_output(flow.counts, *to_.terms().account, link_class::none, messages_, message_bytes_);
  to_.on_delivered(messages_, message_bytes_, is_bulk_, now_, now_);
  if (flow.memory_use.output_is_full()) flow.replies_lack_room = true;
  policy_.set_policy_marks();
}

inline bool value_writer::append_unchanged(std::string_view sid, std::string_view subject,
                                           const table_value& value) {
  const bool has_headers = value.header_size != 0;
  if (const loss_ledger* const losses = policy_.held().losses())
    if (value.mentions_loss || losses->due(sid) != 0) return false;
  if (to_.terms().is_mqtt) return out_.append_copy(as_bytes(value.text).subspan(value.line_size));
  const std::string_view verb = has_headers ? "HMSG " : "MSG ";
  const std::size_t bytes = verb.size() + subject.size() + 1 + sid.size() + value.text.size();
  if (bytes > arena::block_bytes_max || (has_headers && !to_.terms().headers)) return false;
  const mutable_bytes space = out_.reserve(static_cast<std::uint32_t>(bytes));
  if (space.empty()) return false;
  char* const names = protocol::put(reinterpret_cast<char*>(space.data()), verb);
  protocol::put(protocol::put_argument(protocol::put(names, subject), sid), value.text);
  out_.commit(static_cast<std::uint32_t>(bytes));
  return true;
}

/// A value counts for UNSUB only now, because the client never sees those that were replaced.
bool value_writer::write(subscription& target, std::string_view subject, const table_value& value) {
  if (has_reached_maximum(target)) return true;
  if (output_bytes_ >= output_bytes_max_ && excess_ == excess::refused) return false;
  // A value must not overtake an older message of its subject.
  const bool may_pass =
      output_bytes_ < output_bytes_max_ &&
      (policy_.held().empty() || !policy_.held().has_message(subject, target.sid()));
  const std::uint64_t begin = out_.end_position();
  const std::uint32_t left_out = to_.terms().headers ? 0 : value.header_size;
  if (!may_pass || !append_unchanged(target.sid(), subject, value)) [[unlikely]] {
    const protocol::message_op line{.subject = subject,
                                    .sid = target.sid(),
                                    .header_size = value.header_size,
                                    .total_size = value.size - left_out,
                                    .has_headers = value.header_size > left_out};
    const offered_message offer{
        .line = line,
        .tail = std::string_view(value.text).substr(value.line_size + left_out),
        .hides_line = to_.terms().is_mqtt,
        .is_value = true,
        .is_released = true};
    held_messages::entry changed;
    if (may_pass) changed.assign(offer);
    if (!may_pass || !policy_.write_entry(changed)) {
      if (may_pass && excess_ == excess::refused) {
        to_.follow_policy_at(now_ + memory_budget::retry_time);
        return false;
      }
      policy_.add_held(offer, now_);
      ++target.delivered;
      return true;
    }
  }
  ++target.delivered;
  ++messages_;
  message_bytes_ += value.size - left_out;
  output_bytes_ += out_.end_position() - begin;
  return true;
}

}  // namespace wirebird::broker
