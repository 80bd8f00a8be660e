// The files of Sources/Platform/Gateway/Web as bytes (C23 #embed), so that the binary needs no folder beside it.
// A new file needs a line in each list; a test compares them with the folder.
#include "gateway_web.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char api_js[] = {
#embed "../Gateway/Web/api.js"
};
static const unsigned char dom_js[] = {
#embed "../Gateway/Web/dom.js"
};
static const unsigned char favicon_svg[] = {
#embed "../Gateway/Web/favicon.svg"
};
static const unsigned char ids_js[] = {
#embed "../Gateway/Web/ids.js"
};
static const unsigned char index_html[] = {
#embed "../Gateway/Web/index.html"
};
static const unsigned char lists_js[] = {
#embed "../Gateway/Web/lists.js"
};
static const unsigned char main_js[] = {
#embed "../Gateway/Web/main.js"
};
static const unsigned char me_js[] = {
#embed "../Gateway/Web/me.js"
};
static const unsigned char names_js[] = {
#embed "../Gateway/Web/names.js"
};
static const unsigned char outbox_js[] = {
#embed "../Gateway/Web/outbox.js"
};
static const unsigned char page_css[] = {
#embed "../Gateway/Web/page.css"
};
static const unsigned char pages_js[] = {
#embed "../Gateway/Web/pages.js"
};
static const unsigned char people_js[] = {
#embed "../Gateway/Web/people.js"
};
static const unsigned char posts_js[] = {
#embed "../Gateway/Web/posts.js"
};

static const struct gateway_web_file files[] = {
    {"/api.js", "text/javascript; charset=utf-8", api_js, sizeof api_js},
    {"/dom.js", "text/javascript; charset=utf-8", dom_js, sizeof dom_js},
    {"/favicon.svg", "image/svg+xml", favicon_svg, sizeof favicon_svg},
    {"/ids.js", "text/javascript; charset=utf-8", ids_js, sizeof ids_js},
    {"/", "text/html; charset=utf-8", index_html, sizeof index_html},
    {"/lists.js", "text/javascript; charset=utf-8", lists_js, sizeof lists_js},
    {"/main.js", "text/javascript; charset=utf-8", main_js, sizeof main_js},
    {"/me.js", "text/javascript; charset=utf-8", me_js, sizeof me_js},
    {"/names.js", "text/javascript; charset=utf-8", names_js, sizeof names_js},
    {"/outbox.js", "text/javascript; charset=utf-8", outbox_js, sizeof outbox_js},
    {"/page.css", "text/css; charset=utf-8", page_css, sizeof page_css},
    {"/pages.js", "text/javascript; charset=utf-8", pages_js, sizeof pages_js},
    {"/people.js", "text/javascript; charset=utf-8", people_js, sizeof people_js},
    {"/posts.js", "text/javascript; charset=utf-8", posts_js, sizeof posts_js},
};

static const unsigned char openapi[] = {
#embed "../Gateway/openapi.json"
};

struct gateway_web_file gateway_openapi(void) {
  return (struct gateway_web_file){"/v1/openapi.json", "application/json", openapi, sizeof openapi};
}

size_t gateway_web_file_count(void) { return sizeof files / sizeof *files; }

struct gateway_web_file gateway_web_file(size_t index) { return files[index]; }
