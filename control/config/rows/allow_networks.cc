#include "control/config/rows/allow_networks.hh"

#include "control/config/rows/address.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/source_lists.hh"

#include <algorithm>

namespace wirebird::config {

namespace {

bool has_block_with_networks(const map& file) {
  return std::ranges::any_of(file, [](const entry& block) {
    const map* const fields = block.content.as<map>();
    return fields != nullptr && std::ranges::any_of(*fields, [](const entry& field) {
             return is_named("allow_networks", field.key);
           });
  });
}

/// Keys ignore case and variables do not, so a file may have both an option and a variable.
bool has_client_networks(const map& file) {
  return std::ranges::any_of(file, [](const entry& one) {
    return is_named("allow_networks", one.key) && !one.content.is_variable;
  });
}

}  // namespace

void read_allow_networks(reading& to, const entry& one, std::vector<std::string>& networks) {
  // A reload refuses the omission that read_networks() would advise.
  if (const auto* const list = one.content.as<array>(); list != nullptr && list->empty())
    return to.error(one.content.where, R"(allow_networks is empty: write ["0.0.0.0/0", "::/0"] )"
                                       "to let every address connect");
  networks = read_networks(to, one, "allow_networks", "connect");
}

// A file that is older than this option may have a variable of its name. A file that uses the
// option in any block is not that old. A variable with the option's exact spelling may be meant as
// the option too, so guessing could leave the port open.
void read_client_networks(reading& to, const entry& one, std::vector<std::string>& networks) {
  if (!one.content.is_variable || has_block_with_networks(to.file))
    return read_allow_networks(to, one, networks);
  if (has_client_networks(to.file)) return;
  if (one.key == "allow_networks")
    return to.error(one.content.where,
                    "allow_networks is also used as the variable $allow_networks, so it is unclear "
                    "whether it restricts the client port. Rename the variable: write NETWORKS = "
                    "[...] and refer to $NETWORKS. To restrict the client port, also write "
                    "allow_networks: $NETWORKS; to leave the port open, omit that line");
  to.note(
      "allow_networks is used as a variable, so it does not restrict the client port: give the "
      "variable another name");
}

void judge_allow_networks(reload_plan& plan, const options& now, const options& next) {
  const auto before = source_lists(now);
  const auto after = source_lists(next);
  for (std::size_t i = 0; i < after.size(); ++i) {
    if (canonical_networks(*before[i].networks) == canonical_networks(*after[i].networks)) continue;
    std::string line = "Reloaded: " + std::string(after[i].names.option) + " = [";
    for (const std::string& network : *after[i].networks)
      line.append(line.ends_with('[') ? "" : " ").append(network);
    plan.add_change(line + "]");
    plan.logins_change = true;
  }
}

}  // namespace wirebird::config
