#pragma once

/// The release's number and the commit that this program was built from, such as "0.4.0+1a2b3c4d".
const char *_Nonnull release_version(void);
