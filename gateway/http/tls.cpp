#include "gateway/http/tls.hpp"

#include <fmt/chrono.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <utility>

#include "core/assert.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/input_file.hpp"

namespace breakwater::gateway {

namespace {

UserError certificate_error(const char* option, const std::filesystem::path& file, const char* fix) {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return UserError(fmt::format("{} {}: {}; {}", option, file.string(), reason != nullptr ? reason : "unusable", fix));
}

using PemText = std::unique_ptr<BIO, decltype(&BIO_free)>;

PemText read_pem(const char* option, const std::filesystem::path& file) {
  const auto text = read_input(file, {"a PEM file", std::size_t{1} << 20, "check its path"});
  if (!text) throw UserError(fmt::format("{} {}", option, text.error().message));
  PemText pem(BIO_new(BIO_s_mem()), BIO_free);
  BW_ASSERT(pem != nullptr);
  BIO_set_mem_eof_return(pem.get(), 0);
  BIO_write(pem.get(), text->data(), static_cast<int>(text->size()));
  return pem;
}

int no_passphrase(char*, int, int, void*) { return -1; }  // a service cannot prompt

bool use_chain(SSL_CTX* context, const PemText& pem) {
  using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;
  const Certificate own(PEM_read_bio_X509_AUX(pem.get(), nullptr, no_passphrase, nullptr), X509_free);
  if (!own || SSL_CTX_use_certificate(context, own.get()) != 1) return false;
  while (const Certificate issuer{PEM_read_bio_X509(pem.get(), nullptr, no_passphrase, nullptr), X509_free}) {
    if (SSL_CTX_add1_chain_cert(context, issuer.get()) != 1) return false;
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) return false;  // which marks the end of the file
  ERR_clear_error();
  return true;
}

bool use_key(SSL_CTX* context, const PemText& pem) {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(pem.get(), nullptr, no_passphrase, nullptr), EVP_PKEY_free);
  return key && SSL_CTX_use_PrivateKey(context, key.get()) == 1 && SSL_CTX_check_private_key(context) == 1;
}

TlsCertificate::Validity validity_of(const SSL_CTX& context) {
  const auto seconds = [](const ASN1_TIME* time) {
    std::tm parts{};
    ASN1_TIME_to_tm(time, &parts);
    return ::timegm(&parts);
  };
  const X509* const own = SSL_CTX_get0_certificate(&context);
  return {seconds(X509_get0_notBefore(own)), seconds(X509_get0_notAfter(own))};
}

}  // namespace

TlsCertificate::TlsCertificate(std::filesystem::path chain_file, std::filesystem::path key_file)
    : chain_file_(std::move(chain_file)),
      key_file_(std::move(key_file)),
      stamps_{stamp_of(chain_file_), stamp_of(key_file_)},
      context_(load()) {}

void TlsCertificate::reload() {
  const std::array stamps{stamp_of(chain_file_), stamp_of(key_file_)};
  const bool has_changed = std::exchange(stamps_, stamps) != stamps;
  if (has_changed) {
    pending_.reset();  // also if the new files are unusable
    pending_ = load();
  }
  if (!pending_) return;
  const Validity next = validity_of(*pending_);
  const std::time_t now = std::time(nullptr);
  if (next.includes(now)) context_ = std::exchange(pending_, nullptr);
  else if (has_changed && next.end < now)
    throw UserError(fmt::format("--tls-cert {} expired at {:%F %R} UTC; give a renewed certificate",
                                chain_file_.string(), fmt::gmtime(next.end)));
  else if (has_changed)
    throw UserError(fmt::format("--tls-cert {} is not valid before {:%F %R} UTC; the gateway will serve it from then",
                                chain_file_.string(), fmt::gmtime(next.begin)));
}

TlsCertificate::Validity TlsCertificate::validity() const { return validity_of(*context_); }

std::shared_ptr<SSL_CTX> TlsCertificate::load() const {
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  BW_ASSERT(context != nullptr);
  if (SSL_CTX_get_min_proto_version(context.get()) < TLS1_2_VERSION)  // the host's openssl.cnf may demand more
    SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS);  // thousands of streams are idle most of the time
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  ERR_clear_error();
  if (!use_chain(context.get(), read_pem("--tls-cert", chain_file_)))
    throw certificate_error("--tls-cert", chain_file_, "give a PEM file with the certificate, and then its issuers");
  if (!use_key(context.get(), read_pem("--tls-key", key_file_)))
    throw certificate_error("--tls-key", key_file_, "give that certificate's key, in PEM and without a passphrase");
  return context;
}

bool TlsCertificate::is_valid_for(std::string_view host_name) const {
  X509* const own = SSL_CTX_get0_certificate(context_.get());
  return !host_name.empty() && X509_check_host(own, host_name.data(), host_name.size(), 0, nullptr) == 1;
}

TlsSession::TlsSession(const TlsCertificate& certificate) : ssl_(SSL_new(certificate.context_.get()), SSL_free) {
  BW_ASSERT(ssl_ != nullptr);
  SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_accept_state(ssl_.get());
}

std::optional<std::string> TlsSession::decrypt(std::string_view received) {
  BIO_write(SSL_get_rbio(ssl_.get()), received.data(), static_cast<int>(received.size()));
  ERR_clear_error();
  std::string text;
  std::array<char, 4096> part{};
  for (std::size_t size = 0; SSL_read_ex(ssl_.get(), part.data(), part.size(), &size) == 1;)
    text.append(part.data(), size);
  const int state = SSL_get_error(ssl_.get(), 0);
  if (state == SSL_ERROR_ZERO_RETURN) BIO_reset(SSL_get_rbio(ssl_.get()));  // ignore input after close_notify
  else if (state != SSL_ERROR_WANT_READ) return std::nullopt;
  return text;
}

bool TlsSession::is_closed_by_peer() const { return (SSL_get_shutdown(ssl_.get()) & SSL_RECEIVED_SHUTDOWN) != 0; }

bool TlsSession::has_output() const { return BIO_ctrl_pending(SSL_get_wbio(ssl_.get())) > 0; }

std::string TlsSession::encrypt(std::string_view text, bool is_last) {
  std::size_t size = 0;
  if (!text.empty()) SSL_write_ex(ssl_.get(), text.data(), text.size(), &size);
  if (is_last && SSL_is_init_finished(ssl_.get()) == 1) SSL_shutdown(ssl_.get());
  std::string bytes(BIO_ctrl_pending(SSL_get_wbio(ssl_.get())), '\0');
  BIO_read_ex(SSL_get_wbio(ssl_.get()), bytes.data(), bytes.size(), &size);
  SSL_set0_wbio(ssl_.get(), BIO_new(BIO_s_mem()));  // the old buffer would keep its largest size
  return bytes;
}

}  // namespace breakwater::gateway
