#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace wirebird::tls {

/// One block of a PEM file.
struct pem_block {
  std::string text;           ///< in the strict form of RFC 7468, which OpenSSL reads
  bool is_encrypted = false;  ///< a key that needs a passphrase
};

/// Finds the blocks in a file as editors and templates leave it: with any line ends and line
/// lengths, empty lines, blanks and headers. As in Go, a block begins at the start of a line, so
/// one that is commented out stays out. A block without an end is left out.
[[nodiscard]] std::vector<pem_block> read_pem_blocks(std::string_view text);

}  // namespace wirebird::tls
