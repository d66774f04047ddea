#include "control/keeper/commit/description_files.hh"

#include <cstddef>
#include <cstdio>

#include <unistd.h>

namespace wirebird::agent {

namespace {

std::string without_tmp(const std::string& path) {
  return path.substr(0, path.rfind('.'));
}

void move_into_place(const store_files& files, const std::string& path) {
  std::rename(files.full_path(path).c_str(), files.full_path(without_tmp(path)).c_str());
}

/// returns: whether the new file differs from the old one. Otherwise it is gone afterwards.
bool keep_if_different(const store_files& files, const std::string& path) {
  if (!files.exists(path)) return false;
  const std::string content = files.content(path);
  if (content.empty() || content != files.content(without_tmp(path))) return true;
  unlink(files.full_path(path).c_str());
  return false;
}

void repair_description(const store_files& files, std::string_view directory) {
  constexpr std::size_t checksum_digits = 16;
  const std::string checksum = path_in(directory, new_checksum_name);
  if (!files.exists(checksum)) return;
  const std::string digits = files.content(checksum);
  if (!files.exists(path_in(directory, new_description_name)) && digits.size() == checksum_digits &&
      digits.find_first_not_of("0123456789abcdef") == digits.npos)
    move_into_place(files, checksum);
  else
    unlink(files.full_path(checksum).c_str());
}

}  // namespace

bool prepare_description(const store_files& files, std::string_view directory,
                         const std::function<void(const std::string&)>& sync) {
  const std::string description = path_in(directory, new_description_name);
  const std::string checksum = path_in(directory, new_checksum_name);
  const bool has_description = keep_if_different(files, description);
  const bool has_checksum = keep_if_different(files, checksum);
  if (has_description) sync(description);
  // The files of a new stream replace nothing, and its first round syncs them.
  if (has_checksum && files.exists(without_tmp(checksum))) sync(checksum);
  if (has_description) move_into_place(files, description);
  return has_checksum;
}

void repair_descriptions(const store_files& files, std::string_view stream) {
  repair_description(files, stream);
  if (const auto consumers = files.list(path_in(stream, "obs")))
    for (const store_files::entry& each : *consumers) repair_description(files, each.path);
}

}  // namespace wirebird::agent
