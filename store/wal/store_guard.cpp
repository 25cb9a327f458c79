// Checks a store's files in a child process before the replica opens them, and rebuilds a damaged store there.
#include "store/wal/store_guard.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fmt/format.h>
#include <array>
#include <cerrno>
#include <cstring>

#include "store/files/durable_file.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/system_errors.hpp"
#include "store/lmdb/lmdb_files.hpp"
#include "store/lmdb/mapped_file.hpp"

namespace breakwater {

namespace {

constexpr std::uint8_t kVerdict = 1, kError = 2;

StoreError failed_call(const std::filesystem::path& path, const char* action) {
  const int error = errno;
  return {.message =
              fmt::format("{}: cannot {}: {}; {}", path.string(), action, std::strerror(error), fix_for_errno(error)),
          .is_transient = is_transient_errno(error)};
}

using Check = std::function<std::expected<GuardVerdict, StoreError>(const std::filesystem::path& directory)>;

// Checks a file in a store's directory. The caller has the store's lock.
std::expected<GuardVerdict, StoreError> check_locked(const std::filesystem::path& path) {
  GuardVerdict verdict;
  struct stat status{};
  const bool seen = ::stat(path.c_str(), &status) == 0;
  // A process that dies while creating its store leaves an empty file. LMDB treats that as a new store.
  if (seen ? status.st_size == 0 : errno == ENOENT) return verdict;
  verdict.exists = true;
  const auto file = MappedFile::open(path);
  if (!file) return std::unexpected(failed_call(path, "read"));
  std::expected<void, StoreError> replayed;
  const auto replay = [&](ByteView manifest) -> std::expected<Memtable, std::string> {
    const auto log = Wal::replay(path.parent_path(), manifest, OpenMode::read_only);
    replayed = log ? log->check_end() : std::unexpected(log.error());
    if (!replayed) return std::unexpected(replayed.error().message);
    return log->memtable();
  };
  verdict.check = check_file(file->bytes(), last_good_transaction(path.parent_path()), replay);
  if (!replayed && replayed.error().store_is_sound) return std::unexpected(replayed.error());
  return verdict;
}

Bytes answer_of(const std::expected<GuardVerdict, StoreError>& result) {
  Writer out;
  if (!result) return out.u8(kError).u8(result.error().is_transient).text(result.error().message).take();
  out.u8(kVerdict).u8(result->exists).text(result->outcome);
  encode(out, result->check);
  return out.take();
}

std::optional<std::expected<GuardVerdict, StoreError>> read_answer(ByteView bytes) {
  Reader in(bytes);
  const std::uint8_t kind = in.u8();
  if (kind == kError) {
    const bool is_transient = in.u8() != 0;
    std::string message = in.text(bytes.size());
    if (in.finished()) return std::unexpected(StoreError{.message = std::move(message), .is_transient = is_transient});
    return std::nullopt;
  }
  GuardVerdict verdict;
  verdict.exists = in.u8() != 0;
  verdict.outcome = in.text(bytes.size());
  verdict.check = decode_file_check(in);
  if (kind != kVerdict || !in.finished()) return std::nullopt;
  return verdict;
}

// Runs in the child. An exception must not unwind into the parent's code.
[[noreturn]] void check_and_report(const Check& check, const std::filesystem::path& directory, int to,
                                   pid_t parent) noexcept {
  ::prctl(PR_SET_NAME, "bw-store-check");
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  // The inherited signal handlers are meant for the parent.
  for (const int fatal : {SIGBUS, SIGSEGV, SIGABRT, SIGFPE, SIGILL}) ::signal(fatal, SIG_DFL);
  for (const int stop : {SIGTERM, SIGINT}) ::signal(stop, SIG_IGN);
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

Bytes read_from_child(int from) {
  Bytes output;
  std::array<std::uint8_t, 4096> chunk;
  for (;;) {
    const ssize_t n = ::read(from, chunk.data(), chunk.size());
    if (n == 0 || (n < 0 && errno != EINTR)) return output;
    if (n > 0) output.insert(output.end(), chunk.begin(), chunk.begin() + n);
  }
}

std::expected<GuardVerdict, StoreError> run_in_child(const Check& check, const std::filesystem::path& directory) {
  const pid_t self = ::getpid();
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return std::unexpected(failed_call(directory, "make a pipe for its check"));
  const FileDescriptor from(ends[0]);
  FileDescriptor to(ends[1]);
  const pid_t child = ::fork();
  if (child < 0) return std::unexpected(failed_call(directory, "start a process for its check"));
  if (child == 0) check_and_report(check, directory, to.get(), self);
  to.close();
  const Bytes output = read_from_child(from.get());
  int ended = 0;
  while (::waitpid(child, &ended, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(ended) && WEXITSTATUS(ended) == 0) {
    if (auto answer = read_answer(output)) return *answer;
  }
  if (WIFSIGNALED(ended) && WTERMSIG(ended) == SIGKILL) {  // a kill says nothing about the store
    return std::unexpected(StoreError::transient(
        fmt::format("{}: the process that checked it was killed; free memory and try again", directory.string())));
  }
  GuardVerdict verdict;
  verdict.exists = true;
  verdict.check.fault = WIFSIGNALED(ended) ? fmt::format("the process that read it died of signal {}", WTERMSIG(ended))
                                           : "the process that read it failed";
  return verdict;
}

// Tests only whether the store can be read. The caller finds any other problems.
std::expected<GuardVerdict, StoreError> read_as_a_reader(const std::filesystem::path& directory) {
  if (const auto disk = WalDisk::open(directory, OpenMode::read_only)) {
    for (std::size_t t = 0; t < kTableCount; ++t) {
      static_cast<void>((*disk)->scan(static_cast<Table>(t), {}, [](ByteView, ByteView) { return true; }));
    }
  }
  return GuardVerdict{{}, true};
}

const std::string kMayNotVote =
    fmt::format(". {}: 'breakwater doctor' says how to bring it back, as does docs/operate/trouble.md, 'A lost disk'",
                kLostPromise);

std::string damage_report(const std::filesystem::path& directory, const FileCheck& check) {
  const std::vector<std::string> problems = check.problems();
  std::string line = fmt::format("{} is damaged: {}", directory.string(), problems.front());
  if (problems.size() > 1) line += fmt::format(" (and {} more)", problems.size() - 1);
  return line;
}

// Replaces the store's file by a rebuilt one. The caller has the store's lock. Returns a line for the log.
std::expected<std::string, StoreError> replace_damaged(const std::filesystem::path& directory, const Repair& repair,
                                                       const std::string& damage) {
  const std::filesystem::path workplace = directory / kRebuildDirectory;
  const auto rebuild = [&](const std::filesystem::path&) -> std::expected<GuardVerdict, StoreError> {
    const auto outcome = rebuild_file(directory, repair, workplace / "store");
    auto verdict = outcome ? check_locked(workplace / "store" / kDataFile) : std::unexpected(outcome.error());
    if (verdict) verdict->outcome = *outcome;
    return verdict;
  };
  const auto replace = [&]() -> std::expected<std::string, StoreError> {
    const auto rebuilt = run_in_child(rebuild, directory);
    if (!rebuilt && rebuilt.error().is_transient) return std::unexpected(rebuilt.error());
    if (!rebuilt)
      return std::unexpected(StoreError{fmt::format("{}; {}{}", damage, rebuilt.error().message, kMayNotVote)});
    if (rebuilt->check.fault || !rebuilt->check.content.is_intact())
      return std::unexpected(StoreError{damage + "; its repair has failed, so check the disk" + kMayNotVote});

    // The marker of a failed write may name a transaction of the old file.
    if (last_good_transaction(directory)) std::ignore = ::truncate(write_failure_marker(directory).c_str(), 0);
    if (!rename_durably(workplace / "store" / kDataFile, directory / kDataFile))
      return std::unexpected(failed_call(directory / kDataFile, "replace it"));
    return fmt::format("{}; all that verifies is now in a fresh file, and {}", damage, rebuilt->outcome);
  };

  std::error_code ignored;
  std::filesystem::remove_all(workplace, ignored);  // left by a crash
  const auto line = replace();
  std::filesystem::remove_all(workplace, ignored);
  return line;
}

}  // namespace

std::expected<GuardVerdict, StoreError> check_in_process(const std::filesystem::path& directory) {
  const FileDescriptor lock(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (lock.is_open() && ::flock(lock.get(), LOCK_SH | LOCK_NB) != 0) return std::unexpected(store_in_use(directory));
  if (const auto error = sparse_file_error(directory / kDataFile)) {
    GuardVerdict verdict{{}, true};
    verdict.check.fault = error->message;
    return verdict;
  }
  return check_locked(directory / kDataFile);
}

std::expected<GuardVerdict, StoreError> check_in_child(const std::filesystem::path& directory) {
  return run_in_child(check_in_process, directory);
}

std::expected<void, StoreError> try_reading(const std::filesystem::path& directory) {
  const auto read = run_in_child(read_as_a_reader, directory);
  if (!read) return std::unexpected(read.error());
  if (!read->check.fault) return {};
  return std::unexpected(
      StoreError{fmt::format("{} is damaged: {}; stop its replica, then 'breakwater store check' lists the damage",
                             directory.string(), *read->check.fault)});
}

std::expected<CheckedDisk, StoreError> open_checked(const std::filesystem::path& directory, const std::string& advice) {
  FileCheck found;
  auto disk = WalDisk::open(directory, OpenMode::read_write, [&]() -> std::expected<void, StoreError> {
    auto checked = run_in_child(check_locked, directory / kDataFile);
    if (!checked) return std::unexpected(std::move(checked.error()));
    found = std::move(checked->check);
    if (found.fault) return std::unexpected(StoreError{damage_report(directory, found) + advice});
    return {};
  });
  if (!disk) return std::unexpected(std::move(disk.error()));
  return CheckedDisk{std::move(*disk), std::move(found)};
}

bool can_repair(const std::filesystem::path& directory, const Repair& repair) {
  const auto rebuild = [&](const std::filesystem::path&) -> std::expected<GuardVerdict, StoreError> {
    if (const auto checked = rebuild_file(directory, repair, std::nullopt); !checked)
      return std::unexpected(checked.error());
    return GuardVerdict();
  };
  const auto verdict = run_in_child(rebuild, directory);
  return verdict && !verdict->check.fault;
}

std::expected<TrustedStore, StoreError> open_trusted(const std::filesystem::path& directory,
                                                     const StoreIdentity& identity, const Repair& repair) {
  std::vector<std::string> fixed;
  auto disk = WalDisk::open(directory, OpenMode::read_write, [&]() -> std::expected<void, StoreError> {
    std::string damage = repair.damage;
    if (damage.empty()) {
      const auto checked = run_in_child(check_locked, directory / kDataFile);
      if (!checked) return std::unexpected(checked.error());
      if (!checked->check.fault && checked->check.content.is_intact()) return {};
      damage = damage_report(directory, checked->check);
    }
    if (!repair.rebuild) return std::unexpected(StoreError{damage + kMayNotVote});
    const auto line = replace_damaged(directory, repair, damage);
    if (!line) return std::unexpected(line.error());
    fixed.push_back(*line);
    return {};
  });
  if (!disk) return std::unexpected(std::move(disk.error()));
  auto store = Store::open(**disk, identity);
  if (!store) return std::unexpected(std::move(store.error()));
  TrustedStore trusted{std::move(*disk), *store, std::move(fixed)};
  if (const auto& salvaged = trusted.disk->lmdb().salvaged()) {
    trusted.fixed.push_back(
        fmt::format("an earlier write or sync of the store failed: copied what the disk holds to a fresh file ({} MiB)",
                    salvaged->bytes >> 20));
  }
  if (auto started = trusted.disk->start_log(); !started) return std::unexpected(std::move(started.error()));
  if (!trusted.disk->has_log())
    trusted.fixed.emplace_back("the disk is too full for a write-ahead log, so votes are slower; free space on it");
  return trusted;
}

std::expected<Compacted, StoreError> compact_store(const std::filesystem::path& directory) {
  const std::filesystem::path data = directory / kDataFile, fresh = directory / kFreshDataFile;
  const std::uint64_t before = std::filesystem::file_size(data);
  const std::string advice = "; 'breakwater store check' lists the damage";
  const auto opened = open_checked(directory, advice);  // also removes an unfinished copy, and takes the lock
  if (!opened) return std::unexpected(opened.error());
  if (!opened->check.sound()) return std::unexpected(StoreError{damage_report(directory, opened->check) + advice});
  const auto replace = [&]() -> std::expected<Compacted, StoreError> {
    if (auto copied = opened->disk->lmdb().copy_compacted_to(fresh); !copied) return std::unexpected(copied.error());
    const auto copy = run_in_child(check_locked, fresh);
    if (!copy) return std::unexpected(copy.error());
    if (!copy->check.sound() || copy->check.content.head != opened->check.content.head)
      return std::unexpected(StoreError{fmt::format("{} differs from the store; check the disk", fresh.string())});
    if (!rename_durably(fresh, data)) return std::unexpected(failed_call(data, "replace it"));
    return Compacted{before, std::filesystem::file_size(data)};
  };
  const auto compacted = replace();
  ::unlink(fresh.c_str());
  return compacted;
}

}  // namespace breakwater
