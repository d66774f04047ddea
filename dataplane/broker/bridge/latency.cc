#include "dataplane/broker/bridge/latency.hh"

#include "dataplane/broker/bridge/own_messages.hh"
#include "dataplane/broker/bridge/reply_mappings.hh"
#include "dataplane/broker/insight/trace_sampling.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"
#include "protocol/rfc3339.hh"
#include "protocol/route/gateway.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace wirebird::broker {

namespace {

constexpr std::string_view report_prefix = "$SYS.LATENCY.M2.";
constexpr std::string_view tracked_suffix = ".T";
constexpr std::size_t worker_name_bytes = 8;

std::string_view description_of(latency_status status) noexcept {
  switch (status) {
    case latency_status::ok: break;
    case latency_status::bad_request: return "Bad Request";
    case latency_status::request_timeout: return "Request Timeout";
    case latency_status::service_unavailable: return "Service Unavailable";
    case latency_status::service_timeout: return "Service Timeout";
  }
  return {};
}

/// returns: the JSON object that `text` begins with; empty if it does not end.
std::string_view leading_object(std::string_view text) noexcept {
  std::size_t depth = 0;
  bool is_in_string = false;
  for (std::size_t i = 0; text.starts_with('{') && i < text.size(); ++i) {
    if (text[i] == '"')
      is_in_string = !is_in_string;
    else if (is_in_string)
      i += text[i] == '\\' ? 1U : 0U;
    else if (text[i] == '{')
      ++depth;
    else if (text[i] == '}' && --depth == 0)
      return text.substr(0, i + 1);
  }
  return {};
}

/// A peer's number of nanoseconds, within bounds that keep sums of them from overflowing.
duration plausible(std::int64_t nanoseconds) noexcept {
  return std::clamp<duration>(duration(nanoseconds), {}, std::chrono::years(1));
}

void add_durations(protocol::json_text& out, duration service, duration system, duration total) {
  out.add("service", service.count());
  out.add("system", system.count());
  out.add("total", total.count());
}

}  // namespace

latency_tracker::latency_tracker(const collaborators& with, std::string_view worker_name)
    : with_(with),
      reply_suffix_(std::string(".").append(worker_name).append(tracked_suffix)),
      report_subject_(std::string(report_prefix).append(worker_name)) {}

std::string latency_tracker::time_of(instant at) const {
  return protocol::rfc3339_time(at.time_since_epoch() + with_.rules.wall_clock_offset);
}

void latency_tracker::subscribe_to_reports() {
  if (has_interest_ || !with_.tenants.has_system()) return;
  has_interest_ = true;
  with_.interest.add_own_interest(report_subject_, with_.tenants.system().id);
}

std::unique_ptr<latency_sample> latency_tracker::begin(const service_target& service,
                                                       const session_summary& requester,
                                                       std::string_view headers, instant now) {
  const std::optional<accounts::latency_tracking>& tracking = service.offer->latency;
  if (!tracking || service.offer->responses != accounts::response_type::singleton ||
      !with_.tenants.has_system())
    return nullptr;
  std::string sampled = tracking->sampling == 0 ? sampled_trace_headers(headers) : std::string();
  if (sampled.empty() && !with_.choices.chance(tracking->sampling, 100)) return nullptr;
  subscribe_to_reports();
  auto sample = std::make_unique<latency_sample>();
  sample->exporter = &with_.tenants[service.exporter];
  sample->subject = tracking->subject;
  append_json(sample->requester,
              {requester, with_.names, with_.rules.wall_clock_offset, service.rule->shares});
  sample->headers = std::move(sampled);
  sample->round_trip = requester.round_trip;
  sample->asked = now;
  return sample;
}

