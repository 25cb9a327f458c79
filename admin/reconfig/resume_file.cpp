#include "admin/reconfig/resume_file.hpp"

#include <fmt/format.h>
#include <cstring>

#include "sdk/config/user_error.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

Bytes ResumeFile::read() const {
  const Bytes bytes = to_bytes(read_state_file(file_));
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
