// The files of Sources/Operations/Dashboard/Web as bytes (C23 #embed), so that the binary needs no folder beside it.
// A new file needs an entry in the list; a test compares it with the folder.
#include "dashboard_web.h"

#include <string.h>

#pragma clang diagnostic ignored "-Wc23-extensions"

// All files are text, so a zero can mark the end of each.
typedef const unsigned char text[];

static const struct dashboard_web_file files[] = {
    {"/alerts.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/alerts.js" suffix(, 0)
    }},
    {"/api.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/api.js" suffix(, 0)
    }},
    {"/brokers.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/brokers.js" suffix(, 0)
    }},
    {"/chart.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/chart.js" suffix(, 0)
    }},
    {"/mirrors.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/mirrors.js" suffix(, 0)
    }},
    {"/consumers.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/consumers.js" suffix(, 0)
    }},
    {"/dialog.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/dialog.js" suffix(, 0)
    }},
    {"/dom.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/dom.js" suffix(, 0)
    }},
    {"/facts.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/facts.js" suffix(, 0)
    }},
    {"/favicon.svg", "image/svg+xml", (text){
#embed "../Dashboard/Web/favicon.svg" suffix(, 0)
    }},
    {"/format.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/format.js" suffix(, 0)
    }},
    {"/groups.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/groups.js" suffix(, 0)
    }},
    {"/growth.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/growth.js" suffix(, 0)
    }},
    {"/", "text/html; charset=utf-8", (text){
#embed "../Dashboard/Web/index.html" suffix(, 0)
    }},
    {"/machine.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/machine.js" suffix(, 0)
    }},
    {"/main.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/main.js" suffix(, 0)
    }},
    {"/markers.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/markers.js" suffix(, 0)
    }},
    {"/message-search.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/message-search.js" suffix(, 0)
    }},
    {"/messages.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/messages.js" suffix(, 0)
    }},
    {"/offsets.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/offsets.js" suffix(, 0)
    }},
    {"/page.css", "text/css; charset=utf-8", (text){
#embed "../Dashboard/Web/page.css" suffix(, 0)
    }},
    {"/palette.css", "text/css; charset=utf-8", (text){
#embed "../Dashboard/Web/palette.css" suffix(, 0)
    }},
    {"/partition-layout.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/partition-layout.js" suffix(, 0)
    }},
    {"/partitions.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/partitions.js" suffix(, 0)
    }},
    {"/remedy.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/remedy.js" suffix(, 0)
    }},
    {"/sections.css", "text/css; charset=utf-8", (text){
#embed "../Dashboard/Web/sections.css" suffix(, 0)
    }},
    {"/sections.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/sections.js" suffix(, 0)
    }},
    {"/shares.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/shares.js" suffix(, 0)
    }},
    {"/skip.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/skip.js" suffix(, 0)
    }},
    {"/stream.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/stream.js" suffix(, 0)
    }},
    {"/theme.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/theme.js" suffix(, 0)
    }},
    {"/tiles.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/tiles.js" suffix(, 0)
    }},
    {"/timeline.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/timeline.js" suffix(, 0)
    }},
    {"/topics.css", "text/css; charset=utf-8", (text){
#embed "../Dashboard/Web/topics.css" suffix(, 0)
    }},
    {"/topics.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/topics.js" suffix(, 0)
    }},
    {"/verdict.js", "text/javascript; charset=utf-8", (text){
#embed "../Dashboard/Web/verdict.js" suffix(, 0)
    }},
};

size_t dashboard_web_file_count(void) { return sizeof files / sizeof *files; }

struct dashboard_web_file dashboard_web_file(size_t index) {
  struct dashboard_web_file file = files[index];
  file.size = strlen((const char *)file.bytes);
  return file;
}
