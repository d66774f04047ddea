// From received bytes to published messages: the path of nearly all input.
#include "dataplane/auth/permission.hh"
#include "dataplane/broker/bridge/routed_responses.hh"
#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/publish/mapped_subject.hh"
#include "dataplane/broker/publish/usual_fanout.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "dataplane/broker/tenants/system_imports.hh"
#include "protocol/subject.hh"

#include <optional>
#include <string>
#include <string_view>

namespace wirebird::broker {

namespace {

constexpr std::string_view raft_prefix = "$NRG.";
constexpr std::string_view acknowledgement_prefix = "$JS.ACK.";
constexpr std::string_view service_reply_prefix = "_R_.";

/// The bare prefix does not lie under itself: 2.9.10 treats it as any other subject.
bool lies_under(std::string_view subject, std::string_view prefix) noexcept {
  return subject.size() > prefix.size() && subject.starts_with(prefix);
}

/// A reply that crosses clusters, in the present form or in that of early nats-servers.
bool is_gateway_reply(std::string_view subject) noexcept {
  return lies_under(subject, "_GR_.") || lies_under(subject, "$GR.");
}

/// A client's own reply must not look like one that servers make; here the bare `_R_.` counts.
bool is_reserved_reply(std::string_view reply) noexcept {
  if (reply.starts_with("_I")) return false;  // nearly every reply is an _INBOX
  return reply.starts_with(service_reply_prefix) || lies_under(reply, acknowledgement_prefix) ||
         is_gateway_reply(reply);
}

/// returns: the number of messages in front of the first one with a reserved reply.
std::size_t messages_without_reserved_reply(const protocol::publish_run& run) noexcept {
  if (!run.has_reply()) return run.size();
  for (std::size_t i = 0; i < run.size(); ++i)
    if (run[i].reply_bytes > 0 && is_reserved_reply(run.reply(i))) return i;
  return run.size();
}

/// Ends the run in front of the first message whose headers publish_gathered() must handle.
[[gnu::noinline]] void end_before_special_headers(protocol::publish_run& run,
                                                  const account_state& account) noexcept {
  std::size_t count = 0;
  for (const protocol::publish_run::message& each : run.messages()) {
    if (mentions_request_info({run.text() + each.payload(), each.header_size})) break;
    ++count;
  }
  if (count == 0) {
    run = {};
    return;
  }
  run.keep(count);
  tracer::end_before_trace(run, account);
}

/// Replaces a message that mentions `Nats-Request-Info` by a copy without it, which lies in
/// `builder`. returns: false if there is no memory for the copy.
bool remove_request_info(publication& message, std::optional<run_builder>& builder,
                         flow_state& state) {
  std::string pieces;
  const std::string_view block = headers_of(message, 0, pieces);
  if (!mentions_request_info(block)) return true;
  std::string kept;
  append_without_request_info(kept, block);
  builder.emplace(state).begin(message.run.subject());
  if (!builder->add(message, 0, message.run.reply(0), kept)) return false;
  message = builder->finish(message);
  return true;
}

}  // namespace

// With publish() and the delivery in one function: all that is declared inline, because the library
// is position-independent code.
[[gnu::flatten]] bool client_session::take_runs(std::string_view& input, instant now) {
  if (pedantic_ || state_.rules.trace) return false;
  const std::size_t most = verbose_ ? 1 : protocol::publish_run::messages_max;
  std::string_view left = input.substr(0, arena::block_bytes_max);
  const auto read = [&] {
    protocol::publish_run run = state_.publishes.read(left, input_.limits(), most);
    if (run.has_headers()) [[unlikely]]
      end_before_special_headers(run, account());
    return run;
  };
  for (protocol::publish_run found = read();
       !found.empty() && (terms_.headers || !found.has_headers());) {
    publication next;
    next.run = found;
    publish(next, now);
    left.remove_prefix(next.run.text_bytes());
    if (!may_read()) break;
    const std::size_t count = next.run.size();
    found = count == found.size() ? read() : state_.publishes.rest_of(found, count);
  }
  const char* const before = input.data();
  input.remove_prefix(static_cast<std::size_t>(left.data() - before));
  return left.data() != before;
}

bool client_session::take_limited_run(std::string_view& input, instant now) {
  if (pedantic_ || state_.rules.trace) return false;
  publication next;
  next.run = state_.publishes.read(input.substr(0, arena::block_bytes_max), input_.limits(),
                                   verbose_ ? 1 : protocol::publish_run::messages_max);
  if (next.run.has_headers()) end_before_special_headers(next.run, account());
  if (next.run.empty() || (next.run.has_headers() && !terms_.headers)) return false;
  next.run.keep(limiter_->count_together(next.run));
  publish(next, now);
  input.remove_prefix(next.run.text_bytes());
  return true;
}

bool client_session::may_begin_message(const protocol::publish_op& op, instant now) {
  if (op.has_headers && !terms_.headers) {
    state_.counts.headers_not_agreed.add();
    close_with({}, "message headers not supported", close_reason::protocol_violation, now);
    return false;
  }
  if (pedantic_ && !protocol::is_literal(op.subject))
    refuse_operation(state_.counts.invalid_publish_subjects, "Invalid Publish Subject", now);
  return true;
}

inline void client_session::publish(publication& next, instant now) {
  last_input_ = now;
  next.from.here = this;
  next.received = now;
  if (const wait_rule* const rule = pace(); rule != nullptr) [[unlikely]] {
    next.from.is_watched = rule->is_watching(now);
    next.from.does_not_wait = rule->is_refusing(now);
  }
  next.from.account = &account();
  if (account().is_inspected) [[unlikely]]
    publish_inspected(next, now);
  else
    publish_as_named(next, now);
}

inline bool client_session::publish_as_named(publication& next, instant now) {
  const std::string_view subject = next.run.subject();
  if (!permits(next.run, subject, now)) {
    count_published(next.run);
    return false;
  }
  if (!state_.routed.empty() && publish_routed(next, now)) [[unlikely]]
    return true;
  const match_ref targets = state_.interest.match(subject, account().id);
  if (targets->crosses_accounts()) [[unlikely]] {
    publish_across(next, *targets, now);
    return true;
  }
  next.run.keep(state_.fanouts.count_together(*targets, next));
  count_published(next.run);
  acknowledge(now);
  if (targets->plain().empty()) note_if_unmatched(next, *targets);
  if (!state_.fanouts.publish(next, *targets, now)) pause(pause_reason::fanout);
  return true;
}

void client_session::publish_gathered(publication& next, instant now) {
  next.from.account = &account();
  std::optional<run_builder> copy;
  if (next.run.has_headers() && !remove_request_info(next, copy, state_)) {
    state_.counts.deliveries_no_memory.add();
    count_published(next.run);
    return acknowledge(now);
  }
  const auto request =
      next.run.has_headers() ? state_.traces.read_request(next, true) : std::nullopt;
  if (!request) return publish(next, now);
  if (!may_trace_to(request->destination)) {
    refuse_reserved(next.run, "to ", request->destination, now);
    count_published(next.run);
  } else if (state_.traces.begin(next, *request, identity(), now)) {
    publish(next, now);
  } else {
    count_published(next.run);
    acknowledge(now);
  }
  state_.traces.settle(now);
}

inline bool client_session::is_reserved(std::string_view subject) const noexcept {
  if (!subject.starts_with('_') && !subject.starts_with('$')) return false;
  return is_gateway_reply(subject) ||
         (subject.starts_with(raft_prefix) && &account() != &state_.tenants.system());
}

bool client_session::may_trace_to(std::string_view destination) const noexcept {
  if (destination.empty()) return true;
  return !is_reserved(destination) &&
         (terms_.may == nullptr || auth::may_publish(*terms_.may, destination));
}

[[gnu::noinline]] bool client_session::publish_routed(publication& next, instant now) {
  if (!publish_with_prefix(state_, next, now)) return false;
  count_published(next.run);
  acknowledge(now);
  if (state_.fanouts.holds(*this)) pause(pause_reason::fanout);
  return true;
}

[[gnu::noinline]] void client_session::publish_across(publication& next, match_result& targets,
                                                      instant now) {
  if (next.run.subject() == user_info_subject && state_.tenants.table().system()) {
    next.run.keep(1);
    count_published(next.run);
    return answer_user_info(next, targets, now);
  }
  const session_summary self = summary();
  next.run.keep(state_.bridge.count_together(targets, next, self));
  count_published(next.run);
  acknowledge(now);
  if (!state_.bridge.publish(next, targets, self, now) && targets.fan_out() == 0)
    note_unmatched(next);
  if (state_.fanouts.holds(*this)) pause(pause_reason::fanout);
}

[[gnu::noinline]] void client_session::publish_inspected(publication& next, instant now) {
  const protocol::subject_mapping* const mapping = mapping_for(account(), next.run.subject());
  const std::string_view subject =
      mapping == nullptr ? next.run.subject()
                         : map_run(state_, *mapping, next.run, id(), traffic_.in_msgs);
  if (subject == next.run.subject()) {
    const bool is_tracked = account().tracks_latency && latency_tracker::is_tracked_reply(subject);
    if (publish_as_named(next, now) && is_tracked)
      state_.bridge.latency().on_published(account(), next.run.subject(), summary(), now);
    return;
  }
  if (next.from.trace != nullptr) next.from.trace->add_mapping(subject);
  // Only as many are copied as will be published together.
  next.run.keep(run_builder::count_fitting(next.run, subject.size()));
  if (next.run.size() > 1)
    next.run.keep(
        state_.fanouts.count_together(*state_.interest.match(subject, account().id), next));
  run_builder& builder = state_.mapped;
  builder.begin(subject);
  std::size_t count = 0;
  while (count < next.run.size() && builder.add(next, count, next.run.reply(count))) ++count;
  if (count == 0) {
    if (!subject.empty()) state_.counts.import_messages_lost.add();
    next.run.keep(1);
    count_published(next.run);
    acknowledge(now);
    return;
  }
  publication mapped = builder.finish(next);
  publish_as_named(mapped, now);
  next.run.keep(mapped.run.size());
}

inline bool client_session::permits(protocol::publish_run& run, std::string_view subject,
                                    instant now) {
  if (is_reserved(subject) && !terms_.is_control) {
    refuse_reserved(run, "to ", subject, now);
    return false;
  }
  if (terms_.may != nullptr && !login_->may_publish(run, now)) {
    refuse_subject(run, now);
    return false;
  }
  const std::size_t permitted = messages_without_reserved_reply(run);
  if (permitted == 0)
    refuse_reserved(run, "with Reply of ", run.reply(0), now);
  else
    run.keep(permitted);
  return permitted > 0;
}

inline void client_session::count_published(const protocol::publish_run& run) noexcept {
  traffic_.in_msgs += run.size();
  traffic_.in_bytes += run.total_size();
  if (state_.traffic.is_sample_due()) [[unlikely]]
    sample_published(run);
}

}  // namespace wirebird::broker
