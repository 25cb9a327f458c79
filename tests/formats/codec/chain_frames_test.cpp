// Frames about configurations: valid frames survive a round trip, and hostile frames are refused with a reason.
#include <boost/test/unit_test.hpp>

#include "replica/reconfig/codec/codec.hpp"
#include "tests/formats/codec/samples.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/chain_samples.hpp"

namespace breakwater::chain_frames_test {
namespace {

std::string_view outcome(ByteView frame) {
  const auto decoded = decode_chain_frame(frame);
  return decoded ? "decoded" : name_of(decoded.error());
}

BOOST_AUTO_TEST_SUITE(chain_frames)

BOOST_AUTO_TEST_CASE(every_kind_round_trips) {
  std::set<std::size_t> kinds;
  for (const auto& [name, body] : samples::chain_samples()) {
    const Bytes frame = encode_chain_frame(body);
    BOOST_TEST(is_chain_frame(frame), name);
    BOOST_TEST(encode(decode_chain_frame(frame).value()) == encode(body), name);
    kinds.insert(body.index());
  }
  BOOST_TEST(kinds.size() == std::variant_size_v<ChainMessage::Body>);
}

BOOST_AUTO_TEST_CASE(a_cut_or_lengthened_body_is_refused) {
  for (const auto& [name, body] : samples::chain_samples()) {
    Bytes bytes = encode(body);
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      BOOST_TEST(!decode_chain_body(ByteView(bytes).first(size)).has_value(), name << " cut to " << size);
    }
    bytes.push_back(0);
    BOOST_TEST(!decode_chain_body(bytes).has_value(), name);
  }
  BOOST_TEST(!decode_chain_body(Bytes{std::variant_size_v<ChainMessage::Body>}).has_value());
}

BOOST_AUTO_TEST_CASE(truncations_and_flips_are_refused_or_read) {
  for (const auto& [name, body] : samples::chain_samples()) {
    const Bytes frame = encode_chain_frame(body);
    for (std::size_t i = 0; i < frame.size(); ++i) {
      if (const auto cut = decode_chain_frame(ByteView(frame).first(i))) BOOST_TEST(encode(*cut) == encode(body), name);
      Bytes flipped = frame;
      flipped[i] ^= 0x41;
      if (const auto read = decode_chain_frame(flipped)) BOOST_TEST(outcome(encode_chain_frame(*read)) == "decoded");
    }
  }
}

BOOST_AUTO_TEST_CASE(no_flipped_answer_leads_to_another_configuration) {
  const Chain genuine = samples::chain(), first = samples::first_chain();
  const Bytes bytes = encode(ChainMessage::Body(answer_from(genuine, genuine.group())));
  std::size_t followed = 0;
  for (std::size_t i = 1; i < bytes.size(); ++i) {
    Bytes flipped = bytes;
    flipped[i] ^= 1;
    const auto body = decode_chain_body(flipped);
    if (!body) continue;
    Chain reader = first;
    if (reader.follow(std::get<ChainResponse>(*body).reconfigurations)) ++followed;
    BOOST_TEST(genuine.named(reader.latest().name) != nullptr, "byte " << i);
  }
  BOOST_TEST(followed == sizeof ChainResponse::votes_in);  // the only field that nobody signs
}

BOOST_AUTO_TEST_CASE(too_much_is_refused) {
  Bytes padded = encode_chain_frame(ChainRequest{});
  padded.resize(1000);
  BOOST_TEST(outcome(padded) == name_of(RejectReason::oversized));
  const Reconfiguration reconfiguration = samples::chain().reconfigurations().front();
  for (const std::size_t more : {0u, 1u}) {
    const std::string_view expected = more == 0 ? "decoded" : name_of(RejectReason::malformed);
    BOOST_TEST(outcome(encode_chain_frame(
                   ChainResponse{std::vector(kMaxReconfigurationsPerAnswer + more, reconfiguration)})) == expected);
    CatchUpResponse response{};
    response.slots.emplace(kMaxSlotsPerAnswer + more);
    BOOST_TEST(outcome(encode_chain_frame(response)) == expected);
  }
}

BOOST_AUTO_TEST_CASE(other_frames_are_none_of_these) {
  for (const auto& sample : samples::replica_samples()) BOOST_TEST(!is_chain_frame(encode_frame(*sample.message)));
  for (const auto& sample : samples::raft_samples()) BOOST_TEST(!is_chain_frame(encode_frame(*sample.message)));
  for (const auto& sample : samples::transfer_samples()) BOOST_TEST(!is_chain_frame(encode_frame(*sample.message)));
  for (const auto& sample : samples::client_samples()) BOOST_TEST(!is_chain_frame(sample.frame));
  BOOST_TEST(!is_chain_frame({}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::chain_frames_test
