#ifndef ENGINE_BASE_TOOLCHAIN_H_
#define ENGINE_BASE_TOOLCHAIN_H_

// Refuses a compiler whose code would not work with the library's. Every
// installed C++ header includes this one.

#include <version>

// The library and its caller share objects such as std::stop_token. Before GCC
// 16, libstdc++ waited for them in another way, so a wake-up would be lost.
#if !defined(_GLIBCXX_RELEASE) || _GLIBCXX_RELEASE < 16
#error "Cachalot needs the libstdc++ of GCC 16 or later: compile with g++ 16"
#elif __cplusplus < 202302L
#error "Cachalot needs C++23 or later: compile with -std=c++23"
#endif

#endif  // ENGINE_BASE_TOOLCHAIN_H_
