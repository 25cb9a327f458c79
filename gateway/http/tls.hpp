// HTTPS for the server: TLS 1.2 and 1.3 from OpenSSL, as a filter on a connection's bytes. One thread.
#pragma once

#include <array>
#include <ctime>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sdk/config/file_stamp.hpp"

struct ssl_ctx_st;
struct ssl_st;

namespace breakwater::gateway {

// The server's certificate chain and its key, from two PEM files.
class TlsCertificate {
 public:
  // Throws UserError if a file is unreadable, or if the two do not belong together.
  TlsCertificate(std::filesystem::path chain_file, std::filesystem::path key_file);

  // Reads the files again if they have changed; open connections go on. If they are unusable, or the certificate is
  // expired or not valid yet, it keeps the earlier certificate and throws UserError, once for each change. A later call
  // switches to a certificate that has become valid.
  void reload();
  struct Validity {
    std::time_t begin, end;
    bool includes(std::time_t time) const { return begin <= time && time <= end; }
  };
  Validity validity() const;  // of the certificate in use
  bool is_valid_for(std::string_view host_name) const;

 private:
  friend class TlsSession;

  std::shared_ptr<ssl_ctx_st> load() const;

  std::filesystem::path chain_file_, key_file_;
  std::array<FileStamp, 2> stamps_;
  std::shared_ptr<ssl_ctx_st> context_;
  std::shared_ptr<ssl_ctx_st> pending_;  // a new certificate that is not valid yet
};

// The server's side of one connection.
class TlsSession {
 public:
  explicit TlsSession(const TlsCertificate& certificate);

  // Decrypts bytes from the peer, and returns the plain text so far. Returns nothing if they break the protocol.
  std::optional<std::string> decrypt(std::string_view received);
  // Whether decrypt() has met close_notify. No more text can come, and the peer may wait for our close_notify.
  bool is_closed_by_peer() const;
  // Whether encrypt("") has something to send: a step of the handshake, or an alert.
  bool has_output() const;
  // Returns all bytes that are due, with `text` at their end. `is_last` adds close_notify.
  std::string encrypt(std::string_view text, bool is_last);

 private:
  std::unique_ptr<ssl_st, void (*)(ssl_st*)> ssl_;
};

}  // namespace breakwater::gateway
