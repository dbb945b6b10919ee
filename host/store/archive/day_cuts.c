/*
 * day_cuts.c: the row numbers that deletions have removed from a day file.
 *
 * Module: store/archive. Spec: spec/deletion.md 3.2.
 */
#include "day_files.h"

#include <string.h>
#include <unistd.h>

#include "qres/bits.h"
#include "state_file.h"
#include "state_paths.h"

#define DAY_CUTS_MAGIC "QRESCUT\1"

/* Reads the runs of a cut, and returns the rows that it keeps of so many. */
static uint64_t count_kept_rows(struct qres_reader *in, uint64_t position) {
    size_t count = qres_reader_size(in, in->size);
    uint64_t kept = 0;

    for (size_t i = 0; i < count; i++) {
        uint64_t run = qres_reader_varint(in);

        run = run < position ? run : position;
        kept += i % 2 == 0 ? run : 0;
        position -= run;
    }
    return kept + position; /* later rows follow the last run */
}

int day_cuts_read(struct day_cuts *cuts, const char *path,
                  struct fault *fault) {
    int result = checked_file_read(STATE_PATH(DAY_CUTS_PATH, path),
                                   DAY_CUTS_MAGIC, &cuts->bytes, fault);
    struct qres_reader in = {.data = cuts->bytes.data,
                             .size = cuts->bytes.size};

    for (cuts->bytes.size = 0; in.position < in.size; cuts->count++) {
        (void)qres_reader_varint(&in);
        (void)count_kept_rows(&in, 0);
        cuts->has_incomplete =
            in.error != QRES_OK ||
            (in.position == in.size &&
             access(STATE_PATH(DAY_REWRITE_PATH, path, cuts->count), F_OK) ==
                 0);
        if (cuts->has_incomplete) {
            break;
        }
        cuts->bytes.size = in.position;
    }
    return result == QRES_E_DATA ? QRES_OK : result;
}

int day_cuts_add(struct day_cuts *cuts, uint32_t first_sum,
                 const struct u64_array *runs) {
    RETURN_IF_ERROR(qres_buffer_varint(&cuts->bytes, first_sum));
    RETURN_IF_ERROR(qres_buffer_varint(&cuts->bytes, runs->count));
    for (size_t i = 0; i < runs->count; i++) {
        RETURN_IF_ERROR(qres_buffer_varint(&cuts->bytes, runs->items[i]));
    }
    cuts->count++;
    return QRES_OK;
}

int day_cuts_write(const struct day_cuts *cuts, const char *path,
                   struct fault *fault) {
    return checked_file_write(STATE_PATH(DAY_CUTS_PATH, path), DAY_CUTS_MAGIC,
                              qres_buffer_view(&cuts->bytes), fault);
}

static bool may_be_forwarded(const char *state, const char *path) {
    int directory_size = (int)(strrchr(path, '/') - path);

    return access(STATE_PATH("%s/forward", state), F_OK) == 0 &&
           !stream_name_is_internal(STATE_PATH("%.*s", directory_size, path));
}

void day_cuts_retire(const char *state, const char *path) {
    uint64_t runs[] = {0, UINT64_MAX};
    const struct u64_array all = {.items = runs, .count = 2};
    struct day_cuts cuts = {0};
    struct fault ignored = {0};

    if (!may_be_forwarded(state, path) ||
        day_cuts_read(&cuts, path, &ignored) != QRES_OK ||
        day_cuts_add(&cuts, 0, &all) != QRES_OK ||
        day_cuts_write(&cuts, path, &ignored) != QRES_OK) {
        (void)unlink(STATE_PATH(DAY_CUTS_PATH, path));
    }
    qres_buffer_free(&cuts.bytes);
}

uint64_t day_cuts_move(const struct day_cuts *cuts, unsigned count,
                       uint32_t first_sum, uint64_t position) {
    struct qres_reader in = {.data = cuts->bytes.data,
                             .size = cuts->bytes.size};

    for (unsigned i = 0; i < cuts->count; i++) {
        uint64_t sum = qres_reader_varint(&in);
        uint64_t kept = count_kept_rows(&in, position);

        if (i >= count) {
            position = i == count && sum != first_sum ? 0 : kept;
        }
    }
    return count < cuts->count ? position : 0;
}
