#include "lab/sim/disk/store_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "store/layout.hpp"

namespace breakwater::sim {

namespace {

constexpr std::string_view kDirectoryPrefix = "breakwater-sim-";

void expect_call(bool has_worked, const std::filesystem::path& path) {
  if (!has_worked) throw std::filesystem::filesystem_error("a simulated store", path, {errno, std::generic_category()});
}

FileDescriptor lock_directory(const std::filesystem::path& path) {
  FileDescriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (::flock(directory.get(), LOCK_EX | LOCK_NB) != 0) directory.close();
  return directory;
}

// Also removes the directories that killed runs have left there.
std::filesystem::path prepare_parent() {
  constexpr std::uintmax_t kMinBytes = std::uintmax_t{1} << 30;
  std::error_code none;
  const std::filesystem::path memory = "/dev/shm";
  const bool fits = ::access(memory.c_str(), W_OK) == 0 && std::filesystem::space(memory, none).available > kMinBytes;
  const std::filesystem::path parent = fits ? memory : std::filesystem::temp_directory_path();
  const auto not_yet_locked = std::filesystem::file_time_type::clock::now() - std::chrono::seconds(10);
  for (const std::filesystem::directory_entry& entry : std::filesystem::directory_iterator(parent, none)) {
    if (entry.path().filename().string().starts_with(kDirectoryPrefix) &&
        entry.last_write_time(none) < not_yet_locked && lock_directory(entry).is_open())
      std::filesystem::remove_all(entry, none);
  }
  return parent;
}

std::filesystem::path make_root() {
  static const std::filesystem::path parent = prepare_parent();
  std::string name = (parent / kDirectoryPrefix).string() + "XXXXXX";
  expect_call(::mkdtemp(name.data()) != nullptr, name);
  return name;
}

Bytes read_bytes(int file, std::size_t count, const std::filesystem::path& path) {
  Bytes bytes(count);
  const ssize_t read = ::pread(file, bytes.data(), count, 0);
  expect_call(read >= 0, path);
  bytes.resize(static_cast<std::size_t>(read));
  return bytes;
}

// A log's record is complete with its last sector, and a transaction of LMDB with its meta page.
FileImage tear_file(StoreFile file, const FileImage& before, const FileImage& after, Random& random) {
  constexpr std::size_t kSectorBytes = 512;
  if (before.inode != after.inode) {
    if (file == StoreFile::data || after.inode == 0 || random.percent(30)) return before;
    FileImage begun = after;  // a log is made under its own name
    begun.bytes.resize(random.below(begun.bytes.size() / kSectorBytes) * kSectorBytes);
    return begun;
  }

  FileImage torn = before;
  torn.bytes.resize(std::max(before.bytes.size(), after.bytes.size()));
  const std::size_t first = file == StoreFile::data ? 2 * static_cast<std::size_t>(::getpagesize()) : 0;
  std::vector<std::size_t> written;
  for (std::size_t at = first; at < after.bytes.size(); at += kSectorBytes) {
    if (!std::ranges::equal(ByteView(torn.bytes).subspan(at, kSectorBytes),
                            ByteView(after.bytes).subspan(at, kSectorBytes)))
      written.push_back(at);
  }
  const auto percent = static_cast<std::uint32_t>(50 * random.below(3));
  const std::size_t missing =
      file == StoreFile::log && !written.empty() ? written[random.below(written.size())] : SIZE_MAX;
  for (const std::size_t at : written) {
    if (at != missing && random.percent(percent)) std::copy_n(&after.bytes[at], kSectorBytes, &torn.bytes[at]);
  }
  return torn;
}

}  // namespace

StoreImage tear(const StoreImage& before, const StoreImage& after, Random& random) {
  return {tear_file(StoreFile::data, before.data, after.data, random),
          tear_file(StoreFile::log, before.log, after.log, random)};
}

StoreDirectory::StoreDirectory() : root_(make_root()), store_(root_ / "store"), lock_(lock_directory(root_)) {
  std::filesystem::create_directory(store_);
}

StoreDirectory::~StoreDirectory() {
  std::error_code ignored;
  std::filesystem::remove_all(root_, ignored);
}

std::filesystem::path StoreDirectory::path_of(StoreFile file) const {
  return store_ / (file == StoreFile::data ? kDataFile : kWalFile);
}

Bytes StoreDirectory::meta_pages() const {
  const FileDescriptor in(::open(path_of(StoreFile::data).c_str(), O_RDONLY | O_CLOEXEC));
  return read_bytes(in.get(), 2 * static_cast<std::size_t>(::getpagesize()), store_);
}

FileImage StoreDirectory::read(StoreFile file) const {
  const FileDescriptor in(::open(path_of(file).c_str(), O_RDONLY | O_CLOEXEC));
  if (!in.is_open() && errno == ENOENT) return {};
  struct stat status{};
  expect_call(::fstat(in.get(), &status) == 0, path_of(file));
  const auto size = static_cast<std::size_t>(status.st_size);
  return {status.st_ino,
          read_bytes(in.get(), file == StoreFile::data ? used_bytes_of(meta_pages(), size) : size, store_)};
}

void StoreDirectory::replace(StoreFile file, const FileImage& image) const {
  if (image.inode == 0) return void(std::filesystem::remove(path_of(file)));
  const FileDescriptor out(::open(path_of(file).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  expect_call(::write(out.get(), image.bytes.data(), image.bytes.size()) == std::ssize(image.bytes), path_of(file));
}

void StoreDirectory::overwrite(StoreFile file, std::size_t offset, ByteView bytes) const {
  const auto modified = std::filesystem::last_write_time(path_of(file));
  const FileDescriptor out(::open(path_of(file).c_str(), O_WRONLY | O_CLOEXEC));
  expect_call(::pwrite(out.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset)) == std::ssize(bytes), store_);
  std::filesystem::last_write_time(path_of(file), modified);
}

}  // namespace breakwater::sim
