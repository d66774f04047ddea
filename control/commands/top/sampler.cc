#include "control/commands/top/sampler.hh"

#include "control/commands/top/findings_text.hh"
#include "control/common/internal_subjects.hh"
#include "protocol/json_access.hh"
#include "protocol/percent_encoding.hh"

#include <algorithm>
#include <functional>
#include <utility>

#include <boost/json/parse.hpp>

namespace wirebird::commands {

namespace json = boost::json;

namespace {

json::value document_at(const control::http_endpoint& where, const tls_files& tls,
                        const std::string& target,
                        std::chrono::milliseconds limit = control::http_client::usual_limit) {
  try {
    const auto answer =
        control::http_client({where}, tls).ask(boost::beast::http::verb::get, target, {}, limit);
    return answer.status == 200 ? json::parse(answer.body) : json::value();
  } catch (const std::runtime_error&) {
    return nullptr;
  }
}

}  // namespace

void top_selection::rank(json::array& entries) const {
  const std::string key = '/' + sort + "_per_sec";
  std::stable_sort(entries.begin(), entries.end(), [&key](const auto& one, const auto& other) {
    return number_at(one, key) > number_at(other, key);
  });
  entries.resize(std::min(entries.size(), static_cast<std::size_t>(limit)));
}

/// A Wirebird node passes requests on, so the other servers need no reachable monitoring port.
json::value top_sampler::fetch(const source& from, const std::string& endpoint,
                               const std::string& query) const {
  const std::string target = '/' + endpoint + '?' + query;
  if (from.is_entry) return document_at(from.entry, tls_, target);
  json::value found = document_at(from.entry, tls_,
                                  "/tierz?node=" + protocol::percent_encoded(from.server.id) +
                                      "&endpoint=" + endpoint + '&' + query);
  if (found.is_null())
    found =
        document_at(from.entry.at(control::host_port::parse(from.server.monitor)), tls_, target);
  // On a host with several servers, the same port leads to another one.
  return text_at(found, "/server_id") == from.server.id ? found : json::value();
}

std::uint64_t top_sampler::rate(const std::string& key, const reading& now,
                                const char* counter) const {
  const auto before = last_.find(key);
  if (before == last_.end()) return 0;
  const double seconds = std::chrono::duration<double>(now.at - before->second.at).count();
  const std::string path = std::string("/") + counter;
  const std::uint64_t was = number_at(before->second.counters, path);
  const std::uint64_t is = number_at(now.counters, path);
  return seconds > 0 && is > was ? static_cast<std::uint64_t>(double(is - was) / seconds) : 0;
}

std::optional<json::object> top_sampler::row_of(const source& from) {
  const std::string& id = from.server.id;
  const reading varz{fetch(from, "varz", ""), clock::now()};
  if (!varz.counters.is_object()) return std::nullopt;
  current_[id] = varz;
  const std::string name = text_at(varz.counters, "/server_name");
  json::object row{{"server", name.empty() ? id : name}};
  for (const std::string gauge : {"connections", "subscriptions", "mem", "slow_consumers"})
    row[gauge] = number_at(varz.counters, '/' + gauge);
  for (const char* counter : {"in_msgs", "out_msgs", "in_bytes", "out_bytes"})
    row[std::string(counter) + "_rate"] = rate(id, varz, counter);
  // Those include links and the storage engine. An older nats-server lacks the counters below.
  for (const char* counter :
       {"in_client_msgs", "out_client_msgs", "in_client_bytes", "out_client_bytes"})
    if (varz.counters.get_object().contains(counter))
      row[std::string(counter) + "_rate"] = rate(id, varz, counter);
  if (const json::value& own = json_at(varz.counters, "/wirebird/client_subscriptions");
      !own.is_null())
    row["client_subscriptions"] = number_at(own);
  if (wanted_.limit > 0) add_traffic(from, row);
  return row;
}

void top_sampler::add_traffic(const source& from, json::object& row) {
  const std::string filter =
      wanted_.account.empty() ? "" : "&acc=" + protocol::percent_encoded(wanted_.account);
  const int limit = wanted_.hides_internal ? top_selection::limit_max : wanted_.limit;
  const json::value traffic =
      fetch(from, "trafficz", "limit=" + std::to_string(limit) + "&sort=" + wanted_.sort + filter);
  const auto add = [&](const std::string& list, bool is_filtered) {
    json::array& kept = row[list].emplace_array();
    for (const json::value& entry : list_at(traffic, '/' + list))
      if (std::ssize(kept) < wanted_.limit &&
          !(is_filtered && control::is_internal_subject(text_at(entry, "/subject"))))
        kept.push_back(entry);
  };
  for (const char* list : {"publishers", "subscribers"}) add(list, false);
  for (const char* list : {"subjects", "no_subscriber"}) add(list, wanted_.hides_internal);
  if (traffic.is_null()) add_clients_of_connz(from, filter, row);
}

/// nats-server has no statistics of subjects, but the counters of its clients give their rates.
void top_sampler::add_clients_of_connz(const source& from, const std::string& filter,
                                       json::object& row) {
  const json::value connz = fetch(from, "connz", "sort=last&limit=256" + filter);
  const clock::time_point now = clock::now();
  for (const json::value& client : list_at(connz, "/connections")) {
    const std::string key = from.server.id + ' ' + std::to_string(number_at(client, "/cid"));
    const reading& counters = current_[key] = {client, now};
    const auto add_to = [&](const char* list, const char* messages, const char* bytes) {
      if (rate(key, counters, messages) == 0) return;
      json::object entry{{"msgs_per_sec", rate(key, counters, messages)},
                         {"bytes_per_sec", rate(key, counters, bytes)}};
      for (const std::string name : {"cid", "name", "ip", "port"})
        if (const json::value& known = json_at(client, '/' + name); !known.is_null())
          entry[name] = known;
      row[list].as_array().push_back(std::move(entry));
    };
    add_to("publishers", "in_msgs", "in_bytes");
    add_to("subscribers", "out_msgs", "out_bytes");
  }
  for (const char* list : {"publishers", "subscribers"}) wanted_.rank(row[list].as_array());
}

json::value top_sampler::active_findings(const control::http_endpoint& entry) const {
  json::value page = document_at(entry, tls_, "/findingz", findingz_limit);
  if (!page.is_object()) return nullptr;
  json::array active;
  for (const json::value& each : list_at(page, "/findings")) {
    const std::string account = text_at(each, "/subject/account");
    const bool is_wanted = wanted_.account.empty() || account.empty() || account == wanted_.account;
    if (is_wanted && is_active_finding(each)) active.push_back(each);
  }
  // Those counts include all accounts.
  if (!wanted_.account.empty()) page.get_object().erase("omitted");
  page.get_object()["findings"] = std::move(active);
  return page;
}

std::vector<json::object> top_sampler::sample(const control::http_endpoint& entry,
                                              const std::vector<control::server_entry>& servers) {
  last_ = std::exchange(current_, {});
  unreachable_.clear();
  std::vector<json::object> rows;
  for (const control::server_entry& each : servers)
    if (auto row = row_of({each, entry, &each == &servers.front()}))
      rows.push_back(*std::move(row));
    else
      unreachable_.push_back(each);
  return rows;
}

}  // namespace wirebird::commands
