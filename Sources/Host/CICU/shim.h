#pragma once
#include <unicode/ucal.h>
#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/uscript.h>
#include <unicode/utrans.h>
#include <unicode/uversion.h>

// ICU's macros add its version to the name of each function, and Swift does not see such macros.

static inline void cicu_version(uint8_t version[4]) { u_getVersion(version); }
static inline uint32_t cicu_category_mask(UChar32 c) { return U_GET_GC_MASK(c); }
static inline int32_t cicu_property(UChar32 c, UProperty which) { return u_getIntPropertyValue(c, which); }
static inline int32_t cicu_digit(UChar32 c) { return u_charDigitValue(c); }

static const uint32_t cicu_marks = U_GC_M_MASK;
static const uint32_t cicu_numbers = U_GC_N_MASK;
static const uint32_t cicu_letters = U_GC_L_MASK;

typedef enum { cicu_composed, cicu_decomposed, cicu_folded } cicu_form;

/// Returns the length of the result, also if it does not fit, or -1.
static inline int32_t cicu_normalize(cicu_form form, const UChar *text, int32_t count, UChar *out, int32_t space) {
  UErrorCode error = U_ZERO_ERROR;
  const UNormalizer2 *normalizer = form == cicu_composed     ? unorm2_getNFCInstance(&error)
                                   : form == cicu_decomposed ? unorm2_getNFDInstance(&error)
                                                             : unorm2_getNFKCCasefoldInstance(&error);
  int32_t length = unorm2_normalize(normalizer, text, count, out, space, &error);
  return U_SUCCESS(error) || error == U_BUFFER_OVERFLOW_ERROR ? length : -1;
}

static inline UTransliterator *cicu_open_latin_to_ascii(void) {
  UErrorCode error = U_ZERO_ERROR;
  return utrans_openU(u"Latin-ASCII", -1, UTRANS_FORWARD, NULL, 0, NULL, &error);
}

/// Changes the text in its place. Returns its new length, or -1.
static inline int32_t cicu_transliterate(const UTransliterator *rules, UChar *text, int32_t count, int32_t space) {
  UErrorCode error = U_ZERO_ERROR;
  int32_t limit = count;
  utrans_transUChars(rules, text, &count, space, 0, &limit, &error);
  return U_SUCCESS(error) ? count : -1;
}

/// Null if there is no such zone.
static inline UCalendar *cicu_open_calendar(const UChar *zone, int32_t count) {
  UErrorCode error = U_ZERO_ERROR;
  UChar name[128];
  UBool isKnown;
  ucal_getCanonicalTimeZoneID(zone, count, name, 128, &isKnown, &error);
  return ucal_open(zone, count, "en_US", UCAL_GREGORIAN, &error);
}

static inline void cicu_close_calendar(UCalendar *calendar) { ucal_close(calendar); }

/// Unix milliseconds of a time on the clocks of the calendar's zone. Months begin at 1.
static inline double cicu_time(UCalendar *calendar, int year, int month, int day, int hour, int minute, int second) {
  UErrorCode error = U_ZERO_ERROR;
  ucal_clear(calendar);
  ucal_setDateTime(calendar, year, month - 1, day, hour, minute, second, &error);
  return ucal_getMillis(calendar, &error);
}
