#include "dataplane/port/xdp/xdp_program.hh"

#include "dataplane/port/xdp/bpf.hh"
#include "dataplane/port/xdp/xdp_rights.hh"

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <string>
#include <vector>

#include <linux/icmp.h>
#include <netinet/in.h>
#include <sys/mman.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

constexpr std::int16_t ethernet_type_at = 12;
constexpr std::int16_t ip_at = 14;
constexpr std::int16_t ip_header_min = 20;
constexpr std::int16_t ipv6_header = 40;
constexpr std::int16_t icmp_header = 8;
constexpr std::int16_t ports_end = 4;  // source and destination port of a TCP header

enum class label : std::uint8_t { icmp_error, tcp, port, ours, kernels };

/// Instructions with forward jumps to labels; the names are those of the kernel's instruction set
/// (Documentation/bpf/standardization/instruction-set.rst).
class bpf_text {
 public:
  enum reg : std::uint8_t { r0, r1, r2, r3, r4, r5, r6, r7, r8, r9 };

  void load(std::uint8_t size, reg to, reg from, std::int16_t offset) {
    add(BPF_LDX | BPF_MEM | size, to, from, offset, 0);
  }
  void alu(std::uint8_t operation, reg to, std::int32_t value) {
    add(BPF_ALU64 | BPF_K | operation, to, r0, 0, value);
  }
  void alu(std::uint8_t operation, reg to, reg from) {
    add(BPF_ALU64 | BPF_X | operation, to, from, 0, 0);
  }
  void to_host_order16(reg value) { add(BPF_ALU | BPF_END | BPF_TO_BE, value, r0, 0, 16); }
  void load_map(reg to, std::uint8_t pseudo, int map) {
    add(BPF_LD | BPF_IMM | BPF_DW, to, static_cast<reg>(pseudo), 0, map);
    add(0, r0, r0, 0, 0);
  }
  void jump(label to) { jump_to(to, BPF_JMP | BPF_JA, r0, r0, 0); }
  void jump_if(std::uint8_t comparison, reg left, std::uint32_t value, label to) {
    jump_to(to, BPF_JMP32 | BPF_K | comparison, left, r0, static_cast<std::int32_t>(value));
  }
  /// Compares all 64 bits.
  void jump_if(std::uint8_t comparison, reg left, reg right, label to) {
    jump_to(to, BPF_JMP | BPF_X | comparison, left, right, 0);
  }
  /// Leaves out the next `count` instructions.
  void skip(int count) { add(BPF_JMP | BPF_JA, r0, r0, static_cast<std::int16_t>(count), 0); }
  /// Leaves out the next `count` instructions unless the register holds the value.
  void skip_unless(reg left, std::uint32_t value, int count) {
    add(BPF_JMP32 | BPF_K | BPF_JNE, left, r0, static_cast<std::int16_t>(count),
        static_cast<std::int32_t>(value));
  }
  /// Unless there are `size` bytes from `at` on, the packet is the kernel's.
  void need(reg at, std::int16_t size, reg end) {
    alu(BPF_MOV, r4, at);
    alu(BPF_ADD, r4, size);
    jump_if(BPF_JGT, r4, end, label::kernels);
  }
  void call(std::int32_t function) { add(BPF_JMP | BPF_CALL, r0, r0, 0, function); }
  void end() { add(BPF_JMP | BPF_EXIT, r0, r0, 0, 0); }
  void place(label here) { places_[static_cast<std::size_t>(here)] = text_.size(); }

  /// requires: every label has its place behind the jumps to it.
  [[nodiscard]] const std::vector<bpf_insn>& finish() {
    for (const jump_source& one : jumps_)
      text_[one.at].off =
          static_cast<std::int16_t>(places_[static_cast<std::size_t>(one.to)] - one.at - 1);
    return text_;
  }

 private:
  struct jump_source {
    std::size_t at;
    label to;
  };

  void add(int code, reg to, reg from, std::int16_t offset, std::int32_t value) {
    text_.push_back({.code = static_cast<std::uint8_t>(code),
                     .dst_reg = static_cast<std::uint8_t>(to & 0xF),
                     .src_reg = static_cast<std::uint8_t>(from & 0xF),
                     .off = offset,
                     .imm = value});
  }
  void jump_to(label to, int code, reg left, reg right, std::int32_t value) {
    jumps_.push_back({text_.size(), to});
    add(code, left, right, 0, value);
  }

  std::vector<bpf_insn> text_;
  std::vector<jump_source> jumps_;
  std::array<std::size_t, 5> places_{};
};

using enum bpf_text::reg;

