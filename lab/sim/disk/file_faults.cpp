// Damages the files of a real store. A fault knows the layout of the files, but nothing of what the store checks.
#include <fmt/format.h>

#include <algorithm>

#include "lab/sim/disk/real_store.hpp"

namespace breakwater::sim {

namespace {

constexpr std::size_t kBytesPerSector = 512, kBytesPerBlock = 4096;

template <class T>
const T& any_of(const std::vector<T>& all, Random& random) {
  return all[random.below(all.size())];
}

std::size_t any_byte(const ByteRange& range, Random& random) {
  return range.begin + random.below(std::max<std::size_t>(range.size(), 1));
}

// A few bytes decide most, so each tree, record and field is as likely as any other, whatever its size.
std::size_t aim_at_data(ByteView data, Random& random) {
  if (random.percent(15)) return random.below(data.size());
  const PageMap map = map_pages(data);
  const PageMap::Tree& tree = any_of(map.trees, random);
  if (random.percent(20)) {
    const ByteRange page = any_of(tree.pages, random);
    return any_byte(random.percent(50) ? page : ByteRange{page.begin, page.begin + 32}, random);
  }
  // Half of the hits go to the last records, which a replica has written last.
  const std::size_t among = random.percent(50) ? std::min<std::size_t>(tree.nodes.size(), 3) : tree.nodes.size();
  const PageMap::Node& node = tree.nodes[tree.nodes.size() - 1 - random.below(among)];
  const ByteRange checksum{node.value.begin, std::min(node.value.end, node.value.begin + 16)};
  return std::min(any_byte(any_of<ByteRange>({node.header, node.key, checksum, node.value}, random), random),
                  data.size() - 1);
}

// Each half of a log fills from its beginning.
std::size_t aim_at_log(std::size_t bytes, Random& random) {
  const std::size_t half = random.below(2) * bytes / 2;
  return half + random.below(std::min<std::size_t>(bytes / 2, kBytesPerBlock << random.below(8)));
}

}  // namespace

std::pair<StoreFile, std::size_t> RealStore::aim(Random& random) const {
  const std::size_t log_bytes = random.percent(25) ? directory_.read(StoreFile::log).bytes.size() : 0;
  if (log_bytes >= 2 * kBytesPerBlock) return {StoreFile::log, aim_at_log(log_bytes, random)};
  return {StoreFile::data, aim_at_data(directory_.read(StoreFile::data).bytes, random)};
}

const RealStore::Backup& RealStore::any_backup(Random& random) const {
  return backups_[random.percent(50) ? 0 : random.below(backups_.size())];
}

bool RealStore::damage(FileDamage how, bool passes, Random& random) {
  if (!passes) undamaged_.reset();
  else if (!oracle_.has_damage()) undamaged_ = directory_.read();
  bool may_go_on = false;
  if (how == FileDamage::older_data || how == FileDamage::older_log) {
    const StoreFile file = how == FileDamage::older_data ? StoreFile::data : StoreFile::log;
    const Backup& backup = any_backup(random);
    directory_.replace(file, backup.files.of(file));
    oracle_.took_back(file, backup.transactions);
  } else if (how == FileDamage::lost_write || how == FileDamage::misdirected_write) {
    may_go_on = lose_write(how == FileDamage::misdirected_write, random);
  } else if (const auto [file, offset] = aim(random); how == FileDamage::flip) {
    const auto flipped = static_cast<std::uint8_t>(directory_.read(file).bytes[offset] ^ (1u << random.below(8)));
    may_go_on = spoil(file, offset, {&flipped, 1}, true);
  } else {
    const std::size_t size = random.percent(50) ? kBytesPerSector : kBytesPerBlock;
    may_go_on = spoil(file, offset / size * size, Bytes(size, how == FileDamage::zeros ? 0 : 0xff));
  }
  if (steps_to_cut_) cut_power(*steps_to_cut_);  // the step begins with the damage
  return may_go_on;
}

bool RealStore::spoil(StoreFile file, std::size_t offset, ByteView bytes, bool is_one_bit) {
  const ByteRange range{offset, offset + bytes.size()};
  const PageMap map = file == StoreFile::data ? map_pages(directory_.read(file).bytes) : PageMap();
  const auto is_hit = [&](const ByteRange& page) { return page.overlaps(range); };
  std::string place = file == StoreFile::log ? kWalFile : kDataFile;
  for (const PageMap::Tree& tree : map.trees) place += std::ranges::any_of(tree.pages, is_hit) ? ", " + tree.name : "";
  note(fmt::format("damage in bytes {} to {} of {}", range.begin, range.end - 1, place));
  if (file == StoreFile::log) oracle_.hit_log(range, is_one_bit);
  const bool may_go_on = file == StoreFile::log || oracle_.hit_data(map, range);
  directory_.overwrite(file, offset, bytes);
  return may_go_on;
}

bool RealStore::lose_write(bool is_misdirected, Random& random) {
  const StoreFile file = random.percent(30) ? StoreFile::log : StoreFile::data;
  const Backup& backup = any_backup(random);
  const Bytes &before = backup.files.of(file).bytes, now = directory_.read(file).bytes;
  const auto block = [](const Bytes& bytes, std::size_t at) { return ByteView(bytes).subspan(at, kBytesPerBlock); };
  std::vector<std::size_t> written;
  for (std::size_t at = 0; at + kBytesPerBlock <= std::min(before.size(), now.size()); at += kBytesPerBlock) {
    if (!std::ranges::equal(block(before, at), block(now, at))) written.push_back(at);
  }
  if (written.empty()) return true;

  const std::size_t at = any_of(written, random);
  if (file == StoreFile::log) oracle_.lost_block_of_log();
  else if (at < 2 * map_pages(now).page_bytes) oracle_.took_back(file, backup.transactions);
  const bool may_go_on = spoil(file, at, block(before, at));
  if (!is_misdirected) return may_go_on;
  const auto [other, offset] = aim(random);
  return spoil(other, offset / kBytesPerBlock * kBytesPerBlock, block(now, at)) && may_go_on;
}

}  // namespace breakwater::sim
