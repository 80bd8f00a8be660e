// The dates of chains of certificates, in seconds since 1970.
#pragma once
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdint.h>
#include <time.h>

static inline int64_t ctls_seconds(const ASN1_TIME *date) {
  struct tm parts;
  return ASN1_TIME_to_tm(date, &parts) ? (int64_t)timegm(&parts) : 0;
}

/// Narrows the period to that in which all certificates are valid. Returns 0 if there is no certificate.
static inline int ctls_chain_validity(const STACK_OF(X509) *chain, int64_t *start, int64_t *end) {
  for (int i = 0; i < sk_X509_num(chain); i++) {
    int64_t first = ctls_seconds(X509_get0_notBefore(sk_X509_value(chain, i)));
    int64_t last = ctls_seconds(X509_get0_notAfter(sk_X509_value(chain, i)));
    if (first > *start) *start = first;
    if (last < *end) *end = last;
  }
  return sk_X509_num(chain) > 0;
}

/// The same for the chain that a peer with the same truststore builds from the context's certificates.
static inline int ctls_own_validity(SSL_CTX *context, int64_t *start, int64_t *end) {
  X509 *own = SSL_CTX_get0_certificate(context);
  STACK_OF(X509) *authorities = NULL;
  SSL_CTX_get0_chain_certs(context, &authorities);
  X509_STORE_CTX *search = X509_STORE_CTX_new();
  int found = own && search && X509_STORE_CTX_init(search, SSL_CTX_get_cert_store(context), own, authorities);
  if (found) {
    X509_STORE_CTX_set_flags(search, X509_V_FLAG_PARTIAL_CHAIN);
    // A failed verification also leaves the chain, as far as it was found.
    X509_verify_cert(search);
    found = ctls_chain_validity(X509_STORE_CTX_get0_chain(search), start, end);
  }
  X509_STORE_CTX_free(search);
  ERR_clear_error();
  return found;
}
