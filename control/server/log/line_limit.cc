#include "control/server/log/line_limit.hh"

#include "control/server/log/limits.hh"

#include <chrono>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr duration period = std::chrono::seconds(1);

}  // namespace

bool line_limit::admit(std::uint64_t client, std::string_view prefix, instant now) {
  if (left_out_ == 0 && now - began_ >= period) {
    clients_.clear();
    written_ = 0;
    began_ = now;
  }
  const auto known = clients_.find(client);
  if (known != clients_.end() && known->second.written >= errors_of_client_max) {
    client_lines& its = known->second;
    if (its.left_out++ == 0) its.prefix = prefix;
    ++left_out_;
    return false;
  }
  if (written_ >= errors_of_all_max) {
    ++left_out_of_others_;
    ++left_out_;
    return false;
  }
  ++written_;
  ++clients_[client].written;
  return true;
}

std::vector<std::string> line_limit::take_summary(instant now) {
  std::vector<std::string> lines;
  if (left_out_ == 0 || now - began_ < period) return lines;
  for (const auto& [client, its] : clients_)
    if (its.left_out > 0)
      lines.push_back(its.prefix + std::to_string(its.left_out) +
                      " more errors within the same second are left out here");
  if (left_out_of_others_ > 0)
    lines.push_back(std::to_string(left_out_of_others_) +
                    " errors of other clients within the same second are left out here");
  *this = {};
  return lines;
}

}  // namespace wirebird::agent
