#include "replica/repair/inspection.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "replica/repair/rebuild.hpp"
#include "store/lmdb/blank_store.hpp"
#include "store/wal/wal_disk.hpp"

namespace breakwater {

namespace {

using Inspected = std::expected<Inspection, StoreError>;

Inspection unreadable_store(std::string fault) {
  Inspection inspection{true, {}, Refused::unreadable};
  inspection.check.fault = std::move(fault);
  return inspection;
}

Bytes encode_inspected(const Inspected& inspected) {
  Writer out;
  out.u8(inspected.has_value());
  if (!inspected) return out.u8(inspected.error().is_transient).text(inspected.error().message).take();
  encode(out.u8(inspected->exists), inspected->check);
  const auto* const refused = std::get_if<Refused>(&inspected->verdict);
  const auto* const repairable = std::get_if<Repairable>(&inspected->verdict);
  if (out.u8(refused != nullptr); refused != nullptr) out.u8(std::to_underlying(*refused));
  if (repairable != nullptr) out.u64(repairable->dropped).u64(repairable->bytes).raw(encode(repairable->losses));
  return out.take();
}

Inspected decode_inspected(ByteView bytes) {
  Reader in(bytes);
  if (!in.flag()) {
    const bool is_transient = in.flag();
    return std::unexpected(StoreError{.message = in.text(bytes.size()), .is_transient = is_transient});
  }
  Inspection inspection{in.flag(), decode_file_check(in)};
  if (in.flag()) {
    inspection.verdict = static_cast<Refused>(in.u8());
  } else if (!in.finished()) {
    const std::uint64_t dropped = in.u64(), kept = in.u64();
    inspection.verdict = Repairable{decode_losses(in.raw(in.remaining())).value(), dropped, kept};
  }
  return inspection;
}

// Runs in the child. An exception must not unwind into the parent's code.
[[noreturn]] void inspect_and_report(const std::function<Inspected()>& inspect, const std::filesystem::path& directory,
                                     int to, pid_t parent) noexcept {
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
    answer = encode_inspected(inspect());
  } catch (const std::exception& error) {
    answer = encode_inspected(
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

Inspected inspect_in_child(const std::filesystem::path& directory, const std::function<Inspected()>& inspect) {
  const pid_t self = ::getpid();
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return std::unexpected(failed_call(directory, "make a pipe for its check"));
  const FileDescriptor from(ends[0]);
  FileDescriptor to(ends[1]);
  const pid_t child = ::fork();
  if (child < 0) return std::unexpected(failed_call(directory, "start a process for its check"));
  if (child == 0) inspect_and_report(inspect, directory, to.get(), self);
  to.close();
  const Bytes output = read_from_child(from.get());
  int ended = 0;
  while (::waitpid(child, &ended, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(ended) && WEXITSTATUS(ended) == 0 && !output.empty()) return decode_inspected(output);
  if (WIFSIGNALED(ended) && WTERMSIG(ended) == SIGKILL) {  // a kill says nothing about the store
    return std::unexpected(StoreError::transient(
        fmt::format("{}: the process that checked it was killed; free memory and try again", directory.string())));
  }
  return unreadable_store(WIFSIGNALED(ended)
                              ? fmt::format("the process that read it died of signal {}", WTERMSIG(ended))
                              : "the process that read it failed");
}

}  // namespace

Inspected inspect_locked(const std::filesystem::path& data, const std::filesystem::path& directory,
                         const Volume& volume, const std::optional<FoundDamage>& found) {
  const auto inspect = [&]() -> Inspected {
    const auto store = RawStore::read(data, directory, volume, found);
    if (!store) return std::unexpected(store.error());
    Inspection inspection{true, store->check()};
    if (store->refusal()) inspection.verdict = *store->refusal();
    else if (!inspection.check.sound()) inspection.verdict = rebuild_store(store->remains());
    return inspection;
  };
  if (!has_store_file(directory)) return Inspection();
  return volume.checks_in_child ? inspect_in_child(directory, inspect) : inspect();
}

Inspected inspect_store(const std::filesystem::path& directory, const Volume& volume) {
  const FileDescriptor lock(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (lock.is_open() && ::flock(lock.get(), LOCK_SH | LOCK_NB) != 0) return std::unexpected(store_in_use(directory));
  if (const auto error = sparse_file_error(directory / kDataFile)) return unreadable_store(error->message);
  return inspect_locked(directory / kDataFile, directory, volume);
}

// Tests only whether the store can be read. The caller finds any other problems.
std::expected<void, StoreError> try_reading(const std::filesystem::path& directory) {
  const Inspected read = inspect_in_child(directory, [&] {
    if (const auto disk = WalDisk::open(directory, OpenMode::read_only)) {
      for (std::size_t t = 0; t < kTableCount; ++t)
        std::ignore = (*disk)->scan(static_cast<Table>(t), {}, [](ByteView, ByteView) { return true; });
    }
    return Inspection();
  });
  if (!read) return std::unexpected(read.error());
  if (!read->check.fault) return {};
  return std::unexpected(
      StoreError{fmt::format("{} is damaged: {}; stop its replica, then 'breakwater store check' lists the damage",
                             directory.string(), *read->check.fault)});
}

}  // namespace breakwater
