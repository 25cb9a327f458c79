#include "lab/trace/step_recorder.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstring>

#include "lab/sim/cluster/cluster.hpp"
#include "node/events/event.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/new_files.hpp"

namespace breakwater::events {

namespace {

bool append_line(const FileDescriptor& file, const std::string& object) {
  const std::string line = object + '\n';
  return ::write(file.get(), line.data(), line.size()) == std::ssize(line);
}

}  // namespace

void create_steps_file(const std::filesystem::path& file, const std::set<ReplicaId>& byzantine) {
  const FileDescriptor out = create_file(file, O_WRONLY | O_TRUNC, 0666);
  const std::string first_line = fmt::format(R"({{"byzantine":[{}]}})", fmt::join(numbers_of(byzantine), ","));
  if (out.is_open() && append_line(out, first_line)) return;
  throw UserError(fmt::format("cannot write {}: {}; give --steps another path", file.string(), std::strerror(errno)));
}

void record_steps(sim::Cluster& world, const std::filesystem::path& file) {
  create_steps_file(file, world.options().byzantine_ids());
  world.observe_steps([file](ReplicaId id) { return std::make_unique<StepRecorder>(file, id); });
}

void record_steps(const ClusterDir& cluster, const std::set<ReplicaId>& byzantine, const std::filesystem::path& file) {
  create_steps_file(file, byzantine);
  for (const ReplicaId id : cluster.quorums().ids()) {
    if (!byzantine.contains(id))
      std::filesystem::create_symlink(std::filesystem::absolute(file), cluster.replica_dir(id) / kStepsFileName);
  }
}

StepRecorder::StepRecorder(const std::filesystem::path& file, ReplicaId self)
    : file_(::open(file.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC)), self_(self) {}

void StepRecorder::add(std::string_view step, std::string_view fields) const {
  append_line(file_,
              fmt::format(R"({{"replica":{},"step":"{}"{}{}}})", self_.value, step, fields.empty() ? "" : ",", fields));
}

void StepRecorder::on_start(const ChainEntry& chain_entry, std::uint64_t transactions, SequenceNumber executed) {
  const Configuration& configuration = chain_entry.configuration;
  lab_ = &lab_of(configuration.engine);
  add("start",
      fmt::format(R"("transactions":{},"configuration":"{}","engine":"{}","base":{},"members":[{}],"first":{},)"
                  R"("log_window":{},"executed":{})",
                  transactions, short_hex(chain_entry.name), configuration.engine, chain_entry.base.value,
                  fmt::join(numbers_of(configuration.quorums().ids()), ","), configuration.first.value,
                  configuration.protocol.log_window, executed.value));
}

void StepRecorder::on_write(std::span<const Record> records, std::uint64_t transaction) {
  Texts objects;
  for (const Record& record : has_model() ? records : std::span<const Record>()) {
    if (const std::string fields = lab_->write_step(record); !fields.empty()) objects.push_back('{' + fields + '}');
  }
  is_writing_ = !objects.empty();
  if (is_writing_)
    add("write", fmt::format(R"("transaction":{},"records":[{}])", transaction, fmt::join(objects, ",")));
}

void StepRecorder::on_durable() {
  if (is_writing_) add("durable", "");
}

// A forwarded message is not a step of this replica.
void StepRecorder::on_send(const Message& message) {
  if (!has_model() || message.sender() != self_) return;
  if (const std::string fields = lab_->send_step(message); !fields.empty()) add("send", fields);
}

void StepRecorder::on_execute(const Committed& slot, const Answers&) {
  if (!has_model()) return;
  add("execute", fmt::format(R"("view":{},"slot":{},"digest":"{}")", slot.view.value, slot.sequence.value,
                             short_hex(slot.batch ? slot.batch->digest : kNullDigest)));
}

void StepRecorder::before_install(SequenceNumber checkpoint) {
  if (has_model()) add("install", fmt::format(R"("slot":{})", checkpoint.value));
}

}  // namespace breakwater::events
