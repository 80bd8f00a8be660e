// What the project needs of ICU. This file must include none of ICU's headers: Foundation brings another version of
// them, and the compiler refuses a Swift module that reaches both.
#pragma once
#include <stdbool.h>
#include <stdint.h>

void cicu_version(uint8_t version[_Nonnull 4]);

typedef enum {
  cicu_letter, cicu_mark, cicu_number, cicu_alphabetic, cicu_space, cicu_ignorable, cicu_pictograph, cicu_skin_tone,
  cicu_flag_letter, cicu_indic, cicu_breaks_anywhere
} cicu_trait;

bool cicu_has(int32_t c, cicu_trait trait);

/// The value of a decimal digit, or -1.
int32_t cicu_digit(int32_t c);

int32_t cicu_script(int32_t c);
extern const int32_t cicu_latin, cicu_greek, cicu_cyrillic, cicu_arabic, cicu_hebrew, cicu_syriac, cicu_common;

typedef enum { cicu_composed, cicu_decomposed, cicu_folded } cicu_form;

/// Returns the length of the result, also if it does not fit, or -1.
int32_t cicu_normalize(cicu_form form, const uint16_t *_Nonnull text, int32_t count, uint16_t *_Nonnull out,
                       int32_t space);

/// The most characters in a row that normalization may reorder, drop, or join with the one before them.
int32_t cicu_longest_run(cicu_form form, const uint16_t *_Nonnull text, int32_t count);

/// What a character becomes before the form orders and composes. Returns its length, or less than 0 if it stays.
int32_t cicu_decomposition(cicu_form form, int32_t c, uint16_t *_Nonnull out, int32_t space);

/// The canonical combining class, by which marks are ordered. Those with 0 keep their places.
uint8_t cicu_combining_class(int32_t c);

void *_Nullable cicu_open_latin_to_ascii(void);

/// Changes the text in its place. Returns its new length, or -1.
int32_t cicu_transliterate(const void *_Nullable rules, uint16_t *_Nonnull text, int32_t count, int32_t space);

/// Several threads may use one checker.
void *_Nullable cicu_open_spoof_checker(void);

/// Returns the length of the result, also if it does not fit, or -1.
int32_t cicu_skeleton(const void *_Nullable checker, const uint16_t *_Nonnull text, int32_t count,
                      uint16_t *_Nonnull out, int32_t space);

bool cicu_has_hidden_mark(const void *_Nullable checker, const uint16_t *_Nonnull text, int32_t count);
bool cicu_mixes_scripts(const void *_Nullable checker, const uint16_t *_Nonnull text, int32_t count);

/// Null if there is no such zone.
void *_Nullable cicu_open_calendar(const uint16_t *_Nonnull zone, int32_t count);
void cicu_close_calendar(void *_Nonnull calendar);

/// Unix milliseconds of a time on the clocks of the calendar's zone. Months begin at 1.
double cicu_time(void *_Nonnull calendar, int year, int month, int day, int hour, int minute, int second);

/// Writes several lists of a language's twelve months, each name followed by a zero. Returns their length.
int32_t cicu_month_names(const char *_Nonnull language, uint16_t *_Nonnull out, int32_t space);
