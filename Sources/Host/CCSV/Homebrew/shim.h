// libcsv on macOS. The paths are whole, because a search path would not reach the packages that use ours.
#pragma once
#ifdef __aarch64__
#include "/opt/homebrew/opt/libcsv/include/csv.h"
#else
#include "/usr/local/opt/libcsv/include/csv.h"
#endif
