// Handles SIGBUS, with which the kernel reports an I/O error in a file that LMDB or SQLite has mapped
// (docs/design/disk.md).
//
// A write to a mapped file cannot return an error, so the kernel sends SIGBUS instead. LMDB's lock file is therefore in
// memory. Gateways and feeds use SQLite, which maps its `-shm` file. They check before each transaction that its pages
// can be written, and otherwise report a full disk and try again. If space runs out just after the check, that thread
// waits for it.
#pragma once

namespace breakwater {

// Installs the handler for the whole process. Any thread may call it, again and again.
// - An unreadable page of a store's data file reads as a damaged one (store/files/bad_sectors.hpp).
// - If a write to SQLite's -shm file finds the disk full, its thread prints a warning on stderr and waits for space.
// - Any other SIGBUS goes to the previous handler.
void handle_mapping_faults();

// While an object of this class exists, an unreadable page that LMDB reads ends the process instead, with a message and
// exit code 2. A writer needs that, because it could copy the damage into sound pages.
class ExitOnUnreadablePage {
 public:
  ExitOnUnreadablePage();
  ~ExitOnUnreadablePage();
  ExitOnUnreadablePage(const ExitOnUnreadablePage&) = delete;
  ExitOnUnreadablePage& operator=(const ExitOnUnreadablePage&) = delete;
};

}  // namespace breakwater
