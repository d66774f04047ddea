#include "control/config/source_lists.hh"

namespace wirebird::config {

std::string networks_text(const std::vector<std::string>& networks) {
  std::string text;
  for (const std::string& each : networks) text.append(text.empty() ? "" : ", ").append(each);
  return networks.empty() ? "every address" : text;
}

std::string source_summary(const options& of) {
  if (!has_source_list(of)) return "";
  std::string text = "Access: by address: ";
  const auto add = [&text](std::string_view peers, const std::vector<std::string>& networks) {
    text.append(text.ends_with(' ') ? "" : "; ").append(peers);
    text.append(" from ").append(networks_text(networks));
  };
  for (const source_list& each : source_lists(of))
    if (each.is_listening) add(each.names.peers, *each.networks);
  if (of.services.gateway) add("http gateway", {});
  if (of.monitor.http_port || of.control.listen) add("monitoring pages", of.control.allow);
  return text;
}

}  // namespace wirebird::config
