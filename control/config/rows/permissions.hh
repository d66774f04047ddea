#pragma once

#include "control/config/rows/row.hh"
#include "dataplane/auth/rules.hh"

#include <string>

namespace wirebird::config {

/// Reads a block of permissions: subjects that a user may publish and subscribe to.
[[nodiscard]] auth::permissions read_permissions(reading&, const entry&);
extern const block_of<auth::permissions> permission_fields;
template <auto Member>
inline constexpr custom<read_permissions, &permission_fields, Member> as_permissions("block");
[[nodiscard]] value permission_value(const auth::permission&);

[[nodiscard]] std::string upper(std::string text);
/// Refuses the subject of a deny rule if it has auth::literal_token, which would deny nothing.
void refuse_literal_token(reading&, const position&, const std::string& denied);

}  // namespace wirebird::config
