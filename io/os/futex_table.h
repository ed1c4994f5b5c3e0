#ifndef IO_OS_FUTEX_TABLE_H_
#define IO_OS_FUTEX_TABLE_H_

namespace cachalot {

// Since Linux 6.17, the sleeping threads of a process share a hash table of as
// few as 16 slots, and each wake-up searches one slot (PR_FUTEX_HASH in
// prctl(2)). From this number of threads, that slows down the whole process.
inline constexpr int kCrowdOfThreads = 1000;

// Not above zero if the process has no such table.
int CountFutexSlots();

// Gives the table room for thousands of threads. It never shrinks the table.
void EnlargeFutexTable();

}  // namespace cachalot

#endif  // IO_OS_FUTEX_TABLE_H_
