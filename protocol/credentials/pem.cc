#include "protocol/credentials/pem.hh"

#include "protocol/credentials/secret_file.hh"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <ranges>
#include <stdexcept>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>

namespace wirebird {

namespace {

using owned_bio = std::unique_ptr<BIO, decltype(&BIO_free)>;

void rewrite_pem_block(const std::string& block, BIO* out) {
  const owned_bio in(BIO_new_mem_buf(block.data(), static_cast<int>(block.size())), BIO_free);
  char* label = nullptr;
  char* header = nullptr;
  unsigned char* der = nullptr;
  long size = 0;
  if (!in || PEM_read_bio(in.get(), &label, &header, &der, &size) != 1) return;
  const unsigned char* next = der;
  if (!std::string_view(label).ends_with("PRIVATE KEY")) {
    PEM_write_bio(out, label, "", der, size);
  } else if (EVP_PKEY* const key = d2i_AutoPrivateKey(nullptr, &next, size)) {
    PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr);
    EVP_PKEY_free(key);
  }
  OPENSSL_free(label);
  OPENSSL_free(header);
  OPENSSL_clear_free(der, static_cast<std::size_t>(size));
}

std::string_view unindented(std::string_view line) {
  return line.substr(std::min(line.find_first_not_of(" \t"), line.size()));
}

}  // namespace

std::string strict_pem(std::string_view text) {
  const owned_bio out(BIO_new(BIO_s_mem()), BIO_free);
  if (!out) return "";
  // OpenSSL gets one block at a time, because one that is cut short would swallow the next. It
  // would also take a blank line for the end of the headers, so neither of these is passed on.
  std::string block;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    if (line.starts_with("-----BEGIN ")) block.clear();
    if (!unindented(line).empty() && !line.contains(':')) block.append(line).push_back('\n');
    if (line.starts_with("-----END ")) rewrite_pem_block(std::exchange(block, ""), out.get());
  }
  ERR_clear_error();
  char* written = nullptr;
  const long size = BIO_get_mem_data(out.get(), &written);
  return {written, written + size};
}

bool has_only_encrypted_key(std::string_view text) {
  return (text.contains("-----BEGIN ENCRYPTED") || text.contains("DEK-Info:")) &&
         !strict_pem(text).contains("PRIVATE KEY-----");
}

std::string read_pem(const std::string& path, std::string_view label) {
  std::string text;
  for (const auto line : std::views::split(read_text(path), '\n'))
    text.append(unindented(std::string_view(line))).push_back('\n');
  std::string pem = strict_pem(text);
  if (pem.contains(std::string(label) + "-----")) return pem;
  if (has_only_encrypted_key(text))
    throw std::runtime_error(path + " holds an encrypted key, which is not supported");
  throw std::runtime_error(path + " holds no " + std::string(label) + " in PEM, or a damaged one");
}

}  // namespace wirebird
