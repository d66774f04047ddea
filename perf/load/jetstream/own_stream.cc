#include "perf/load/jetstream/own_stream.hh"

#include "perf/load/jetstream/errors.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <thread>
#include <utility>

namespace wirebird::load {

namespace {

/// Each pulled message and its acknowledgement carry the names of the stream and of the consumer.
/// Names of 37 characters cost nats-server a tenth of its rate, so these are short.
constexpr std::string_view stream_name_prefix = "wbench-";
constexpr std::size_t stream_id_size = 10;
constexpr std::chrono::milliseconds retry_interval(100);

/// The text of a note is then safe for a terminal and a shell.
bool is_name_of_a_run(std::string_view name) {
  if (name.starts_with("KV_") || name.starts_with("OBJ_")) name.remove_prefix(name.find('_') + 1);
  return name.starts_with(stream_name_prefix) &&
         name.size() == stream_name_prefix.size() + stream_id_size &&
         std::ranges::all_of(name.substr(stream_name_prefix.size()),
                             [](unsigned char each) { return std::isalnum(each) != 0; });
}

/// The limit of a server does not show in the account's information, only in these errors.
bool is_too_large(const api_response& refusal) {
  const std::int64_t code = refusal.error_code();
  if (code == api_code::no_peers)
    return refusal.text("/error/description").find("insufficient") != std::string::npos;
  return code == api_code::storage_resources || code == api_code::memory_resources ||
         code == api_code::server_resources || code == api_code::account_resources ||
         code == api_code::stream_bytes_limit;
}

/// A run can do without the response to these requests.
std::optional<api_response> ask_if_permitted(api_client& api, const std::string& operation,
                                             std::string_view body = {}) {
  try {
    return api.ask(operation, body);
  } catch (const permission_error&) {
    return std::nullopt;
  }
}

/// returns: the sum of max_bytes over the account's streams on the first page of their list.
std::uint64_t listed_reservations(api_client& api, std::string_view storage) {
  const auto list = ask_if_permitted(api, "STREAM.LIST");
  std::uint64_t sum = 0;
  for (std::size_t i = 0; list && list->has("/streams/" + std::to_string(i)); ++i) {
    const std::string config = "/streams/" + std::to_string(i) + "/config/";
    const std::int64_t bytes = list->number(config + "max_bytes");
    if (bytes > 0 && list->text(config + "storage") == storage)
      sum += static_cast<std::uint64_t>(bytes);
  }
  return sum;
}

}  // namespace

own_stream::own_stream(const options& settings)
    : settings_(settings),
      is_bucket_(settings.mode == run_mode::kv),
      has_objects_(settings.mode == run_mode::object) {
  const std::string id = client::new_id().substr(0, stream_id_size);
  const std::string plain_name = std::string(stream_name_prefix) + id;
  if (is_bucket_ || has_objects_) {
    name_ = (is_bucket_ ? "KV_" : "OBJ_") + plain_name;
    subject_ = (is_bucket_ ? "$KV." : "$O.") + plain_name + ".";
  } else {
    name_ = plain_name;
    subject_ = settings.jetstream.subject + "." + id + (settings.subjects > 1 ? "." : "");
  }
}

std::string own_stream::probe_key() const {
  // The keys of a load are numbers.
  return has_objects_ ? "C.probe" : subject_.ends_with('.') ? "probe" : "";
}

std::string own_stream::publish_subject() const {
  const bool has_prefix = is_bucket_ && !settings_.jetstream.domain.empty();
  return has_prefix ? api_prefix_of(settings_) + subject_ : subject_;
}

std::string own_stream::get_subject() const {
  return api_prefix_of(settings_) + "DIRECT.GET." + name_ + "." + subject_;
}

std::string own_stream::deletion_command(const std::string& stream) const {
  std::string command = "wirebird req '";
  for (const char each : api_prefix_of(settings_))
    command += each == '\'' ? R"('\'')" : std::string(1, each);
  return command + "STREAM.DELETE." + stream + "' ''";
}

bool own_stream::request_deletion(api_client& api) const {
  const api_response response = api.ask("STREAM.DELETE." + name_);
  if (response.error_code() == api_code::stream_not_found) return false;
  response.throw_if_error("cannot delete a stream");
  return true;
}

bool own_stream::is_listed(api_client& api) const {
  protocol::json_object_writer filter;
  filter.add("subject", subject_ + probe_key());
  const auto response = ask_if_permitted(api, "STREAM.NAMES", std::move(filter).finish());
  if (response) response->throw_if_error("cannot list the streams");
  return response && std::ranges::count(response->texts("/streams"), name_) > 0;
}

void own_stream::probe(api_client& api) const {
  api_response(api.reach(publish_subject() + probe_key(), ""))
      .throw_if_error("a publish was refused");
}

void own_stream::find_leftovers(api_client& api) {
  // A page has 1,024 names. The limits keep a faulty server from causing an endless search.
  constexpr int pages_max = 100;
  constexpr std::size_t leftovers_max = 100;
  std::size_t offset = 0;
  for (int page = 0; page < pages_max; ++page) {
    const auto response =
        ask_if_permitted(api, "STREAM.NAMES", R"({"offset":)" + std::to_string(offset) + "}");
    if (!response) return;
    const std::vector<std::string> names = response->texts("/streams");
    for (const std::string& each : names) {
      if (!is_name_of_a_run(each) || leftovers_.size() == leftovers_max) continue;
      leftovers_.push_back(each);
      settings_.control->note("the stream " + each + " at " + settings_.server().text() +
                              " belongs to another run. If that run has ended, delete it with: " +
                              deletion_command(each));
    }
    offset += names.size();
    if (names.empty() || std::cmp_greater_equal(offset, response->number("/total"))) return;
  }
}

std::string own_stream::configuration(std::uint64_t max_bytes, std::uint32_t history) const {
  protocol::json_object_writer config;
  config.add("name", name_);
  config.add("description", "A load test of wirebird bench. Delete it if no run is going on.");
  config.add("subjects", has_objects_
                             ? std::vector{subject_ + "C.>", subject_ + "M.>"}
                             : std::vector{subject_ + (subject_.ends_with('.') ? ">" : "")});
  config.add("storage", settings_.jetstream.storage());
  config.add("num_replicas", settings_.jetstream.replicas);
  config.add("max_bytes", max_bytes);
  config.add("max_age", message_lifetime);
  config.add_unless_zero("duplicate_window", settings_.jetstream.duplicate_window);
  if (is_bucket_) {
    config.add("max_msgs_per_subject", history);
    config.add("deny_delete", true);
  }
  if (is_bucket_ || has_objects_) {
    config.add("discard", "new");
    for (const char* const flag : {"allow_rollup_hdrs", "allow_direct"}) config.add(flag, true);
  }
  return std::move(config).finish();
}

void own_stream::create(api_client& api, stream_needs needs, std::uint32_t history) {
  max_bytes_ = wanted_stream_bytes(settings_.jetstream, needs);
  const std::optional<api_response> account = ask_if_permitted(api, "INFO");
  if (account) account->throw_if_error("cannot read the account's limits");
  find_leftovers(api);
  if (const auto allowed =
          account ? allowed_stream_bytes(settings_.jetstream, *account) : std::nullopt) {
    if (*allowed < needs.bytes_min())
      throw start_error("the account's limit of " + std::string(settings_.jetstream.storage()) +
                        " storage leaves " + std::to_string(*allowed) +
                        " bytes for a run, and this load needs " +
                        std::to_string(needs.bytes_min()));
    max_bytes_ = std::min(max_bytes_, *allowed);
  }
  // The stream does not exist yet. This fails if the user could not delete it afterwards.
  request_deletion(api);
  room_check check = account ? room_check_for(settings_.jetstream, *account) : room_check{};
  // nats-server 2.9 does not report the account's reservations.
  if (account && !account->has("/reserved_storage") && check.unreserved_bytes > 0 &&
      api.is_single_server())
    check.unreserved_bytes -=
        std::min(check.unreserved_bytes, listed_reservations(api, settings_.jetstream.storage()));
  if (reserve(api, check, needs.bytes_min(), history) > max_bytes_) release_surplus(api, history);
  capacity_ = max_bytes_ / needs.message_bytes;
}

api_response own_stream::request_creation(api_client& api, std::uint64_t max_bytes,
                                          std::uint32_t history, bool is_last_try) {
  // A cluster's leader needs a moment to hear of all nodes, and of storage that they have released.
  const nanoseconds peers_deadline = now_ns() + 3 * nanoseconds_per_second;
  may_exist_ = true;
  while (true) {
    // After an interruption, the deletion must not overtake this request.
    api_response response =
        api.ask_uninterrupted("STREAM.CREATE." + name_, configuration(max_bytes, history));
    leader_ = response.text("/cluster/leader");
    if (response.error_code() != api_code::no_peers || (is_too_large(response) && !is_last_try) ||
        now_ns() > peers_deadline)
      return response;
    std::this_thread::sleep_for(retry_interval);
  }
}

std::uint64_t own_stream::reserve(api_client& api, room_check check, std::uint64_t bytes_min,
                                  std::uint32_t history) {
  for (const std::uint64_t wanted = max_bytes_;;) {
    const std::uint64_t reservation = check.reservation_for(max_bytes_);
    const bool is_last_try = max_bytes_ == bytes_min && check.unreserved_bytes == 0;
    const api_response response = request_creation(api, reservation, history, is_last_try);
    if (is_too_large(response) && max_bytes_ > bytes_min) {
      max_bytes_ = std::max(max_bytes_ / 2, bytes_min);
    } else if (is_too_large(response) && check.unreserved_bytes > 0 && !api.is_single_server()) {
      // An account may store more than one node holds. A cluster counts each node's use itself.
      check.unreserved_bytes = 0;
      max_bytes_ = wanted;
    } else {
      response.throw_if_error(is_too_large(response)
                                  ? "cannot create a stream of " + std::to_string(bytes_min) +
                                        " bytes and leave as much to other streams"
                                  : "cannot create a stream");
      return reservation;
    }
  }
}

void own_stream::release_surplus(api_client& api, std::uint32_t history) {
  try {
    api.ask_uninterrupted("STREAM.UPDATE." + name_, configuration(max_bytes_, history))
        .throw_if_error("cannot reduce the stream");
  } catch (const permission_error&) {
    request_deletion(api);
    request_creation(api, max_bytes_, history, true).throw_if_error("cannot create a stream");
  }
}

std::uint64_t own_stream::last_sequence(api_client& api) const {
  const api_response info = api.call("STREAM.INFO." + name_, "", "cannot read the stream's state");
  return static_cast<std::uint64_t>(info.number("/state/last_seq"));
}

void own_stream::purge(api_client& api, std::uint64_t last) const {
  // With the sequence number, a repeated request removes no later message.
  api.call("STREAM.PURGE." + name_, R"({"seq":)" + std::to_string(last + 1) + "}",
           "cannot purge the stream");
}

api_response own_stream::create_consumer(api_client& api, const std::string& consumer,
                                         const std::string& config) const {
  return api.ask("CONSUMER.CREATE." + name_ + "." + consumer,
                 R"({"stream_name":")" + name_ + R"(","config":{"name":")" + consumer +
                     R"(","inactive_threshold":)" + std::to_string(message_lifetime) + "," +
                     config + "}}");
}

