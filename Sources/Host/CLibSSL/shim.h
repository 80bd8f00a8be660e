#pragma once
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdint.h>
#include <string.h>

#include "stores.h"
#include "validity.h"

/// The caller's memory that a session reads from and writes to during one call.
typedef struct {
  const unsigned char *input;
  size_t input_count;
  unsigned char *output;
  size_t output_count;
  /// The peer's certificate, if it was rejected. The owner frees it.
  X509 *refused;
} ctls_memory;

static int ctls_bio_read(BIO *bio, char *bytes, int count) {
  ctls_memory *memory = (ctls_memory *)BIO_get_data(bio);
  BIO_clear_retry_flags(bio);
  size_t taken = count < 0 ? 0 : (size_t)count;
  if (taken > memory->input_count) taken = memory->input_count;
  if (taken == 0) {
    BIO_set_retry_read(bio);
    return -1;
  }
  memcpy(bytes, memory->input, taken);
  memory->input += taken;
  memory->input_count -= taken;
  return (int)taken;
}

static int ctls_bio_write(BIO *bio, const char *bytes, int count) {
  ctls_memory *memory = (ctls_memory *)BIO_get_data(bio);
  BIO_clear_retry_flags(bio);
  size_t taken = count < 0 ? 0 : (size_t)count;
  if (taken > memory->output_count) taken = memory->output_count;
  if (taken == 0) {
    BIO_set_retry_write(bio);
    return -1;
  }
  memcpy(memory->output, bytes, taken);
  memory->output += taken;
  memory->output_count -= taken;
  return (int)taken;
}

static long ctls_bio_control(BIO *bio, int command, long number, void *pointer) {
  (void)bio;
  (void)number;
  (void)pointer;
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

static int ctls_bio_create(BIO *bio) {
  BIO_set_init(bio, 1);
  return 1;
}

/// The type of BIO that reads and writes a `ctls_memory`. NULL if memory is short.
static inline BIO_METHOD *ctls_bio_method(void) {
  BIO_METHOD *method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "memory of the caller");
  if (!method) return NULL;
  BIO_meth_set_read(method, ctls_bio_read);
  BIO_meth_set_write(method, ctls_bio_write);
  BIO_meth_set_ctrl(method, ctls_bio_control);
  BIO_meth_set_create(method, ctls_bio_create);
  return method;
}

static int ctls_judged(int accepted, X509_STORE_CTX *store) {
  SSL *ssl = (SSL *)X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
  ctls_memory *memory = (ctls_memory *)BIO_get_data(SSL_get_rbio(ssl));
  X509 *certificate = X509_STORE_CTX_get0_cert(store);
  if (!accepted && certificate && !memory->refused && X509_up_ref(certificate)) memory->refused = certificate;
  return accepted;
}

/// Sets how peers' certificates are checked. A rejected one is kept in the session's `ctls_memory`.
static inline void ctls_check_peers(SSL_CTX *context, int mode) { SSL_CTX_set_verify(context, mode, ctls_judged); }

/// Makes a session read and write `memory`, which must outlive it. Returns 0 if memory is short.
static inline int ctls_attach(SSL *ssl, BIO_METHOD *method, ctls_memory *memory) {
  BIO *bio = BIO_new(method);
  if (!bio) return 0;
  BIO_set_data(bio, memory);
  SSL_set_bio(ssl, bio, bio);
  return 1;
}

// OpenSSL's macros, which Swift cannot call.

static inline void ctls_context_standards(SSL_CTX *context) {
  SSL_CTX_set_options(
      context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_mode(
      context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  // Reads several small records in one step. So callers must read until nothing is left.
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  // A chain of certificates may end at any trusted one, as in Java.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
}

static inline int ctls_versions(SSL_CTX *context, int lowest, int highest) {
  return SSL_CTX_set_min_proto_version(context, lowest) && SSL_CTX_set_max_proto_version(context, highest);
}

/// Takes ownership of the certificate.
static inline int ctls_add_chain(SSL_CTX *context, X509 *certificate) {
  return (int)SSL_CTX_add0_chain_cert(context, certificate);
}

/// Without this, a server cannot use the cipher suites with DHE.
static inline void ctls_choose_dh_group(SSL_CTX *context) { SSL_CTX_set_dh_auto(context, 1); }

static inline void ctls_name_host(SSL *ssl, const char *host) { SSL_set_tlsext_host_name(ssl, host); }

static inline int ctls_reason(unsigned long error) { return ERR_GET_REASON(error); }

/// Writes a name in the form of RFC 2253, in UTF-8.
static inline int ctls_print_name(BIO *out, const X509_NAME *name) {
  return X509_NAME_print_ex(out, name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
}

static inline long ctls_bytes(BIO *bio, char **bytes) { return BIO_get_mem_data(bio, bytes); }

/// Computes a certificate's whole and remaining validity in seconds. Returns 0 if its dates cannot be read.
static inline int ctls_lifetime(const X509 *certificate, int64_t *whole, int64_t *left) {
  const ASN1_TIME *end = X509_get0_notAfter(certificate);
  int days, seconds;
  if (!ASN1_TIME_diff(&days, &seconds, X509_get0_notBefore(certificate), end)) return 0;
  *whole = (int64_t)days * 86400 + seconds;
  if (!ASN1_TIME_diff(&days, &seconds, NULL, end)) return 0;
  *left = (int64_t)days * 86400 + seconds;
  return 1;
}

/// Creates a key on the curve P-256.
static inline EVP_PKEY *ctls_new_key(void) { return EVP_EC_gen("P-256"); }

/// Adds an extension, written as in OpenSSL's configuration files. Returns 1 on success.
static inline int ctls_extend(X509 *certificate, X509 *issuer, int kind, const char *value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
  X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, kind, (char *)value);
  if (!extension) return 0;
  int done = X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
  return done;
}
