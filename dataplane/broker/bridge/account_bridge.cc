// Requests on their way through service imports.
#include "dataplane/broker/bridge/account_bridge.hh"

#include "dataplane/broker/broker_state.hh"
#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/publish/mapped_subject.hh"
#include "dataplane/broker/subjects/other_clusters.hh"
#include "dataplane/broker/tenants/system_imports.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <bit>
#include <utility>

namespace wirebird::broker {

namespace {

/// As many characters as nats-server has in this place.
constexpr std::size_t reply_name_bytes = 6;
/// What append_request_headers() adds to a block besides the JSON.
constexpr std::size_t request_header_bytes = 40;

/// The reply subject of such a JetStream publish holds its batch and its place in that.
bool is_fast_batch(std::string_view reply) noexcept {
  return reply.ends_with("$FI");
}

}  // namespace

account_bridge::account_bridge(broker_state& shared, std::string_view worker_name)
    : state_(shared),
      latency_(shared, worker_name),
      replies_(shared, latency_, shared.secret, worker_name.substr(0, reply_name_bytes)) {}

/// Messages stay together only where a single step follows, which is the usual case.
std::size_t account_bridge::count_together(const match_result& targets, const publication& message,
                                           const session_summary& client) {
  if (message.run.size() == 1 || targets.has_responses() || targets.services().size() > 1) return 1;
  const service_target& service = *targets.services().front();
  if (state_.tenants[service.exporter].is_inspected) return 1;
  const std::string_view subject = exported_subject(message, service, false);
  const match_ref exported = state_.interest.match(subject, service.exporter);
  if (exported->crosses_accounts()) return 1;
  const std::size_t count = std::min(state_.fanouts.count_together(targets, message),
                                     state_.fanouts.count_together(*exported, message));
  if (count == 1) return 1;
  for (std::size_t i = 0; i < count; ++i)
    if (is_fast_batch(message.run.reply(i))) return 1;
  describe(message, service, {*message.from.account, &client, waiter::connection, {}});
  const std::size_t growth =
      subject.size() + reply_mappings::subject_bytes_max + request_header_bytes + info_.size();
  return std::min(count, run_builder::count_fitting(message.run, growth));
}

bool account_bridge::publish(publication& message, match_result& targets,
                             const session_summary& client, instant now) {
  passage way{*message.from.account, &client, waiter::connection, now};
  return spread(message, targets, way) != 0;
}

void account_bridge::import_from_link(const publication& message, const match_result& targets,
                                      const session_summary& link, instant now) {
  passage way{*message.from.account, &link, waiter::connection, now};
  way.link = message.from.link;
  // The storage engine has the system account's imports itself, and has applied them already,
  // unless a mapping has changed the subject since.
  const auto is_applied = [&](const service_target& service) {
    return link.link == link_class::inner && way.link != nullptr &&
           std::ranges::any_of(system_imports(),
                               [&service](const auto& each) { return &each.rule == service.rule; });
  };
  for (const service_target* const service : targets.services())
    if (!is_applied(*service)) static_cast<void>(forward(message, *service, false, way));
}

message_set account_bridge::spread(publication& message, match_result& targets, passage& way) {
  message_set taken = targets.has_responses() ? take_responses(message, way) : 0;
  if (!way.is_response) {
    // If an import is the only way, its fan-out knows best whether a 503 is due, also later.
    const bool is_only_way = targets.services().size() == 1 && targets.fan_out() == 0 && taken == 0;
    for (const service_target* const service : targets.services()) {
      const std::optional<message_set> exported = forward(message, *service, is_only_way, way);
      if (is_only_way && exported) return *exported;
      taken |= exported.value_or(0);
    }
  }
  message.from.has_responder = message.from.has_responder || taken != 0;
  if (targets.fan_out() == 0 && message.from.has_responder) return taken;
  return taken | state_.fanouts.publish_copy(message, targets, way.waits, way.now);
}

account_bridge::level* account_bridge::next_level(passage& way, const service_target* service) {
  const auto has_same_export = [service](const std::unique_ptr<level>& earlier) {
    return service != nullptr && earlier->service != nullptr &&
           earlier->service->offer == service->offer;
  };
  if (way.depth == levels_.size() || ++way.forwards > imports_per_request_max ||
      std::ranges::any_of(std::span(levels_).first(way.depth), has_same_export)) {
    state_.counts.import_cycles.add();
    return nullptr;
  }
  std::unique_ptr<level>& next = levels_[way.depth];
  if (next == nullptr) next = std::make_unique<level>(state_);
  next->service = service;
  return next.get();
}

std::optional<message_set> account_bridge::forward(const publication& message,
                                                   const service_target& service, bool reports,
                                                   passage& way) {
  level* const step = next_level(way, &service);
  if (step == nullptr) return std::nullopt;
  const std::string_view subject = exported_subject(message, service, true);
  if (subject.empty()) return std::nullopt;
  message_trace* trace = message.from.trace;
  if (trace != nullptr) {
    trace->add_service_import(state_.tenants[service.exporter].name, message.run.subject(),
                              subject);
    if (!service.offer->allows_trace && std::exchange(trace, nullptr)->is_trace_only())
      return std::nullopt;
  }
  const bool is_pull = pull_inboxes::is_pull(subject);
  if (way.depth == 0 && is_fast_batch(message.run.reply(0))) way.batch_reply = message.run.reply(0);
  step->builder.begin(subject);
  describe(message, service, way);
  std::size_t count = 0;
  while (count < message.run.size() &&
         add_request(step->builder, message, count, service, is_pull, way))
    ++count;
  state_.counts.import_messages_lost.add(message.run.size() - count);
  if (count == 0) return std::nullopt;

  publication request = step->builder.finish(message);
  request.from.account = &state_.tenants[service.exporter];
  request.from.link = source_in(service.exporter, way);
  request.from.trace = trace;
  request.from.is_imported = true;
  request.from.has_responder = message.from.has_responder || !reports;
  const match_ref targets = state_.interest.match(request.run.subject(), service.exporter);
  ++way.depth;
  const message_set taken = spread(request, *targets, way);
  --way.depth;
  for (message_set missed = first_messages(count) & ~taken; missed != 0; missed &= missed - 1) {
    const auto index = static_cast<std::size_t>(std::countr_zero(missed));
    if (reply_mapping* const mapping = replies_.find(request.run.reply(index)))
      abandon(*mapping, way.now);
  }
  return taken;
}

const link_source* account_bridge::source_in(account_id exporter, const passage& way) {
  if (way.link == nullptr || !is_leaf_connection(way.link->of())) return nullptr;
  if (exporter == way.origin.id) return way.link;
  // The leaf node has not seen it in the exporter's account, so it may go there.
  if (way.link->of() == link_class::leaf) return nullptr;
  // The hub sends it to every server of this cluster, and each one applies the import.
  if (!state_.names.cluster.empty()) return way.link;
  // A server without a cluster has the only copy, and may pass it to another hub.
  lone_source_ = *way.link;
  lone_source_.text.front() = static_cast<char>(link_class::leaf);
  return &lone_source_;
}

std::string_view account_bridge::exported_subject(const publication& message,
                                                  const service_target& service, bool maps) {
  if (service.names_importer) {
    subject_.assign(service.rule->subject);
    subject_.replace(subject_.find('*'), 1, message.from.account->name);
  } else {
    subject_.assign(service.rule->to_exporter.apply(message.run.subject(), state_.subject_buffer));
  }
  const account_state& exporter = state_.tenants[service.exporter];
  const protocol::subject_mapping* const mapping = maps ? mapping_for(exporter, subject_) : nullptr;
  return mapping == nullptr ? std::string_view(subject_) : map_message(state_, *mapping, subject_);
}

/// The requester's own import decides what later accounts learn about it.
void account_bridge::describe(const publication& message, const service_target& service,
                              const passage& way) {
  const service_target& first = way.depth == 0 ? service : *levels_.front()->service;
  std::vector<std::string_view> clusters;
  if (state_.rules.gateway.is_on()) clusters = other_clusters(state_.interest.table());
  info_.clear();
  append_json(info_, {.client = *way.client,
                      .names = state_.names,
                      .wall_clock_offset = state_.rules.wall_clock_offset,
                      .is_detailed = first.rule->shares,
                      .names_server =
                          service.rule->shares || service.exporter == state_.tenants.system().id,
                      .service = way.depth == 0 ? std::string_view() : message.from.account->name,
                      .other_clusters = clusters,
                      .reply = way.batch_reply});
}

bool account_bridge::add_request(run_builder& builder, const publication& message,
                                 std::size_t index, const service_target& service, bool is_pull,
                                 const passage& way) {
  std::string_view headers = headers_of(message, index, old_headers_);
  if (message.from.trace != nullptr)
    headers = old_headers_ = headers_for_exporter(message, headers, service, way);
  std::unique_ptr<latency_sample> sample = latency_.begin(service, *way.client, headers, way.now);
  reply_mapping* mapping = nullptr;
  reply_.clear();
  if (const std::string_view reply = message.run.reply(index); !reply.empty()) {
    mapping = open_mapping(message, reply, state_.tenants[service.exporter], way);
    if (mapping == nullptr) return false;
    if (is_pull)
      mapping->inbox =
          pulls_.announce(way.client->id, message.from.account->id, reply, service.exporter);
    mapping->threshold = service.offer->response_threshold;
    mapping->is_streamed = service.offer->responses != accounts::response_type::singleton;
    mapping->sample = std::move(sample);
    replies_.renew(*mapping, way.now);
    replies_.append_subject(reply_, *mapping);
  } else if (sample != nullptr) {
    latency_.report(*sample, latency_status::bad_request, way.now);
  }
  new_headers_.clear();
  append_request_headers(new_headers_, headers, info_);
  if (builder.add(message, index, reply_, new_headers_)) return true;
  if (mapping != nullptr) replies_.close(*mapping);
  return false;
}

reply_mapping* account_bridge::open_mapping(const publication& message, std::string_view reply,
                                            account_state& responder, const passage& way) {
  reply_mapping* const mapping = replies_.open(way.origin, message.run.subject(), reply);
  if (mapping == nullptr) return nullptr;
  mapping->requester = message.from.account;
  mapping->responder = &responder;
  // The interest precedes the request on every lane and route.
  if (!std::exchange(responder.has_reply_interest, true)) {
    std::string prefix;
    replies_.append_prefix(prefix, 0);
    state_.interest.add_own_interest(prefix + ">", responder.id);
  }
  return mapping;
}

void account_bridge::abandon(reply_mapping& mapping, instant now) {
  if (mapping.sample != nullptr)
    latency_.report(*mapping.sample, latency_status::service_unavailable, now);
  replies_.close(mapping);
}

void account_bridge::send_no_responders(publisher& to, std::string_view subject,
                                        std::string_view reply, instant now) {
  static constexpr std::string_view status = "NATS/1.0 503\r\nNats-Subject: ";
  static constexpr std::string_view end_of_headers = "\r\n\r\n";
  std::string original;
  while (reply_mapping* const mapping = replies_.find(reply)) {
    original = mapping->names;
    reply = std::string_view(original).substr(0, mapping->reply.size());
    subject = std::string_view(original).substr(reply.size());
    abandon(*mapping, now);
  }
  const match_ref repliers = state_.interest.match(reply, to.terms().account->id);
  const auto plain = repliers->plain();
  const auto own = std::ranges::find_if(plain, [&](const subscription* candidate) {
    return !candidate->retired && candidate->owner == &to && !candidate->is_shadow;
  });
  if (own == plain.end()) return;
  protocol::message_op line;
  line.subject = reply;
  line.sid = (*own)->sid();
  line.header_size = line.total_size =
      static_cast<std::uint32_t>(status.size() + subject.size() + end_of_headers.size());
  line.has_headers = true;
  new_headers_.resize(protocol::size_of(line));
  protocol::write(new_headers_.data(), line);
  new_headers_.append(status).append(subject).append(end_of_headers).append("\r\n");
  state_.counts.no_responders.add();
  to.reply(new_headers_, now);
}

}  // namespace wirebird::broker
