#include "faults/scenario/play.hpp"
