#include "dataplane/port/ethdev/redirect_import.hh"

#include <atomic>
#include <bit>
#include <span>
#include <utility>

#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

struct redirection {
  std::string_view library;
  std::string_view function;
  void* replacement;
  bool is_done = false;
};

/// returns: the first address and the end of the segment; zeros if the library has none.
std::pair<Elf64_Addr, Elf64_Addr> elf_segment(const dl_phdr_info& library, Elf64_Word type) {
  for (const Elf64_Phdr& each : std::span(library.dlpi_phdr, library.dlpi_phnum))
    if (const Elf64_Addr start = library.dlpi_addr + each.p_vaddr; each.p_type == type)
      return {start, start + each.p_memsz};
  return {};
}

/// returns: 0 if the dynamic section has no such entry.
Elf64_Xword dynamic_value(const dl_phdr_info& library, Elf64_Sxword tag) {
  const auto* entry = std::bit_cast<const Elf64_Dyn*>(elf_segment(library, PT_DYNAMIC).first);
  for (; entry->d_tag != DT_NULL; ++entry)
    if (entry->d_tag == tag) return entry->d_un.d_val;
  return 0;
}

/// Only some dynamic linkers add the load address to the entries of the dynamic section.
template <typename T>
const T* dynamic_table(const dl_phdr_info& library, Elf64_Sxword tag) {
  const Elf64_Addr given = dynamic_value(library, tag);
  return std::bit_cast<const T*>(given < library.dlpi_addr ? library.dlpi_addr + given : given);
}

/// The dynamic linker has write-protected the RELRO segment, except for a partial last page.
bool write_table_entry(const dl_phdr_info& library, Elf64_Addr address, void* value) {
  const auto size = static_cast<Elf64_Addr>(sysconf(_SC_PAGESIZE));
  const auto [start, end] = elf_segment(library, PT_GNU_RELRO);
  const bool is_protected = address >= start && address < end - end % size;
  void* const page = std::bit_cast<void*>(address - address % size);
  if (is_protected && mprotect(page, size, PROT_READ | PROT_WRITE) != 0) return false;
  std::atomic_ref<void*>(*std::bit_cast<void**>(address)).store(value);
  if (is_protected) mprotect(page, size, PROT_READ);
  return true;
}

int redirect_in_library(dl_phdr_info* library, std::size_t, void* context) {
  redirection& wanted = *static_cast<redirection*>(context);
  if (std::string_view(library->dlpi_name).find(wanted.library) == std::string_view::npos) return 0;
  const auto* const symbols = dynamic_table<Elf64_Sym>(*library, DT_SYMTAB);
  const auto* const names = dynamic_table<char>(*library, DT_STRTAB);
  // A library that was compiled with -fno-plt has its imports in the second table.
  for (const auto& [table, size] :
       {std::pair{DT_JMPREL, DT_PLTRELSZ}, std::pair{DT_RELA, DT_RELASZ}}) {
    const std::size_t count = dynamic_value(*library, size) / sizeof(Elf64_Rela);
    for (const Elf64_Rela& each : std::span(dynamic_table<Elf64_Rela>(*library, table), count))
      if (wanted.function == names + symbols[ELF64_R_SYM(each.r_info)].st_name)
        wanted.is_done =
            write_table_entry(*library, library->dlpi_addr + each.r_offset, wanted.replacement);
  }
  return 0;
}

}  // namespace

bool redirect_import(std::string_view library, std::string_view function, void* replacement) {
  redirection wanted{library, function, replacement};
  dl_iterate_phdr(&redirect_in_library, &wanted);
  return wanted.is_done;
}

}  // namespace wirebird::port
