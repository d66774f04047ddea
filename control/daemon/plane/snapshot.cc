#include "control/daemon/plane/snapshot.hh"

#include "control/daemon/plane/route_rows.hh"
#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <iterator>
#include <utility>

namespace wirebird::control {

namespace {

using connection_rows = std::vector<protocol::plane::connection_row>;

template <typename Clock>
std::int64_t nanoseconds_now() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(Clock::now().time_since_epoch())
      .count();
}

void append(connection_rows& to, connection_rows from) {
  if (to.empty())
    to = std::move(from);
  else
    to.insert(to.end(), from.begin(), from.end());
}

std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> lines;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    lines.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  return lines;
}

void add_to(protocol::plane::traffic_record& sum,
            const protocol::plane::traffic_record& more) noexcept {
  sum.in_msgs += more.in_msgs;
  sum.in_bytes += more.in_bytes;
  sum.out_msgs += more.out_msgs;
  sum.out_bytes += more.out_bytes;
}

void add_accounts(snapshot& to, const memory_view& memory, bool with_statistics) {
  to.accounts = memory.directory();
  if (!with_statistics) return;
  to.account_totals.resize(to.accounts->all().size());
  for (std::size_t i = 0; i < memory.workers(); ++i)
    for (const protocol::plane::account_row& row : memory.accounts(i))
      if (row.id < to.account_totals.size()) to.account_totals[row.id] += row;
}

/// Keeps the closed connections that a key may name, and only counts the others.
void add_found_closed(snapshot& to, const memory_view& memory,
                      std::span<const protocol::plane::lookup_key> keys) {
  using protocol::plane::name_key;
  to.accounts = memory.directory();
  const bool has_names = !keys.empty() && keys.back() >= protocol::plane::name_key_bit;
  const auto has = [keys](std::uint64_t key) { return std::ranges::binary_search(keys, key); };
  std::vector<std::pair<std::int64_t, std::uint32_t>> ends;  // the time and the account
  const auto is_wanted = [&](const protocol::plane::connection_row& one) {
    ends.emplace_back(one.stop_ns, one.account_id);
    const auto has_name = [&](std::string_view name) {
      return has(name_key("", name)) || has(name_key(to.account_of(one), name));
    };
    return has(one.cid) || (has_names && (one.has_long_name() || has_name(one.whole_user()) ||
                                          has_name(one.name.view())));
  };
  for (std::size_t i = 0; i < memory.workers(); ++i) append(to.closed, memory.closed(i, is_wanted));
  std::ranges::sort(ends, std::greater());
  ends.resize(std::min<std::size_t>(ends.size(), to.server.max_closed_clients));
  for (const auto& each : ends) ++to.closed_counts[each.second];
  std::erase_if(to.closed,
                [&](const auto& one) { return ends.empty() || one.stop_ns < ends.back().first; });
}

user_token_lists index_user_tokens(std::vector<std::string> texts) {
  user_token_lists made{std::move(texts), {}};
  for (std::string_view rest : made.texts) {
    for (std::size_t end = rest.find('\n'); end != rest.npos; end = rest.find('\n')) {
      const std::string_view line = rest.substr(0, end);
      rest.remove_prefix(end + 1);
      std::uint64_t cid = 0;
      if (std::from_chars(line.data(), line.data() + line.size(), cid).ec == std::errc())
        made.by_connection[cid] = line.substr(line.find(' ') + 1);
    }
  }
  return made;
}

void add_tokens(snapshot& to, const memory_view& memory, const rows_wanted& wanted) {
  using protocol::plane::section_id;
  if (!wanted.account_keys.empty())
    to.account_details = std::make_shared<const account_directory>(
        account_directory::parse(memory.account_details()));
  const auto has_long_name = [](const connection_rows& rows) {
    return std::ranges::any_of(rows, &protocol::plane::connection_row::has_long_name);
  };
  if (!wanted.user_tokens && !has_long_name(to.connections) && !has_long_name(to.leaves) &&
      !has_long_name(to.closed))
    return;
  std::vector<std::string> texts;
  if (wanted.open)
    texts = memory.user_tokens(to.is_lookup ? section_id::found_tokens : section_id::open_tokens);
  if (wanted.closed)
    for (std::string& each : memory.user_tokens(section_id::closed_tokens))
      texts.push_back(std::move(each));
  to.user_tokens = std::async(std::launch::deferred, index_user_tokens, std::move(texts));
}

