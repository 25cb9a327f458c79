#include "admin/reconfig/key_request.hpp"

#include <fmt/format.h>

#include <sstream>

#include "admin/stores/proof_file.hpp"
#include "core/text/whole_number.hpp"
#include "crypto/hash/digest.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

namespace {

void write_lines(const std::filesystem::path& file, const std::string& cluster, const std::string& who,
                 const PublicKeys& keys, bool replaces = false) {
  const std::string text = fmt::format("breakwater-request 1\ncluster {}\n{}\nkey {}\ntransport_key {}\n", cluster, who,
                                       to_hex(keys.key.view()), to_hex(keys.transport_key.view()));
  if (!replaces) return or_throw(write_new_file(file, to_bytes(text)));
  if (!write_durably(file, as_bytes(text), {.replaces = true, .mode = 0644, .ignores_umask = true}))
    throw UserError(file.string() + " cannot be written; check the directory's permissions and free space");
}

// Parses a request file strictly, because its host may be Byzantine: the text must be exactly what write_lines() makes.
class RequestLines {
 public:
  RequestLines(const std::filesystem::path& file, const std::string& cluster, std::string maker)
      : file_(file.string()), maker_(std::move(maker)) {
    in_.str(or_throw(read_input(file, kRequestFile)));
    if (text("breakwater-request") != "1") fail();
    const std::string asked = text("cluster");
    if (asked == cluster) return;
    if (asked == kNewCluster) throw UserError(file_ + " asks to found a group; wait until its replica logs a new one");
    if (cluster == kNewCluster)
      throw UserError(file_ + " is a request to an existing group; start its replica in an empty directory");
    throw UserError(file_ + " is a request to another group; make it in a new directory, with this cluster.toml");
  }

  std::string text(const std::string& name) {
    std::string line;
    const auto is_plain = [](char c) { return c >= ' ' && c <= '~'; };
    if (!std::getline(in_, line) || !line.starts_with(name + " ") || !std::ranges::all_of(line, is_plain)) fail();
    return line.substr(name.size() + 1);
  }
  std::uint16_t number(const std::string& name) {
    const std::string digits = text(name);
    const auto value = static_cast<std::uint16_t>(whole_number(digits).value_or(0));
    if (std::to_string(value) != digits) fail();
    return value;
  }
  PublicKeys last_lines() {
    const auto key = PublicKey::from(from_hex(text("key")).value_or(Bytes()));
    const auto transport_key = TransportPublicKey::from(from_hex(text("transport_key")).value_or(Bytes()));
    if (!key || !transport_key || in_.peek() != EOF) fail();
    const PublicKeys keys{*key, *transport_key};
    if (!are_valid(keys)) {
      throw UserError(fmt::format(
          "{} has a key that is not a valid Ed25519 public key; make the file again with 'breakwater {} request'",
          file_, maker_));
    }
    return keys;
  }

 private:
  [[noreturn]] void fail() const {
    throw UserError(fmt::format("{} is not a file that 'breakwater {} request' made", file_, maker_));
  }

  std::string file_, maker_;
  std::istringstream in_;
};

}  // namespace

void write_request(const std::filesystem::path& file, const std::string& cluster, const Member& member, bool replaces) {
  write_lines(file, cluster,
              fmt::format("replica {}\nhost {}\nreplica_port {}\nclient_port {}", member.id.value, member.host,
                          member.replica_port, member.client_port),
              member.keys(), replaces);
}

bool is_request_for(const std::filesystem::path& file, const PublicKeys& keys) {
  return read_input(file, kRequestFile).value_or("").contains(to_hex(keys.key.view()));
}

Member read_member_request(const std::filesystem::path& file, const std::string& cluster) {
  RequestLines in(file, cluster, "group");
  Member member{
      ReplicaId(in.number("replica")), in.text("host"), in.number("replica_port"), in.number("client_port"), {}, {}};
  member.set_keys(in.last_lines());
  return member;
}

void write_request(const std::filesystem::path& file, const std::string& cluster, const std::string& client,
                   const PublicKeys& keys) {
  write_lines(file, cluster, "client " + client, keys);
}

std::map<ReplicaId, Member> read_founding_requests(const std::vector<std::string>& files) {
  std::map<ReplicaId, Member> members;
  for (const std::string& file : files) {
    const Member member = read_member_request(file, kNewCluster);
    if (!members.emplace(member.id, member).second)
      throw UserError(
          fmt::format("{} is a second request for replica {}; give each host its own --id", file, member.id.value));
  }
  if (!members.empty() && members.rbegin()->first.value + 1 != members.size())
    throw UserError("--request: a new group has the ids 0, 1, 2 and so on; give one request for each");
  return members;
}

PublicKeys read_client_request(const std::filesystem::path& file, const std::string& cluster, const std::string& name) {
  RequestLines in(file, cluster, "client");
  const std::string client = in.text("client");
  if (client != name)
    throw UserError(fmt::format("{} is a request for the client {}, not for {}", file.string(), client, name));
  return in.last_lines();
}

std::string fingerprint(const PublicKeys& keys) {
  Writer out;
  encode(out, keys);
  return to_hex(hash("fingerprint", out.take()).view().first(12));
}

}  // namespace breakwater
