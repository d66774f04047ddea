#include "dataplane/port/memory.hh"

#include <fstream>
#include <initializer_list>
#include <string>

#include <linux/mman.h>
#include <sys/mman.h>
#include <unistd.h>

namespace wirebird::port {

bool huge_pages_hold(std::size_t bytes) noexcept {
  constexpr unsigned bits_of_1_gib = 30;
  constexpr unsigned bits_of_2_mib = 21;
  for (const unsigned bits : {bits_of_1_gib, bits_of_2_mib}) {
    const std::size_t page = std::size_t{1} << bits;
    const std::size_t size = (bytes + page - 1) & ~(page - 1);
    const int flags =
        MAP_PRIVATE | MAP_ANONYMOUS | MAP_HUGETLB | static_cast<int>(bits << MAP_HUGE_SHIFT);
    void* at = mmap(nullptr, size, PROT_READ | PROT_WRITE, flags, -1, 0);
    if (at == MAP_FAILED) continue;
    munmap(at, size);
    return true;
  }
  return false;
}

bool nodes_have_huge_pages(std::span<const std::size_t> bytes) {
  for (std::size_t node = 0; node < bytes.size(); ++node) {
    const std::string folder =
        "/sys/devices/system/node/node" + std::to_string(node) + "/hugepages/hugepages-";
    std::size_t free = 0;
    for (const std::size_t kibibytes : {std::size_t{2} << 10, std::size_t{1} << 20}) {
      std::size_t pages = 0;
      std::ifstream(folder + std::to_string(kibibytes) + "kB/free_hugepages") >> pages;
      free += pages * kibibytes * 1024;
    }
    if (free < bytes[node]) return false;
  }
  return true;
}

std::optional<std::size_t> ordinary_memory() {
  std::ifstream file("/proc/meminfo");
  std::string key;
  std::size_t kibibytes = 0;
  for (std::string unit; file >> key >> kibibytes && std::getline(file, unit);)
    if (key == "MemAvailable:") return kibibytes * 1024;
  return std::nullopt;
}

std::size_t ordinary_page_bytes() noexcept {
  return static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
}

}  // namespace wirebird::port
