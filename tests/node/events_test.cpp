// Events, from the replica that emits them to the gateway that must not trust them.
#include <boost/test/unit_test.hpp>

#include "gateway/dashboard/event_buffer.hpp"
#include "gateway/dashboard/report_reader.hpp"
#include "node/events/tracer.hpp"
#include "raft/messages.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::events_test {
namespace {

using namespace events;

constexpr ReplicaId kOne{1}, kTwo{2};

Event decided(std::uint64_t slot, ReplicaId by = kOne) { return {"decided", 5000, by, {{"slot", slot}}}; }

BOOST_AUTO_TEST_SUITE(event_streams)

BOOST_AUTO_TEST_CASE(a_line_comes_back_and_hostile_ones_do_not) {
  const Event note{"note", 7, std::nullopt, {{"text", "a \"line\"\n→"}}};
  BOOST_TEST(read_event(line_of(note, 3)).value().event.fields == note.fields);
  for (const std::string& line : std::vector<std::string>{
           "", "[]", R"({"n":1,"t":1,"type":"other"})", R"({"n":1,"t":-1,"type":"note","text":""})",
           R"({"n":1,"t":1,"type":"note","text":1})", R"({"n":1,"t":1,"type":"decided","slot":1})",
           R"({"n":1,"t":1,"type":"note","text":[]})"}) {
    BOOST_TEST(!read_event(line), line);
  }
  std::string longest = line_of(note, 3);
  longest.resize(Event::kMaxBytes, ' ');
  BOOST_TEST(read_event(longest).has_value());
  BOOST_TEST(!read_event(longest + " "));
}

BOOST_AUTO_TEST_CASE(a_recording_of_4_0_0_gets_the_fields_of_its_rules_and_answers) {
  const auto read = [](const std::string& type, const std::string& fields) {
    const std::string message = R"("peer":1,"author":0,"view":0,"kind":"prepare","detail":"","slots":[],"digests":[])";
    return read_event(fmt::format(R"({{"n":1,"t":1,"replica":0,"slot":1,"digest":"","type":"{}",{},{}}})", type,
                                  message, fields))
        .value()
        .event;
  };
  const Event sent = read("sent", R"("lie":"rule 12","fault":"delayed by rule 3")");
  BOOST_TEST(sent.number("lie_rule") == 12u);
  BOOST_TEST(sent.number("rule") == 3u);
  BOOST_TEST(sent.text("effect") == "delayed");
  BOOST_TEST(read("sent", R"("lie":"strategy forge","fault":"")").number("lie_rule") == 0u);
  BOOST_TEST(read("lost", R"("why":"dropped by rule 2")").number("rule") == 2u);
  BOOST_TEST(read("lost", R"("why":"the link is cut")").number("rule") == 0u);

  const Event reply =
      read("reply",
           R"("client":"desk-1","delay_ms":0,"lie":"","fault":"dropped by rule 1","answer":"refused: suite_taken")");
  BOOST_TEST(reply.text("effect") == "dropped");
  BOOST_TEST(reply.text("outcome") == "refused");
  BOOST_TEST(reply.text("reason") == "suite_taken");
}

BOOST_AUTO_TEST_CASE(a_field_is_read_at_its_limit_and_refused_one_step_above) {
  struct Limit {
    const char* name;
    std::uint64_t max;
    std::string (*line_with)(std::uint64_t value);
  };
  const Limit limits[] = {
      {"numbers in a list", 256,
       [](std::uint64_t n) { return line_of({"sent", 1, kOne, {{"slots", Numbers(n)}}}, 1); }},
      {"texts in a list", 256, [](std::uint64_t n) { return line_of({"heard", 1, kOne, {{"what", Texts(n)}}}, 1); }},
      {"time", std::uint64_t{1} << 52, [](std::uint64_t ms) { return line_of({"down", ms, kOne}, 1); }},
      {"replica", UINT32_MAX,
       [](std::uint64_t id) { return R"({"n":1,"t":1,"type":"down","replica":)" + std::to_string(id) + "}"; }},
  };
  for (const Limit& limit : limits) {
    BOOST_TEST(read_event(limit.line_with(limit.max)).has_value(), limit.name);
    BOOST_TEST(!read_event(limit.line_with(limit.max + 1)).has_value(), limit.name);
  }
}

BOOST_AUTO_TEST_CASE(a_live_replica_traces_one_slot_a_second_however_many_there_are) {
  std::uint64_t now_ms = 1000;
  std::vector<std::uint64_t> emitted;
  Tracer tracer(
      kOne, Tracer::Slots::sampled, [&] { return now_ms; },
      [&](const Event& event) { emitted.push_back(event.number("slot")); });
  const auto request =
      std::make_shared<Request>(make_request(ClientId(1), RequestNumber(1), encode_commands({Bytes{0}}), {}));
  for (std::uint64_t slot = 1; slot <= 3000; ++slot, ++now_ms) {
    const raft::Entry entry{ViewNumber(1), make_batch(AgreedTime(now_ms * 1000), {request})};
    const raft::AppendEntries append(kOne, entry.term, SequenceNumber(slot - 1), entry.term, {}, 0, {}, {entry});
    for (int follower = 0; follower < 2; ++follower) tracer.sent(append);
  }
  BOOST_TEST(emitted == (std::vector<std::uint64_t>{1, 2, 3, 4, 5, 6, 7, 8, 1001, 2001}));
}

BOOST_AUTO_TEST_CASE(the_first_slots_after_a_pause_are_sampled_unless_the_primary_makes_the_pause_up) {
  const auto sampled = [](std::uint64_t proposed_step_ms, std::uint64_t real_step_ms) {
    SlotSampler sampler;
    std::size_t count = 0;
    for (std::uint64_t slot = 0; slot < 400; ++slot) {
      const std::uint64_t group = 1 + slot / 4;  // four slots at once
      count += sampler.takes(group * proposed_step_ms, 1000 + group * real_step_ms) ? 1 : 0;
    }
    return count;
  };
  BOOST_TEST(sampled(1000, 1000) == 400u);
  BOOST_TEST(sampled(1000, 1) <= SlotSampler::kSlotsAfterPause + 2);
}

raft::AppendEntries append_of(ReplicaId leader, std::uint64_t term, std::uint64_t slot) {
  return {leader, ViewNumber(term), SequenceNumber(slot - 1), {}, {}, 0, {}, {{ViewNumber(term), nullptr}}};
}

BOOST_AUTO_TEST_CASE(a_slot_that_is_traced_late_has_its_earlier_messages_but_no_repetitions) {
  Texts emitted;
  MessageTracer tracer(kOne, false, [] { return 0u; }, [&](const Event& event) { emitted.push_back(event.type); });
  tracer.arrived(kTwo, append_of(kTwo, 1, 5), std::nullopt);
  tracer.refused(append_of(kTwo, 1, 5), RejectReason::log_mismatch);
  for (const std::uint64_t slot : {4, 5, 5, 6}) tracer.arrived(kTwo, append_of(kTwo, 1, slot), std::nullopt);
  tracer.refused(append_of(kTwo, 1, 5), RejectReason::stale_term);  // of the repetition
  BOOST_TEST(emitted.empty());
  tracer.trace({Topic::Kind::slot, 5});
  BOOST_TEST(emitted == (Texts{"arrived", "refused", "arrived"}));
}

BOOST_AUTO_TEST_CASE(a_new_view_adds_no_events_to_old_slots) {
  Numbers slots;
  MessageTracer tracer(kOne, false, [] { return 0u; }, [&](const Event& e) { slots.push_back(e.number("slot")); });
  for (std::uint64_t slot = 1; slot <= 30; ++slot) {
    tracer.trace({Topic::Kind::slot, slot});
    tracer.executed({SequenceNumber(slot), ViewNumber(1), nullptr, false});
  }
  tracer.sent(kTwo, raft::RequestVote(kOne, ViewNumber(2), false, SequenceNumber(30), ViewNumber(1)));
  slots.clear();
  for (std::uint64_t slot = 1; slot <= 30; ++slot) tracer.arrived(kTwo, append_of(kTwo, 2, slot), std::nullopt);
  tracer.arrived(kTwo, append_of(kTwo, 1, 9), std::nullopt);  // a late message of the old view
  BOOST_TEST(slots == (Numbers{27, 28, 29, 30, 9}));
}

BOOST_AUTO_TEST_CASE(a_slot_that_is_traced_late_tells_what_was_proposed_and_executed) {
  Texts emitted;
  Tracer tracer(
      kOne, Tracer::Slots::sampled, [] { return 0u; },
      [&](const Event& event) { emitted.push_back(event.type + " " + std::to_string(event.number("slot"))); });
  for (const std::uint64_t slot : {4, 5}) {
    tracer.sent(append_of(kOne, 1, slot));
    tracer.on_execute({SequenceNumber(slot), ViewNumber(1), nullptr, false}, {});
  }
  BOOST_TEST(emitted.empty());
  for (const std::uint64_t slot : {5, 6}) tracer.messages().trace({Topic::Kind::slot, slot});
  tracer.on_execute({SequenceNumber(6), ViewNumber(1), nullptr, false}, {});
  BOOST_TEST(emitted == (Texts{"quorum 5", "proposed 5", "decided 5", "executed 5",  //
                               "quorum 6", "decided 6", "executed 6"}));
}

BOOST_AUTO_TEST_CASE(a_flood_gives_few_events_and_hides_no_other_peer) {
  std::map<std::uint64_t, std::size_t> by_peer;
  MessageTracer tracer(kOne, false, [] { return 0u; }, [&](const Event& event) { ++by_peer[event.number("peer")]; });
  tracer.trace({Topic::Kind::slot, 5});
  for (std::uint64_t term = 1; term <= 1000; ++term) {
    tracer.arrived(kTwo, append_of(kTwo, term, 5), std::nullopt);
    tracer.sent(kTwo, raft::RequestVoteResult(kOne, ViewNumber(term), false, true, {}));
  }
  tracer.arrived(ReplicaId(3), append_of(ReplicaId(3), 1, 5), std::nullopt);
  BOOST_TEST(by_peer[2] < 50u);
  BOOST_TEST(by_peer[3] == 1u);
}

BOOST_AUTO_TEST_CASE(a_call_is_traced_without_its_header_and_books_only_when_it_runs) {
  const Bytes reserve = booking::encode(booking::Reserve{{{"V1", "V2"}, std::nullopt, "C"}, "b-1"});
  const booking::BookingView view{"b-1", {"V1", "V2"}, "C-1", "C", ClientId(1)};
  const Bytes booked = booking::encode(booking::Result{true, booking::Reason::none, view});
  const auto request = std::make_shared<Request>(
      make_request(ClientId(1), RequestNumber(1), encode_commands({encode(CallHeader{.key = "k"}), reserve}), {}));
  const auto trace = [&](const CallResult& call, const Bytes& result) {
    Texts texts;
    Tracer tracer(
        kOne, Tracer::Slots::all, [] { return 0u; },
        [&](const Event& event) {
          if (event.type == "booked") texts.push_back(event.text("voyage"));
          if (event.type != "executed") return;
          BOOST_TEST(event.number("commands") == 1u);
          texts.push_back(std::get<Texts>(event.fields.at("what")).at(0));
        });
    tracer.on_execute({SequenceNumber(2), ViewNumber(0), make_batch(AgreedTime(1), {request}), false},
                      {{request, SessionVerdict::fresh, SequenceNumber(2), {encode(call), result}}});
    return texts;
  };
  BOOST_TEST(trace({}, booked) == (Texts{"V2", "V1", "Booking b-1 gets suite C-1"}));
  BOOST_TEST(trace({CallStatus::repeated, SequenceNumber(1), {booked}}, {}) ==
             Texts{"Booking b-1 repeats an earlier call"});
  BOOST_TEST(trace({CallStatus::deadline_passed}, {}) == Texts{"Booking b-1 does not run (deadline passed)"});
}

BOOST_AUTO_TEST_CASE(a_replica_is_believed_only_about_itself_and_what_was_dropped_is_counted) {
  RingBuffer ring({.usual = 2, .notable = 2, .bytes = 1000});
  gateway::ReportReader report_reader(kOne);
  const auto ask = [&](const std::string& more) {
    std::vector<const RingBuffer::Line*> lines;
    ring.collect(report_reader.question(false).after, SIZE_MAX, lines);
    StatusReport report;
    report.clock_ms = 6000;
    report.events = joined(lines) + more;
    std::vector<Event> out;
    report_reader.take(report, 90'000, out);
    return out;
  };
  ring.add(decided(1), 1);
  BOOST_TEST(ask("").front().ms == 89'000u);
  for (std::uint64_t n = 2; n <= 6; ++n) ring.add(decided(n), n);
  const std::vector<Event> out = ask(line_of(decided(9, kTwo), 7) + "\n" + line_of({"down", 1, kOne}, 8) + "\n" +
                                     line_of({"audited", 1, kOne}, 9));
  BOOST_REQUIRE(out.size() == 3u);
  BOOST_TEST(out.front().number("slot") == 5u);
  BOOST_TEST(out.back().number("missed") == 3u + 3u);
}

BOOST_AUTO_TEST_CASE(events_keep_their_order_when_a_report_is_late) {
  gateway::ReportReader report_reader(kOne);
  const auto time_of = [&](std::uint64_t slot, std::uint64_t clock_ms, std::uint64_t now_ms) {
    StatusReport report;
    report.clock_ms = clock_ms;
    report.events = line_of(decided(slot), slot) + "\n";
    std::vector<Event> out;
    report_reader.take(report, now_ms, out);
    return out.front().ms;
  };
  const std::uint64_t first_ms = time_of(1, 6000, 90'300);  // this report has taken 300 ms longer
  BOOST_TEST(time_of(2, 6500, 90'500) >= first_ms);
}

BOOST_AUTO_TEST_CASE(a_replica_that_talks_too_much_is_cut_short) {
  gateway::ReportReader report_reader(kOne);
  std::vector<Event> out;
  for (std::uint64_t n = 1; n <= 1000;) {
    StatusReport report;
    for (int i = 0; i < 10; ++i)
      report.events += line_of({"view_left", 1, kOne, {{"why", std::string(20'000, 'x')}}}, n++) + "\n";
    report_reader.take(report, 1, out);
  }
  BOOST_TEST(out.back().number("missed") > 800u);
}

BOOST_AUTO_TEST_CASE(a_flood_of_one_replica_pushes_out_nothing_of_another) {
  gateway::EventBuffer event_buffer;
  event_buffer.add(decided(424242, kTwo));
  for (std::uint64_t slot = 0; slot < 10'000; ++slot) event_buffer.add(decided(slot));
  BOOST_TEST(event_buffer.after(0).contains(R"("slot":424242)"));
  BOOST_TEST(std::ranges::count(event_buffer.all(), '\n') < 5000);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::events_test
