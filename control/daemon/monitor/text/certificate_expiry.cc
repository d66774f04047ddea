#include "control/daemon/monitor/text/certificate_expiry.hh"

#include <array>
#include <cstdlib>
#include <ctime>
#include <vector>

namespace wirebird::control {

namespace {

/// go_time() counts nanoseconds, which cannot express the year 9999 of a certificate without an
/// end.
constexpr char expiry_format[] = "%Y-%m-%dT%H:%M:%SZ";

struct certificate_expiry {
  std::string_view use;
  std::time_t first = 0;
  std::time_t earliest = 0;
};

std::vector<certificate_expiry> expiries_in(const protocol::plane::tls_settings& tls) {
  const auto time_at = [&tls](std::size_t index) -> std::time_t {
    return std::strtol(tls.expiries[index].c_str(), nullptr, 10);
  };
  std::vector<certificate_expiry> all;
  for (std::size_t i = 0; i + 2 < tls.expiries.size(); i += 3)
    all.push_back({tls.expiries[i], time_at(i + 1), time_at(i + 2)});
  return all;
}

}  // namespace

void add_certificate_expiry(json_text& out, const protocol::plane::tls_settings& tls,
                            std::string_view use) {
  for (const certificate_expiry& each : expiries_in(tls)) {
    std::tm fields{};
    if (each.use != use || gmtime_r(&each.first, &fields) == nullptr) continue;
    std::array<char, 32> text{};
    const std::size_t size = std::strftime(text.data(), text.size(), expiry_format, &fields);
    out.add("tls_cert_not_after", std::string_view(text.data(), size));
  }
}

void add_certificate_metrics(metrics_text& out, const protocol::plane::tls_settings& tls) {
  std::vector<certificate_expiry> all = expiries_in(tls);
  if (all.empty()) return;
  out.begin("tls_cert_not_after_seconds", metric_type::gauge,
            "earliest expiry of the certificates that the server presents, in Unix time");
  for (const certificate_expiry& each : all)
    out.add({{"use", each.use}}, static_cast<double>(each.earliest));
}

}  // namespace wirebird::control
