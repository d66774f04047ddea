#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/types/events.hh"

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::protocol {
class json_object_writer;
}

namespace wirebird::broker {

inline constexpr std::string_view egress_closed = "Not delivered because client is closed";

/// What the workers that handle one traced message share, so that the server publishes one event.
/// Only the atomic members change once a second worker knows it.
struct trace_record {
  /// The entries of one worker, as JSON objects with a comma in front of each.
  struct part {
    std::string entries;
    part* next = nullptr;
  };

  account_id account = 0;
  std::string destination;
  std::string hop;  ///< the path to this server; empty at the first one
  bool is_trace_only = false;
  std::string request;  ///< JSON

  std::atomic<unsigned> holders{1};  ///< workers, lanes, engine_traces; the last one publishes
  std::atomic<unsigned> hops{0};
  std::atomic<std::size_t> entry_bytes{0};
  std::atomic<part*> parts{nullptr};  ///< of workers that the message was handed to
  std::string first_entries;          ///< of the worker where it arrived, written as that finishes
};

/// One worker's share of the trace of one message. Unlike untraced messages, these allocate.
class message_trace {
 public:
  /// Takes over one count of `record.holders`. `time`: for all entries, in RFC 3339.
  message_trace(trace_record& record, std::string time) noexcept
      : record_(record), time_(std::move(time)) {}

  [[nodiscard]] bool is_trace_only() const noexcept { return record_.is_trace_only; }
  [[nodiscard]] const std::string& destination() const noexcept { return record_.destination; }
  [[nodiscard]] trace_record& record() const noexcept { return record_; }

  /// Makes this the first worker's share.
  void add_ingress(const client_identity&, std::string_view account, std::string_view subject);
  /// requires: add_ingress() was called.
  void set_ingress_error(std::string_view text);
  void add_mapping(std::string_view to);
  void add_stream_export(std::string_view account, std::string_view to);
  void add_service_import(std::string_view account, std::string_view from, std::string_view to);
  /// An entry `js`. `stream` is empty if the storage engine has not named one.
  void add_storage(std::string_view stream, std::string_view subject, bool has_no_interest,
                   std::string_view error);

  /// Empty members are left out.
  struct egress {
    client_identity to;
    std::string_view hop{};
    std::string_view account{};
    std::string_view subscription{};
    std::string_view queue{};
    std::string_view error{};
  };
  void add_egress(const egress&);
  /// returns: the value of `Nats-Trace-Hop` for one more copy to another server.
  [[nodiscard]] std::string next_hop();

  /// Hands the entries to the record and gives up the count. returns: the record if that count was
  /// the last; its `first_entries` then has the entries of all workers.
  [[nodiscard]] std::unique_ptr<trace_record> finish();

  unsigned unfinished_fanouts = 0;  ///< that carry the message; finish() has to wait for them

 private:
  [[nodiscard]] protocol::json_object_writer begin_entry(std::string_view type) const;
  void add(protocol::json_object_writer&& entry);

  trace_record& record_;
  std::string time_;
  std::string ingress_;  ///< empty: the message came from another worker
  std::string entries_;
};

}  // namespace wirebird::broker
