#include "store/lmdb/store_guard.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fmt/format.h>
#include <array>
#include <cerrno>
#include <cstring>

#include "store/files/descriptor.hpp"
#include "store/lmdb/sparse_file.hpp"
#include "store/repair.hpp"

namespace breakwater {

namespace {

constexpr int kPollMs = 50;
constexpr std::uint8_t kVerdict = 1, kError = 2;

// Maps a file, so that its bytes are read on demand.
class Mapped {
 public:
  Mapped(int fd, std::size_t size) : size_(size) {
    if (size == 0) return;
    void* const at = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, fd, 0);
    if (at != MAP_FAILED) at_ = static_cast<const std::uint8_t*>(at);
  }
  ~Mapped() {
    if (at_ != nullptr) ::munmap(const_cast<std::uint8_t*>(at_), size_);
  }
  Mapped(const Mapped&) = delete;
  Mapped& operator=(const Mapped&) = delete;
  bool good() const { return at_ != nullptr || size_ == 0; }
  ByteView view() const { return {at_, at_ == nullptr ? 0 : size_}; }

 private:
  const std::uint8_t* at_ = nullptr;
  std::size_t size_;
};

using Check = std::expected<GuardVerdict, StoreError> (*)(const std::filesystem::path& directory);

// The caller has the store's lock.
std::expected<GuardVerdict, StoreError> check_locked(const std::filesystem::path& directory) {
  const std::filesystem::path path = directory / "data.mdb";
  GuardVerdict verdict;
  struct stat status{};
  const bool seen = ::stat(path.c_str(), &status) == 0;
  // A process that dies while creating its store leaves an empty file. LMDB treats that as a new store.
  if (seen ? status.st_size == 0 : errno == ENOENT) return verdict;
  verdict.exists = true;
  const auto cannot = [&](const char* what) {
    return std::unexpected(StoreError{fmt::format("{}: cannot {}: {}; check the disk and its permissions",
                                                  path.string(), what, std::strerror(errno))});
  };
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return cannot("open");
  if (::fstat(file.get(), &status) != 0) return cannot("read");
  const Mapped bytes(file.get(), static_cast<std::size_t>(status.st_size));
  if (!bytes.good()) return cannot("read");
  verdict.check = check_file(bytes.view(), last_good_transaction(directory));
  return verdict;
}

Bytes answer_of(const std::expected<GuardVerdict, StoreError>& result) {
  Writer out;
  if (!result) return out.u8(kError).text(result.error().message).take();
  out.u8(kVerdict).u8(result->exists);
  encode(out, result->check);
  return out.take();
}

std::optional<std::expected<GuardVerdict, StoreError>> read_answer(ByteView bytes) {
  Reader in(bytes);
  const std::uint8_t kind = in.u8();
  if (kind == kError) {
    std::string message = in.text(bytes.size());
    if (in.finished()) return std::unexpected(StoreError{std::move(message)});
    return std::nullopt;
  }
  GuardVerdict verdict;
  verdict.exists = in.u8() != 0;
  verdict.check = decode_file_check(in);
  if (kind != kVerdict || !in.finished()) return std::nullopt;
  return verdict;
}

// Runs in the child. An exception must not unwind into the parent's code.
[[noreturn]] void check_and_report(Check check, const std::filesystem::path& directory, int to, pid_t parent) noexcept {
  ::prctl(PR_SET_NAME, kStoreCheckName);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  // The inherited signal handlers are meant for the parent.
  for (const int fatal : {SIGBUS, SIGSEGV, SIGABRT, SIGFPE, SIGILL}) ::signal(fatal, SIG_DFL);
  const rlimit no_core{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core);
  Bytes answer;
  try {
    answer = answer_of(check(directory));
  } catch (const std::exception& error) {
    answer = answer_of(
        std::unexpected(StoreError{fmt::format("{} cannot be checked: {}", directory.string(), error.what())}));
  }
  for (std::size_t at = 0; at < answer.size();) {
    const ssize_t n = ::write(to, answer.data() + at, answer.size() - at);
    if (n <= 0) ::_exit(1);
    at += static_cast<std::size_t>(n);
  }
  ::_exit(0);
}

// Reads the child's output until the child exits. Returns false if the caller gave up.
bool read_from_child(int from, const std::function<bool()>& give_up, Bytes& output) {
  std::array<std::uint8_t, 4096> chunk;
  for (;;) {
    pollfd item{from, POLLIN, 0};
    if (::poll(&item, 1, kPollMs) > 0) {
      const ssize_t n = ::read(from, chunk.data(), chunk.size());
      if (n == 0 || (n < 0 && errno != EINTR)) return true;
      if (n > 0) output.insert(output.end(), chunk.begin(), chunk.begin() + n);
    }
    if (give_up()) return false;
  }
}

std::expected<GuardVerdict, StoreError> run_in_child(Check check, const std::filesystem::path& directory,
                                                     const std::function<bool()>& give_up) {
  const pid_t self = ::getpid();
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) {
    return std::unexpected(StoreError{"cannot make a pipe; raise this user's limit of open files (ulimit -n)"});
  }
  const Descriptor from(ends[0]);
  Descriptor to(ends[1]);
  const pid_t child = ::fork();
  if (child < 0) {
    return std::unexpected(StoreError{"cannot start another process; raise this user's process limit (ulimit -u)"});
  }
  if (child == 0) check_and_report(check, directory, to.get(), self);
  to.close();
  Bytes output;
  const bool has_finished = read_from_child(from.get(), give_up, output);
  if (!has_finished) ::kill(child, SIGKILL);
  int ended = 0;
  while (::waitpid(child, &ended, 0) < 0 && errno == EINTR) {
  }
  if (!has_finished)
    return std::unexpected(StoreError{fmt::format("{}: the check of the store was called off", directory.string())});
  if (WIFEXITED(ended) && WEXITSTATUS(ended) == 0) {
    if (auto answer = read_answer(output)) return *answer;
  }
  if (WIFSIGNALED(ended) && WTERMSIG(ended) == SIGKILL) {  // which says nothing about the store
    return std::unexpected(StoreError{
        fmt::format("{}: the process that checked it was killed; free memory and try again", directory.string())});
  }
  GuardVerdict verdict;
  verdict.exists = true;
  verdict.check.fault = WIFSIGNALED(ended) ? fmt::format("the process that read it died of signal {}", WTERMSIG(ended))
                                           : "the process that read it failed";
  return verdict;
}

