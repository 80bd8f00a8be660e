// Package.swift has this file compiled a second time while a program is linked, with COMMIT defined. That function
// replaces the weak one. If the module itself knew the commit, each commit would recompile all modules that import it.
#include "include/release.h"

#define NUMBER "0.6.0"

#ifdef COMMIT
const char *release_version(void) { return NUMBER "+" COMMIT; }
#else
__attribute__((weak)) const char *release_version(void) { return NUMBER "+unknown"; }
#endif
