// Reads and writes a fault as the keys of a scenario's step.
#pragma once

#include "lab/fault/fault.hpp"
#include "lab/fault/table_reader.hpp"

namespace breakwater::fault {

// Reads the keys of a fault of the same kind as `kind`. Returns one fault for each replica or link that they name.
// Throws FileError, also if the group cannot play the fault.
std::vector<Fault> read_faults(const Fault& kind, TableReader& table, const Group& group);

// Returns lines of "key = value", beginning with the action. It leaves out defaults.
std::string fault_keys(const Fault& fault, const Group& group);

}  // namespace breakwater::fault
