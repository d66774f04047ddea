#pragma once

// Reads PEM as editors, templates and tools leave it. A text is one from read_text_file(). Nothing
// here decrypts, so nothing asks for a passphrase. Any thread.

#include <string>
#include <string_view>

namespace wirebird {

/// returns: the blocks of the text as OpenSSL writes them, so that its readers and libcurl accept
/// them. As in Go, the label of a private key need not fit its format, and a block begins at the
/// start of a line, so one that is commented out stays out. Blocks that are cut short or have bad
/// base64 are left out, and so are keys that are damaged or encrypted.
[[nodiscard]] std::string strict_pem(std::string_view text);

/// returns: whether the text has a key that needs a passphrase, and no usable one.
[[nodiscard]] bool has_only_encrypted_key(std::string_view text);

/// returns: strict_pem() of a client's file, whose blocks may also be indented. throws: as
/// read_text() does, and also if no block has the label, which is `CERTIFICATE` or `PRIVATE KEY`.
[[nodiscard]] std::string read_pem(const std::string& path, std::string_view label);

}  // namespace wirebird
