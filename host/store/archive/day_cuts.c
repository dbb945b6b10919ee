/*
 * day_cuts.c: the row numbers that deletions have removed from a day file.
 *
 * Module: store/archive. Spec: spec/deletion.md 3.2.
 */
#include "day_files.h"

#include <unistd.h>

#include "qres/bits.h"
#include "state_file.h"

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
