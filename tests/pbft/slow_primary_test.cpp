// Primaries that are slow or unfair, and never miss a timeout. Whatever they do, they lose the lead after one tenure.
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

namespace breakwater::testing::slow_primary_test {
namespace {

// Backup 1, whose primary the test plays. The honest client is number 7; the others are the primary's accomplices.
struct Backup : EngineRig {
  Backup() : EngineRig(1) {}

  BatchPtr batch_of(std::uint32_t client, std::uint64_t number, std::size_t bytes = 10) const {
    return make_batch(AgreedTime(now_us), {request(client, number, std::string(bytes, 'x'))});
  }
  void propose(const BatchPtr& b, std::uint64_t ahead = 1) { step(pre_prepare(0, slots + ahead, b)); }
  // `is_fed`: the backup gets no votes, but the decided slot.
  void order(const BatchPtr& b, bool is_fed = false) {
    ++slots;
    if (is_fed) step(decided(3, 0, slots, b));
    else decide(0, slots, b);
    if (slots % config.checkpoint_interval != 0) return;
    for (const std::uint32_t id : {0u, 2u, 3u}) step(checkpoint(id, slots, root_of(SequenceNumber(slots))));
  }
  std::uint64_t slots = 0;
};

// The honest client sends a request every kPeriod ticks. `play` gets its number, and the ticks since it was sent.
constexpr std::uint64_t kPeriod = 150, kLast = kPeriod - 1;
struct Attack {
  const char* name;
  void (*play)(Backup& backup, std::uint64_t number, std::uint64_t at);
  bool serves_the_client = true;
  bool backup_sees_requests = true;
};
std::ostream& operator<<(std::ostream& out, const Attack& attack) { return out << attack.name; }

void answer_late(Backup& b, std::uint64_t number, std::uint64_t at) {
  if (at == kLast) b.order(b.batch_of(7, number));
}

const Attack kAttacks[] = {
    {"it sits on each request", answer_late},
    {"it answers before the client tells the backups", answer_late, true, false},
    {"it holds back its votes",
     [](Backup& b, std::uint64_t number, std::uint64_t at) {
       if (at == 0) b.propose(b.batch_of(7, number));
       answer_late(b, number, at);
     }},
    {"it holds back its proposals from this backup",
     [](Backup& b, std::uint64_t number, std::uint64_t at) {
       if (at == 0) b.step(b.prepare(2, 0, b.slots + 1, b.batch_of(7, number)->digest));
       answer_late(b, number, at);
     }},
    {"it proposes a time that this backup refuses",
     [](Backup& b, std::uint64_t number, std::uint64_t at) {
       const BatchPtr batch = make_batch(AgreedTime(1), {b.request(7, number)});
       if (at == 0) b.propose(batch);
       if (at == kLast) b.order(batch);
     }},
    {"it proposes behind a gap, which it fills slowly",
     [](Backup& b, std::uint64_t number, std::uint64_t at) {
       if (at == 0) b.propose(b.batch_of(7, number), 6);
       if (at % 30 == 1) b.order(b.batch_of(8, 1));
       answer_late(b, number, at);
     }},
    {"it serves an accomplice first",
     [](Backup& b, std::uint64_t number, std::uint64_t at) {
       if (at % 10 == 0) b.order(b.batch_of(8, b.slots + 1));
       answer_late(b, number, at);
     }},
    {"it sends only decided slots",
     [](Backup& b, std::uint64_t number, std::uint64_t at) {
       if (at % 10 == 0) b.order(b.batch_of(8, b.slots + 1), true);
       if (at == kLast) b.order(b.batch_of(7, number), true);
     }},
    {"it leaves out the client's first request",
     [](Backup& b, std::uint64_t number, std::uint64_t at) { answer_late(b, number + 1, at); }},
    {"it repeats an executed request of the client",
     [](Backup& b, std::uint64_t, std::uint64_t at) {
       if (at % 30 == 0) b.order(b.batch_of(7, 1));
     },
     false},
    {"it serves only the large requests of an accomplice",
     [](Backup& b, std::uint64_t, std::uint64_t at) {
       if (at % 10 == 0) b.order(b.batch_of(8, b.slots + 1, 9000));
     },
     false},
    {"it proposes one slot far ahead",
     [](Backup& b, std::uint64_t number, std::uint64_t at) {
       if (number == 1 && at == 0) b.propose(b.batch_of(7, 1), 20);
     },
     false},
};

BOOST_AUTO_TEST_SUITE(slow_primary)

BOOST_DATA_TEST_CASE(it_is_left_in_time, boost::unit_test::data::make(kAttacks), attack) {
  Backup backup;
  const std::uint64_t timeout = backup.config.view_change_timeout_ticks, term = backup.config.primary_term_ticks;
  std::uint64_t ticks = 0;
  for (; backup.engine->status().view == ViewNumber(0) && ticks < 2 * term; ++ticks) {
    const std::uint64_t number = ticks / kPeriod + 1;
    if (ticks % kPeriod == 0 && attack.backup_sees_requests) backup.submit(backup.request(7, number));
    attack.play(backup, number, ticks % kPeriod);
    backup.tick();
  }
  const ViewChangeReason why = backup.engine->status().view_change_reason;
  BOOST_TEST(why ==
             (attack.serves_the_client ? ViewChangeReason::primary_overstays : ViewChangeReason::request_timeout));
  BOOST_TEST(ticks <= kPeriod + (attack.serves_the_client ? term - timeout / 2 : timeout));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::testing::slow_primary_test
