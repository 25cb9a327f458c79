#include "lab/trace/recorded_run.hpp"

#include <fstream>

#include "node/monitoring/trace_buffer.hpp"
#include "store/files/new_files.hpp"

namespace breakwater::scenario {

void begin_trace(const std::filesystem::path& data_dir) {
  create_empty_file(data_dir / TraceBuffer::kFileName);
  const std::ofstream empty(data_dir / TraceBuffer::kFileName);
}

// Skips lines that do not parse: one may be incomplete if the disk was full.
void read_trace(const std::filesystem::path& data_dir, std::vector<events::Event>& events) {
  std::ifstream in(data_dir / TraceBuffer::kFileName);
  for (std::string line; std::getline(in, line);) {
    if (auto read = events::read_event(line)) events.push_back(std::move(read->event));
  }
}

}  // namespace breakwater::scenario
