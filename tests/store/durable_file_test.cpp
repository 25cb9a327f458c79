// Whole-file writes: exclusive creation, replacement, permissions, links and failures.
#include "store/files/durable_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/test/unit_test.hpp>
#include <cerrno>
#include <thread>

#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::durable_file_test {
namespace {

namespace fs = std::filesystem;

struct Directory {
  testing::Scratch scratch;
  const fs::path file = scratch.path() / "file";

  // Returns 0 or the errno.
  int write(std::string_view text, const FileOptions& options = {}) const {
    const auto written = write_durably(file, as_bytes(text), options);
    return written ? 0 : written.error();
  }
  std::string content() const { return std::string(as_text(testing::content_of_file(file))); }
  std::ptrdiff_t entries() const { return std::distance(fs::directory_iterator(scratch.path()), {}); }
  struct stat status() const {
    struct stat found{};
    BOOST_REQUIRE(::lstat(file.c_str(), &found) == 0);
    return found;
  }
  mode_t mode_under(mode_t mask, const FileOptions& options) const {
    const mode_t before = ::umask(mask);
    const int error = write("text", options);
    ::umask(before);
    BOOST_REQUIRE(error == 0);
    return status().st_mode & 0777;
  }
};

BOOST_FIXTURE_TEST_SUITE(durable_file, Directory)

BOOST_AUTO_TEST_CASE(a_file_is_replaced_only_on_request) {
  BOOST_TEST(write("first") == 0);
  BOOST_TEST(write("second") == EEXIST);
  BOOST_TEST(content() == "first");
  BOOST_TEST(write("3", {.replaces = true}) == 0);
  BOOST_TEST(content() == "3");
  BOOST_TEST(entries() == 1);
}

BOOST_AUTO_TEST_CASE(exactly_one_concurrent_creator_succeeds) {
  std::array<int, 8> errors{};
  {
    std::vector<std::jthread> writers;
    for (std::size_t i = 0; i < errors.size(); ++i)
      writers.emplace_back([&, i] { errors[i] = write(std::to_string(i)); });
  }
  BOOST_REQUIRE(std::ranges::count(errors, 0) == 1);
  BOOST_TEST(std::ranges::count(errors, EEXIST) == 7);
  BOOST_TEST(content() == std::to_string(std::ranges::find(errors, 0) - errors.begin()));
  BOOST_TEST(entries() == 1);
}

BOOST_AUTO_TEST_CASE(the_mode_follows_the_options) {
  BOOST_TEST(mode_under(0, {}) == 0600u);
  BOOST_TEST(mode_under(027, {.replaces = true, .mode = 0644}) == 0640u);
  BOOST_TEST(mode_under(077, {.replaces = true, .mode = 0644, .ignores_umask = true}) == 0644u);
}

BOOST_AUTO_TEST_CASE(a_leftover_temporary_file_passes_on_neither_content_nor_mode) {
  const fs::path leftover = scratch.path() / "file.new";
  testing::write_to_file(leftover, as_bytes("a much longer text"));
  fs::permissions(leftover, fs::perms::all);
  BOOST_TEST(mode_under(0, {.replaces = true}) == 0600u);
  BOOST_TEST(content() == "text");
  BOOST_TEST(entries() == 1);
}

BOOST_AUTO_TEST_CASE(no_link_is_followed) {
  const fs::path target = scratch.path() / "target";
  fs::create_symlink(target, file);
  fs::create_symlink(target, scratch.path() / "file.new");
  BOOST_TEST(write("text") == EEXIST);
  BOOST_TEST(write("text", {.replaces = true}) == 0);
  BOOST_TEST(!fs::is_symlink(file));
  BOOST_TEST(!fs::exists(target));
}

BOOST_AUTO_TEST_CASE(only_root_gives_the_file_to_another_owner) {
  const bool is_given_away = ::geteuid() == 0 && ::chown(scratch.path().c_str(), 1, 1) == 0;
  BOOST_TEST(write("text", {.owner_of = is_given_away ? scratch.path() : fs::path("/")}) == 0);
  BOOST_TEST(status().st_uid == (is_given_away ? 1u : ::geteuid()));
}

BOOST_AUTO_TEST_CASE(a_failure_returns_its_errno_and_leaves_nothing) {
  BOOST_TEST(write_durably(file / "below", {}) == std::unexpected(ENOENT));
  fs::create_directory(file);
  BOOST_TEST(write("text", {.replaces = true}) == EISDIR);
  BOOST_TEST(entries() == 1);
}

BOOST_AUTO_TEST_CASE(a_rename_replaces_its_target) {
  const fs::path other = scratch.path() / "other";
  BOOST_TEST(rename_durably(other, file) == std::unexpected(ENOENT));
  BOOST_TEST(sync_directory(other) == std::unexpected(ENOENT));
  BOOST_TEST(write("old") == 0);
  testing::write_to_file(other, as_bytes("new"));
  BOOST_TEST(rename_durably(other, file).has_value());
  BOOST_TEST(content() == "new");
  BOOST_TEST(entries() == 1);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::durable_file_test
