/*
 * series_selector.h: selects series by STREAM:FIELD{TAG=VALUE}, with patterns.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 7.1. The field and the tags are
 * optional. A * without quotes or a backslash stands for any text or, as the
 * name of a tag, for all other tags.
 */
#ifndef QRES_HOST_SERIES_SELECTOR_H
#define QRES_HOST_SERIES_SELECTOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"

struct series_key_reader;

#define SELECTOR_TAG_MAX 16
#define WORD_BLANKS      " \t"
/* The wildcard in a parsed pattern. A selector has no line feed of its own. */
#define PATTERN_ANY '\n'

/* Splits a setting into words. Zeroed but for `at` and `out`. */
struct word_reader {
    const char *at;
    char *out;      /* receives the words; 8 bytes more than the text suffice */
    uint64_t hash;  /* alert_hash() of the words so far */
    bool is_quoted; /* a closing quote is missing */
};

/* Skips blanks, and then the symbol if it is next. */
bool word_reader_skip(struct word_reader *reader, const char *symbol);
/* The text before any of `ends`, without outer blanks, quotes and escapes. */
const char *word_reader_take(struct word_reader *reader, const char *ends);

/* Its strings are in the output of its reader. */
struct series_selector {
    const char *target; /* the pattern STREAM:FIELD, or STREAM */
    struct selector_tag {
        struct qres_cell name;
        const char *pattern;
        bool is_negated;
        bool is_class;
    } tags[SELECTOR_TAG_MAX];
    size_t tag_count;
    bool has_braces;
    bool is_exact;      /* it has *="", so a device has no further tags */
    bool is_one_stream; /* a plain name does not cover other databases */
    bool has_class; /* a tag is device_class, which an attribute can supply */
};

/*
 * Reads up to the closing brace or, without tags, up to any of at most 8
 * characters in `ends`. Returns NULL, or the remedy for an error.
 */
const char *series_selector_parse(struct series_selector *selector,
                                  struct word_reader *reader, const char *ends);

/*
 * These three take the stored name of a stream and may read the state
 * directory, so keep their results.
 */

/* Whether the whole target names the stream, which leaves no field. */
bool series_selector_is_stream(const struct series_selector *selector,
                               const char *state, const char *stream);
/* The pattern for the fields of the stream, or NULL if it names none. */
const char *series_selector_field(const struct series_selector *selector,
                                  const char *state, const char *stream);
/* A selector without a field matches all. An empty field is the device. */
bool series_selector_matches(const struct series_selector *selector,
                             const char *state, const char *stream,
                             struct qres_cell field, struct qres_cell key,
                             struct qres_cell device_class);

/* `device_class` stands in for the tag of that name, if the key lacks it. */
struct qres_cell selector_tag_value(const struct selector_tag *tag,
                                    struct series_key_reader *reader,
                                    struct qres_cell key,
                                    struct qres_cell device_class);
bool series_selector_has_device(const struct series_selector *selector,
                                struct qres_cell key,
                                struct qres_cell device_class);
bool name_pattern_matches(const char *pattern, struct qres_cell name);

#endif
