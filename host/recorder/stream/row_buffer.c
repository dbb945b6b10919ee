/*
 * row_buffer.c: groups the pending rows of a stream by header and day.
 *
 * Module: recorder/stream.
 */
#include "row_buffer.h"

#include <stdlib.h>
#include <string.h>

#include "shared_log.h"

#define SPARE_SIZE_MAX 16384

void row_buffer_free(struct row_buffer *list) {
    while (list != NULL) {
        struct row_buffer *next = list->next;

        qres_buffer_free(&list->header);
        qres_buffer_free(&list->rows);
        free(list->count_by_part);
        free(list);
        list = next;
    }
}

static bool matches(const struct row_buffer *buffer,
                    enum stream_content content, const struct stream_row *row,
                    const char *day) {
    struct qres_cell header = row->header;

    return !buffer->is_series && buffer->content == content &&
           buffer->quotes_strings == row->quotes_strings &&
           buffer->header.size == header.size &&
           memcmp(buffer->header.data, header.text, header.size) == 0 &&
           memcmp(buffer->day, day, ARCHIVE_DAY_SIZE - 1) == 0;
}

/* Rows with the same header and day always keep their order. */
static struct row_buffer *find_buffer(struct stream *stream,
                                      enum stream_content content,
                                      const struct stream_row *row,
                                      const char day[ARCHIVE_DAY_SIZE]) {
    struct qres_cell header = row->header;
    struct row_buffer **at = &stream->pending;
    struct row_buffer *latest = NULL;

    for (; *at != NULL; at = &(*at)->next) {
        if (!stream->config.is_ordered && matches(*at, content, row, day)) {
            return *at;
        }
        latest = (*at)->content == content ? *at : latest;
    }
    if (latest != NULL && matches(latest, content, row, day)) {
        return latest;
    }
    *at = stream->spare != NULL ? stream->spare : calloc(1, sizeof **at);
    stream->spare = NULL;
    if (*at != NULL &&
        qres_buffer_put(&(*at)->header, header.text, header.size) != QRES_OK) {
        row_buffer_free(*at);
        *at = NULL;
    }
    if (*at == NULL) {
        return NULL;
    }
    (*at)->content = content;
    (*at)->quotes_strings = row->quotes_strings;
    memcpy((*at)->day, day, ARCHIVE_DAY_SIZE);
    return *at;
}

struct row_buffer *row_buffer_add(struct stream *stream,
                                  enum stream_content content,
                                  const struct stream_row *row) {
    struct qres_cell cells = row->cells;
    char day[ARCHIVE_DAY_SIZE];
    struct row_buffer *buffer;
    size_t before;

    archive_day_of(row->time_s, day);
    buffer = find_buffer(stream, content, row, day);
    if (buffer == NULL) {
        return NULL;
    }
    before = buffer->rows.size;
    if (qres_buffer_put(&buffer->rows, cells.text, cells.size) != QRES_OK ||
        qres_buffer_put(&buffer->rows, "\n", 1) != QRES_OK) {
        buffer->rows.size = before;
        return NULL;
    }
    buffer->count++;
    stream->pending_size += cells.size + 1;
    return buffer;
}

int row_buffer_add_series(struct stream *stream, const struct series_row *row) {
    struct row_buffer **at = &stream->pending;
    struct row_buffer *buffer = NULL;
    size_t before;

    for (; *at != NULL; at = &(*at)->next) {
        buffer = (*at)->content == STREAM_ROWS ? *at : buffer;
    }
    if (buffer == NULL || !buffer->is_series ||
        buffer->rows.size > SHARED_LOG_PAYLOAD_MAX - SERIES_RECORD_ROW_MAX) {
        buffer =
            stream->spare != NULL ? stream->spare : calloc(1, sizeof *buffer);
        stream->spare = NULL;
        if (buffer == NULL) {
            return QRES_E_MEMORY;
        }
        buffer->content = STREAM_ROWS;
        buffer->is_series = true;
        buffer->record = (struct series_record_writer){0};
        *at = buffer;
    }
    before = buffer->rows.size;
    if (series_record_put(&buffer->record, &buffer->rows, row) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    buffer->count++;
    stream->pending_size += buffer->rows.size - before;
    return QRES_OK;
}

/* Allocating and freeing the same sizes every second fragments the heap. */
void row_buffer_recycle(struct stream *stream, struct row_buffer *list) {
    while (list != NULL) {
        struct row_buffer *buffer = list;

        list = buffer->next;
        buffer->next = NULL;
        if (stream->spare != NULL || buffer->rows.capacity > SPARE_SIZE_MAX) {
            row_buffer_free(buffer);
            continue;
        }
        buffer->header.size = 0;
        buffer->rows.size = 0;
        buffer->count = 0;
        buffer->is_series = false;
        free(buffer->count_by_part);
        buffer->count_by_part = NULL;
        stream->spare = buffer;
    }
}
