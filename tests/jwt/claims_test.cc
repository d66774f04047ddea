#include "control/jwt/account_claims.hh"
#include "tests/jwt/issuer.hh"

#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace wirebird::jwt {
namespace {

struct account_token : testing::Test {
  key_pair root = key_pair::generate(auth::key_role::op);
  key_pair own = key_pair::generate(auth::key_role::account);
  key_pair other = key_pair::generate(auth::key_role::account);

  [[nodiscard]] result<account_claims> decoded(const std::string& members) const {
    return decode_account(
        issue(root, own, "account", "'limits':{'imports':-1,'exports':-1}," + members));
  }
  [[nodiscard]] std::string importing(const std::string& members) const {
    return "'imports':[{'account':'" + other.public_text() + "'," + members + "}]";
  }
  void expect_error(const std::string& members, const char* words) const {
    const auto found = decoded(members);
    EXPECT_FALSE(found) << members.substr(0, 200);
    EXPECT_NE(found.error_or("").find(words), std::string::npos) << found.error_or("");
  }
};

TEST_F(account_token, absent_limits_allow_nothing) {
  const auto found = decode_account(issue(root, own, "account"));
  ASSERT_TRUE(found) << found.error();
  EXPECT_EQ(found->limits.connections, 0);
  EXPECT_FALSE(found->limits.enables_jetstream());
  EXPECT_EQ(found->logins->key, own.public_text());
}

TEST_F(account_token, null_members_and_short_keys_are_errors) {
  expect_error("'imports':[null]", "null import");
  expect_error("'exports':[null]", "null export");
  expect_error("'mappings':{'a':[null]}", "invalid destination");
  expect_error("'signing_keys':['AB']", "not an account public key");
  expect_error("'signing_keys':[{'kind':'user_scope'}]", "not an account public key");
  expect_error("'authorization':{'auth_users':[null]}", "not a user public key");
  EXPECT_TRUE(decoded("'signing_keys':[null],'revocations':null,'trace':null,'mappings':null"));
}

TEST_F(account_token, invalid_content_is_named) {
  expect_error("'exports':[{'type':'stream','subject':'a\\r\\nb'}]", R"("a\x0d\x0ab")");
  expect_error("'exports':[{'type':'stream','subject':'a.*'},{'type':'stream','subject':'a.b'}]",
               "already includes \"a.b\"");
  expect_error("'exports':[{'type':'stream','subject':'a','response_type':'Stream'}]",
               "only a service");
  expect_error("'exports':[{'type':'service','subject':'a.*','account_token_position':1}]",
               "must match a *");
  expect_error("'mappings':{'a':[{'subject':'b','weight':60},{'subject':'c','weight':41}]}",
               "exceed 100");
  expect_error(importing("'type':'stream','subject':'a.*','local_subject':'b.$2'"), "missing");
  expect_error(importing("'type':'stream','subject':'a.*','local_subject':'b'"), "wildcards");
  expect_error("'limits':{'exports':0},'exports':[{'type':'stream','subject':'a'}]",
               "more exports than allowed");
  EXPECT_TRUE(
      decoded("'exports':[{'type':'stream','subject':'a.*'},{'type':'service','subject':'a.b'}]"));
}

TEST_F(account_token, old_service_import_is_turned_round) {
  const auto found = decoded(importing("'type':'service','subject':'here','to':'there'"));
  ASSERT_TRUE(found) << found.error();
  EXPECT_EQ(found->imports.at(0).subject, "there");
  EXPECT_EQ(found->imports.at(0).local_subject, "here");
}

TEST_F(account_token, activation_must_match_importer_exporter_type_and_subject) {
  const auto with = [this](const key_pair& signer, const key_pair& importer, const char* members) {
    return importing("'type':'stream','subject':'a.*','token':'" +
                     issue(signer, importer, "activation", members) + "'");
  };
  const char* const good = "'kind':'stream','subject':'a.>'";
  EXPECT_TRUE(decoded(with(other, own, good)));
  expect_error(with(own, own, good), "another exporter");
  expect_error(with(other, other, good), "another account");
  expect_error(with(other, own, "'kind':'service','subject':'a.>'"), "another type");
  expect_error(with(other, own, "'kind':'stream','subject':'a.b'"), "does not cover");
}

TEST_F(account_token, size_is_limited) {
  expect_error("'description':'" + std::string(token_bytes_max, 'x') + "'", "larger than 1 MiB");
}

TEST(operator_token, fields_are_read_and_other_signers_refused) {
  const key_pair root = key_pair::generate(auth::key_role::op);
  const std::string members = "'strict_signing_key_usage':true,'assert_server_version':'2.10.0'";
  const auto found = decode_operator(issue(root, root, "operator", members));
  ASSERT_TRUE(found) << found.error();
  EXPECT_TRUE(found->strict_signing_key_usage);
  EXPECT_EQ(found->assert_server_version, "2.10.0");
  EXPECT_FALSE(decode_operator(issue(root, root, "operator", "'assert_server_version':'2'")));
  EXPECT_FALSE(decode_operator(issue(key_pair::generate(auth::key_role::user), root, "operator")));
}

// The keys are from @nats-io/nkeys.
TEST(credentials_file, gives_the_token_and_its_key) {
  const std::string seed = "SUAC7AO4WKZVQRT5NFTWXPTWZZEIINFUVO4B6ZF2ZKSRCOHRNQXG7ELMPI";
  const auto user = key_pair::from_seed(auth::key_role::user, seed);
  ASSERT_TRUE(user);
  EXPECT_EQ(user->public_text(), "UDOHCKB3NWC5V46HV4DPHG24LMWQOFUXJ22CL5M5L7XW3IUDQMPUTACP");
  EXPECT_FALSE(key_pair::from_seed(auth::key_role::account, seed));

  const key_pair account = key_pair::generate(auth::key_role::account);
  const auto file = [&seed](const std::string& token) {
    return "-----BEGIN NATS USER JWT-----\r\n" + token + "\r\n------END NATS USER JWT------\r\n" +
           "\r\n-----BEGIN USER NKEY SEED-----\r\n" + seed + " \r\n------END USER NKEY SEED------";
  };
  const std::string token = issue(account, *user, "user");
  const auto read = read_credentials(file(token));
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(read->token, token);
  EXPECT_EQ(read_credentials(token).error_or(""), "no valid user seed follows the token");
  EXPECT_FALSE(read_credentials(""));
  EXPECT_FALSE(
      read_credentials(file(issue(account, key_pair::generate(auth::key_role::user), "user"))));
}

TEST(xkeys, a_key_of_zeros_seals_nothing) {
  EXPECT_FALSE(curve_pair::generate().seal("text", auth::public_key{}));
}

}  // namespace
}  // namespace wirebird::jwt
