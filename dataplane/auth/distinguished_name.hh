#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::auth {

/// The attributes of a distinguished name, sorted: each a type in lower case and a value without
/// escapes. Names that differ only in order and spelling have the same attributes.
using name_attributes = std::vector<std::pair<std::string, std::string>>;

/// Reads text such as `CN=a\, b, O=c` (RFC 4514 3, with blanks around separators). returns: no
/// attributes if the text is no distinguished name.
[[nodiscard]] name_attributes read_distinguished_name(std::string_view);

/// Likewise, in the order of the text.
[[nodiscard]] name_attributes read_attributes_in_order(std::string_view);

/// The texts under which nats-server looks for a user after the whole subject: Go's rendering of
/// it, which has nine types of attributes in a fixed order, with and then without the domain
/// components. `CN=app,O=Acme` is one for `emailAddress=app@example.org,CN=app,O=Acme`.
[[nodiscard]] std::vector<std::string> short_forms_of(std::string_view subject);

}  // namespace wirebird::auth
