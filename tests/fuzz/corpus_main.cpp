// Runs every committed input through its target. This checks that old findings stay fixed, and that every seed still
// reaches the code that it was made for.
//   test_corpus CORPUS_DIR [TARGET [FILE...]]   runs them
//   test_corpus --rewrite [CORPUS_DIR]          writes the seeds again, after a change of what they encode
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "crypto/keys.hpp"
#include "tests/fuzz/targets.hpp"

namespace {

namespace fs = std::filesystem;
using namespace breakwater;  // NOLINT: a stand-alone program

Bytes read(const fs::path& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

int write_seeds(const fs::path& corpus) {
  for (const fuzz::Seed& seed : fuzz::seeds()) {
    fs::create_directories(corpus / seed.target);
    std::ofstream out(corpus / seed.target / seed.name, std::ios::binary);
    out.write(reinterpret_cast<const char*>(seed.bytes.data()), static_cast<std::streamsize>(seed.bytes.size()));
    if (!out.flush()) return 1;
  }
  return 0;
}

// A refused seed tests only the first checks, and so does any fuzzing that starts from it.
bool is_as_expected(const fuzz::Target& target, const fs::path& file, bool passed) {
  static const std::vector<fuzz::Seed> kSeeds = fuzz::seeds();
  const auto seed = std::ranges::find_if(
      kSeeds, [&](const fuzz::Seed& s) { return s.target == target.name && s.name == file.filename().string(); });
  if (seed == kSeeds.end() || passed == !seed->broken) return true;
  std::fprintf(stderr, "%s: this seed %s; write the seeds again with: test_corpus --rewrite\n", file.c_str(),
               passed ? "passes, and should not" : "is refused at the first check");
  return false;
}

// True if there was an input to run and all inputs behaved as expected. A crash ends the program, so each file's name
// is printed first.
bool run_all(const fs::path& corpus, const fuzz::Target& target, std::vector<fs::path> files) {
  const fs::path folder = corpus / target.name;
  if (files.empty() && fs::is_directory(folder)) {
    files.assign(fs::directory_iterator(folder), {});
  }
  std::ranges::sort(files);
  bool good = !files.empty();
  for (const fs::path& file : files) {
    std::printf("%s\n", file.c_str());
    std::fflush(stdout);
    good = is_as_expected(target, file, target.run(read(file))) && good;
  }
  if (files.empty()) std::fprintf(stderr, "no corpus for %s\n", std::string(target.name).c_str());
  return good;
}

// A folder that no target reads would be a corpus that nobody runs.
bool knows_every_folder(const fs::path& corpus) {
  return std::ranges::all_of(fs::directory_iterator(corpus), [](const fs::directory_entry& entry) {
    const std::string name = entry.path().filename().string();
    const bool known = fuzz::find_target(name) != nullptr;
    if (!known) std::fprintf(stderr, "no target is called %s\n", name.c_str());
    return known;
  });
}

bool has_every_seed(const fs::path& corpus) {
  return std::ranges::all_of(fuzz::seeds(), [&](const fuzz::Seed& seed) {
    const fs::path file = corpus / seed.target / seed.name;
    if (fs::exists(file)) return true;
    std::fprintf(stderr, "%s is missing; write the seeds again with: test_corpus --rewrite\n", file.c_str());
    return false;
  });
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.empty() || crypto_init()) return 2;
  if (arguments[0] == "--rewrite") return write_seeds(arguments.size() > 1 ? arguments[1] : BREAKWATER_CORPUS);
  const fs::path corpus = arguments[0];
  if (arguments.size() > 1) {
    const fuzz::Target* target = fuzz::find_target(arguments[1]);
    return target != nullptr && run_all(corpus, *target, {arguments.begin() + 2, arguments.end()}) ? 0 : 1;
  }
  bool good = knows_every_folder(corpus) && has_every_seed(corpus);
  for (const fuzz::Target& target : fuzz::targets()) good = run_all(corpus, target, {}) && good;
  return good ? 0 : 1;
}
