#pragma once

#include "dataplane/base/time.hh"

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::engine {

/// Edits the STATSZ events of a clustered storage engine in lame duck mode, so that the leader of
/// the cluster prefers other servers for new streams, and can still place those that need this one.
///
/// A stream with one replica goes to the server with the most free storage. The engine therefore
/// reports half as much as the fullest other server has. Replicated streams ignore that order, and
/// only the tag `!jetstream` keeps them away. That tag forbids every placement, so the engine gets
/// it only if the other servers suffice for streams with three and with five replicas, as far as
/// the cluster allows those. One worker.
class leaving_statsz {
 public:
  /// Takes note of an event of another server with JetStream.
  void observe(std::string_view event, instant now);
  /// `subject` is that of a SHUTDOWN or LAMEDUCK event, and contains the ID of its sender.
  void on_end(std::string_view subject) noexcept;
  /// returns: what the other servers get instead of the engine's own event.
  [[nodiscard]] std::string edited(std::string event, instant now) const;

 private:
  struct server {
    std::string name, id, cluster;
    instant running_until = instant::min();       ///< unless another event follows
    std::vector<std::string> tags;                ///< sorted
    std::array<std::uint64_t, 2> used{}, free{};  ///< bytes of memory and of files
  };
  [[nodiscard]] static server read(std::string_view event);

  std::map<std::string, server> others_;  ///< by name
};

}  // namespace wirebird::engine
