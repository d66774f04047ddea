#include "protocol/credentials/token_fields.hh"

#include "protocol/base64.hh"
#include "protocol/credentials/signature.hh"
#include "protocol/subject.hh"

#include <algorithm>

#include <boost/json/parse.hpp>

namespace wirebird::jwt {

namespace {

boost::json::value parse_part(std::string_view part, const char* error) {
  const std::string text = protocol::from_base64(part, protocol::base64_alphabet::url).value_or("");
  require(!part.ends_with('='), error);
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;
  boost::system::error_code failure;
  boost::json::value parsed = boost::json::parse(text, failure, {}, options);
  require(!failure && parsed.is_object(), error);
  return parsed;
}

/// returns: whether the header names the algorithm of version 1.
bool read_header(std::string_view part) {
  const boost::json::value json = parse_part(part, "the header is not a JSON object in base64url");
  const field header(&json, "the header");
  const std::string type = header["typ"].text();
  const std::string algorithm = header["alg"].text();
  require(equals_ignoring_case(type, "JWT"), "not supported type", type);
  const bool is_old = equals_ignoring_case(algorithm, "ed25519");
  require(is_old || equals_ignoring_case(algorithm, "ed25519-nkey"), "unexpected algorithm",
          algorithm);
  return is_old;
}

auth::public_key key_of_issuer(std::string_view issuer) {
  using enum auth::key_role;
  for (const auth::key_role role : {account, op, server, user, cluster})
    if (const auto key = auth::read_nkey(role, issuer)) return *key;
  throw invalid_token("iss is not a public key");
}

}  // namespace

void require(bool condition, const char* error) {
  if (!condition) throw invalid_token(error);
}

void require(bool condition, const char* error, std::string_view value) {
  if (!condition) throw invalid_token(std::string(error) + " " + excerpt(value));
}

bool equals_ignoring_case(std::string_view one, std::string_view other) noexcept {
  const auto lower = [](char letter) {
    return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
  };
  return std::ranges::equal(one, other, {}, lower, lower);
}

bool has_subject_form(std::string_view text) noexcept {
  const auto is_blank = [](char letter) { return static_cast<unsigned char>(letter) <= ' '; };
  return protocol::is_well_formed(text) && std::ranges::none_of(text, is_blank);
}

field::field(const boost::json::value* value, std::string_view name) noexcept
    : value_(value != nullptr && value->is_null() ? nullptr : value), name_(name) {}

void field::expect(bool condition, const char* what) const {
  if (!condition) throw invalid_token(excerpt(name_) + " is not " + what);
}

field field::operator[](std::string_view key) const {
  if (!is_set()) return {nullptr, key};
  expect(value_->is_object(), "an object");
  const boost::json::value* found = nullptr;
  for (const auto& member : value_->get_object())
    if (equals_ignoring_case(member.key(), key)) found = &member.value();
  return {found, key};
}

std::vector<field> field::elements() const {
  std::vector<field> all;
  if (!is_set()) return all;
  expect(value_->is_array(), "a list");
  for (const boost::json::value& element : value_->get_array()) all.emplace_back(&element, name_);
  return all;
}

std::vector<field> field::members() const {
  std::vector<field> all;
  if (!is_set()) return all;
  expect(value_->is_object(), "an object");
  for (const auto& member : value_->get_object()) all.emplace_back(&member.value(), member.key());
  return all;
}

std::string field::text() const {
  if (!is_set()) return {};
  expect(value_->is_string(), "a string");
  return {value_->get_string().data(), value_->get_string().size()};
}

std::vector<std::string> field::texts() const {
  std::vector<std::string> all;
  for (const field& element : elements()) all.push_back(element.text());
  return all;
}

std::int64_t field::number(std::int64_t if_absent) const {
  if (!is_set()) return if_absent;
  expect(value_->is_int64(), "a 64-bit integer");
  return value_->get_int64();
}

bool field::flag() const {
  if (!is_set()) return false;
  expect(value_->is_bool(), "a boolean");
  return value_->get_bool();
}

std::string field::optional_key(auth::key_role role) const {
  return text().empty() ? std::string() : key(role);
}

// The error does not quote the value: it may be a seed that was put there by mistake.
std::string field::key(auth::key_role role) const {
  std::string found = text();
  const char* const kind = role == auth::key_role::account  ? "an account public key"
                           : role == auth::key_role::op     ? "an operator public key"
                           : role == auth::key_role::user   ? "a user public key"
                           : role == auth::key_role::server ? "a server public key"
                                                            : "a public xkey";
  expect(auth::read_nkey(role, found).has_value(), kind);
  return found;
}

std::string field::subject() const {
  std::string found = text();
  require(has_subject_form(found), "invalid subject", found);
  return found;
}

signed_token::signed_token(std::string_view token, std::string_view type, claims& common) {
  require(token.size() <= token_bytes_max, "the token is larger than 1 MiB");
  require(std::ranges::count(token, '.') == 2, "expected 3 chunks");
  const std::size_t first = token.find('.');
  const std::size_t second = token.rfind('.');
  const std::string_view body = token.substr(first + 1, second - first - 1);
  const bool has_old_header = read_header(token.substr(0, first));
  json_ = parse_part(body, "the claims are not a JSON object in base64url");

  is_old_ = !top()["type"].text().empty();
  const std::int64_t version = is_old_ ? 1 : nats()["version"].number();
  require(version <= 2, "JWT was generated by a newer version");
  if (!type.empty()) {
    const std::string found = typed()["type"].text();
    if (found != type)
      throw invalid_token("expected a token of type " + excerpt(type) + ", not " + excerpt(found));
    require(version == 2 || is_old_, "the token has no valid version");
  }
  common.version = is_old_ ? 1 : 2;
  common.issuer = top()["iss"].text();
  const bool signs_body_only = type.empty() ? has_old_header : is_old_;
  require(auth::is_signed(signs_body_only ? body : token.substr(0, second),
                          token.substr(second + 1), key_of_issuer(common.issuer)),
          "claim failed signature verification");

  common.subject = top()["sub"].text();
  common.audience = top()["aud"].text();
  common.name = top()["name"].text();
  common.id = top()["jti"].text();
  common.issued_at = top()["iat"].number();
  common.expires = top()["exp"].number();
  common.not_before = top()["nbf"].number();
  common.tags = typed()["tags"].texts();
}

}  // namespace wirebird::jwt
