// A client of the node under test uses the JetStream of three nats-server nodes beside it.
#include "tests/cluster/mesh.hh"

#include <cstdint>
#include <memory>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::cluster_tests {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class jetstream : public testing::TestWithParam<transport> {
 protected:
  void SetUp() override {
    for (const transport each : {transport::oracle, GetParam()})
      if (const auto why = why_not(each)) GTEST_SKIP() << "important: " << *why;
  }
  /// `binary`: of the three neighbours.
  void start(const std::string& binary) {
    nodes_.add_group(
        transport::oracle, 3,
        [&](std::size_t index) {
          return "jetstream { store_dir: \"" + (folder_.path() / std::to_string(index)).string() +
                 "\", max_mem: 64M, max_file: 64M }\n";
        },
        {}, binary);
    nodes_.add(GetParam());
    nodes_.settle();
    client_ = std::make_unique<nats_client>(nodes_.url_of(3));
  }
  /// returns: the answer to a request, or nothing.
  std::string ask(const std::string& subject, const std::string& body) {
    natsStatus status = NATS_OK;
    const message_pointer answer = client_->request(subject, body, status, seconds(2));
    return answer ? std::string(data_of(answer.get())) : "";
  }
  /// Repeats a request while the servers still choose their leaders. returns: the good answer.
  std::string ask_api(const std::string& subject, const std::string& body = "") {
    std::string answer;
    require_eventually(subject, [&] {
      answer = ask("$JS.API." + subject, body);
      return !answer.empty() && answer.find("\"error\"") == std::string::npos;
    });
    return answer;
  }

  /// Its watcher is a consumer to which the servers push.
  void use_key_value_store() {
    jsCtx* context = nullptr;
    require_ok(natsConnection_JetStream(&context, client_->handle(), nullptr), "a context");
    kvConfig wanted;
    require_ok(kvConfig_Init(&wanted), "options");
    wanted.Bucket = "prices";
    wanted.StorageType = js_MemoryStorage;
    kvStore* store = nullptr;
    require_ok(js_CreateKeyValue(&store, context, &wanted), "a store");
    // The watcher asks the meta leader for the stream, which another server can confirm first.
    require_eventually("the store in the list of streams", [&] {
      return ask_api("STREAM.NAMES").find("\"KV_prices\"") != std::string::npos;
    });
    kvWatcher* watcher = nullptr;
    require_ok(kvStore_WatchAll(&watcher, store, nullptr), "a watcher");
    std::uint64_t revision = 0;
    require_ok(kvStore_PutString(&revision, store, "eggs", "3"), "put");
    kvEntry* entry = nullptr;
    require_ok(kvStore_Get(&entry, store, "eggs"), "get");
    EXPECT_STREQ(kvEntry_ValueString(entry), "3");
    kvEntry_Destroy(entry);
    // An empty entry says that all earlier ones have come.
    for (entry = nullptr; entry == nullptr;)
      require_ok(kvWatcher_Next(&entry, watcher, 30'000), "the watched entry");
    EXPECT_STREQ(kvEntry_Key(entry), "eggs");
    kvEntry_Destroy(entry);
    kvWatcher_Destroy(watcher);
    kvStore_Destroy(store);
    jsCtx_Destroy(context);
  }

  /// An object is chunks and a description that replaces the one before. libnats 3.4 has no calls
  /// for it.
  void use_object_store() {
    ask_api("STREAM.CREATE.OBJ_b", R"({"name":"OBJ_b","subjects":["$O.b.C.>","$O.b.M.>"],)"
                                   R"("storage":"memory","allow_rollup_hdrs":true})");
    EXPECT_TRUE(eventually([&] { return !ask("$O.b.M.name", "old").empty(); }));
    constexpr std::size_t chunk_bytes = 128 * 1024;
    for (const char letter : {'a', 'b', 'c'})
      client_->publish("$O.b.C.id", std::string(chunk_bytes, letter));
    natsMsg* made = nullptr;
    require_ok(natsMsg_Create(&made, "$O.b.M.name", nullptr, "new", 3), "a message");
    const message_pointer description(made);
    require_ok(natsMsgHeader_Set(made, "Nats-Rollup", "sub"), "a header");
    require_ok(natsConnection_PublishMsg(client_->handle(), made), "publish");
    require_eventually("the new description alone", [&] {
      const std::string state = ask_api("STREAM.INFO.OBJ_b");
      return state.find("\"messages\":4,") != std::string::npos &&
             state.find("\"first_seq\":1,") == std::string::npos;
    });

    subscription reader(*client_, "object");
    nodes_.settle();
    ask_api("CONSUMER.DURABLE.CREATE.OBJ_b.r",
            R"({"stream_name":"OBJ_b","config":{"durable_name":"r","deliver_subject":"object"}})");
    for (const char letter : {'a', 'b', 'c'})
      EXPECT_TRUE(data_of(reader.next().get()) == std::string(chunk_bytes, letter));
    EXPECT_EQ(data_of(reader.next().get()), "new");
  }
  void use_stream();

  scratch_folder folder_;
  mesh nodes_;
  std::unique_ptr<nats_client> client_;
};

/// Creates, fills, consumes and purges one.
void jetstream::use_stream() {
  ask_api("INFO");
  ask_api("STREAM.CREATE.orders", R"({"name":"orders","subjects":["orders.>"],"storage":"memory",)"
                                  R"("retention":"limits","num_replicas":1})");
  EXPECT_TRUE(
      eventually([&] { return ask("orders.1", "a").starts_with("{\"stream\":\"orders\""); }));
  ask_api("CONSUMER.DURABLE.CREATE.orders.c",
          R"({"stream_name":"orders","config":{"durable_name":"c","ack_policy":"explicit"}})");

  subscription inbox(*client_, "fetched.*");
  nodes_.settle();
  require_ok(natsConnection_PublishRequestString(
                 client_->handle(), "$JS.API.CONSUMER.MSG.NEXT.orders.c", "fetched.1", "1"),
             "fetch");
  const message_pointer order = inbox.next();
  EXPECT_EQ(data_of(order.get()), "a");
  EXPECT_STREQ(natsMsg_GetSubject(order.get()), "orders.1");
  const std::string acknowledge = natsMsg_GetReply(order.get());
  EXPECT_THAT(acknowledge, StartsWith("$JS.ACK.orders.c.1."));
  EXPECT_EQ(acknowledge.find('@'), std::string::npos);
  client_->publish(acknowledge, "+ACK");
  EXPECT_TRUE(eventually([&] {
    return ask_api("CONSUMER.INFO.orders.c").find("\"num_ack_pending\":0") != std::string::npos;
  }));
  EXPECT_THAT(ask_api("STREAM.PURGE.orders"), HasSubstr("\"purged\":"));
}

TEST_P(jetstream, of_the_oldest_release_serves_streams_and_stores) {
  start(peer_binaries().front());
  use_stream();
  use_key_value_store();
  use_object_store();
}

TEST_P(jetstream, of_the_newest_release_serves_streams_and_stores) {
  start(peer_binaries().back());
  use_stream();
  use_key_value_store();
  use_object_store();
}

INSTANTIATE_TEST_SUITE_P(on, jetstream, testing::Values(transport::kernel, transport::oracle),
                         name_of);

}  // namespace
}  // namespace wirebird::cluster_tests
