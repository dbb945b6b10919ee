/*
 * deletion_notice.c: the requests of a deletion to the recorders.
 *
 * Module: store/archive. Spec: spec/deletion.md 3.1 and 5.
 */
#include "deletion_notice.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "directories.h"
#include "file_wal.h"
#include "tombstones.h"

#define DROP_NOTICE_MAGIC  "QRESDRP\1"
#define PAUSE_REQUEST_PATH "%s/deletes/.pause"

int drop_notice_write(const struct drop_notice *notice, const char *state,
                      struct fault *fault) {
    const char *path = STATE_PATH(DROP_NOTICE_DIRECTORY "/%016llx", state,
                                  (unsigned long long)tail_link_make());
    struct qres_buffer payload = {0};
    int result =
        qres_buffer_put(&payload, notice->stream, strlen(notice->stream) + 1) !=
                    QRES_OK ||
                tombstone_names_put(&payload, &notice->keys) != QRES_OK ||
                tombstone_names_put(&payload, &notice->fields) != QRES_OK
            ? fault_memory(fault)
            : checked_file_write(path, DROP_NOTICE_MAGIC,
                                 qres_buffer_view(&payload), fault);

    qres_buffer_free(&payload);
    return result;
}

static int parse_drop_notice(struct drop_notice *notice,
                             const struct qres_buffer *payload) {
    const char *stream = payload->size != 0 ? (const char *)payload->data : "";
    struct qres_reader in = {payload->data, payload->size, strlen(stream) + 1,
                             QRES_OK};

    if (in.position > in.size || in.position > sizeof notice->stream ||
        !stream_name_is_stored(stream)) {
        return QRES_E_DATA;
    }
    memcpy(notice->stream, stream, in.position);
    RETURN_IF_ERROR(tombstone_names_take(&in, &notice->keys));
    return tombstone_names_take(&in, &notice->fields);
}

int drop_notice_read(struct drop_notice *notice, const char *path,
                     struct fault *fault) {
    struct qres_buffer payload = {0};
    int result = checked_file_read(path, DROP_NOTICE_MAGIC, &payload, fault);

    if (result == QRES_OK) {
        result = parse_drop_notice(notice, &payload);
    }
    qres_buffer_free(&payload);
    return fault_code(fault, result);
}

void drop_notice_free(struct drop_notice *notice) {
    name_table_free(&notice->keys);
    name_table_free(&notice->fields);
}

int deletion_pause_begin(const char *state, const char *stream,
                         struct fault *fault) {
    int lock =
        state_file_lock(STATE_PATH(PAUSE_REQUEST_PATH, state), NULL, fault);

    if (lock >= 0 &&
        !file_write_at(lock, (const uint8_t *)stream, strlen(stream) + 1, 0)) {
        (void)fault_system(fault, "cannot write the request to the recorder");
        deletion_pause_end(state, lock);
        return fault->result;
    }
    return lock;
}

void deletion_pause_end(const char *state, int descriptor) {
    (void)unlink(STATE_PATH(PAUSE_REQUEST_PATH, state));
    (void)close(descriptor);
}

void deletion_pause_find(const char *state, char stream[STREAM_NAME_SIZE]) {
    int file =
        open(STATE_PATH(PAUSE_REQUEST_PATH, state), O_RDONLY | O_CLOEXEC);
    ssize_t size = file >= 0 && flock(file, LOCK_SH | LOCK_NB) != 0
                       ? read(file, stream, STREAM_NAME_SIZE - 1)
                       : 0;

    stream[size > 0 ? size : 0] = '\0';
    if (file >= 0) {
        (void)close(file);
    }
}

bool deletion_pause_covers(const char *requested, const char *stream) {
    size_t length = strlen(requested);

    return length != 0 && strncmp(stream, requested, length) == 0 &&
           (stream[length] == '\0' || stream[length] == '.');
}
