// The files of Sources/Platform/Gateway/Web as bytes (C23 #embed), so that the binary needs no folder beside it.
// A new file needs an entry in the list; a test compares it with the folder.
#include "gateway_web.h"

#include <string.h>

#pragma clang diagnostic ignored "-Wc23-extensions"

// All files are text, so a zero can mark the end of each.
typedef const unsigned char text[];

static const struct gateway_web_file files[] = {
    {"/account.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/account.js" suffix(, 0)
    }},
    {"/api.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/api.js" suffix(, 0)
    }},
    {"/composer.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/composer.js" suffix(, 0)
    }},
    {"/dom.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/dom.js" suffix(, 0)
    }},
    {"/favicon.svg", "image/svg+xml", (text){
#embed "../Gateway/Web/favicon.svg" suffix(, 0)
    }},
    {"/ids.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/ids.js" suffix(, 0)
    }},
    {"/", "text/html; charset=utf-8", (text){
#embed "../Gateway/Web/index.html" suffix(, 0)
    }},
    {"/lists.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/lists.js" suffix(, 0)
    }},
    {"/main.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/main.js" suffix(, 0)
    }},
    {"/me.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/me.js" suffix(, 0)
    }},
    {"/moderation.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/moderation.js" suffix(, 0)
    }},
    {"/names.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/names.js" suffix(, 0)
    }},
    {"/outbox.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/outbox.js" suffix(, 0)
    }},
    {"/page.css", "text/css; charset=utf-8", (text){
#embed "../Gateway/Web/page.css" suffix(, 0)
    }},
    {"/pages.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/pages.js" suffix(, 0)
    }},
    {"/people.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/people.js" suffix(, 0)
    }},
    {"/posts.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/posts.js" suffix(, 0)
    }},
    {"/reasons.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/reasons.js" suffix(, 0)
    }},
    {"/threads.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/threads.js" suffix(, 0)
    }},
    {"/welcome.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/welcome.js" suffix(, 0)
    }},
    {"/widgets.js", "text/javascript; charset=utf-8", (text){
#embed "../Gateway/Web/widgets.js" suffix(, 0)
    }},
};

static const unsigned char openapi[] = {
#embed "../Gateway/openapi.json"
};

struct gateway_web_file gateway_openapi(void) {
  return (struct gateway_web_file){"/v1/openapi.json", "application/json", openapi, sizeof openapi};
}

size_t gateway_web_file_count(void) { return sizeof files / sizeof *files; }

struct gateway_web_file gateway_web_file(size_t index) {
  struct gateway_web_file file = files[index];
  file.size = strlen((const char *)file.bytes);
  return file;
}
