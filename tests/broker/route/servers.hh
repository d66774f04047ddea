#pragma once

#include "dataplane/crossing/mesh.hh"
#include "tests/broker/route/route_peers.hh"
#include "tests/broker/world.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::broker {

/// One server in memory: its workers, and the control role for their routes.
class server {
 public:
  server(const std::string& id, unsigned workers, std::uint64_t seed, const options& rules = {});
  /// Runs all workers until nothing happens any more.
  void settle();
  [[nodiscard]] world& worker(std::size_t number) { return *workers_[number]; }
  [[nodiscard]] std::size_t workers() const { return workers_.size(); }
  [[nodiscard]] registrar& control(std::size_t number) { return *controls_[number]; }
  void shutdown();

 private:
  counted_ids ids_;
  crossing::mesh lanes_;
  std::vector<std::unique_ptr<world>> workers_;
  std::vector<std::unique_ptr<registrar>> controls_;
};

/// Servers in memory with a route between every two of them.
class servers {
 public:
  servers(std::size_t count, unsigned workers, std::uint64_t seed);
  ~servers();
  servers(const servers&) = delete;
  servers& operator=(const servers&) = delete;

  [[nodiscard]] server& operator[](std::size_t number) { return *all_[number]; }
  [[nodiscard]] std::size_t size() const { return all_.size(); }
  /// Lets everything happen that follows from what was sent.
  void settle();
  /// Breaks the connection between two servers.
  void cut(std::size_t one, std::size_t other);
  void link(std::size_t one, std::size_t other);

 private:
  struct pipe {
    std::size_t one, other;
    wire* ends[2];
  };
  random choices_;
  std::uint64_t dials_ = 0;
  std::vector<std::unique_ptr<server>> all_;
  std::vector<pipe> pipes_;
};

}  // namespace wirebird::broker
