#include "CUnicode.h"

#include <unicode/ucal.h>
#include <unicode/uchar.h>
#include <unicode/udat.h>
#include <unicode/unorm2.h>
#include <unicode/uscript.h>
#include <unicode/uspoof.h>
#include <unicode/utf16.h>
#include <unicode/utrans.h>
#include <unicode/uversion.h>

void cicu_version(uint8_t version[4]) { u_getVersion(version); }

static bool breaks_anywhere(int32_t c) {
  switch (u_getIntPropertyValue(c, UCHAR_LINE_BREAK)) {
  case U_LB_COMPLEX_CONTEXT: case U_LB_IDEOGRAPHIC: case U_LB_CONDITIONAL_JAPANESE_STARTER: case U_LB_NONSTARTER:
  case U_LB_H2: case U_LB_H3: case U_LB_JL: case U_LB_JV: case U_LB_JT: return true;
  default: return false;
  }
}

bool cicu_has(int32_t c, cicu_trait trait) {
  switch (trait) {
  case cicu_letter: return U_GET_GC_MASK(c) & U_GC_L_MASK;
  case cicu_mark: return U_GET_GC_MASK(c) & U_GC_M_MASK;
  case cicu_number: return U_GET_GC_MASK(c) & U_GC_N_MASK;
  case cicu_alphabetic: return u_hasBinaryProperty(c, UCHAR_ALPHABETIC);
  case cicu_space: return u_hasBinaryProperty(c, UCHAR_WHITE_SPACE);
  case cicu_ignorable: return u_hasBinaryProperty(c, UCHAR_DEFAULT_IGNORABLE_CODE_POINT);
  case cicu_pictograph: return u_hasBinaryProperty(c, UCHAR_EXTENDED_PICTOGRAPHIC);
  case cicu_skin_tone: return u_hasBinaryProperty(c, UCHAR_EMOJI_MODIFIER);
  case cicu_flag_letter: return u_hasBinaryProperty(c, UCHAR_REGIONAL_INDICATOR);
  case cicu_indic: return u_getIntPropertyValue(c, UCHAR_INDIC_SYLLABIC_CATEGORY) != U_INSC_OTHER;
  case cicu_breaks_anywhere: return breaks_anywhere(c);
  }
  return false;
}

int32_t cicu_digit(int32_t c) { return u_charDigitValue(c); }

int32_t cicu_script(int32_t c) { return u_getIntPropertyValue(c, UCHAR_SCRIPT); }
const int32_t cicu_latin = USCRIPT_LATIN, cicu_greek = USCRIPT_GREEK, cicu_cyrillic = USCRIPT_CYRILLIC,
              cicu_arabic = USCRIPT_ARABIC, cicu_hebrew = USCRIPT_HEBREW, cicu_syriac = USCRIPT_SYRIAC,
              cicu_common = USCRIPT_COMMON;

static const UNormalizer2 *normalizer_of(cicu_form form, UErrorCode *error) {
  return form == cicu_composed     ? unorm2_getNFCInstance(error)
         : form == cicu_decomposed ? unorm2_getNFDInstance(error)
                                   : unorm2_getNFKCCasefoldInstance(error);
}

int32_t cicu_normalize(cicu_form form, const uint16_t *text, int32_t count, uint16_t *out, int32_t space) {
  UErrorCode error = U_ZERO_ERROR;
  int32_t length = unorm2_normalize(normalizer_of(form, &error), text, count, out, space, &error);
  return U_SUCCESS(error) || error == U_BUFFER_OVERFLOW_ERROR ? length : -1;
}

int32_t cicu_longest_run(cicu_form form, const uint16_t *text, int32_t count) {
  UErrorCode error = U_ZERO_ERROR;
  const UNormalizer2 *normalizer = normalizer_of(form, &error);
  int32_t longest = 0, run = 0;
  for (int32_t place = 0; place < count && U_SUCCESS(error);) {
    UChar32 c;
    U16_NEXT(text, place, count, c);
    run = unorm2_hasBoundaryBefore(normalizer, c) ? 0 : run + 1;
    if (run > longest) longest = run;
  }
  return longest;
}

