#include "sdk/audit/record_reader.hpp"

#include <fmt/format.h>

#include "core/text/plural.hpp"

namespace breakwater::audit {

namespace {

constexpr std::size_t kLinesKept = 8;

using Visit = std::function<bool(ByteView key, ByteView value)>;

// Reads the records that follow `after` one by one, because a scan stops at a damaged value.
void read_singly(const Store& store, Table table, Findings& findings, const Bytes& after, const Visit& visit) {
  std::vector<Bytes> keys;
  const auto listed = store.scan_keys(table, [&](ByteView key) {
    if (Bytes bytes(key.begin(), key.end()); bytes > after) keys.push_back(std::move(bytes));
    return true;
  });
  if (!listed) findings.add(listed.error().message);
  for (const Bytes& key : keys) {
    const auto value = store.get(table, key);
    if (!value) findings.add(value.error().message);
    else if (*value && !visit(key, **value)) return;
  }
}

}  // namespace

void Findings::add(std::string line) {
  if (lines_.size() < kLinesKept) lines_.push_back(std::move(line));
  else ++more_;
}

std::vector<std::string> Findings::lines() const {
  std::vector<std::string> lines = lines_;
  if (more_ != 0) lines.push_back(fmt::format("and {} in this store", plural(more_, "more finding")));
  return lines;
}

void read_records(const Store& store, Table table, Findings& findings, const Visit& visit) {
  Bytes last;
  bool is_over = false;
  const auto read = store.scan(table, {}, [&](ByteView key, ByteView value) {
    last.assign(key.begin(), key.end());
    is_over = !visit(key, value);
    return !is_over;
  });
  if (!read && !is_over) read_singly(store, table, findings, last, visit);
}

}  // namespace breakwater::audit
