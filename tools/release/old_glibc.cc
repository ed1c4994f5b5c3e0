// The functions of glibc 2.35 and 2.36 that Debian 12's archives of libstdc++
// and libgcc call. With these definitions the program needs only 2.34.

#include <dlfcn.h>
#include <link.h>
#include <sys/random.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>

namespace cachalot::tools {

uint32_t DrawRandomly() asm("arc4random");
int FindObject(void* address, dl_find_object* result) asm("_dl_find_object");

static void FillRandomly(void* buffer, size_t size) {
  std::span rest(static_cast<char*>(buffer), size);
  while (!rest.empty()) {
    const ssize_t count = getrandom(rest.data(), rest.size(), 0);
    if (count < 0 && errno != EINTR) std::abort();
    if (count > 0) rest = rest.subspan(static_cast<size_t>(count));
  }
}

uint32_t DrawRandomly() {
  uint32_t number = 0;
  FillRandomly(&number, sizeof number);
  return number;
}

// Sets only what the unwinder reads: the table of frames of the object that
// contains `address`.
int FindObject(void* address, dl_find_object* result) {
  struct Search {
    uintptr_t address;
    uintptr_t frames = 0;
  } search = {reinterpret_cast<uintptr_t>(address)};
  const auto contains = [](dl_phdr_info* object, size_t, void* data) -> int {
    Search& wanted = *static_cast<Search*>(data);
    bool is_here = false;
    wanted.frames = 0;
    for (const auto& segment :
         std::span(object->dlpi_phdr, object->dlpi_phnum)) {
      const uintptr_t start = object->dlpi_addr + segment.p_vaddr;
      if (segment.p_type == PT_GNU_EH_FRAME) wanted.frames = start;
      is_here |=
          segment.p_type == PT_LOAD && wanted.address - start < segment.p_memsz;
    }
    return is_here ? 1 : 0;
  };
  if (dl_iterate_phdr(contains, &search) == 0) return -1;
  *result = {};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): ELF has addresses as numbers
  result->dlfo_eh_frame = reinterpret_cast<void*>(search.frames);
  return 0;
}

}  // namespace cachalot::tools
