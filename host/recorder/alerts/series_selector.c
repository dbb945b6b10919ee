/*
 * series_selector.c: selects series by STREAM:FIELD{TAG=VALUE}, with patterns.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 7.1.
 */
#include "series_selector.h"

#include <stdio.h>
#include <string.h>

#include "databases.h"
#include "recorder_alerts.h"
#include "state_file.h"
#include "store_row.h"

/* ---- parsing ------------------------------------------------------------ */

bool word_reader_skip(struct word_reader *reader, const char *symbol) {
    reader->at += strspn(reader->at, WORD_BLANKS);
    if (strncmp(reader->at, symbol, strlen(symbol)) != 0) {
        return false;
    }
    reader->at += strlen(symbol);
    return true;
}

/* Writes `star` for each * that is neither quoted nor escaped. */
static const char *copy_word(struct word_reader *reader, const char *ends,
                             char star) {
    const char *at = reader->at + strspn(reader->at, WORD_BLANKS);
    char quote = *at == '\'' ? '\'' : '"';
    char *word = reader->out;
    size_t size = 0;
    size_t kept = 0;

    for (; *at != '\0' && (reader->is_quoted || strchr(ends, *at) == NULL);
         at++) {
        bool is_blank = !reader->is_quoted && strchr(WORD_BLANKS, *at) != NULL;

        if (*at == quote) {
            reader->is_quoted = !reader->is_quoted;
        } else if (*at == '*' && !reader->is_quoted) {
            word[size++] = star;
            kept = size;
        } else {
            at += at[0] == '\\' && at[1] != '\0';
            word[size++] = *at;
            kept = is_blank ? kept : size;
        }
    }
    word[kept] = '\0';
    reader->at = at;
    reader->out += kept + 1;
    return word;
}

const char *word_reader_take(struct word_reader *reader, const char *ends) {
    const char *word = copy_word(reader, ends, '*');

    reader->hash = alert_hash(reader->hash, word);
    return word;
}

/* The hash is stored, and covers the word as it was typed. */
static const char *take_pattern(struct word_reader *reader, const char *ends) {
    struct word_reader start = *reader;

    (void)word_reader_take(reader, ends);
    return copy_word(&start, ends, PATTERN_ANY);
}

static const char *parse_tags(struct series_selector *selector,
                              struct word_reader *reader) {
    while (!word_reader_skip(reader, "}")) {
        struct selector_tag *tag = &selector->tags[selector->tag_count];
        bool is_rest;

        if (selector->tag_count == SELECTOR_TAG_MAX) {
            return "select at most 16 tags";
        }
        if ((selector->tag_count != 0 || selector->is_exact) &&
            !word_reader_skip(reader, ",")) {
            return "expected } after the tags";
        }
        is_rest = reader->at[strspn(reader->at, WORD_BLANKS)] == '*';
        tag->name = qres_cell_of(word_reader_take(reader, "=,}!"));
        is_rest &= tag->name.size == 1;
        tag->is_class = qres_cell_is(tag->name, "device_class");
        selector->has_class |= tag->is_class;
        tag->is_negated = word_reader_skip(reader, "!");
        if (tag->name.size == 0 || !word_reader_skip(reader, "=") ||
            word_reader_skip(reader, "~") || word_reader_skip(reader, "=")) {
            return "expected tags as {TAG=VALUE,TAG!=VALUE}; use * for any "
                   "text, or omit a tag to select all its values";
        }
        if (tag->is_negated) {
            reader->hash = alert_hash(reader->hash, "!");
        }
        tag->pattern = take_pattern(reader, ",}");
        /* With any other value, * is the name of a tag. */
        is_rest &= !tag->is_negated && tag->pattern[0] == '\0';
        selector->is_exact |= is_rest;
        selector->tag_count += !is_rest;
    }
    return NULL;
}

const char *series_selector_parse(struct series_selector *selector,
                                  struct word_reader *reader,
                                  const char *ends) {
    const char *remedy = NULL;
    char target_ends[10];

    *selector = (struct series_selector){.target = ""};
    if (strpbrk(reader->at, "\r\n") != NULL) {
        return "write it on one line";
    }
    (void)snprintf(target_ends, sizeof target_ends, "{%s", ends);
    selector->target = take_pattern(reader, target_ends);
    selector->has_braces = word_reader_skip(reader, "{");
    if (selector->target[0] == '\0') {
        remedy = "expected STREAM:FIELD{TAG=VALUE}; use * for any stream";
    } else if (selector->has_braces) {
        remedy = parse_tags(selector, reader);
    }
    return reader->is_quoted ? "add the closing quote" : remedy;
}

/* ---- matching ----------------------------------------------------------- */

/* After a mismatch, only the latest wildcard needs to cover more text. */
bool name_pattern_matches(const char *pattern, struct qres_cell name) {
    const char *resume = NULL;
    size_t covered = 0;

    for (size_t at = 0; at < name.size;) {
        if (*pattern == PATTERN_ANY) {
            resume = ++pattern;
            covered = at;
        } else if (*pattern != '\0' && (uint8_t)*pattern == name.text[at]) {
            pattern++;
            at++;
        } else if (resume != NULL) {
            pattern = resume;
            at = ++covered;
        } else {
            return false;
        }
    }
    while (*pattern == PATTERN_ANY) {
        pattern++;
    }
    return *pattern == '\0';
}