int32_t cicu_decomposition(cicu_form form, int32_t c, uint16_t *out, int32_t space) {
  UErrorCode error = U_ZERO_ERROR;
  int32_t length = unorm2_getDecomposition(normalizer_of(form, &error), c, out, space, &error);
  return U_SUCCESS(error) ? length : -1;
}

uint8_t cicu_combining_class(int32_t c) { return u_getCombiningClass(c); }

void *cicu_open_latin_to_ascii(void) {
  UErrorCode error = U_ZERO_ERROR;
  return utrans_openU(u"Latin-ASCII", -1, UTRANS_FORWARD, NULL, 0, NULL, &error);
}

int32_t cicu_transliterate(const void *rules, uint16_t *text, int32_t count, int32_t space) {
  UErrorCode error = U_ZERO_ERROR;
  int32_t limit = count;
  utrans_transUChars(rules, text, &count, space, 0, &limit, &error);
  return U_SUCCESS(error) ? count : -1;
}

void *cicu_open_spoof_checker(void) {
  UErrorCode error = U_ZERO_ERROR;
  USpoofChecker *checker = uspoof_open(&error);
  uspoof_setChecks(checker, USPOOF_INVISIBLE | USPOOF_HIDDEN_OVERLAY | USPOOF_RESTRICTION_LEVEL, &error);
  if (U_SUCCESS(error)) uspoof_setRestrictionLevel(checker, USPOOF_MODERATELY_RESTRICTIVE);
  return checker;
}

int32_t cicu_skeleton(const void *checker, const uint16_t *text, int32_t count, uint16_t *out, int32_t space) {
  UErrorCode error = U_ZERO_ERROR;
  int32_t length = uspoof_getSkeleton(checker, 0, text, count, out, space, &error);
  return U_SUCCESS(error) || error == U_BUFFER_OVERFLOW_ERROR ? length : -1;
}

bool cicu_has_hidden_mark(const void *checker, const uint16_t *text, int32_t count) {
  UErrorCode error = U_ZERO_ERROR;
  return uspoof_check2(checker, text, count, NULL, &error) & (USPOOF_INVISIBLE | USPOOF_HIDDEN_OVERLAY);
}

bool cicu_mixes_scripts(const void *checker, const uint16_t *text, int32_t count) {
  UErrorCode error = U_ZERO_ERROR;
  return uspoof_check2(checker, text, count, NULL, &error) & USPOOF_RESTRICTION_LEVEL;
}

void *cicu_open_calendar(const uint16_t *zone, int32_t count) {
  UErrorCode error = U_ZERO_ERROR;
  UChar name[128];
  UBool isKnown;
  ucal_getCanonicalTimeZoneID(zone, count, name, 128, &isKnown, &error);
  return ucal_open(zone, count, "en_US", UCAL_GREGORIAN, &error);
}

void cicu_close_calendar(void *calendar) { ucal_close(calendar); }

double cicu_time(void *calendar, int year, int month, int day, int hour, int minute, int second) {
  UErrorCode error = U_ZERO_ERROR;
  ucal_clear(calendar);
  ucal_setDateTime(calendar, year, month - 1, day, hour, minute, second, &error);
  return ucal_getMillis(calendar, &error);
}

int32_t cicu_month_names(const char *language, uint16_t *out, int32_t space) {
  const UDateFormatSymbolType forms[] = {UDAT_MONTHS, UDAT_SHORT_MONTHS, UDAT_STANDALONE_MONTHS};
  UErrorCode error = U_ZERO_ERROR;
  UDateFormat *format = udat_open(UDAT_NONE, UDAT_LONG, language, u"UTC", -1, NULL, 0, &error);
  int32_t count = 0;
  for (int name = 0; name < 3 * 12 && U_SUCCESS(error) && count < space; name++) {
    count += udat_getSymbols(format, forms[name / 12], name % 12, out + count, space - count, &error) + 1;
  }
  udat_close(format);
  return U_SUCCESS(error) && count <= space ? count : 0;
}