pull_consumer own_stream::consumer_of(const std::string& consumer,
                                      const api_response& response) const {
  response.throw_if_error("cannot create a consumer");
  return {consumer, api_prefix_of(settings_) + "CONSUMER.MSG.NEXT." + name_ + "." + consumer,
          response.text("/cluster/leader"),
          static_cast<std::uint32_t>(response.number("/config/max_batch"))};
}

pull_consumer own_stream::add_consumer(api_client& api, std::uint64_t fetches_under_way,
                                       std::uint64_t messages_under_way) {
  constexpr std::uint64_t usual_max_waiting = 512;
  constexpr std::uint64_t usual_max_ack_pending = 1000;
  const std::string consumer = "c" + std::to_string(++consumers_added_);
  // With this ack_wait, a slow run causes no redelivery, which would count as a duplicate.
  const std::string config = R"("durable_name":")" + consumer +
                             R"(","deliver_policy":"new","ack_policy":"explicit","ack_wait":)" +
                             std::to_string(message_lifetime) + R"(,"max_waiting":)" +
                             std::to_string(std::max(2 * fetches_under_way, usual_max_waiting));
  const std::uint64_t ack_pending = std::max(2 * messages_under_way, usual_max_ack_pending);
  const api_response response = create_consumer(
      api, consumer, config + R"(,"max_ack_pending":)" + std::to_string(ack_pending));
  if (response.error_code() != api_code::ack_pending_limit) return consumer_of(consumer, response);
  // Without the setting, the server applies its limit or that of the account.
  return consumer_of(consumer, create_consumer(api, consumer, config));
}

