/*
 * position.c: five lines in STATE/follow/STREAM.
 *
 *     INODE OFFSET SUM HEAD_SIZE HEAD
 *     NAMES OF THE COLUMNS
 *     FILE ROWS DONE          of the table; FILE is "-" where there is none
 *     FILE ROWS DONE          of text
 *     END SIZE SUM ...        line marks; release 0.3 has none
 *
 * A further "FILE ROWS" follows DONE for each other file that was open.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "damage_report.h"
#include "expected_files.h"
#include "qres/hash.h"

#define POSITION_PATH "%s/follow/%.152s"
#define SUMMED        64   /* bytes */
#define HEAD_MOST     4096 /* names of many columns, and a row */

/* 0: they cannot be read. */
static uint32_t sum_of(int fd, uint64_t offset, size_t size) {
    uint8_t bytes[HEAD_MOST];
    ssize_t got = pread(fd, bytes, size, (off_t)offset);

    return got == (ssize_t)size ? qres_crc32c(0, bytes, size) : 0;
}

uint32_t place_sum(int fd, uint64_t offset) {
    size_t size = offset < SUMMED ? (size_t)offset : SUMMED;

    return sum_of(fd, offset - size, size);
}

void place_note(struct place *place, int fd) {
    uint32_t size =
        place->offset < HEAD_MOST ? (uint32_t)place->offset : HEAD_MOST;
    uint32_t head = size > place->head_size ? sum_of(fd, 0, size) : 0;

    place->sum = place_sum(fd, place->offset);
    if (head != 0) {
        place->head_size = size;
        place->head = head;
    }
}

bool place_is_known(const struct place *place) {
    return place->sum != 0 || place->head_size != 0;
}

/* A file whose first lines were edited is still known by its last ones. */
int place_matches(const struct place *place, const struct line_marks *marks,
                  int fd) {
    const struct line_mark head = {place->head_size, place->head_size,
                                   place->head};
    const struct line_mark end = {
        place->offset,
        place->offset < SUMMED ? (uint32_t)place->offset : SUMMED, place->sum};
    struct stat facts;
    int result =
        fstat(fd, &facts) != 0 ? -1 : (uint64_t)facts.st_size >= place->offset;

    if (result == 1 && place->sum != 0) {
        result = line_mark_matches(end, fd);
    }
    if (result == 1 && marks->count != 0) {
        result = line_mark_matches(marks->list[marks->count - 1], fd);
    }
    if (result != 1) {
        return result;
    }
    result = line_mark_matches(head, fd);
    return result == 0 && (uint64_t)facts.st_size >= place->head_size
               ? line_marks_end_matches(marks, fd)
               : result;
}

int position_lock(const char *state, const char *stream) {
    return state_file_lock(STATE_PATH(POSITION_PATH ".lock", state, stream),
                           "in use", &(struct fault){0});
}

/* Reads "FILE ROWS" and moves past it. False at the end of the line. */
static bool read_file(struct position_kept *kept, char **at) {
    char *name = *at + strspn(*at, " ");
    size_t size = strcspn(name, " ");
    struct position_file *file;

    if (name[size] != ' ' || size >= POSITION_FILE_SIZE ||
        kept->count == POSITION_FILE_COUNT_MAX) {
        return false;
    }
    file = &kept->files[kept->count++];
    *file = (struct position_file){.rows = strtoull(name + size, at, 10)};
    memcpy(file->name, name, *name == '-' ? 0 : size);
    return true;
}

static void read_kept(struct position_kept *kept, char *at) {
    if (at != NULL && read_file(kept, &at)) {
        kept->done = strtoull(at, &at, 10);
        while (read_file(kept, &at)) {
        }
    }
}

static void read_marks(struct position *position, const char *line) {
    struct line_mark mark;
    char *end;

    do {
        mark.end = strtoull(line, &end, 10);
        mark.size = (uint32_t)strtoul(end, &end, 10);
        mark.sum = (uint32_t)strtoul(end, &end, 10);
        line = end;
    } while (mark.end <= position->place.offset &&
             line_marks_put(&position->marks, mark));
}

