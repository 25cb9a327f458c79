// Switches on the mutant that BW_MUTANT names, before any case runs.
#include <boost/test/unit_test.hpp>

#include "lab/scenario/mutants.hpp"

struct RequestedMutant {
  void setup() {
    const auto activated = breakwater::scenario::activate_mutant(breakwater::scenario::requested_mutant());
    if (!activated) BOOST_FAIL(activated.error());
  }
};
BOOST_TEST_GLOBAL_FIXTURE(RequestedMutant);
