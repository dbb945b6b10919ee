/*
 * faulty_coder.c: decoders that err, so that what checks them can be seen.
 *
 * Tests. Linked in front of the real ones (ld --wrap) into qres_faulty, which
 * is qres otherwise. A modelled page that begins with 4242 decodes wrongly; so
 * does each group of a table, with FAULTY_TEXT in the environment as long as
 * columns hold its rows, and with FAULTY_ALL always. With FAULTY_CELL the first
 * two cells of the first column change places. With FAULTY_MEMORY=N there is
 * no memory when it is asked for the Nth time.
 */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "qres/codec.h"
#include "text_table.h"

int __real_qres_page_decode_linked(const struct qres_page_output *output,
                                   const uint8_t *page, size_t size,
                                   void *work);
int __wrap_qres_page_decode_linked(const struct qres_page_output *output,
                                   const uint8_t *page, size_t size,
                                   void *work);
int __real_qres_table_decoder_group(struct qres_table_decoder *decoder,
                                    const struct qres_table_group *group);
int __wrap_qres_table_decoder_group(struct qres_table_decoder *decoder,
                                    const struct qres_table_group *group);

void *__real_malloc(size_t size);
void *__wrap_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__wrap_calloc(size_t count, size_t size);
void *__real_realloc(void *before, size_t size);
void *__wrap_realloc(void *before, size_t size);

static int is_there(void) {
    static atomic_uint asked;
    const char *number = getenv("FAULTY_MEMORY");

    if (number == NULL ||
        atomic_fetch_add(&asked, 1) + 1 != strtoul(number, NULL, 10)) {
        return 1;
    }
    errno = ENOMEM;
    return 0;
}

void *__wrap_malloc(size_t size) {
    return is_there() ? __real_malloc(size) : NULL;
}

void *__wrap_calloc(size_t count, size_t size) {
    return is_there() ? __real_calloc(count, size) : NULL;
}

void *__wrap_realloc(void *before, size_t size) {
    return is_there() ? __real_realloc(before, size) : NULL;
}

int __wrap_qres_page_decode_linked(const struct qres_page_output *output,
                                   const uint8_t *page, size_t size,
                                   void *work) {
    int result = __real_qres_page_decode_linked(output, page, size, work);

    if (result == QRES_OK && output->cells[0] == 4242 &&
        page[0] != QRES_METHOD_RAW) {
        output->cells[output->count - 1]++;
    }
    return result;
}

static void swap_cells(const struct qres_table_group *group) {
    int64_t *cells = group->column[0].cells;
    int64_t first = cells[0];

    if (getenv("FAULTY_CELL") != NULL) {
        cells[0] = cells[1];
        cells[1] = first;
    }
}

int __wrap_qres_table_decoder_group(struct qres_table_decoder *decoder,
                                    const struct qres_table_group *group) {
    int result;

    swap_cells(group);
    result = __real_qres_table_decoder_group(decoder, group);
    swap_cells(group);

    return getenv("FAULTY_ALL") != NULL ||
                   (getenv("FAULTY_TEXT") != NULL && group->odd.size == 0)
               ? QRES_E_DATA
               : result;
}