/// The rates of a worker that has stalled are left out, because they would pass for current ones.
void add_traffic_rows(snapshot& to, const memory_view& memory, std::size_t worker,
                      const rows_wanted& wanted) {
  namespace plane = protocol::plane;
  constexpr std::int64_t second_ns = 1'000'000'000;
  const auto windows = [&](std::size_t seconds) {
    auto found = memory.ring_rows<plane::history_row>(
        plane::section_id::history, worker, seconds,
        static_cast<std::size_t>(to.monotonic_now_ns / second_ns));
    // A place in the ring may still have the window of an hour ago.
    const auto first_ns = to.monotonic_now_ns - static_cast<std::int64_t>(seconds) * second_ns;
    std::erase_if(found, [first_ns](const auto& one) { return one.end_ns < first_ns; });
    return found;
  };
  std::ranges::copy(windows(wanted.history_seconds), std::back_inserter(to.history));
  if (!wanted.traffic) return;
  const auto recent = windows(4);
  for (auto row : memory.ring_rows<plane::subject_row>(plane::section_id::subjects, worker)) {
    if (recent.empty()) row.msgs_per_second = row.bytes_per_second = 0;
    to.subjects.push_back(row);
  }
  if (recent.empty()) return;
  to.last_windows.push_back(recent.back());
  std::ranges::copy(
      memory.ring_rows<plane::busy_client_row>(plane::section_id::busy_clients, worker),
      std::back_inserter(to.busy_clients));
}

}  // namespace

connection_names::connection_names(const protocol::plane::connection_row& row,
                                   std::string_view details)
    : name(row.name.view()),
      lang(row.lang.view()),
      version(row.version.view()),
      user(row.whole_user()),
      certificate_subject(row.tls.subject.view()) {
  if (!row.has_long_name() || details.empty()) return;
  const std::array<protocol::json_member, 5> members{{{"name", &name},
                                                      {"lang", &lang},
                                                      {"version", &version},
                                                      {"user", &user},
                                                      {"subject", &certificate_subject}}};
  static_cast<void>(protocol::read_json_object(details, members));
}

settings settings::parse(const std::string& json) {
  return protocol::plane::read_settings<settings>(json);
}

std::int64_t snapshot::wall_ns(std::int64_t monotonic_ns) const noexcept {
  constexpr std::int64_t clock_was_set = 1'000'000'000;
  const std::int64_t today = now_ns - monotonic_now_ns;
  const auto at_start = static_cast<std::int64_t>(server.start_wall_ns - server.start_ns);
  const bool is_known = server.start_wall_ns != 0 && std::abs(today - at_start) < clock_was_set;
  return monotonic_ns + (is_known ? at_start : today);
}

snapshot snapshot::take(const memory_view& memory, const rows_wanted& wanted,
                        const std::function<void()>& on_progress,
                        std::span<const protocol::plane::lookup_key> sorted_keys) {
  snapshot made;
  made.is_lookup = wanted.lookup.has_value();
  made.now_ns = nanoseconds_now<std::chrono::system_clock>();
  made.monotonic_now_ns = nanoseconds_now<std::chrono::steady_clock>();
  made.server = settings::parse(memory.settings());
  if (made.server.transport != "kernel") made.nic_metrics = memory.nic_metrics();
  made.counter_names = lines_of(memory.counter_names());
  for (std::size_t i = 0; i < memory.workers(); ++i) {
    made.workers.push_back(memory.worker(i));
    made.counters.push_back(memory.counters(i));
    made.latency.emplace_back(memory.histogram(protocol::plane::section_id::latency, i));
    made.loops.emplace_back(memory.histogram(protocol::plane::section_id::loop_time, i));
    made.listing.emplace_back(memory.histogram(protocol::plane::section_id::listing_time, i));
    if (wanted.open && wanted.only_leaves)
      append(made.connections, memory.leaves(i));
    else if (wanted.open && made.is_lookup)
      append(made.connections, memory.found(i));
    if (wanted.closed && !made.is_lookup) append(made.closed, memory.closed(i));
    append(made.routes, memory.routes(i));
    add_traffic_rows(made, memory, i, wanted);
    if (wanted.responses)
      std::ranges::copy(memory.responses(i), std::back_inserter(made.responses));
    on_progress();
  }
  if (wanted.open && !wanted.only_leaves && !made.is_lookup) {
    auto open =
        memory.connections(wanted.only_first ? protocol::plane::first_rows : SIZE_MAX, on_progress);
    made.connections = std::move(open.rows);
    made.omitted_clients = open.omitted_clients;
  }
  if (wanted.closed && made.is_lookup) add_found_closed(made, memory, sorted_keys);
  std::ranges::sort(made.routes, {}, &protocol::plane::connection_row::cid);
  made.route_connections = merge_data_connections(made.routes);
  if (!std::ranges::is_sorted(made.connections, {}, &protocol::plane::connection_row::cid))
    std::ranges::sort(made.connections, {}, &protocol::plane::connection_row::cid);
  const auto twice =
      std::ranges::unique(made.connections, {}, &protocol::plane::connection_row::cid);
  made.connections.erase(twice.begin(), twice.end());
  const auto is_leaf = [](const auto& one) { return one.leaf != protocol::plane::leaf_role::none; };
  std::ranges::copy_if(made.connections, std::back_inserter(made.leaves), is_leaf);
  std::erase_if(made.connections, is_leaf);
  if (wanted.open && wanted.closed) {  // a connection may have closed after its row was written
    std::vector<std::uint64_t> ended;
    for (const auto& one : made.closed) ended.push_back(one.cid);
    std::ranges::sort(ended);
    std::erase_if(made.connections,
                  [&ended](const auto& one) { return std::ranges::binary_search(ended, one.cid); });
  }
  std::ranges::stable_sort(made.closed, {}, &protocol::plane::connection_row::stop_ns);
  if (const std::uint64_t closed_max = made.server.max_closed_clients;
      made.closed.size() > closed_max)
    made.closed.erase(made.closed.begin(),
                      made.closed.end() - static_cast<std::ptrdiff_t>(closed_max));
  if (wanted.network) made.network = network_view::read(memory, wanted.network_lists);
  add_accounts(made, memory, wanted.accounts);
  add_tokens(made, memory, wanted);
  return made;
}