// Tests only whether the store can be read. The caller finds any other problems.
std::expected<GuardVerdict, StoreError> read_as_a_reader(const std::filesystem::path& directory) {
  if (const auto disk = LmdbDisk::open(directory, OpenMode::read_only)) {
    for (std::size_t t = 0; t < kTableCount; ++t) {
      static_cast<void>((*disk)->scan(static_cast<Table>(t), {}, [](ByteView, ByteView) { return true; }));
    }
  }
  return GuardVerdict{{}, true};
}

constexpr const char* kMayNotVote =
    "; this replica must not vote on it: 'breakwater store check' lists the damage. 'breakwater rejoin' brings it "
    "back, or 'breakwater group request --lost' on a host without an operator's key; see docs/operations.md, A lost "
    "disk";

std::string damage_report(const std::filesystem::path& directory, const FileCheck& check) {
  const std::vector<std::string> problems = check.problems();
  std::string line = fmt::format("{} is damaged: {}", directory.string(), problems.front());
  if (problems.size() > 1) line += fmt::format(" (and {} more)", problems.size() - 1);
  return line;
}

// Drops only data that the replica need not remember. Returns a log line that says what was dropped.
std::expected<std::string, StoreError> repair(Store& store, const FileCheck& check) {
  const std::string damage = damage_report(store.where(), check);
  const auto checkpoint = checkpoint_of(store);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  const auto last = droppable_archive(check.content, *checkpoint);
  if (!last) return std::unexpected(StoreError{damage + kMayNotVote});
  if (auto dropped = drop_archive(store, *last); !dropped) return std::unexpected(dropped.error());
  return fmt::format(
      "{}; slots 1 to {} were dropped from its archive: the checkpoint at {} holds their outcome, and the other "
      "replicas have them. Replace this disk",
      damage, last->value, checkpoint->value);
}

}  // namespace

std::expected<GuardVerdict, StoreError> check_in_process(const std::filesystem::path& directory) {
  const Descriptor lock(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (lock.get() >= 0 && ::flock(lock.get(), LOCK_SH | LOCK_NB) != 0) {
    return std::unexpected(
        StoreError{fmt::format("{} is in use by another process; stop that replica first", directory.string())});
  }
  if (const auto error = sparse_file_error(directory / "data.mdb")) {
    GuardVerdict verdict{{}, true};
    verdict.check.fault = error->message;
    return verdict;
  }
  return check_locked(directory);
}

std::expected<GuardVerdict, StoreError> check_in_child(const std::filesystem::path& directory,
                                                       const std::function<bool()>& give_up) {
  return run_in_child(check_in_process, directory, give_up);
}

std::expected<void, StoreError> try_reading(const std::filesystem::path& directory) {
  const auto read = run_in_child(read_as_a_reader, directory, [] { return false; });
  if (!read) return std::unexpected(read.error());
  if (!read->check.fault) return {};
  return std::unexpected(
      StoreError{fmt::format("{} is damaged: {}; stop its replica, then 'breakwater store check' lists the damage",
                             directory.string(), *read->check.fault)});
}

std::expected<CheckedDisk, StoreError> open_checked(const std::filesystem::path& directory, const std::string& advice,
                                                    const std::function<bool()>& give_up) {
  FileCheck found;
  auto disk = LmdbDisk::open(directory, OpenMode::read_write, {}, [&]() -> std::expected<void, StoreError> {
    auto checked = run_in_child(check_locked, directory, give_up);
    if (!checked) return std::unexpected(std::move(checked.error()));
    found = std::move(checked->check);
    if (found.fault) return std::unexpected(StoreError{damage_report(directory, found) + advice});
    return {};
  });
  if (!disk) return std::unexpected(std::move(disk.error()));
  return CheckedDisk{std::move(*disk), std::move(found)};
}

std::expected<TrustedStore, StoreError> open_trusted(const std::filesystem::path& directory,
                                                     const StoreIdentity& identity,
                                                     const std::function<bool()>& give_up) {
  auto opened = open_checked(directory, kMayNotVote, give_up);
  if (!opened) return std::unexpected(std::move(opened.error()));
  auto& [disk, found] = *opened;
  auto store = Store::open(*disk, identity);
  if (!store) return std::unexpected(std::move(store.error()));
  TrustedStore trusted{std::move(disk), *store, {}};
  if (const auto& salvaged = trusted.disk->salvaged()) {
    trusted.fixed.push_back(
        fmt::format("an earlier write or sync of the store failed: copied what the disk holds to a fresh file ({} MiB)",
                    salvaged->bytes >> 20));
  }
  if (found.sound()) return trusted;
  auto fixed = repair(trusted.store, found);
  if (!fixed) return std::unexpected(std::move(fixed.error()));
  trusted.fixed.push_back(std::move(*fixed));
  return trusted;
}

}  // namespace breakwater