/* Earlier releases wrote fewer numbers and fewer lines. */
static bool parse_position(struct position *position,
                           const struct qres_buffer *text) {
    struct place *place = &position->place;
    size_t at = 0;
    char *line = state_file_line(text, &at);
    char *end = line;
    size_t title_at = at;

    place->inode = line != NULL ? strtoull(line, &end, 10) : 0;
    if (end == line || *end != ' ') {
        return false;
    }
    place->offset = strtoull(end, &end, 10);
    place->sum = (uint32_t)strtoul(end, &end, 10);
    place->head_size = (uint32_t)strtoul(end, &end, 10);
    place->head = (uint32_t)strtoul(end, NULL, 10);
    line = state_file_line(text, &at);
    if (place->head_size > HEAD_MOST ||
        (at > title_at + 1 && qres_buffer_put(&position->title, line,
                                              at - title_at - 1) != QRES_OK)) {
        return false;
    }
    for (unsigned i = 0; i < POSITION_KINDS; i++) {
        read_kept(&position->kept[i], state_file_line(text, &at));
    }
    if ((line = state_file_line(text, &at)) != NULL) {
        read_marks(position, line);
    }
    return true;
}

int position_load(struct position *position, const char *state,
                  const char *stream, struct fault *fault) {
    struct qres_buffer text = {0};
    const char *path = STATE_PATH(POSITION_PATH, state, stream);
    struct fault cause = {0};
    bool is_complete;
    bool is_read;

    position_free(position);
    if (state_file_read(path, &text, &cause) != QRES_OK) {
        return fault_set(fault, cause.result,
                         "cannot read the saved read position: %s",
                         cause.reason);
    }
    is_complete = text.size != 0 && text.data[text.size - 1] == '\n';
    is_read = parse_position(position, &text);
    /* The next save would hide the loss. */
    if (text.data != NULL ? !is_read || !is_complete
                          : expected_is_missed(EXPECTED_POSITION, path)) {
        (void)damage_record(
            state,
            damage_report_make(DAMAGE_LOST, path + strlen(state) + 1,
                               "the read position was missing or damaged, so "
                               "lines may be recorded twice"),
            &(struct fault){0});
    }
    if (!is_read && text.data != NULL) {
        news("%s: the saved read position is corrupt; reading the file from "
             "the start, so some lines may be recorded twice",
             stream);
    }
    qres_buffer_free(&text);
    return is_read;
}

static int print_kept(const struct position_kept *kept,
                      struct qres_buffer *text) {
    static const struct position_file none = {"-", 0};
    const struct position_file *first = kept->count != 0 ? kept->files : &none;

    RETURN_IF_ERROR(state_file_print(text, "%s %" PRIu64 " %" PRIu64,
                                     first->name, first->rows, kept->done));
    for (size_t i = 1; i < kept->count; i++) {
        RETURN_IF_ERROR(state_file_print(
            text, " %s %" PRIu64, kept->files[i].name, kept->files[i].rows));
    }
    return qres_buffer_put(text, "\n", 1);
}

static int print_position(const struct position *position,
                          struct qres_buffer *text) {
    const struct qres_buffer *title = &position->title;
    const struct place *place = &position->place;

    RETURN_IF_ERROR(state_file_print(
        text,
        "%" PRIu64 " %" PRIu64 " %" PRIu32 " %" PRIu32 " %" PRIu32 "\n%.*s\n",
        place->inode, place->offset, place->sum, place->head_size, place->head,
        (int)title->size, title->size == 0 ? "" : (char *)title->data));
    for (unsigned i = 0; i < POSITION_KINDS; i++) {
        RETURN_IF_ERROR(print_kept(&position->kept[i], text));
    }
    for (size_t i = 0; i < position->marks.count; i++) {
        const struct line_mark *mark = &position->marks.list[i];

        RETURN_IF_ERROR(state_file_print(text,
                                         "%" PRIu64 " %" PRIu32 " %" PRIu32 " ",
                                         mark->end, mark->size, mark->sum));
    }
    return qres_buffer_put(text, "\n", 1);
}

int position_save(const struct position *position, const char *state,
                  const char *stream, struct fault *fault) {
    struct qres_buffer text = {0};
    int result =
        print_position(position, &text) != QRES_OK
            ? fault_memory(fault)
            : state_file_write(STATE_PATH(POSITION_PATH, state, stream), 0,
                               qres_buffer_view(&text), fault);

    if (result == QRES_OK) {
        expected_add(EXPECTED_POSITION,
                     STATE_PATH(POSITION_PATH, state, stream));
    }
    qres_buffer_free(&text);
    return result;
}

void position_free(struct position *position) {
    qres_buffer_free(&position->title);
    line_marks_free(&position->marks);
    *position = (struct position){.place = {.inode = 0}};
}
