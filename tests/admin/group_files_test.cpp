// The files of a group that changes: cluster.toml with a chain, a replica's key files, and request files.
#include <boost/test/unit_test.hpp>

#include "admin/reconfig/key_request.hpp"
#include "sdk/config/key_files.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/chain_samples.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::group_files_test {
namespace {

namespace fs = std::filesystem;

ClusterConfig config_at(const Chain& chain, const Clients& clients = samples::clients()) {
  ClusterConfig config;
  static_cast<Configuration&>(config) = chain.entries().front().configuration;
  config.cluster = chain.group();
  config.clients = clients;
  config.move_to(chain);
  return config;
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  const std::size_t at = text.find(from);
  BOOST_REQUIRE(at != std::string::npos, "the text has no " << from);
  return text.replace(at, from.size(), to);
}

void expect_refused(const std::string& text, const std::string& reason) {
  const auto parsed = parse_cluster_config(text, "f");
  BOOST_REQUIRE(!parsed.has_value(), "accepted, but expected: " << reason);
  BOOST_TEST(parsed.error().message.contains(reason), parsed.error().message);
}

BOOST_AUTO_TEST_SUITE(chain_in_cluster_config)

BOOST_AUTO_TEST_CASE(a_chain_and_rotated_clients_are_read_back) {
  const ClusterConfig written = config_at(samples::chain());
  const auto parsed = parse_cluster_config(to_toml(written), "f");
  BOOST_REQUIRE(parsed.has_value(), (parsed ? "" : parsed.error().message));
  BOOST_TEST(parsed->number == 3u);
  BOOST_TEST(parsed->chain().latest().name == samples::chain().latest().name);
  BOOST_TEST(parsed->clients == samples::clients());
  BOOST_TEST(to_toml(*parsed) == to_toml(written));
}

BOOST_AUTO_TEST_CASE(a_tampered_link_is_refused) {
  const std::string text = to_toml(config_at(samples::chain()));
  // The last digit of the last signature, and a digit of each reconfiguration's slot.
  std::vector<std::size_t> places{text.rfind("\"\"\"") - 1};
  const Chain chain = samples::chain();
  for (const Reconfiguration& reconfiguration : chain.reconfigurations()) {
    places.push_back(text.rfind(to_hex(reconfiguration.previous.view())) + 2 * Digest::kSize + 8);
  }
  for (const std::size_t at : places) {
    std::string tampered = text;
    tampered.at(at) = text.at(at) == '0' ? '1' : '0';
    expect_refused(tampered, "chain.links is damaged");
  }
  expect_refused(text.substr(0, text.find("[chain]")), "chain.links lacks the first configuration");
}

BOOST_AUTO_TEST_CASE(the_text_must_say_what_the_chain_leads_to) {
  const std::string text = to_toml(config_at(samples::chain()));
  expect_refused(replaced(text, "host-4", "host-5"), "are not those of configuration 3");
  expect_refused(replaced(text, "pipeline = 2", "pipeline = 4"), "are not those of configuration 3");
  expect_refused(replaced(text, "key_version = 2", "key_version = 1"), "client[1].key_version");
}

BOOST_AUTO_TEST_CASE(the_file_never_goes_back) {
  const testing::Scratch scratch;
  const fs::path file = scratch.path() / "cluster.toml";
  const Clients founders = initial_clients_of(samples::clients());
  BOOST_REQUIRE(save_cluster_config(file, config_at(samples::first_chain(), founders)).has_value());
  BOOST_REQUIRE(update_cluster_config(file, samples::chain(), samples::clients()).has_value());
  BOOST_REQUIRE(update_cluster_config(file, samples::first_chain(), founders).has_value());
  BOOST_REQUIRE(update_cluster_config(file, samples::chain(), founders).has_value());
  BOOST_TEST(to_toml(load_cluster_config(file).value()) == to_toml(config_at(samples::chain())));
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(key_files)

BOOST_AUTO_TEST_CASE(a_spare_becomes_current_and_the_old_key_is_overwritten) {
  const testing::Scratch scratch;
  const fs::path data_dir = scratch.path() / "replica-0", witness = scratch.path() / "same-blocks";
  KeyFiles files(data_dir);
  BOOST_TEST(!files.current());
  BOOST_TEST(files.spares().empty());
  BOOST_REQUIRE(files.make_spare().has_value());
  const SecretKeys spare = files.spares().at(0), old = SecretKeys::random();
  BOOST_REQUIRE(files.make_current(old).has_value());
  BOOST_TEST(KeyFiles(data_dir).current() == old);
  BOOST_TEST(files.has_spare(spare.public_keys()));
  fs::create_hard_link(data_dir / "key", witness);
  BOOST_REQUIRE(files.make_current(spare).has_value());
  BOOST_TEST(files.current() == spare);
  BOOST_TEST(files.spares().empty());
  BOOST_TEST(std::ranges::all_of(testing::content_of_file(witness), [](std::uint8_t byte) { return byte == 0; }));
  BOOST_REQUIRE(files.erase(spare).has_value());
  BOOST_TEST(fs::is_empty(data_dir));
}

BOOST_AUTO_TEST_CASE(erasing_a_spare_leaves_the_other_keys) {
  const testing::Scratch scratch;
  KeyFiles files(scratch.path());
  const SecretKeys current = SecretKeys::random();
  BOOST_REQUIRE(files.make_current(current));
  BOOST_REQUIRE(files.make_spare());
  BOOST_REQUIRE(files.make_spare());
  const std::vector<SecretKeys> spares = files.spares();
  for (int i = 0; i < 2; ++i) BOOST_TEST(files.erase(spares.at(0)).has_value());  // a crash may repeat it
  BOOST_TEST(files.current() == current);
  BOOST_TEST(files.spares() == std::vector{spares.at(1)});
}

BOOST_AUTO_TEST_CASE(a_damaged_or_misnamed_file_counts_as_missing) {
  const testing::Scratch scratch;
  KeyFiles files(scratch.path());
  BOOST_REQUIRE(write_secret_keys(scratch.path() / "key.next-0", SecretKeys::random()).has_value());
  testing::write_to_file(scratch.path() / "key", to_bytes("damaged"));
  BOOST_TEST(!files.current());
  BOOST_TEST(files.spares().empty());
  BOOST_TEST(files.erase_current().has_value());
  BOOST_TEST(!fs::exists(scratch.path() / "key"));
}

BOOST_AUTO_TEST_SUITE_END()

struct Requests {
  testing::Scratch scratch;
  ClusterDir cluster{scratch.path(), config_at(samples::first_chain())};
  fs::path file = scratch.path() / "request";
  Member member{ReplicaId(4), "host-4", 7008, 7009, samples::keys_of(9).key, samples::keys_of(9).transport_key};
};

BOOST_FIXTURE_TEST_SUITE(request_files, Requests)

BOOST_AUTO_TEST_CASE(a_members_request_is_read_back_by_its_group_only) {
  write_request(file, cluster.id(), member);
  BOOST_TEST(read_member_request(file, cluster.id()) == member);
  BOOST_CHECK_THROW(read_client_request(file, cluster.id(), "desk-1"), UserError);
  cluster.config.cluster = Digest{{8}};
  BOOST_CHECK_THROW(read_member_request(file, cluster.id()), UserError);
}

BOOST_AUTO_TEST_CASE(a_clients_request_is_for_one_name) {
  write_request(file, cluster.id(), "night-desk", member.keys());
  BOOST_TEST(read_client_request(file, cluster.id(), "night-desk") == member.keys());
  BOOST_CHECK_THROW(read_client_request(file, cluster.id(), "operator"), UserError);
  BOOST_CHECK_THROW(read_member_request(file, cluster.id()), UserError);
}

BOOST_AUTO_TEST_CASE(an_edited_request_is_refused) {
  write_request(file, cluster.id(), member);
  const std::string text(as_text(testing::content_of_file(file)));
  for (const std::string& edited :
       {std::string(), text + "key 00\n", text.substr(0, text.size() - 3), replaced(text, "request 1", "request 2"),
        replaced(text, "7008", "72544"), replaced(text, "replica 4", "replica -4"),
        replaced(text, "host-4", "host\x1b[2J"), replaced(text, "host-4", std::string(2000, 'h')),
        replaced(text, to_hex(member.key.view()), std::string(64, '0')),
        replaced(text, to_hex(member.key.view()), std::string(64, 'g'))}) {
    testing::write_to_file(file, to_bytes(edited));
    BOOST_TEST_CONTEXT(edited) { BOOST_CHECK_THROW(read_member_request(file, cluster.id()), UserError); }
  }
}

BOOST_AUTO_TEST_CASE(the_fingerprint_covers_both_keys) {
  const PublicKeys keys = samples::keys_of(1), other = samples::keys_of(2);
  BOOST_TEST(fingerprint(keys) != fingerprint({keys.key, other.transport_key}));
  BOOST_TEST(fingerprint(keys) != fingerprint({other.key, keys.transport_key}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::group_files_test
