#ifndef ENGINE_BASE_FLATTEN_H_
#define ENGINE_BASE_FLATTEN_H_

// Inlines every call within a function, in a release build. Other builds do
// without, because that takes the compiler up to a second for each function.
#ifdef NDEBUG
#define CACHALOT_FLATTEN [[gnu::flatten]]
#else
#define CACHALOT_FLATTEN
#endif

#endif  // ENGINE_BASE_FLATTEN_H_
