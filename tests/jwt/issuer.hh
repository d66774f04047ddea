#pragma once

#include "control/jwt/keys.hh"

#include <string>
#include <string_view>

namespace wirebird::jwt {

/// `members`: those of `nats` besides type and version. Single quotes stand for double ones.
inline std::string issue(const key_pair& signer, const key_pair& subject, std::string_view type,
                         std::string members = "") {
  for (char& letter : members)
    if (letter == '\'') letter = '"';
  return signer.encode(R"({"iss":")" + signer.public_text() + R"(","sub":")" +
                       subject.public_text() + R"(","nats":{"version":2,"type":")" +
                       std::string(type) + (members.empty() ? "\"" : "\",") + members + "}}");
}

}  // namespace wirebird::jwt