/* For MEASUREMENT@DATABASE and MEASUREMENT@DATABASE@POLICY, as patterns. */
static bool names_database(const char *typed, const char *state,
                           const char *stream, const char *measurement) {
    struct stream_owner owner;

    (void)stream_owner_read(state, stream, &owner, &(struct fault){0});
    return owner.database[0] != '\0' &&
           (name_pattern_matches(typed,
                                 qres_cell_of(STATE_PATH("%s@%s", measurement,
                                                         owner.database))) ||
            name_pattern_matches(
                typed, qres_cell_of(STATE_PATH("%s@%s@%s", measurement,
                                               owner.database, owner.policy))));
}

/* A name covers a measurement in all databases, unless it has an @. */
static bool names_stream(const struct series_selector *selector,
                         const char *typed, const char *state,
                         const char *stream) {
    const bool has_at = strchr(typed, '@') != NULL;
    char usual[STREAM_NAME_SIZE];
    char measurement[STREAM_NAME_SIZE];
    char name[STREAM_NAME_SIZE];

    stream_case_usual(stream, usual);
    (void)stream_name_measurement(usual, measurement);
    if (has_at && !selector->is_one_stream && !stream_name_is_internal(usual) &&
        names_database(typed, state, stream, measurement)) {
        return true;
    }
    if (strchr(typed, PATTERN_ANY) != NULL) {
        (void)stream_name_unescape(usual, name);
        return name_pattern_matches(typed,
                                    qres_cell_of(has_at ? name : measurement));
    }
    if (database_names_stream(state, typed, stream)) {
        return true;
    }
    if (selector->is_one_stream || strchr(usual, '@') == NULL ||
        stream_name_is_internal(usual)) {
        return false;
    }
    usual[strcspn(usual, "@")] = '\0';
    return strcmp(typed, measurement) == 0 || strcmp(typed, usual) == 0;
}

bool series_selector_is_stream(const struct series_selector *selector,
                               const char *state, const char *stream) {
    return names_stream(selector, selector->target, state, stream);
}

/* Names may contain the separator, so each one in the target is tried. */
const char *series_selector_field(const struct series_selector *selector,
                                  const char *state, const char *stream) {
    const char *target = selector->target;
    bool has_colon = strchr(target, ':') != NULL;
    bool splits_at_dots = true;
    char typed[STREAM_NAME_SIZE] = "";

    for (size_t at = 1; at < STREAM_NAME_SIZE && target[at] != '\0'; at++) {
        typed[at - 1] = target[at - 1];
        /* In *.door:value, the wildcard alone would match every stream. */
        splits_at_dots &= !has_colon || target[at - 1] != PATTERN_ANY;
        if ((target[at] == ':' || (target[at] == '.' && splits_at_dots)) &&
            names_stream(selector, typed, state, stream)) {
            return target + at + 1 + strspn(target + at + 1, " ");
        }
    }
    return NULL;
}

struct qres_cell selector_tag_value(const struct selector_tag *tag,
                                    struct series_key_reader *reader,
                                    struct qres_cell key,
                                    struct qres_cell device_class) {
    struct qres_cell value = series_key_value(reader, key, tag->name);

    return value.size == 0 && tag->is_class ? device_class : value;
}

static bool has_other_tags(const struct series_selector *selector,
                           struct qres_cell key) {
    struct series_key_reader reader;
    struct series_tag tag;

    for (reader.rest = key; series_key_next(&reader, &tag);) {
        size_t i = 0;

        while (i < selector->tag_count &&
               !qres_cell_same(selector->tags[i].name, tag.name)) {
            i++;
        }
        if (i == selector->tag_count && tag.value.size != 0) {
            return true;
        }
    }
    return false;
}

bool series_selector_has_device(const struct series_selector *selector,
                                struct qres_cell key,
                                struct qres_cell device_class) {
    struct series_key_reader reader;

    for (size_t i = 0; i < selector->tag_count; i++) {
        const struct selector_tag *tag = &selector->tags[i];
        struct qres_cell value =
            selector_tag_value(tag, &reader, key, device_class);
        bool is_match = value.size != 0
                            ? name_pattern_matches(tag->pattern, value)
                            : tag->pattern[0] == '\0';

        if (is_match == tag->is_negated) {
            return false;
        }
    }
    return !selector->is_exact || !has_other_tags(selector, key);
}

bool series_selector_matches(const struct series_selector *selector,
                             const char *state, const char *stream,
                             struct qres_cell field, struct qres_cell key,
                             struct qres_cell device_class) {
    const char *pattern;

    if (!series_selector_has_device(selector, key, device_class)) {
        return false;
    }
    pattern = series_selector_field(selector, state, stream);
    return (pattern != NULL && name_pattern_matches(pattern, field)) ||
           series_selector_is_stream(selector, state, stream);
}
