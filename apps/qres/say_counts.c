/*
 * say_counts.c: what was mended, what was left out.
 *
 * Program: qres.
 */
#include "say_counts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "open_file.h"
#include "table_head.h"
#include "unconverted.h"

void say_mended(const char *name, const struct pack_counts *counts) {
    if (counts->mended != 0) {
        say("%s: warning: %u of its parts failed the round-trip check and were "
            "stored with a simpler encoding; the file is intact, but please "
            "report this bug",
            name, (unsigned)counts->mended);
    }
    if (counts->misplaced + counts->ragged != 0) {
        say("%s: warning: queries will refuse the file, because %s; use --join "
            "to match the cells to the columns",
            name,
            counts->misplaced != 0 ? "its header row changes"
                                   : "some rows have fewer or more cells");
    } else if (counts->malformed != 0) {
        say("%s: warning: queries will refuse %" PRIu64 " malformed row%s; "
            "`qres decompress` restores all of the text",
            name, counts->malformed, counts->malformed == 1 ? "" : "s");
    }
    if (counts->similar[0][0] != '\0') {
        say("%s: warning: a later header row has \"%s\" instead of \"%s\", so "
            "they are two columns; if they are one, correct the name and "
            "compress the file again",
            name, counts->similar[1], counts->similar[0]);
    }
}

static void say_columns(const char *name, const char *what,
                        const struct bound_names *columns, const char *remedy) {
    char others[32] = "";

    if (columns->listed != columns->count) {
        (void)snprintf(others, sizeof others, " (%u more)",
                       (unsigned)(columns->count - columns->listed));
    }
    say("%s: %s: %s%s%s", name, what,
        columns->count != 0 ? columns->text : "none", others, remedy);
}

void say_rounded(const char *name, const struct pack_counts *counts) {
    say_columns(name, "rounded columns", &counts->rounded, "");
    if (counts->spared.count != 0) {
        say_columns(name, "axes, coordinates and codes kept exact",
                    &counts->spared, "; to round one, use NAME=E");
    }
}

void say_dates(const char *path, const struct pack_counts *counts) {
    if (counts->time_warning[0] != '\0') {
        say("%s: warning: %s", path, counts->time_warning);
    }
}

void say_left_out(const struct qres_counts *counts, const char *path) {
    if (counts->text_columns != 0) {
        say("%s: omitted %u text column%s from the array", path,
            (unsigned)counts->text_columns,
            counts->text_columns == 1 ? "" : "s");
    }
    if (counts->has_merged) {
        say("%s: too many column names for a NumPy header; adjacent columns of "
            "the same type were merged into fields named by column range, such "
            "as '1:9'",
            path);
    }
    if (counts->gap_columns != 0) {
        say("%s: nulls in %u integer column%s are written as %" PRId64, path,
            (unsigned)counts->gap_columns, counts->gap_columns == 1 ? "" : "s",
            INT64_MIN);
    }
}

/* Some commands read a table several times. */
static bool was_said(const char *text) {
    static struct qres_error said[64];
    static size_t count;
    const size_t room = sizeof said / sizeof said[0];

    for (size_t i = 0; i < count && i < room; i++) {
        if (strcmp(said[i].text, text) == 0) {
            return true;
        }
    }
    memcpy(said[count++ % room].text, text, strlen(text) + 1);
    return false;
}

void say_unconverted(void *context, const struct qres_error *notice) {
    (void)context;
    if ((strstr(notice->text, FILES_PARTIAL) != NULL ||
         strstr(notice->text, UNCONVERTED_OPTION) != NULL) &&
        !was_said(notice->text)) {
        say("%s", notice->text);
    }
}

void say_ambiguous(const char *path, const char *column, const char *format,
                   const char *other) {
    char text[TIME_WARNING_SIZE];

    time_warning_ambiguous(column, format, other, "--time-format", text);
    say("%s: %s", path, text);
}

void say_any_notice(void *context, const struct qres_error *notice) {
    /* The library names the members of its options. */
    static const char *const remedies[][2] = {
        {" with time_format", " with --time-format"},
        {" with column_types", " with --column-types"},
        {" time and time_format", " --time and --time-format"}};
    const char *text = notice->text;

    (void)context;
    for (size_t i = 0; i < sizeof remedies / sizeof remedies[0]; i++) {
        const char *at = strstr(text, remedies[i][0]);

        if (at != NULL) {
            say("%.*s%s%s", (int)(at - text), text, remedies[i][1],
                at + strlen(remedies[i][0]));
            return;
        }
    }
    if (strstr(text, UNCONVERTED_OPTION) == NULL || !was_said(text)) {
        say("%s", text);
    }
}
