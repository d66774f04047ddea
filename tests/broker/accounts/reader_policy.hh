#pragma once

#include "tests/broker/accounts/tenancy.hh"

#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace wirebird::broker {

/// Readers with a slow-consumer policy, on two workers.
class reader_policy : public testing::Test {
 protected:
  using slow_consumer_policy = protocol::slow_consumer_policy;

  void use(auth::slow_consumer_rule rule) {
    cluster["A"].flow.slow_consumer = std::move(rule);
    cluster.reload();
  }
  static auth::slow_consumer_rule prices(std::uint64_t max_pending = 0) {
    return {.policy = slow_consumer_policy::keep_last,
            .max_pending = max_pending,
            .interval = 100ms,
            .subjects = {"px.>"},
            .max_unsent = 1024};
  }
  static auth::slow_consumer_rule reporting(slow_consumer_policy policy) {
    return {.policy = policy, .max_pending = 2000, .max_unsent = 1024, .report_loss = true};
  }
  tenancy::member subscribed(const std::string& operations = "SUB > 1\r\n") {
    auto reader = cluster.connect("A");
    reader.send(operations);
    wire& connection = reader.on_wire();
    connection.on_close = [&connection] { connection.drain(); };  // or it would never end
    return reader;
  }
  /// Stops the reader, and fills its output with a message of the subject `filler`.
  static void stall(tenancy::member& reader, tenancy::member& writer) {
    reader.on_wire().stalled = true;
    writer.publish("filler", std::string(2000, 'f'));
  }
  void resume(tenancy::member& reader) {
    reader.on_wire().stalled = false;
    reader.on_wire().drain();
    cluster.settle();
  }
  /// Each payload's first four bytes, with the loss that the message reports in brackets.
  static std::string got(tenancy::member& reader) {
    constexpr std::string_view name = "Wirebird-Dropped: ";
    std::string all;
    for (const received& each : reader.messages()) {
      all += (all.empty() ? "" : " ") + each.payload.substr(0, 4);
      if (const std::size_t at = each.headers.find(name); at != std::string::npos)
        all += "[" + std::to_string(std::stoul(each.headers.substr(at + name.size()))) + "]";
    }
    return all;
  }
  static void burst(tenancy::member& writer, std::size_t count, std::size_t subjects = 1) {
    std::string text;
    for (std::size_t i = 0; i < count; ++i)
      text +=
          "PUB px." + std::to_string(i % subjects) + " 4\r\n" + std::to_string(1000 + i) + "\r\n";
    writer.send(text);
  }
  /// Of the first client.
  session_summary shown() {
    return cluster.worker(0).broker_->summary(0).value_or(session_summary());
  }

  tenancy cluster{1, 2};
};

}  // namespace wirebird::broker
