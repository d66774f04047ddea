// Puts and gets of whole objects, in the requests that the object store of a client library makes.
//
// A put looks for an object of that name, and then publishes the chunks and the metadata. A get
// reads the metadata, fetches the chunks with a consumer of its own, and deletes that. The objects
// have no digest, which would load only the generator, and a get compares every byte instead.
#pragma once

#include "perf/load/jetstream/calls.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::load {

/// Each object has an id of the ledger, which determines its name and its bytes.
struct object_layout {
  std::size_t size = 0;
  std::size_t chunk_size = 0;
  std::size_t window = 0;  ///< chunks under way

  [[nodiscard]] std::size_t chunks() const { return (size - 1) / chunk_size + 1; }
};

/// The parts of a run that the calls use.
struct object_store {
  const options& settings;
  const own_stream& stream;
  message_ledger& ledger;
  object_layout layout;
  fault_counts& faults;
};

/// A derived class chooses the objects. Invariant: each client has at most one call.
class object_calls : public call_source {
 public:
  explicit object_calls(const object_store& store)
      : settings_(store.settings),
        stream_(store.stream),
        ledger_(store.ledger),
        layout_(store.layout),
        faults_(store.faults) {}

  void check(caller&, const open_call&, const received_message&) final;
  bool goes_on(const caller& client) const final {
    return transfers_.at(client.number).awaited != step::nothing;
  }

 protected:
  /// Stores a new object. returns: nothing if the ledger is full.
  [[nodiscard]] std::optional<open_call> put(caller&, std::string_view token);
  [[nodiscard]] open_call get(caller&, std::string_view token, std::uint64_t id);

 private:
  enum class step : std::uint8_t {
    nothing,
    absence,
    acknowledgements,
    metadata,
    consumer,
    chunks,
    deletion
  };
  struct transfer {
    step awaited = step::nothing;
    std::uint64_t id = 0;
    std::string token{};
    std::string bytes{};
    std::string consumer{};
    std::size_t requested = 0;  ///< chunks, and in a put the metadata behind them
    std::size_t done = 0;
    nanoseconds retried_since = 0;  ///< 0: the request is on its first attempt
  };

  void begin(caller&, std::string_view token, std::uint64_t id, step first);
  void ask_for_metadata(caller&, const transfer&) const;
  void publish_more(caller&, transfer&) const;
  void on_metadata(caller&, transfer&, const received_message&);
  void on_consumer(caller&, transfer&, const received_message&) const;
  void fetch_more(caller&, transfer&) const;
  void on_chunk(caller&, transfer&, const received_message&) const;
  /// A replica may lag behind, and a route may not know a new consumer yet.
  [[nodiscard]] bool may_retry(transfer&) const;
  [[nodiscard]] std::string_view chunk_of(const transfer&, std::size_t index) const;
  [[nodiscard]] std::string metadata_of(std::uint64_t id) const;
  [[nodiscard]] std::string api_subject(const char* operation, const transfer&) const;

  const options& settings_;
  const own_stream& stream_;
  message_ledger& ledger_;
  object_layout layout_;
  fault_counts& faults_;
  std::map<std::uint32_t, transfer> transfers_;  ///< by the number of the client
  client::outcome outcome_;
};

}  // namespace wirebird::load
