#include "audit/record_reader.hpp"

#include <fmt/format.h>

#include "core/text/plural.hpp"

namespace breakwater::audit {

void Findings::add(std::string line) {
  constexpr std::size_t kLinesKept = 8;
  if (lines_.size() < kLinesKept) lines_.push_back(std::move(line));
  else ++more_;
}

std::vector<std::string> Findings::lines() const {
  std::vector<std::string> lines = lines_;
  if (more_ != 0) lines.push_back(fmt::format("and {} in this store", plural(more_, "more finding")));
  return lines;
}

void read_records(const Store& store, Table table, Findings& findings, const RecordVisitor& visit) {
  Bytes last;
  bool is_over = false;
  const auto read = store.scan(table, {}, [&](ByteView key, ByteView value) {
    last.assign(key.begin(), key.end());
    is_over = !visit(key, value);
    return !is_over;
  });
  if (read || is_over) return;

  // A scan stops at a damaged value, so read the remaining records one by one.
  std::vector<Bytes> keys;
  const auto listed = store.scan_keys(table, [&](ByteView key) {
    if (Bytes bytes(key.begin(), key.end()); bytes > last) keys.push_back(std::move(bytes));
    return true;
  });
  if (!listed) findings.add(listed.error().message);
  for (const Bytes& key : keys) {
    const auto value = findings.check(store.get(table, key));
    if (value && *value && !visit(key, **value)) return;
  }
}

}  // namespace breakwater::audit
