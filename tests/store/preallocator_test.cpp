// Preallocation of disk space.
#include "store/lmdb/preallocator.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/test/unit_test.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "tests/support/assertions.hpp"

namespace breakwater::preallocator_test {
namespace {

std::size_t taken(int file) {
  struct stat found = {};
  BOOST_REQUIRE(::fstat(file, &found) == 0);
  return static_cast<std::size_t>(found.st_blocks) * 512;
}

BOOST_AUTO_TEST_SUITE(preallocation)

// `cp --sparse`, `tar -S` and `rsync -S` leave out zeros.
BOOST_AUTO_TEST_CASE(the_holes_of_a_copy_are_filled) {
  constexpr std::size_t kBytes = 4 * Preallocator::kStep;
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::tmpfile(), std::fclose);
  BOOST_REQUIRE(file != nullptr);
  const int fd = ::fileno(file.get());
  BOOST_REQUIRE(::ftruncate(fd, kBytes) == 0);
  if (taken(fd) >= kBytes) {
    std::puts("skipped: filling the holes of a file, because this file system leaves none");
    return;
  }
  BOOST_REQUIRE(::pwrite(fd, "kept", 4, 100) == 4);
  Preallocator preallocator(fd);
  BOOST_TEST(preallocator.bytes() == kBytes);
  BOOST_TEST(preallocator.grow_to(kBytes / 2).value());
  BOOST_TEST(taken(fd) >= kBytes);
  char text[4];
  BOOST_REQUIRE(::pread(fd, text, 4, 100) == 4);
  BOOST_TEST(std::string_view(text, 4) == "kept");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::preallocator_test