pull_consumer own_stream::add_reader(api_client& api, std::uint64_t first) {
  const std::string consumer = "r" + std::to_string(++consumers_added_);
  const std::string config = R"("ack_policy":"none","num_replicas":1,"mem_storage":true,)"
                             R"("deliver_policy":"by_start_sequence","opt_start_seq":)" +
                             std::to_string(first);
  return consumer_of(consumer, create_consumer(api, consumer, config));
}

void own_stream::remove_consumer(api_client& api, const pull_consumer& consumer) const {
  const api_response response = api.ask("CONSUMER.DELETE." + name_ + "." + consumer.name);
  if (response.error_code() != api_code::consumer_not_found)
    response.throw_if_error("cannot delete a consumer");
}

api_response own_stream::state_of(api_client& api, const pull_consumer& consumer) const {
  return api.call("CONSUMER.INFO." + name_ + "." + consumer.name, "",
                  "cannot read a consumer's state");
}

std::optional<std::string> own_stream::diagnose() const {
  // A stream without a leader answers only after a delay.
  constexpr nanoseconds timeout = 3 * nanoseconds_per_second;
  for (const server_address& server : settings_.servers) {
    try {
      connection_poller poller(nullptr);
      client_connection link(poller, settings_, server);
      api_client api(settings_, link, timeout);
      const api_response info = api.call("STREAM.INFO." + name_, "", "the stream has stopped");
      if (info.has("/cluster/replicas") && info.text("/cluster/leader").empty())
        return "the stream has no quorum, and so no leader";
      const std::string leader = info.text("/cluster/leader");
      if (!leader_.empty() && leader != leader_)
        return "the stream's leader has changed during the run";
      probe(api);
      return std::nullopt;
    } catch (const connect_error&) {
      continue;
    } catch (const unreachable_stream&) {
      // After a write error, nats-server 2.15 stores nothing more, and only its log says why.
      return std::string("the stream takes no more messages, as when ") +
             (settings_.jetstream.replicas > 1 ? "it has no quorum or " : "") +
             "the server's disk is full; see the server's log";
    } catch (const api_error& error) {
      if (error.code != api_code::not_enabled && error.code != api_code::account_without_jetstream)
        return error.what();
      return "JetStream has been switched off during the run, as when the server's disk is full";
    } catch (const std::runtime_error& error) {
      return error.what();
    }
  }
  return std::nullopt;
}

std::optional<std::string> own_stream::remove() {
  std::string why;
  const nanoseconds end = now_ns() + api_timeout_of(settings_);
  // The server may be restarting, or may still count the run's connections against its limit.
  for (std::size_t attempt = 0; attempt < settings_.servers.size() || now_ns() < end; ++attempt) {
    try {
      connection_poller poller(nullptr);
      client_connection link(poller, settings_,
                             settings_.servers[attempt % settings_.servers.size()]);
      api_client api(settings_, link);
      // A leader that has lost its quorum does not find a stream whose deletion it has proposed.
      if (!request_deletion(api) && is_listed(api))
        throw start_error("the cluster does not apply the deletion, as when it has no quorum");
      may_exist_ = false;
      return std::nullopt;
    } catch (const std::runtime_error& error) {
      why = error.what();
    }
    std::this_thread::sleep_for(retry_interval);
  }
  settings_.control->note("the stream " + name_ + " at " + settings_.server().text() +
                          " is left, and its messages expire in 10 minutes. Delete it with: " +
                          deletion_command(name_));
  return "the stream could not be deleted: " + why;
}

}  // namespace wirebird::load
