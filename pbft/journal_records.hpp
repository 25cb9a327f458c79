// What others may know of the journal's records. pbft/recovery.cpp describes the layout.
#pragma once

#include <optional>

#include "core/engine.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft {

// In Table::journal.
inline Bytes stable_record_key() { return to_bytes("S"); }

inline Record stable_record(const Certificate& certificate) {
  Writer out;
  encode(out, certificate);
  return {Table::journal, stable_record_key(), out.take()};
}

// Returns nothing if `value` is malformed. Does not verify the certificate.
inline std::optional<Certificate> read_stable_record(ByteView value) {
  Reader in(value);
  Certificate certificate = decode_certificate(in);
  if (!in.finished()) return std::nullopt;
  return certificate;
}

}  // namespace breakwater::pbft