/// r2 is at an IPv4 header, with its shortest form inside the packet: moves r2 behind the header.
void skip_ip_header(bpf_text& text) {
  text.load(BPF_B, r7, r2, 0);
  text.alu(BPF_AND, r7, 0xF);
  text.alu(BPF_LSH, r7, 2);
  text.jump_if(BPF_JLT, r7, ip_header_min, label::kernels);
  // In constant steps: without CAP_PERFMON, no register may be added to a packet pointer.
  // The verifier then also follows mispredicted branches, so each step skips the later ones.
  // Otherwise it checks every sum of steps, which exceeds its limit of instructions.
  constexpr int ip_header_max = 60;
  constexpr int instructions_of_step = 3;
  for (int size = ip_header_min; size < ip_header_max; size += 4) {
    text.skip_unless(r7, static_cast<std::uint32_t>(size), instructions_of_step - 1);
    text.alu(BPF_ADD, r2, size);
    const int later_steps = (ip_header_max - size) / 4 - 1;
    text.skip(later_steps * instructions_of_step + 1);
  }
  text.alu(BPF_ADD, r2, ip_header_max);
}

/// r2 is at the IP header, r3 the packet's end. Leaves our port in r5, the peer's address in r8
/// and its port in r9, all in the network's order.
void find_port(bpf_text& text) {
  constexpr std::int16_t fragment_at = 6;
  constexpr std::int16_t protocol_at = 9;
  constexpr std::int16_t source_at = 12;
  constexpr std::int16_t destination_at = 16;
  text.load(BPF_W, r8, r2, source_at);
  text.load(BPF_H, r5, r2, fragment_at);
  text.alu(BPF_AND, r5, htons(0x1FFF));
  text.jump_if(BPF_JNE, r5, 0, label::kernels);  // only the first fragment has ports
  text.load(BPF_B, r5, r2, protocol_at);
  skip_ip_header(text);
  text.jump_if(BPF_JEQ, r5, IPPROTO_TCP, label::tcp);
  text.jump_if(BPF_JNE, r5, IPPROTO_ICMP, label::kernels);

  // Only errors quote a packet (RFC 792); the bytes of other messages may look like one.
  text.need(r2, icmp_header + ip_header_min, r3);
  text.load(BPF_B, r5, r2, 0);
  text.jump_if(BPF_JEQ, r5, ICMP_DEST_UNREACH, label::icmp_error);
  text.jump_if(BPF_JEQ, r5, ICMP_TIME_EXCEEDED, label::icmp_error);
  text.jump_if(BPF_JNE, r5, ICMP_PARAMETERPROB, label::kernels);
  text.place(label::icmp_error);
  text.alu(BPF_ADD, r2, icmp_header);
  text.load(BPF_B, r5, r2, protocol_at);
  text.jump_if(BPF_JNE, r5, IPPROTO_TCP, label::kernels);
  text.load(BPF_W, r8, r2, destination_at);
  skip_ip_header(text);
  text.need(r2, ports_end, r3);
  text.load(BPF_H, r5, r2, 0);
  text.load(BPF_H, r9, r2, 2);
  text.jump(label::port);

  text.place(label::tcp);
  text.need(r2, ports_end, r3);
  text.load(BPF_H, r5, r2, 2);
  text.load(BPF_H, r9, r2, 0);
}

/// As port_set::has(), with the results of find_port(). Other packets are the kernel's.
void look_up_port(bpf_text& text, int ports) {
  for (const bpf_text::reg port : {r9, r5}) {
    text.alu(BPF_LSH, r8, 16);
    text.alu(BPF_OR, r8, port);
  }
  text.to_host_order16(r5);
  text.alu(BPF_AND, r5, 0xFFFF);  // for the verifier, which does not see that it is so
  text.alu(BPF_MOV, r7, r5);
  text.alu(BPF_AND, r7, port_set::slots - 1);
  text.alu(BPF_LSH, r7, 3);
  text.load_map(r1, BPF_PSEUDO_MAP_VALUE, ports);
  text.alu(BPF_ADD, r1, r7);
  text.load(BPF_DW, r1, r1, port_set::slots_at);
  text.jump_if(BPF_JEQ, r1, r8, label::ours);

  text.alu(BPF_MOV, r7, r5);
  text.alu(BPF_RSH, r7, 3);
  text.load_map(r1, BPF_PSEUDO_MAP_VALUE, ports);
  text.alu(BPF_ADD, r1, r7);
  text.load(BPF_B, r1, r1, 0);
  text.alu(BPF_AND, r5, 7);
  text.alu(BPF_RSH, r1, r5);
  text.alu(BPF_AND, r1, 1);
  text.jump_if(BPF_JEQ, r1, 0, label::kernels);
}

