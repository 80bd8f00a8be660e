#pragma once
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

// What Swift needs to read PKCS#12 stores, and cannot call because OpenSSL has it as macros.

typedef struct stack_st_PKCS12_SAFEBAG ctls_bags;

static inline int ctls_bag_count(const ctls_bags *bags) { return sk_PKCS12_SAFEBAG_num(bags); }
static inline PKCS12_SAFEBAG *ctls_bag(const ctls_bags *bags, int index) { return sk_PKCS12_SAFEBAG_value(bags, index); }
static inline void ctls_free_bags(ctls_bags *bags) { sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free); }

/// All entries of a store. NULL if a part of it cannot be decrypted. The caller frees them.
static inline ctls_bags *ctls_unpack_bags(const PKCS12 *store, const char *password) {
  STACK_OF(PKCS7) *parts = PKCS12_unpack_authsafes(store);
  ctls_bags *all = parts ? sk_PKCS12_SAFEBAG_new_null() : NULL;
  for (int index = 0; all && index < sk_PKCS7_num(parts); index++) {
    PKCS7 *part = sk_PKCS7_value(parts, index);
    ctls_bags *bags =
        PKCS7_type_is_data(part) ? PKCS12_unpack_p7data(part) : PKCS12_unpack_p7encdata(part, password, -1);
    if (!bags) {
      ctls_free_bags(all);
      all = NULL;
    }
    for (PKCS12_SAFEBAG *bag; (bag = sk_PKCS12_SAFEBAG_shift(bags));) {
      if (!sk_PKCS12_SAFEBAG_push(all, bag)) PKCS12_SAFEBAG_free(bag);
    }
    sk_PKCS12_SAFEBAG_free(bags);
  }
  sk_PKCS7_pop_free(parts, PKCS7_free);
  return all;
}

/// Whether an entry has the attribute with this object identifier.
static inline int ctls_bag_has(const PKCS12_SAFEBAG *bag, const char *identifier) {
  ASN1_OBJECT *object = OBJ_txt2obj(identifier, 1);
  int found = object && X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), object, -1) >= 0;
  ASN1_OBJECT_free(object);
  return found;
}