std::optional<responder_report> latency_tracker::read_report(std::string_view json,
                                                             std::string& reply) {
  std::int64_t service = 0;
  std::int64_t round_trip = 0;
  const std::array half{protocol::json_member{"service", &service}};
  const protocol::json_members of_half{half};
  const std::array whole{protocol::json_member{"req_id", &reply},
                         protocol::json_member{"m2", &of_half}};
  const std::array of_client{protocol::json_member{"rtt", &round_trip}};
  constexpr std::string_view key = "\"responder\":";
  const std::size_t at = json.find(key);
  if (at == std::string_view::npos || !protocol::read_json_object(json, whole)) return std::nullopt;
  const std::string_view client = leading_object(json.substr(at + key.size()));
  if (!protocol::read_json_object(client, of_client)) return std::nullopt;
  return responder_report{std::string(client), plausible(round_trip), plausible(service)};
}

void latency_tracker::report(const latency_sample& sample, latency_status status, instant now) {
  constexpr std::size_t half_of_id = 11;
  protocol::json_object_writer result;
  result.add("type", "io.nats.server.metric.v1.service_latency");
  const std::string first_half = token_of(with_.choices.next(), half_of_id);
  result.add("id", first_half + token_of(with_.choices.next(), half_of_id));
  result.add("timestamp", time_of(now));
  result.add("status", static_cast<unsigned>(status));
  result.add_if_set("description", description_of(status));
  result.add_json("requestor", sample.requester);
  const bool is_measured = status == latency_status::ok && sample.responder;
  if (is_measured) result.add_json("responder", sample.responder->client);
  if (!sample.headers.empty()) result.add_json("header", sample.headers);
  result.add("start", time_of(sample.asked - sample.round_trip));
  if (is_measured) {
    const duration waited = sample.answered - sample.asked;
    const duration outside = sample.responder->service + sample.responder->round_trip;
    // Another server has measured the service time, and may have been preempted meanwhile.
    add_durations(result, std::min(sample.responder->service, waited),
                  std::max(waited - outside, duration::zero()), sample.round_trip + waited);
  } else {
    add_durations(result, {}, {}, {});
  }
  with_.own.post(*sample.exporter, sample.subject, std::move(result).finish());
}

bool latency_tracker::is_tracked_reply(std::string_view subject) noexcept {
  return subject.starts_with("_R_.") && subject.ends_with(tracked_suffix) &&
         subject.size() > worker_name_bytes + tracked_suffix.size();
}

void latency_tracker::note_arrivals(const publication& requests, instant now) {
  const std::string_view reply = protocol::bare_reply(requests.item.reply);
  if (!is_tracked_reply(reply)) return;
  arrivals& known = arrivals_[requests.from.account->id];
  if (known.order.size() == tracked_arrivals_max) {
    known.by_hash.erase(known.order.front());
    known.order.pop_front();
  }
  known.order.push_back(with_.interest.hash()(reply));
  known.by_hash.emplace(known.order.back(), now);
}

responder_report latency_tracker::measure(const session_summary& responder, instant asked,
                                          instant now) const {
  responder_report measurement{
      {}, responder.round_trip, std::max(now - asked - responder.round_trip, duration::zero())};
  append_json(measurement.client, {responder, with_.names, with_.rules.wall_clock_offset, true});
  return measurement;
}

void latency_tracker::on_published(account_state& account, std::string_view subject,
                                   const session_summary& client, instant now) {
  const auto known = arrivals_.find(account.id);
  if (known == arrivals_.end()) return;
  const auto arrived = known->second.by_hash.extract(with_.interest.hash()(subject));
  if (arrived.empty()) return;
  const responder_report measured = measure(client, arrived.mapped(), now);
  protocol::json_object_writer half;
  half.add("status", static_cast<unsigned>(latency_status::ok));
  half.add_json("responder", measured.client);
  half.add("start", time_of(arrived.mapped()));
  add_durations(half, measured.service, {}, measured.service + measured.round_trip);
  protocol::json_object_writer whole;
  whole.add("account", account.name);
  whole.add("req_id", subject);
  whole.add("m2", std::move(half));
  const std::string_view name =
      subject.substr(subject.size() - tracked_suffix.size() - worker_name_bytes, worker_name_bytes);
  with_.own.post(with_.tenants.system(), std::string(report_prefix).append(name),
                 std::move(whole).finish());
}

}  // namespace wirebird::broker
