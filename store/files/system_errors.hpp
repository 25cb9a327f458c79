// Classifies errors of the operating system, and suggests a fix for each, for error messages.
#pragma once

#include <cerrno>

namespace breakwater {

// Whether the cause of this errno may go away if the process waits and tries again.
inline bool is_transient_errno(int error) {
  return error == ENOSPC || error == EDQUOT || error == EMFILE || error == ENFILE || error == ENOMEM ||
         error == EAGAIN || error == EADDRINUSE || error == EADDRNOTAVAIL;
}

inline bool is_no_space_errno(int error) { return error == ENOSPC || error == EDQUOT || error == EFBIG; }

// Returns advice on how to fix an errno, or `otherwise`. It keeps users from mistaking a ulimit for a faulty disk.
inline const char* fix_for_errno(int error, const char* otherwise = "check the disk and its permissions") {
  switch (error) {
    case ENOSPC:
    case EDQUOT: return "free space on this disk";
    case EFBIG: return "raise the limit on the size of files (ulimit -f)";
    case EMFILE: return "raise the limit on open files (ulimit -n)";
    case ENFILE: return "raise this machine's limit on open files (fs.file-max)";
    case ENOMEM: return "raise the limit on address space (ulimit -v), or free memory";
    case EAGAIN: return "raise the limit on processes and threads (ulimit -u), or on address space (ulimit -v)";
    case EACCES: return "run as the owner of the files";
    case EROFS: return "mount this file system for writing";
    default: return otherwise;
  }
}

}  // namespace breakwater
