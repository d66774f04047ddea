// The rules about JetStream. Each replica of a stream or consumer has a view of its own, and the
// leader of a quorum knows best.
#include "control/daemon/findings/rules.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

namespace wirebird::control::findings {

namespace {

using boost::json::value;

/// One server's row of a stream or consumer.
struct replica {
  const node_report* on = nullptr;
  const value* row = nullptr;
  std::string state;

  [[nodiscard]] int authority() const {
    return (state != "unavailable" ? 4 : 0) + (state != "no_quorum" ? 2 : 0) +
           (flag_at(*row, "/is_leader") ? 1 : 0);
  }
};

/// Scope, account, stream, and the consumer or an empty text.
using asset_name = std::array<std::string, 4>;

/// Names are unique in an account of one JetStream: a domain, or a server without a cluster.
std::string scope_of(const node_report& of) {
  return json_at(of.streams, "/meta").is_object() ? name_at(of.streams, "/domain")
                                                  : "node " + name_at(of.streams, "/name");
}

bool is_list_cut(const node_report& of) {
  const auto is_cut = [&of](const std::string& list) {
    return number_at(of.streams, "/total_" + list) > list_at(of.streams, '/' + list).size();
  };
  return of.hides_streams || flag_at(of.streams, "/partial") || is_cut("streams") ||
         is_cut("consumers");
}

std::map<asset_name, replica> best_replicas(std::span<const node_report> all) {
  const bool may_miss_replicas = std::ranges::any_of(all, [](const node_report& each) {
    return !flag_at(each.streams, "/stale") && is_list_cut(each);
  });
  std::map<asset_name, replica> best;
  for (const node_report& node : all) {
    const bool is_stale = flag_at(node.streams, "/stale");
    const std::string scope = scope_of(node);
    for (const char* list : {"/streams", "/consumers"})
      for (const value& row : list_at(node.streams, list)) {
        if (is_stale && may_miss_replicas && !list_at(row, "/details/replicas").empty()) continue;
        replica one{&node, &row, is_stale ? "unavailable" : name_at(row, "/state")};
        replica& known = best[{scope, name_at(row, "/account"), name_at(row, "/stream"),
                               name_at(row, "/consumer")}];
        if (known.row == nullptr || one.authority() > known.authority()) known = std::move(one);
      }
  }
  return best;
}

/// Begins a sentence about a stream or consumer.
finding& add_asset(observations& out, known_kind what, const asset_name& name, const replica& one) {
  const auto& [scope, account, stream, consumer] = name;
  finding& made =
      out.add_shared(what, one.on->node, scope + '/' + account + '/' + stream + '/' + consumer);
  made.about("account", account).about("stream", stream).about("consumer", consumer);
  made.texts["scope"] = scope;
  // The name of an MQTT consumer is random, and its description names the device.
  const std::string description =
      stream.starts_with("$MQTT_") ? name_at(*one.row, "/details/description") : "";
  if (consumer.empty())
    made << "Stream ";
  else
    made << "Consumer " << part{description.empty() ? consumer : description, "consumer"} << " of ";
  made << part{stream, "stream"};
  return account == "$G" ? made : made << " in " << account;
}

std::string limit_text(const value& row) {
  const std::string limit = name_at(row, "/details/reached_limit");
  return limit == "account" || limit == "server" ? "the storage limit of its " + limit : limit;
}

std::string missing_replicas(const value& row) {
  std::string names;
  for (const value& each : list_at(row, "/details/replicas"))
    if (!flag_at(each, "/reachable"))
      names.append(names.empty() ? "" : ", ") += name_at(each, "/name");
  return names;
}

void judge_asset(observations& out, const asset_name& name, const replica& one) {
  const bool is_stream = name.back().empty();
  const auto add = [&](known_kind of_stream, known_kind of_consumer) -> finding& {
    return add_asset(out, is_stream ? of_stream : of_consumer, name, one);
  };
  const value& row = *one.row;
  if (one.state == "unavailable") {
    add("stream_unavailable", "consumer_unavailable")
        << " is unavailable: " << its_node() << " does not serve it.";
  } else if (one.state == "no_quorum") {
    add("stream_no_quorum", "consumer_no_quorum")
        << " has lost its quorum, and " << (is_stream ? "takes" : "delivers") << " no messages.";
  } else if (one.state == "degraded") {
    add("stream_degraded", "consumer_degraded")
        << " lacks its replica on " << missing_replicas(row) << ".";
  } else if (one.state == "full") {
    add_asset(out, "stream_full", name, one)
        << " is full, and refuses messages: it has reached " << limit_text(row) << ".";
  } else if (one.state == "behind") {
    const std::uint64_t pending = number_at(row, "/pending");
    finding& made = add_asset(out, "consumer_behind", name, one);
    made << " is falling behind: " << plural(pending, "message")
         << (pending == 1 ? " waits" : " wait");
    if (const std::uint64_t seconds = number_at(row, "/details/oldest_waiting_seconds");
        seconds > 0)
      made << ", the oldest for at least " << span_text(seconds);
    made << ".";
  }
}

void judge_meta_groups(observations& out, std::span<const node_report> all) {
  std::map<std::string, const node_report*> by_domain;
  for (const node_report& each : all) {
    if (!json_at(each.streams, "/meta").is_object() || flag_at(each.streams, "/stale")) continue;
    const node_report*& known = by_domain[scope_of(each)];
    if (known == nullptr || flag_at(each.streams, "/meta/has_quorum")) known = &each;
  }
  for (const auto& [domain, node] : by_domain)
    if (!flag_at(node->streams, "/meta/has_quorum"))
      out.add_shared("jetstream_no_quorum", node->node, domain).about("scope", domain)
          << part{"JetStream", "streams"} << (domain.empty() ? "" : " in the domain ") << domain
          << " has lost its quorum: streams and consumers cannot be created or changed.";
}

}  // namespace

void judge_storage(observations& out, std::span<const node_report> all) {
  judge_meta_groups(out, all);
  const std::map<asset_name, replica> best = best_replicas(all);
  for (const auto& [name, one] : best) {
    const auto stream = best.find({name[0], name[1], name[2], ""});
    const bool shares_trouble =
        !name.back().empty() && stream != best.end() && stream->second.state == one.state;
    if (!shares_trouble) judge_asset(out, name, one);
  }
}

}  // namespace wirebird::control::findings
