#include "tests/cluster/mesh.hh"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <sstream>
#include <stdexcept>
#include <string_view>

#include <unistd.h>

namespace wirebird::cluster_tests {

namespace {

constexpr std::string_view peer_name = "nats-server-";

/// The numbers in the name of `nats-server-2.10.27`.
std::vector<int> release_of(const std::filesystem::path& binary) {
  std::vector<int> numbers;
  std::istringstream text(binary.filename().string().substr(peer_name.size()));
  for (std::string number; std::getline(text, number, '.');)
    numbers.push_back(std::atoi(number.c_str()));
  return numbers;
}

}  // namespace

bool is_soak() {
  return std::getenv("WIREBIRD_SOAK") != nullptr;
}

std::vector<std::string> peer_binaries() {
  std::vector<std::string> binaries;
  if (const char* const own = std::getenv("WIREBIRD_ORACLE")) binaries.emplace_back(own);
  const char* const folder = std::getenv("WIREBIRD_PEERS");
  if (folder == nullptr || !std::filesystem::is_directory(folder)) return binaries;
  std::vector<std::filesystem::path> newer;
  for (const auto& each : std::filesystem::directory_iterator(folder))
    if (each.path().filename().string().starts_with(peer_name) &&
        ::access(each.path().c_str(), X_OK) == 0)
      newer.push_back(each.path());
  std::ranges::sort(newer, {}, release_of);
  if (!is_soak()) newer.resize(std::min<std::size_t>(newer.size(), 1));
  binaries.insert(binaries.end(), newer.begin(), newer.end());
  return binaries;
}

node& mesh::add(transport where, const std::string& binary, const std::string& in_file) {
  node_settings settings{.name = "n" + std::to_string(nodes_.size()), .in_file = in_file};
  settings.binary = binary;
  // A node with a stack of its own reaches the others by the machine's address on its wire.
  if (where != transport::tap) settings.route_host = "0.0.0.0";
  if (!nodes_.empty())
    settings.routes = {where == transport::tap ? "nats-route://" + host_address(where) + ":" +
                                                     std::to_string(nodes_.front()->route_port())
                                               : nodes_.front()->route_url()};
  nodes_.push_back(std::make_unique<node>(where, std::move(settings)));
  return *nodes_.back();
}

void mesh::add_group(transport where, std::size_t count,
                     const std::function<std::string(std::size_t)>& in_file,
                     const std::string& in_cluster, const std::string& binary) {
  const auto is_beside_tap = [where](std::size_t i) { return where == transport::tap && i > 0; };
  std::vector<std::uint16_t> ports;
  std::vector<std::string> hosts;
  std::vector<std::string> routes;
  for (std::size_t i = 0; i < count; ++i) {
    ports.push_back(free_port());
    hosts.push_back(is_beside_tap(i) ? host_address(where) : setting_for(where).host);
    routes.push_back("nats-route://" + host_and_port(hosts[i], ports[i]));
  }
  for (std::size_t i = 0; i < count; ++i)
    nodes_.push_back(std::make_unique<node>(
        is_beside_tap(i) ? transport::kernel : where,
        node_settings{.name = "n" + std::to_string(size()),
                      .routes = routes,
                      .in_cluster = in_cluster,
                      .in_file = in_file(i),
                      .binary = binary,
                      .route_port = ports[i],
                      .route_host = is_beside_tap(i) ? "0.0.0.0" : hosts[i]}));
}

void mesh::settle() {
  const std::string subject = "settle." + std::to_string(settled_++) + ".";
  std::vector<std::unique_ptr<nats_client>> clients;
  std::vector<std::unique_ptr<subscription>> inboxes;
  for (const auto& each : nodes_) {
    clients.push_back(std::make_unique<nats_client>(each->url()));
    inboxes.push_back(std::make_unique<subscription>(*clients.back(), subject + "*"));
  }
  std::set<std::string> missing;
  for (std::size_t from = 0; from < size(); ++from)
    for (std::size_t to = 0; to < size(); ++to)
      missing.insert(std::to_string(from) + " to " + std::to_string(to));
  const deadline end(patience);
  while (!missing.empty()) {
    if (end.passed()) throw std::runtime_error("no message comes from node " + *missing.begin());
    for (std::size_t from = 0; from < size(); ++from)
      clients[from]->publish(subject + std::to_string(from), "x");
    for (std::size_t to = 0; to < size(); ++to) {
      natsStatus status = NATS_OK;
      while (const message_pointer got = inboxes[to]->next(status, milliseconds(5)))
        missing.erase(std::string(natsMsg_GetSubject(got.get())).substr(subject.size()) + " to " +
                      std::to_string(to));
    }
  }
}

}  // namespace wirebird::cluster_tests
