#include "engine/base/check.h"

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <string>

namespace cachalot {
namespace {

std::atomic<void (*)()> g_hook = nullptr;

}  // namespace

void SetCheckHook(void (*hook)()) { g_hook = hook; }

namespace internal {

CheckFailure::CheckFailure(const char* file, int line, const char* condition)
    : stream_(*new std::ostringstream()) {
  stream_ << file << ":" << line << ": CHECK(" << condition << ") failed. ";
}

CheckFailure::~CheckFailure() {
  std::string message = stream_.str();
  message.push_back('\n');
  std::fputs(message.c_str(), stderr);
  std::fflush(stderr);
  // Once: a CHECK may fail in it, too.
  if (const auto hook = g_hook.exchange(nullptr)) hook();
  std::abort();
}

}  // namespace internal
}  // namespace cachalot
