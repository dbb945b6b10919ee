/*
 * faulty_coder.c: decoders that err, so that what checks them can be seen.
 *
 * Tests. Linked in front of the real ones (ld --wrap) into qres_faulty, which
 * is qres otherwise. A modelled page that begins with 4242 decodes wrongly; so
 * does each group of a table, with FAULTY_TEXT in the environment as long as
 * columns hold its rows, and with FAULTY_ALL always. With FAULTY_CELL the first
 * word of a dictionary changes. With FAULTY_MEMORY=N there is no memory when it
 * is asked for the Nth time.
 */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "qres/codec.h"
#include "text_shape.h"

int __real_qres_page_decode_linked(const struct qres_page_output *output,
                                   const uint8_t *page, size_t size,
                                   void *work);
int __wrap_qres_page_decode_linked(const struct qres_page_output *output,
                                   const uint8_t *page, size_t size,
                                   void *work);
int __real_qres_odd_rows_open(struct qres_roll *odd,
                              const struct qres_table_group *group,
                              struct qres_buffer *text);
int __wrap_qres_odd_rows_open(struct qres_roll *odd,
                              const struct qres_table_group *group,
                              struct qres_buffer *text);
int __real_qres_column_cells_open(struct qres_column_cells *cells,
                                  const struct qres_table_column *column,
                                  uint32_t rows, const struct qres_roll *odd,
                                  struct qres_buffer *text);
int __wrap_qres_column_cells_open(struct qres_column_cells *cells,
                                  const struct qres_table_column *column,
                                  uint32_t rows, const struct qres_roll *odd,
                                  struct qres_buffer *text);

void *__real_malloc(size_t size);
void *__wrap_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__wrap_calloc(size_t count, size_t size);
void *__real_realloc(void *before, size_t size);
void *__wrap_realloc(void *before, size_t size);

static atomic_bool is_exiting;

/* libgcov allocates at exit, and does not check the result. */
static void stop_failing(void) {
    is_exiting = 1;
}

static int is_there(void) {
    static atomic_uint asked;
    const char *number = getenv("FAULTY_MEMORY");
    unsigned count = atomic_fetch_add(&asked, 1) + 1;

    if (count == 1) {
        (void)atexit(stop_failing);
    }
    if (number == NULL || is_exiting || count != strtoul(number, NULL, 10)) {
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

/* The short check and the table decoder share these two functions. */
int __wrap_qres_odd_rows_open(struct qres_roll *odd,
                              const struct qres_table_group *group,
                              struct qres_buffer *text) {
    return getenv("FAULTY_ALL") != NULL ||
                   (getenv("FAULTY_TEXT") != NULL && group->odd.size == 0)
               ? QRES_E_DATA
               : __real_qres_odd_rows_open(odd, group, text);
}

int __wrap_qres_column_cells_open(struct qres_column_cells *cells,
                                  const struct qres_table_column *column,
                                  uint32_t rows, const struct qres_roll *odd,
                                  struct qres_buffer *text) {
    int result = __real_qres_column_cells_open(cells, column, rows, odd, text);

    if (result == QRES_OK && getenv("FAULTY_CELL") != NULL &&
        column->shape.kind == QRES_SHAPE_WORDS && cells->texts.count > 1) {
        text->data[cells->texts.ends.items[0]] ^= 1;
    }
    return result;
}
