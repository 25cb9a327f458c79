#include "admin/reconfig/resume_file.hpp"

#include <fmt/format.h>
#include <cstring>

#include "admin/stores/proof_file.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

Bytes ResumeFile::read() const {
  constexpr std::size_t kLongest = 65536;
  const Bytes bytes = read_proof_file(file_, kLongest).value_or(Bytes());
  if (Reader(bytes).fixed<Digest>() != options_digest_) return {};
  return {bytes.begin() + Digest::kSize, bytes.end()};
}

void ResumeFile::write(ByteView content) const {
  const Bytes bytes = Writer().fixed(options_digest_).raw(content).take();
  if (const auto written = write_durably(file_, bytes, {.replaces = true, .mode = 0644}); !written) {
    throw UserError(fmt::format("{} cannot be written: {}; check the directory's permissions and free space",
                                file_.string(), std::strerror(written.error())));
  }
}

}  // namespace breakwater
