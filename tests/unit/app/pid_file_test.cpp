// replica-N/pid is for people: a replica works without it.
#include "app/node/os/pid_file.hpp"

#include <unistd.h>

#include <boost/test/unit_test.hpp>

#include "tests/support/scratch.hpp"

namespace breakwater::pid_file_test {
namespace {

BOOST_AUTO_TEST_SUITE(pid_file)

BOOST_AUTO_TEST_CASE(it_is_there_while_the_process_works) {
  const testing::Scratch scratch;
  const auto file = scratch.path() / "pid";
  {
    const PidFile pid(file);
    BOOST_TEST(pid.is_written());
    BOOST_TEST(testing::content_of_file(file) == to_bytes(std::to_string(::getpid()) + "\n"));
  }
  BOOST_TEST(!std::filesystem::exists(file));
}

// No new file can be created, as on a disk without inodes. An old pid file would name an unrelated process.
BOOST_AUTO_TEST_CASE(where_it_cannot_be_written_there_is_none) {
  const testing::Scratch scratch;
  const auto file = scratch.path() / "pid";
  testing::write_to_file(file, to_bytes("1\n"));
  std::filesystem::create_directory(scratch.path() / "pid.new");
  const PidFile pid(file);
  BOOST_TEST(!pid.is_written());
  BOOST_TEST(!std::filesystem::exists(file));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::pid_file_test