std::string_view snapshot::user_token_of(std::uint64_t cid) const {
  if (!user_tokens.valid()) return {};
  const auto& all = user_tokens.get().by_connection;
  const auto found = all.find(cid);
  return found == all.end() ? std::string_view() : found->second;
}

const subscription_list& snapshot::listed() const {
  if (list == nullptr) throw list_failure(list_error);
  return *list;
}

std::uint64_t snapshot::counter(std::string_view name, std::size_t worker) const noexcept {
  const auto found = std::ranges::find(counter_names, name);
  const auto index = static_cast<std::size_t>(found - counter_names.begin());
  return found != counter_names.end() && index < counters[worker].size() ? counters[worker][index]
                                                                         : 0;
}

std::uint64_t snapshot::counter(std::string_view name) const noexcept {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < counters.size(); ++i) sum += counter(name, i);
  return sum;
}

std::uint64_t snapshot::counter_of_clients(const std::string& name) const {
  const std::uint64_t all = counter("broker." + name);
  return all - std::min(all, counter_of_links(name) + counter("broker.internal_" + name));
}

std::uint64_t snapshot::counter_of_links(const std::string& name) const {
  return counter("broker.route_" + name) + counter("broker.leaf_" + name) +
         counter("broker.gateway_" + name);
}

std::uint64_t snapshot::leaf_nodes() const noexcept {
  std::uint64_t sum = 0;
  for (const auto& worker : workers) sum += worker.leaf_nodes;
  return sum;
}

protocol::plane::connection_row snapshot::route(std::uint64_t id) const noexcept {
  const auto found =
      std::ranges::lower_bound(routes, id, {}, &protocol::plane::connection_row::cid);
  return found != routes.end() && found->cid == id ? *found : protocol::plane::connection_row{};
}

std::uint64_t snapshot::slow_consumers() const noexcept {
  return counter("broker.slow_consumers") + counter("broker.slow_consumers_no_memory") +
         counter("broker.slow_consumers_output_limit") +
         counter("broker.slow_consumers_write_deadline");
}

std::uint64_t snapshot::clients(std::size_t worker) const noexcept {
  const auto& record = workers[worker];
  return record.clients_plus_one > 0 ? record.clients_plus_one - 1 : record.connection_rows;
}

std::uint64_t snapshot::clients() const noexcept {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < workers.size(); ++i) sum += clients(i);
  return sum;
}

std::string_view snapshot::account_of(
    const protocol::plane::connection_row& client) const noexcept {
  const auto all = accounts->all();
  if (client.account_id != 0 && client.account_id <= all.size())
    return all[client.account_id - 1].name;
  const std::string_view name = client.account.view();
  return name.empty() ? global_account : name;
}

account_statistics& account_statistics::operator+=(
    const protocol::plane::account_row& more) noexcept {
  clients += more.clients;
  total_clients += more.total_clients;
  subscriptions += more.subscriptions;
  add_to(traffic, more.traffic);
  add_to(route_traffic, more.route_traffic);
  add_to(leaf_traffic, more.leaf_traffic);
  add_to(gateway_traffic, more.gateway_traffic);
  leaf_nodes += more.leaf_nodes;
  slow_consumers += more.slow_consumers;
  open_responses += more.open_responses;
  return *this;
}

account_statistics snapshot::statistics_of(std::string_view account) const noexcept {
  const auto id = accounts->id_of(account);
  return id && *id < account_totals.size() ? account_totals[*id] : account_statistics();
}

std::uint64_t snapshot::client_subscriptions() const noexcept {
  std::uint64_t sum = 0;
  for (const auto& worker : workers) sum += worker.subscriptions;
  return sum;
}

std::uint64_t snapshot::subscriptions() const noexcept {
  std::uint64_t sum = 0;
  for (const auto& worker : workers) sum += worker.subscriptions + worker.leaf_subscriptions;
  for (const auto& route : routes) sum += route.subscriptions;
  return sum;
}

}  // namespace wirebird::control
