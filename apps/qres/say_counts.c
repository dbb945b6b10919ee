/*
 * say_counts.c: what was mended, what was left out.
 *
 * Program: qres.
 */
#include "say_counts.h"

#include <inttypes.h>

#include "packer.h"

void say_mended(const char *name, const struct pack_counts *counts) {
    if (counts->mended != 0) {
        say("%s: warning: %u of its parts failed the round-trip check and were "
            "stored with a simpler encoding; the file is intact, but please "
            "report this bug",
            name, (unsigned)counts->mended);
    }
}

void say_left_out(const struct qres_counts *counts, const char *path) {
    if (counts->odd_rows != 0) {
        say("%s: skipped %" PRIu64
            " malformed row%s (not matching the columns of the table)",
            path, counts->odd_rows, counts->odd_rows == 1 ? "" : "s");
    }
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
    if (counts->text_cells != 0) {
        say("%s: %" PRIu64 " text cell%s in numeric columns converted to NaN",
            path, counts->text_cells, counts->text_cells == 1 ? "" : "s");
    }
    if (counts->doubtful_times) {
        say("%s: ambiguous timestamps in column \"%s\": parsed as %s, but %s "
            "also matches; choose one with `qres cat --time-format`",
            path, counts->time_name, counts->time_format, counts->other_format);
    }
    if (counts->gap_columns != 0) {
        say("%s: nulls in %u integer column%s are written as %" PRId64, path,
            (unsigned)counts->gap_columns, counts->gap_columns == 1 ? "" : "s",
            INT64_MIN);
    }
}
