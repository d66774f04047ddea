#include "control/server/access_summary.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

auth::user known(std::string name, std::string password) {
  auth::user made;
  made.name = std::move(name);
  made.password = auth::secret(std::move(password));
  return made;
}

TEST(access_summary, names_tls_and_its_absence_on_each_listener) {
  config::options options;
  options.tls.emplace().rules.allows_plain = true;
  options.cluster.port = 6222;
  options.websocket.port = 443;
  options.monitor.http_port = 8222;
  const auto listeners = [&options] {
    const std::string all = access_summary(options, "h:1");
    return all.substr(all.find("TLS"));
  };
  EXPECT_EQ(listeners(),
            "TLS is optional; routes: no TLS; WebSocket clients (no TLS) from any web page: as "
            "other clients; monitoring pages: every address may read them");
  options.cluster.tls.emplace().rules.verifies_clients = true;
  options.websocket.tls.emplace();
  options.websocket.same_origin = true;
  options.monitor.tls.emplace();
  EXPECT_EQ(listeners(),
            "TLS is optional; routes: TLS is required, with a certificate; WebSocket clients (TLS "
            "is required) from pages of the same origin: as other clients; monitoring pages over "
            "HTTPS: every address may read them");
}

TEST(access_summary, names_the_mqtt_listener) {
  config::options options;
  options.mqtt.port = 1883;
  EXPECT_TRUE(access_summary(options, "h:1").ends_with("MQTT clients (no TLS): as other clients"));
  options.mqtt.tls.emplace();
  options.mqtt.logins.token = auth::secret("canary");
  EXPECT_TRUE(access_summary(options, "h:1")
                  .ends_with("(TLS is required): their own login, without limits"));
}

TEST(access_summary, names_clients_and_credentials) {
  config::options options;
  EXPECT_EQ(access_summary(options, "0.0.0.0:4222"),
            "Access: clients on 0.0.0.0:4222: every client, without a login, may publish and "
            "subscribe everything");
  // Users of the system account do not make other clients log in.
  options.authorization.users = {known("s", "canary")};
  options.authorization.admits_anonymous = true;
  EXPECT_NE(access_summary(options, "h:1").find("every client, without a login"),
            std::string::npos);
  options.authorization = {};
  options.monitor.http_port = 8222;
  options.authorization.token = auth::secret("canary");
  EXPECT_EQ(access_summary(options, "h:1"),
            "Access: clients on h:1: clients with the token may publish and subscribe "
            "everything; monitoring pages: every address may read them");
  options.control.allow = {"10.0.0.0/8", "::1"};
  EXPECT_EQ(access_summary(options, "h:1"),
            "Access: clients on h:1: clients with the token may publish and subscribe "
            "everything; monitoring pages: addresses in 10.0.0.0/8, ::1 may read them");
  options.authorization.token_may.emplace();
  EXPECT_NE(access_summary(options, "h:1").find("within its permissions"), std::string::npos);
  options.authorization.token = {};
  options.monitor.http_port.reset();
  auto& users = options.authorization.users;
  users = {known("a", "canary"), known("b", "$2a$04$canary"), known("c", "")};
  users.front().may.emplace();
  options.authorization.no_auth_user = "c";
  EXPECT_EQ(access_summary(options, "h:1"),
            "Access: clients on h:1: 3 users (1 by clear password, 1 by bcrypt, 0 by "
            "nkey, 1 by no login), 2 without limits; a client without credentials is one of them");
}

TEST(access_summary, clear_and_missing_passwords_give_warnings) {
  config::options options;
  EXPECT_TRUE(password_warnings(options).empty());
  options.authorization.users = {known("b", "$2a$04$xxxx")};
  EXPECT_TRUE(password_warnings(options).empty());
  options.authorization.users.push_back(known("a", "x"));
  EXPECT_EQ(password_warnings(options).front(),
            "Plaintext passwords detected, use nkeys or bcrypt");
  options.authorization.users = {known("c", "")};
  EXPECT_EQ(password_warnings(options).front(),
            "1 user has no password: no client can log in with such a name");
}

}  // namespace
}  // namespace wirebird::agent
