// The names of the error codes in breakwater/error.hpp.
#include "breakwater/error.hpp"

namespace breakwater {

std::string_view name_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::none: return "none";
    case ErrorCode::environment: return "environment";
    case ErrorCode::bad_config: return "bad_config";
    case ErrorCode::no_key: return "no_key";
    case ErrorCode::malformed: return "malformed";
    case ErrorCode::overloaded: return "overloaded";
    case ErrorCode::no_quorum: return "no_quorum";
    case ErrorCode::stopping: return "stopping";
    case ErrorCode::malformed_proof: return "malformed_proof";
    case ErrorCode::invalid_proof: return "invalid_proof";
    case ErrorCode::insecure_cluster: return "insecure_cluster";
    case ErrorCode::idempotency_key_reused: return "idempotency_key_reused";
    case ErrorCode::deadline_passed: return "deadline_passed";
    case ErrorCode::idempotency_table_full: return "idempotency_table_full";
    case ErrorCode::deadline_too_far: return "deadline_too_far";
    case ErrorCode::call_too_old: return "call_too_old";
    case ErrorCode::too_many_connections: return "too_many_connections";
  }
  return "unknown";
}

}  // namespace breakwater