/// r2 is at the frame, r3 its end, r7 its type. A packet to the address is ours.
void take_packets_to(bpf_text& text, const ip_address& address) {
  const int words = address.is_v4() ? 1 : 4;
  const int end = ip_at + (address.is_v4() ? ip_header_min : ipv6_header);  // of the destination
  constexpr int instructions_of_need = 3;
  text.skip_unless(r7, htons(address.is_v4() ? 0x0800 : 0x86DD),
                   instructions_of_need + 2 * words + 1);
  text.need(r2, static_cast<std::int16_t>(end), r3);
  for (int left = words; left > 0; --left) {
    text.load(BPF_W, r5, r2, static_cast<std::int16_t>(end - 4 * left));
    text.skip_unless(r5, htonl(load_be32(address.octets.data() + 16 - 4 * left)), 2 * left - 1);
  }
  text.jump(label::ours);
}

/// r2 is at the frame, r3 its end. Behind a priority tag (VLAN 0), moves r2 on by the tag's size.
void skip_priority_tag(bpf_text& text) {
  text.need(r2, ip_at + ip_header_min, r3);
  text.load(BPF_W, r5, r2, ethernet_type_at);
  text.alu(BPF_AND, r5, static_cast<std::int32_t>(htonl(0xFFFF'0FFF)));
  text.skip_unless(r5, htonl(0x8100'0000), 1);
  text.alu(BPF_ADD, r2, 4);
}

bpf_text text_for(int sockets, int ports, const own_traffic& wanted) {
  bpf_text text;
  text.alu(BPF_MOV, r6, r1);
  text.load(BPF_W, r2, r6, offsetof(xdp_md, data));
  text.load(BPF_W, r3, r6, offsetof(xdp_md, data_end));
  skip_priority_tag(text);
  text.need(r2, ip_at + ip_header_min, r3);
  text.load(BPF_H, r7, r2, ethernet_type_at);
  for (const ip_address& address : wanted.unshared()) take_packets_to(text, address);
  if (wanted.is_shared) {
    text.jump_if(BPF_JNE, r7, htons(0x0800), label::kernels);
    constexpr std::int16_t destination_at = ip_at + 16;
    text.load(BPF_W, r5, r2, destination_at);
    text.jump_if(BPF_JNE, r5, htonl(wanted.address.address.v4()), label::kernels);
    text.alu(BPF_ADD, r2, ip_at);
    find_port(text);
    text.place(label::port);
    look_up_port(text, ports);
  } else {
    text.jump(label::kernels);
  }
  text.place(label::ours);
  text.load_map(r1, BPF_PSEUDO_MAP_FD, sockets);
  text.load(BPF_W, r2, r6, offsetof(xdp_md, rx_queue_index));
  text.alu(BPF_MOV, r3, XDP_DROP);
  text.call(BPF_FUNC_redirect_map);
  text.end();
  text.place(label::kernels);
  text.alu(BPF_MOV, r0, XDP_PASS);
  text.end();
  return text;
}

int load_text(const std::vector<bpf_insn>& text) {
  bpf_attr arguments = no_bpf_arguments();
  arguments.prog_type = BPF_PROG_TYPE_XDP;
  arguments.insn_cnt = static_cast<std::uint32_t>(text.size());
  arguments.insns = reinterpret_cast<std::uintptr_t>(text.data());
  arguments.license = reinterpret_cast<std::uintptr_t>("Dual MIT/GPL");
  std::strcpy(arguments.prog_name, "wirebird");
  return bpf(BPF_PROG_LOAD, arguments);
}

}  // namespace

/// returns: errno, or 0.
int xdp_program::map_ports() noexcept {
  bpf_attr arguments = no_bpf_arguments();
  arguments.map_type = BPF_MAP_TYPE_ARRAY;
  arguments.key_size = sizeof(std::uint32_t);
  arguments.value_size = port_set::bytes;
  arguments.max_entries = 1;
  arguments.map_flags = BPF_F_MMAPABLE;
  ports_map_.reset(bpf(BPF_MAP_CREATE, arguments));
  if (!ports_map_) return errno;
  void* const mapped =
      mmap(nullptr, port_set::bytes, PROT_READ | PROT_WRITE, MAP_SHARED, ports_map_.get(), 0);
  if (mapped == MAP_FAILED) return errno;
  ports_ = static_cast<std::uint8_t*>(mapped);
  return 0;
}

result<std::unique_ptr<xdp_program>> xdp_program::load(int sockets, const own_traffic& wanted) {
  std::unique_ptr<xdp_program> made(new xdp_program);
  int error = made->map_ports();
  if (error == 0) {
    made->program_.reset(load_text(text_for(sockets, made->ports_map_.get(), wanted).finish()));
    if (!made->program_) error = errno;
  }
  if (error == 0) return made;
  const std::string remedy = error == EACCES || error == EPERM ? verifier_remedy() : "";
  return std::unexpected(std::string("the kernel refuses our XDP program: ") +
                         std::strerror(error) + (remedy.empty() ? "" : "; " + remedy));
}

xdp_program::~xdp_program() {
  if (ports_ != nullptr) munmap(ports_, port_set::bytes);
}

}  // namespace wirebird::port
