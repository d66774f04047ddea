#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

/// A server that shares an address with the kernel by flow rules, as on NVIDIA's NICs, takes a
/// range of ports for dialling, and the kernel's sockets then receive nothing on them. These
/// functions find the programs that would suffer, for the server's log and for `wirebird host
/// check`. They read small files below `proc`, and report no conflict if a file is missing.
namespace wirebird::dial_ports {

inline constexpr std::uint16_t first = 61'000;
inline constexpr std::uint16_t last = 65'535;

struct conflict {
  std::string problem;
  std::string cure;  ///< a shell command, perhaps with a comment
};

/// Finds ephemeral ports of the kernel that lie in the range and are not reserved.
[[nodiscard]] std::optional<conflict> ephemeral_conflict(const std::filesystem::path& proc);

/// Finds kernel sockets that listen in the range, on a wildcard or on the IPv4 address `shared` (in
/// the host's byte order). Without `shared`, any address but loopback counts.
[[nodiscard]] std::optional<conflict> listener_conflict(
    const std::filesystem::path& proc, std::optional<std::uint32_t> shared = std::nullopt);

}  // namespace wirebird::dial_ports
