#include "app/admin/reconfig/resume_file.hpp"

#include "app/admin/stores/proof_file.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

Bytes ResumeFile::read() const {
  constexpr std::size_t kLongest = 65536;
  const Bytes bytes = read_proof_file(file_, kLongest).value_or(Bytes());
  if (Reader(bytes).fixed<Digest>() != options_digest_) return {};
  return {bytes.begin() + Digest::kSize, bytes.end()};
}

void ResumeFile::write(ByteView content) const {
  Bytes bytes(options_digest_.bytes.begin(), options_digest_.bytes.end());
  bytes.insert(bytes.end(), content.begin(), content.end());
  const std::filesystem::path next = file_.string() + ".new";
  std::filesystem::remove(next);
  if (const auto written = write_new_file(next, bytes); !written) throw UserError(written.error());
  std::filesystem::rename(next, file_);
  sync_directory(file_.parent_path());
}

std::filesystem::file_time_type::duration ResumeFile::age() const {
  return std::filesystem::file_time_type::clock::now() - std::filesystem::last_write_time(file_);
}

}  // namespace breakwater
