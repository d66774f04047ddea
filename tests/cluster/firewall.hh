#pragma once

#include <cstdlib>
#include <string>

namespace wirebird::cluster_tests {

/// What happens to packets of routes, by rules of nftables in this program's own network. Open
/// again when it goes.
class firewall {
 public:
  ~firewall() { open(); }

  /// `verdict`: `drop`, or `reject with tcp reset`. `ports`: with a comma between two.
  [[nodiscard]] static bool close(const std::string& verdict, const std::string& ports) {
    return run(towards(ports, verdict) + "; add rule ip links cut tcp sport @ports " + verdict);
  }
  /// Packets to these ports get lost, the others of the same connections do not.
  [[nodiscard]] static bool close_one_way(const std::string& ports) {
    return run(towards(ports, "drop"));
  }
  /// Opens one of the closed ports.
  [[nodiscard]] static bool open(const std::string& port) {
    return run("delete element ip links ports { " + port + " }");
  }
  static void open() { static_cast<void>(run("delete table ip links")); }

 private:
  // What a node with a stack of its own sends passes only the input hook.
  static constexpr const char* chains =
      "add table ip links; add set ip links ports { type inet_service; }; add chain ip links cut; "
      "add chain ip links out { type filter hook output priority 0; }; "
      "add chain ip links in { type filter hook input priority 0; }; "
      "add rule ip links out jump cut; add rule ip links in jump cut; ";

  static std::string towards(const std::string& ports, const std::string& verdict) {
    // The resets that a rule sends pass here, too.
    const std::string exception =
        verdict == "drop" ? "" : "add rule ip links cut tcp flags & rst != 0 accept; ";
    return chains + exception + "add element ip links ports { " + ports +
           " }; add rule ip links cut tcp dport @ports " + verdict;
  }
  static bool run(const std::string& rules) {
    return std::system(("nft '" + rules + "' 2>/dev/null").c_str()) == 0;
  }
};

}  // namespace wirebird::cluster_tests
