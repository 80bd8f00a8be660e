// libcurl is loaded at its first use. With the libraries that it needs, it would slow down the start of every broker.
#pragma once
#include <curl/curl.h>
#include <dlfcn.h>
#include <string.h>

typedef struct {
  CURLcode (*_Nonnull global_init)(long);
  CURL *_Nullable (*_Nonnull easy_init)(void);
  void (*_Nonnull easy_reset)(CURL *_Nonnull);
  void (*_Nonnull easy_cleanup)(CURL *_Nonnull);
  CURLcode (*_Nonnull easy_perform)(CURL *_Nonnull);
  CURLcode (*_Nonnull easy_setopt)(CURL *_Nonnull, CURLoption, ...);
  CURLcode (*_Nonnull easy_getinfo)(CURL *_Nonnull, CURLINFO, ...);
  const char *_Nonnull (*_Nonnull easy_strerror)(CURLcode);
  struct curl_slist *_Nullable (*_Nonnull slist_append)(struct curl_slist *_Nullable, const char *_Nonnull);
  void (*_Nonnull slist_free_all)(struct curl_slist *_Nullable);
  char *_Nonnull (*_Nonnull version)(void);
  time_t (*_Nonnull getdate)(const char *_Nonnull, const time_t *_Nullable);
  char *_Nullable (*_Nonnull easy_unescape)(CURL *_Nullable, const char *_Nonnull, int, int *_Nonnull);
  void (*_Nonnull free)(void *_Nullable);
  // Functions of the OpenSSL that libcurl itself has loaded. They may be called only if `has_openssl` is set.
  int has_openssl;
  void *_Nullable (*_Nonnull X509_STORE_new)(void);
  void (*_Nonnull X509_STORE_free)(void *_Nonnull);
  int (*_Nonnull X509_STORE_load_locations)(void *_Nonnull, const char *_Nullable, const char *_Nullable);
  int (*_Nonnull X509_STORE_set_flags)(void *_Nonnull, unsigned long);
  long (*_Nonnull SSL_CTX_ctrl)(void *_Nonnull, int, long, void *_Nonnull);
} ccurl;

// X509_V_FLAG_PARTIAL_CHAIN and SSL_CTRL_SET_VERIFY_CERT_STORE, which are a part of OpenSSL's binary interface.
static const unsigned long ccurl_partial_chain = 0x80000;
static const int ccurl_set_verify_store = 106;

static inline int ccurl_find_openssl(ccurl *_Nonnull curl, void *_Nonnull library) {
#define FIND(name) (*(void **)&curl->name = dlsym(library, #name))
  // A TLS library that is built in, but not in use, stands in parentheses.
  return strstr(curl->version(), " OpenSSL/") && FIND(X509_STORE_new) && FIND(X509_STORE_free) &&
         FIND(X509_STORE_load_locations) && FIND(X509_STORE_set_flags) && FIND(SSL_CTX_ctrl);
#undef FIND
}

// Fills in the functions and initializes the library. Returns NULL, or why that failed.
static inline const char *_Nullable ccurl_load(ccurl *_Nonnull curl) {
#ifdef __APPLE__
  void *library = dlopen("libcurl.4.dylib", RTLD_LAZY);
#else
  void *library = dlopen("libcurl.so.4", RTLD_LAZY);
#endif
  if (!library) return dlerror();
#define FIND(name) \
  if (!(*(void **)&curl->name = dlsym(library, "curl_" #name))) return "it lacks curl_" #name
  FIND(global_init);
  FIND(easy_init);
  FIND(easy_reset);
  FIND(easy_cleanup);
  FIND(easy_perform);
  FIND(easy_setopt);
  FIND(easy_getinfo);
  FIND(easy_strerror);
  FIND(slist_append);
  FIND(slist_free_all);
  FIND(version);
  FIND(getdate);
  FIND(easy_unescape);
  FIND(free);
#undef FIND
  CURLcode code = curl->global_init(CURL_GLOBAL_DEFAULT);
  curl->has_openssl = ccurl_find_openssl(curl, library);
  return code == CURLE_OK ? NULL : curl->easy_strerror(code);
}

// curl_easy_setopt is variadic, so each kind of value has a function.
#define SETTER(name, type) \
  static inline CURLcode ccurl_set_##name(const ccurl *_Nonnull curl, CURL *_Nonnull handle, CURLoption option, type value) { \
    return curl->easy_setopt(handle, option, value); \
  }
typedef size_t (*ccurl_receiver)(char *_Nullable, size_t, size_t, void *_Nullable);
SETTER(number, long)
SETTER(size, curl_off_t)
SETTER(text, const char *_Nonnull)
SETTER(pointer, const void *_Nullable)
SETTER(receiver, ccurl_receiver _Nonnull)
#undef SETTER

// Allows only HTTP and HTTPS.
static inline CURLcode ccurl_set_web_only(const ccurl *_Nonnull curl, CURL *_Nonnull handle) {
#if LIBCURL_VERSION_NUM >= 0x075500
  return curl->easy_setopt(handle, CURLOPT_PROTOCOLS_STR, "http,https");
#else
  return curl->easy_setopt(handle, CURLOPT_PROTOCOLS, CURLPROTO_HTTP | CURLPROTO_HTTPS);
#endif
}

static inline long ccurl_status(const ccurl *_Nonnull curl, CURL *_Nonnull handle) {
  long status = 0;
  curl->easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  return status;
}

// The errno of a connection that has failed.
static inline int ccurl_system_error(const ccurl *_Nonnull curl, CURL *_Nonnull handle) {
  long code = 0;
  curl->easy_getinfo(handle, CURLINFO_OS_ERRNO, &code);
  return (int)code;
}

// The file or the folder with the system's authorities. NULL if there is none, or libcurl is too old to tell.
static inline const char *_Nullable ccurl_authorities(const ccurl *_Nonnull curl, CURL *_Nonnull handle, _Bool folder) {
  char *path = NULL;
#if LIBCURL_VERSION_NUM >= 0x075400
  curl->easy_getinfo(handle, folder ? CURLINFO_CAPATH : CURLINFO_CAINFO, &path);
#endif
  return path;
}
