#pragma once

#include "dataplane/broker/subjects/hash_index.hh"

#include <cstdint>

namespace wirebird::broker {

class publisher;

/// The clients and links of one worker by their id. It owns none of them.
class connection_index {
 public:
  void insert(publisher&);
  void erase(publisher&);
  /// returns: the connection with this id, or null.
  [[nodiscard]] publisher* find(std::uint64_t id) const noexcept;

 private:
  hash_index<publisher> index_;
};

}  // namespace wirebird::broker
