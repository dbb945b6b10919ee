/*
 * forward_cursor.c: how far a target has confirmed each queue of a sender.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 5. Changes are appended,
 * so that years of finished day files are not written again and again.
 */
#include "replica_forward_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "qres/hash.h"

#define MAGIC             "qres cursor "
#define HEADER            MAGIC "1\n"
#define LINE_SIZE         (FORWARD_QUEUE_SIZE + 160)
#define OBSOLETE_LINE_MIN 1000 /* before the file is replaced */

/* ---- the table ---------------------------------------------------------- */

static uint32_t add_name(struct forward_cursor *cursor, struct qres_cell name) {
    static const struct forward_queue empty;

    cursor->queues.count = cursor->names.count;
    return ARRAY_PUSH(&cursor->queues, empty) == QRES_OK
               ? name_table_add(&cursor->names, name)
               : NAME_NONE;
}

uint32_t forward_cursor_find(const struct forward_cursor *cursor,
                             const char *stream, const char *file) {
    char name[FORWARD_QUEUE_SIZE];

    (void)snprintf(name, sizeof name, "%s/%s", stream, file);
    return name_table_find(&cursor->names, qres_cell_of(name));
}

uint32_t forward_cursor_add(struct forward_cursor *cursor, const char *stream,
                            const char *file) {
    char name[FORWARD_QUEUE_SIZE];

    (void)snprintf(name, sizeof name, "%s/%s", stream, file);
    return add_name(cursor, qres_cell_of(name));
}

const char *forward_cursor_name(const struct forward_cursor *cursor,
                                uint32_t number,
                                char stream[STREAM_NAME_SIZE]) {
    const char *name = (const char *)name_table_at(&cursor->names, number).text;
    size_t size = strcspn(name, "/");

    (void)snprintf(stream, STREAM_NAME_SIZE, "%.*s", (int)size, name);
    return name + size + 1;
}

int forward_cursor_prune(struct forward_cursor *cursor) {
    struct forward_cursor kept = {0};
    bool has_absent = false;

    for (uint32_t i = 0; i < cursor->names.count; i++) {
        has_absent |= !forward_cursor_at(cursor, i)->is_present;
    }
    if (!has_absent) {
        return QRES_OK;
    }
    for (uint32_t i = 0; i < cursor->names.count; i++) {
        if (!forward_cursor_at(cursor, i)->is_present) {
            continue;
        }
        if (add_name(&kept, name_table_at(&cursor->names, i)) == NAME_NONE) {
            forward_cursor_free(&kept);
            return QRES_E_MEMORY;
        }
        *forward_cursor_at(&kept, kept.names.count - 1) =
            *forward_cursor_at(cursor, i);
    }
    forward_cursor_free(cursor);
    *cursor = kept;
    return QRES_OK;
}

uint64_t forward_cursor_backlog(const struct forward_cursor *cursor) {
    uint64_t count = 0;

    for (uint32_t i = 0; i < cursor->names.count; i++) {
        const struct queue_mark *mark = &forward_cursor_at(cursor, i)->mark;

        count += mark->end - mark->position;
    }
    return count;
}

void forward_cursor_free(struct forward_cursor *cursor) {
    name_table_free(&cursor->names);
    ARRAY_FREE(&cursor->queues);
    *cursor = (struct forward_cursor){0};
}

/* ---- reading ------------------------------------------------------------ */

/* Returns the name of the queue, or NULL if the line is damaged. */
static const char *parse_line(const char *line, struct queue_mark *mark) {
    uint64_t *const numbers[] = {&mark->position,    &mark->end,
                                 &mark->epoch,       &mark->limit,
                                 &mark->fingerprint, &mark->stamp};
    char *at;
    uint64_t checksum = strtoull(line, &at, 10);

    if (checksum != qres_crc32c(0, at, strlen(at))) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        *numbers[i] = strtoull(at, &at, 10);
    }
    return *at == ' ' && strchr(at, '/') != NULL &&
                   strlen(at) <= FORWARD_QUEUE_SIZE &&
                   mark->position <= mark->end
               ? at + 1
               : NULL;
}

