#ifndef IO_OS_UNSHARED_H_
#define IO_OS_UNSHARED_H_

namespace cachalot {

// Sees to it that no child of fork() keeps the open descriptor `fd`, as of a
// socket that listens: with one that outlives its parent, the port stays taken.
// A socket may be closed here at any time. Thread-safe.
void CloseInChildren(int fd);
// Takes that back. To be called before a regular file is closed: the next file
// of the program may get both its descriptor and its inode. Thread-safe.
void KeepInChildren(int fd);

}  // namespace cachalot

#endif  // IO_OS_UNSHARED_H_
