/*
 * resuming.c: what the archive has of a source when it begins.
 *
 * Program: qresd.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive_paths.h"
#include "fold.h"
#include "parts.h"
#include "source_kinds.h"
#include "wall_clock.h"

/*
 * Rows that came to the archive since the position was kept. They are skipped,
 * so they must be durable: the last run may have ended before it synced them.
 */
static int count_rows(struct source *source, enum kept kind,
                      struct fault *fault) {
    const char *file = source->kept.kept[kind].file;
    uint64_t before = source->kept.kept[kind].rows;
    bool is_of_table = kind == KEPT_ROWS && source->table != NULL;
    uint64_t rows = is_of_table ? before : 0;
    struct fault of_count = {0};
    char folder[128];
    char *path;

    (void)snprintf(folder, sizeof folder, "%s%s",
                   is_of_table ? source->table->name : source->name,
                   kept_endings[kind]);
    path = file[0] == '\0' ? NULL : archive_path(source->state, folder, file);
    if (path == NULL || fold_secure(path, fault) != QRES_OK) {
    } else if (is_of_table) {
        rows += parts_count(source, path, before, &of_count);
    } else {
        (void)archive_count(path, &rows, &of_count);
    }
    free(path);
    if (of_count.result != QRES_OK) {
        news("%s: the last lines may be recorded twice: %s", source->name,
             of_count.reason);
    }
    rows += source->kept.kept[kind].done;
    source->since[kind] = rows > before ? rows - before : 0;
    return fault->result;
}

static int load_position(struct source *source, struct fault *fault) {
    struct position *kept = &source->kept;
    int found = position_load(kept, source->state, source->name);

    if (found < 0) {
        (void)fault_system(fault, "cannot read the position in the file");
    }
    if (found != 1) {
        position_free(kept);
        return fault->result;
    }
    if (count_rows(source, KEPT_ROWS, fault) != QRES_OK ||
        count_rows(source, KEPT_TEXT, fault) != QRES_OK) {
        position_free(kept);
        return fault->result;
    }
    if (qres_buffer_put(&source->lines.title, kept->title.data,
                        kept->title.size) != QRES_OK) {
        position_free(kept);
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    /* Without a file, the position is saved again before the first row. */
    memset(kept->kept, 0, sizeof kept->kept);
    for (unsigned i = 0; i < POSITION_KINDS; i++) {
        kept->kept[i].done = source->skip[i] = source->since[i];
    }
    source->lines.is_fresh = source->lines.title.size != 0;
    source->lines.is_kept = true;
    source->at = kept->place;
    line_marks_copy(&source->marks, &kept->marks, kept->place.offset);
    return QRES_OK;
}

bool source_resume(struct source *source) {
    struct fault fault = {0};

    if (source->is_begun || source->is_test) {
        return true;
    }
    if (source->lock < 0) {
        source->lock = position_lock(source->state, source->name);
    }
    if (source->lock < 0 && errno == EWOULDBLOCK) {
        if (!source->is_held) {
            news("%s: waits for another recorder of it to end", source->name);
        }
        source->is_held = true;
        return false;
    }
    source->is_begun = load_position(source, &fault) == QRES_OK;
    if (!source->is_begun && source->table == NULL) {
        source_fail(source, &fault);
    } else if (!source->is_begun) {
        source_report(source, "cannot resume", errno);
    }
    return source->is_begun;
}

void source_know_last_day(struct source *source) {
    const struct source *writer =
        source->table != NULL ? source->table : source;
    struct archive_list days;
    struct fault fault = {0};
    struct qres_moment moment;
    char today[40];

    wall_clock_text(today);
    if (archive_list(&days, source->state, writer->name, "0000-00-00", today,
                     &fault) != QRES_OK) {
        return;
    }
    if (days.count != 0) {
        const char *name = strrchr(days.paths[days.count - 1], '/') + 1;
        struct qres_cell day = {(const uint8_t *)name, ARCHIVE_DAY_SIZE - 1};

        if (qres_moment_read("%Y-%m-%d", day, &moment)) {
            source->lines.clock.recorded_s = moment.clock_ns / 1000000000;
        }
    }
    archive_list_free(&days);
}

void source_know_names(struct source *source) {
    struct archive_list days;
    struct qres_buffer head = {0};
    struct fault fault = {0};

    if (archive_list(&days, source->state, source->name, "0000-00-00",
                     "9999-99-99", &fault) != QRES_OK) {
        return;
    }
    if (days.count != 0 &&
        archive_names(days.paths[days.count - 1], &head, &fault) == QRES_OK &&
        tick_know(&source->lines.tick,
                  (struct qres_cell){head.data, head.size}) != QRES_OK) {
        news("%s: does not know all names from before", source->name);
    }
    qres_buffer_free(&head);
    archive_list_free(&days);
}