static int add_line(struct forward_cursor *cursor, struct qres_cell text) {
    char line[LINE_SIZE] = "";
    struct queue_mark mark;
    const char *name;
    uint32_t number;

    memcpy(line, text.text, text.size < sizeof line ? text.size : 0);
    if (cursor->line_count++ == 0 && strncmp(line, MAGIC, strlen(MAGIC)) == 0) {
        return strcmp(line, MAGIC "1") == 0 ? QRES_OK : QRES_E_VERSION;
    }
    name = parse_line(line, &mark);
    if (name == NULL) {
        return QRES_OK;
    }
    number = add_name(cursor, qres_cell_of(name));
    if (number == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    *forward_cursor_at(cursor, number) =
        (struct forward_queue){.mark = mark, .saved = mark, .is_present = true};
    return QRES_OK;
}

int forward_cursor_parse(struct forward_cursor *cursor, struct qres_cell text) {
    size_t start = 0;
    int result = QRES_OK;

    for (size_t i = 0; i < text.size && result == QRES_OK; i++) {
        if (text.text[i] == '\n') {
            result = add_line(cursor,
                              (struct qres_cell){text.text + start, i - start});
            start = i + 1;
        }
    }
    return result;
}

/*
 * `file_size` stays 0, because a crashed writer may not have synced the file.
 */
int forward_cursor_load(struct forward_cursor *cursor, const char *state,
                        const char *url, struct fault *fault) {
    const char *path = FORWARD_PATH(state, url, "cursor");
    struct qres_buffer text = {0};
    int result = state_file_read(path, &text, fault);

    if (result == QRES_OK) {
        result = forward_cursor_parse(cursor, qres_buffer_view(&text));
    }
    qres_buffer_free(&text);
    return result == QRES_E_VERSION
               ? fault_set(fault, result,
                           "a newer release wrote %.120s; upgrade QRES", path)
               : fault_code(fault, result);
}

/* ---- writing ------------------------------------------------------------ */

static bool has_changed(const struct forward_queue *queue) {
    struct queue_mark saved = queue->saved;

    saved.end = queue->mark.end;
    return memcmp(&saved, &queue->mark, sizeof saved) != 0;
}

static int put_line(const struct forward_cursor *cursor, uint32_t number,
                    struct qres_buffer *text) {
    const struct queue_mark *mark = &forward_cursor_at(cursor, number)->mark;
    char rest[LINE_SIZE];

    (void)snprintf(rest, sizeof rest,
                   " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
                   " %" PRIu64 " %s",
                   mark->position, mark->end, mark->epoch, mark->limit,
                   mark->fingerprint, mark->stamp,
                   (const char *)name_table_at(&cursor->names, number).text);
    return state_file_print(text, "%" PRIu32 "%s\n",
                            qres_crc32c(0, rest, strlen(rest)), rest);
}

int forward_cursor_save(struct forward_cursor *cursor, const char *state,
                        const char *url, struct fault *fault) {
    struct qres_buffer text = {0};
    int result = QRES_OK;

    if (cursor->file_size == 0 ||
        cursor->line_count >
            2 * (size_t)cursor->names.count + OBSOLETE_LINE_MIN) {
        cursor->file_size = 0;
        cursor->line_count = 0;
        result = qres_buffer_put(&text, HEADER, strlen(HEADER));
    }
    for (uint32_t i = 0; i < cursor->names.count && result == QRES_OK; i++) {
        if (cursor->file_size == 0 ||
            has_changed(forward_cursor_at(cursor, i))) {
            result = put_line(cursor, i, &text);
            cursor->line_count++;
        }
    }
    if (result == QRES_OK && text.size != 0) {
        result =
            state_file_write(FORWARD_PATH(state, url, "cursor"),
                             cursor->file_size, qres_buffer_view(&text), fault);
    }
    for (uint32_t i = 0; i < cursor->names.count && result == QRES_OK; i++) {
        forward_cursor_at(cursor, i)->saved =
            forward_cursor_at(cursor, i)->mark;
    }
    cursor->file_size = result == QRES_OK ? cursor->file_size + text.size : 0;
    qres_buffer_free(&text);
    return fault_code(fault, result);
}

uint64_t forward_day_stamp(const char *path) {
    struct stat facts;

    return access(STATE_PATH("%s-tail", path), F_OK) == 0 ||
                   stat(path, &facts) != 0
               ? 0
               : (uint64_t)facts.st_mtime << 32 ^ (uint64_t)facts.st_size;
}

/* ---- forward files ------------------------------------------------------- */

/*
 * The files in STATE/forward, and the default site. Spec: spec/forwarding.md 4
 * and 5.
 */

/* Adding +insecure to a URL must not start its forwarding again. */
unsigned long long forward_url_hash(const char *url) {
    const char *rest = url + strcspn(url, ":");
    unsigned long long number = 0;
    struct qres_blake3 hash;
    uint8_t digest[8];

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, url, strcspn(url, "+:"));
    qres_blake3_push(&hash, rest, strlen(rest));
    qres_blake3_pull(&hash, 0, digest, sizeof digest);
    for (size_t i = 0; i < sizeof digest; i++) {
        number = number << 8 | digest[i];
    }
    return number;
}

int forward_random(uint64_t *number, struct fault *fault) {
    uint64_t random;

    if (platform_random(&random, sizeof random) != 0) {
        return fault_system(fault, "cannot get random bytes");
    }
    *number = random + (random == 0);
    return QRES_OK;
}

static int create_site(const char *path, struct fault *fault) {
    char host[256] = "";
    char line[FORWARD_SITE_SIZE];
    uint64_t random = 0;

    if (forward_random(&random, fault) != QRES_OK) {
        return fault->result;
    }
    (void)gethostname(host, sizeof host - 1);
    host[strcspn(host, ".")] = '\0';
    (void)snprintf(line, sizeof line, "%.48s-%08x\n",
                   forward_site_is_valid(qres_cell_of(host)) ? host : "site",
                   (unsigned)(random & UINT32_MAX));
    return state_file_write(path, 0, qres_cell_of(line), fault);
}

int forward_default_site(const char *state, char site[FORWARD_SITE_SIZE],
                         struct fault *fault) {
    const char *path = STATE_PATH("%s/forward/site", state);
    struct qres_buffer text = {0};
    int lock = state_file_lock(STATE_PATH("%s.lock", path), NULL, fault);

    if (lock < 0) {
        return lock;
    }
    if (access(path, F_OK) == 0 || create_site(path, fault) == QRES_OK) {
        (void)state_file_read(path, &text, fault);
    }
    (void)close(lock);
    text.size -= text.size != 0 && text.data[text.size - 1] == '\n';
    if (forward_site_is_valid(qres_buffer_view(&text))) {
        (void)snprintf(site, FORWARD_SITE_SIZE, "%.*s", (int)text.size,
                       (const char *)text.data);
    } else {
        (void)fault_set(
            fault, QRES_E_DATA,
            "%.120s: invalid site name; correct the file, or set site", path);
    }
    qres_buffer_free(&text);
    return fault->result;
}
