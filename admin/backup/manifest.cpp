#include "admin/backup/manifest.hpp"

#include <fmt/format.h>

#include <sstream>

#include "crypto/hash/digest.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

namespace {
// Reads one word of hex digits into `value`. A word of the wrong length leaves `value` unchanged.
void read_hex_word(std::istream& in, auto& value) {
  std::string word;
  in >> word;
  value = value.from(from_hex(word).value_or(Bytes())).value_or(value);
}
}  // namespace

Digest Manifest::id() const {
  return hash(
      "restored group",
      as_bytes(Manifest{replaces, last_state, {}, toml, has_until, fences_all, clock, risks_lost_slots}.text()));
}

// What an operator signs. Members sign the same statement to end a configuration; only the signer's role differs.
Statement Manifest::statement(ClientId signer) const {
  return {StatementKind::end_vote, replaces, {SignerRole::client, signer.value}, ViewNumber(0), last_state.slot, id()};
}

std::vector<std::string> Manifest::signers(const ClusterConfig& old) const {
  std::vector<std::string> names;
  for (const auto& [id, client] : old.clients) {
    const auto signature = signatures.find(id.value);
    if (client.is_live_operator() && signature != signatures.end() &&
        verify_ed25519(client.key, statement(id).encode(), signature->second))
      names.push_back(client.name);
  }
  return names;
}

ClusterConfig Manifest::group(const std::string& file) const {
  auto config = or_throw(parse_cluster_config(toml, file));
  if (config.history) throw UserError(file + " is not a manifest of a new group; make one with 'group restore plan'");
  config.cluster = id();
  return config;
}

std::string Manifest::text() const {
  std::string out = fmt::format("breakwater-restore 1\nreplaces {}\nsnapshot {} {}\n", to_hex(replaces.view()),
                                last_state.slot.value, to_hex(last_state.root.view()));
  if (has_until) out += "until\n";
  if (fences_all) out += "fence\n";
  if (risks_lost_slots) out += "risk\n";
  if (clock) out += fmt::format("clock {}\n", clock->value);
  for (const auto& [id, signature] : signatures) out += fmt::format("signature {} {}\n", id, to_hex(signature.view()));
  return out + "\n" + toml;
}

// Parses leniently, and then accepts the file only if text() would write exactly the same bytes.
Manifest read_manifest(const std::string& file) {
  constexpr InputKind kManifest{.name = "a manifest",
                                .max_bytes = kMaxClusterFileBytes,
                                .fix = "give the file from 'breakwater group restore plan'",
                                .magic = "breakwater-restore "};
  const std::string text = or_throw(read_input(file, kManifest));
  const std::size_t gap = std::min(text.find("\n\n"), text.size());
  Manifest manifest;
  manifest.toml = text.substr(std::min(gap + 2, text.size()));
  std::istringstream in(text.substr(0, gap));
  std::string word;
  read_hex_word(in >> word >> word >> word, manifest.replaces);
  read_hex_word(in >> word >> manifest.last_state.slot.value, manifest.last_state.root);
  while (in >> word) {
    if (word == "until") manifest.has_until = true;
    else if (word == "fence") manifest.fences_all = true;
    else if (word == "risk") manifest.risks_lost_slots = true;
    else if (word == "clock") in >> manifest.clock.emplace().value;
    else if (std::uint32_t id = 0; in >> id) read_hex_word(in, manifest.signatures[id]);
  }
  if (manifest.text() != text)
    throw UserError(file + " is not a manifest, or it is damaged; give the file from 'breakwater group restore plan'");
  return manifest;
}

}  // namespace breakwater
