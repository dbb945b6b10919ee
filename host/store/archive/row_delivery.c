/*
 * row_delivery.c: stores rows from a process that is not a recorder.
 *
 * Module: store/archive. Spec: spec/continuous.md 1.
 */
#include "row_delivery.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base_os.h"
#include "day_files.h"
#include "directories.h"
#include "qres/fix.h"
#include "series_log.h"

#define DELIVERY_BATCH_SIZE ((size_t)64 << 10)
#define SEGMENT_BATCH_SIZE  ((size_t)4 << 20)
#define OWN_LOG_SIZE        ((size_t)3 << 20) /* starts a checkpoint */
#define ROWS_TIMEOUT_S      600
#define NOTICE_TIMEOUT_S    30
#define CLAIM_PAUSE_MS      50
#define CLAIM_TRIES         1200

_Static_assert(DELIVERY_BATCH_SIZE + NUMBERED_ROW_MAX + NUMBERED_HEAD_MAX <=
                   SHARED_LOG_PAYLOAD_MAX,
               "a batch fits in a record");

/* ---- through a recorder ------------------------------------------------- */

static bool send_to_inbox(int fd, struct qres_cell rest) {
    while (rest.size != 0) {
        ssize_t sent = send(fd, rest.text, rest.size, MSG_NOSIGNAL);

        if (sent < 0 && errno != EINTR) {
            return false;
        }
        rest = qres_cell_after(rest, sent < 0 ? 0 : (size_t)sent);
    }
    return true;
}

/* Removes the socket of a recorder that has crashed. */
static int connect_inbox(const char *state, long pid, enum inbox_request kind) {
    const struct timeval timeout = {
        .tv_sec = kind == INBOX_NOTICE || kind == INBOX_SYNC ? NOTICE_TIMEOUT_S
                                                             : ROWS_TIMEOUT_S};
    const char *path =
        STATE_PATH(INBOX_PATH, state,
                   kind == INBOX_SYNC ? INBOX_EARLY_PREFIX : INBOX_PREFIX, pid);
    int fd = status_socket_connect(path, false);

    if (fd >= 0) {
        (void)fcntl(fd, F_SETFL, 0);
        (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    } else if (errno == ECONNREFUSED && kill((pid_t)pid, 0) != 0 &&
               errno == ESRCH) {
        (void)unlink(path);
    }
    return fd;
}

/* A recorder that is gone has declined. */
static enum inbox_reply ask_inbox(const char *state, long pid,
                                  enum inbox_request kind,
                                  struct qres_cell body, struct fault *fault) {
    int fd = connect_inbox(state, pid, kind);
    uint8_t head[INBOX_HEAD_SIZE] = {(uint8_t)kind};
    char reply[2 + sizeof fault->reason] = {INBOX_DECLINED};
    ssize_t got = -1;

    if (fd < 0) {
        return INBOX_DECLINED;
    }
    qres_store32(head + 1, (uint32_t)body.size);
    if (send_to_inbox(fd, (struct qres_cell){head, sizeof head}) &&
        send_to_inbox(fd, body)) {
        do {
            got = recv(fd, reply, sizeof reply - 1, 0);
        } while (got < 0 && errno == EINTR);
    }
    if (got < 0 && errno == EAGAIN) {
        reply[0] = INBOX_FAILED;
        (void)fault_set(fault, QRES_E_IO,
                        "the recorder with process ID %ld does not answer; "
                        "check its log",
                        pid);
    } else if (got <= 0 && kind == INBOX_RESTORED_ROWS) {
        reply[0] = INBOX_FAILED;
        (void)fault_set(fault, QRES_E_IO, "the recorder has stopped");
    } else if (reply[0] == INBOX_REFUSED || reply[0] == INBOX_FAILED) {
        (void)fault_set(fault,
                        reply[0] == INBOX_FAILED ? QRES_E_IO : QRES_E_ARG, "%s",
                        reply + 1);
    }
    (void)close(fd);
    return (enum inbox_reply)reply[0];
}

/* The process ID of the next recorder; 0 at the end. */
static long next_inbox(struct dir_list *sockets, const char *prefix) {
    const char *name;

    while ((name = dir_list_next(sockets)) != NULL) {
        if (strncmp(name, prefix, strlen(prefix)) == 0) {
            return strtol(name + strlen(prefix), NULL, 10);
        }
    }
    return 0;
}

/*
 * A recorder keeps a claim, so it should be the one that gets other writes to
 * the stream: the parent if that accepts measurements, or else another.
 */
static enum inbox_reply offer_rows(const char *state, enum inbox_request kind,
                                   struct qres_cell body, struct fault *fault) {
    enum inbox_reply reply =
        ask_inbox(state, (long)getppid(), kind, body, fault);
    struct dir_list sockets;
    long pid;

    (void)dir_list_open(&sockets, STATE_PATH("%s/run", state));
    while ((reply == INBOX_DECLINED || reply == INBOX_CLAIMED) &&
           (pid = next_inbox(&sockets, INBOX_PREFIX)) > 0) {
        enum inbox_reply next = ask_inbox(state, pid, kind, body, fault);

        reply = next == INBOX_DECLINED ? reply : next;
    }
    dir_list_close(&sockets);
    return reply != INBOX_DECLINED || kind != INBOX_ROWS
               ? reply
               : ask_inbox(state, (long)getppid(), INBOX_CHILD_ROWS, body,
                           fault);
}

bool row_delivery_has_other_recorder(const char *state) {
    struct dir_list sockets;
    long pid;

    (void)dir_list_open(&sockets, STATE_PATH("%s/run", state));
    do {
        pid = next_inbox(&sockets, INBOX_PREFIX);
    } while (pid > 0 && (pid == getpid() || kill((pid_t)pid, 0) != 0));
    dir_list_close(&sockets);
    return pid > 0;
}

void row_delivery_notify(const char *state) {
    struct dir_list sockets;
    long pid;

    (void)dir_list_open(&sockets, STATE_PATH("%s/run", state));
    while ((pid = next_inbox(&sockets, INBOX_PREFIX)) > 0) {
        (void)ask_inbox(state, pid, INBOX_NOTICE, qres_cell_of(""),
                        &(struct fault){0});
    }
    dir_list_close(&sockets);
}

int row_delivery_sync(const char *state, struct fault *fault) {
    struct dir_list sockets;
    long pid;

    (void)dir_list_open(&sockets, STATE_PATH("%s/run", state));
    while ((pid = next_inbox(&sockets, INBOX_EARLY_PREFIX)) > 0) {
        (void)ask_inbox(state, pid, INBOX_SYNC, qres_cell_of(""), fault);
    }
    dir_list_close(&sockets);
    return fault->result;
}

/* ---- without a recorder ------------------------------------------------- */

/* A followed file counts the rows of its stream to find its place again. */
static bool is_fed_by_source(const char *state, const char *stream) {
    struct archive_list days = {0};
    bool is_fed =
        access(STATE_PATH("%s/follow/%s", state, stream), F_OK) == 0 ||
        (archive_list(&days, state, stream, "0000-00-00", "9999-99-99",
                      &(struct fault){0}) == QRES_OK &&
         days.count != 0);

    archive_list_free(&days);
    return is_fed;
}

/* The third line of a read position counts rows, except after a clean stop. */
static int require_uncounted(const char *state, const char *stream,
                             struct fault *fault) {
    struct qres_buffer text = {0};
    const char *line = NULL;
    size_t at = 0;

    (void)state_file_read(STATE_PATH("%s/follow/%s", state, stream), &text,
                          fault);
    for (unsigned i = 0; i < 3; i++) {
        line = state_file_line(&text, &at);
    }
    if (line != NULL && strstr(line, "series") != NULL) {
        (void)fault_set(fault, QRES_E_ARG,
                        "the position in its followed file depends on its "
                        "rows; start and stop the recorder first");
    }
    qres_buffer_free(&text);
    return fault->result;
}

/* The log stays closed, without an error, if another process has the claim. */
static int open_own_log(struct row_delivery *delivery, struct fault *fault) {
    const char *state = delivery->state;
    struct fault own = {0};

    if (delivery->is_restore) {
        RETURN_IF_ERROR(require_uncounted(state, delivery->stream, fault));
    } else if (is_fed_by_source(state, delivery->stream)) {
        return fault_set(fault, QRES_E_ARG,
                         "the stream %.100s belongs to another source; rename "
                         "the measurement",
                         delivery->stream);
    }
    if (series_claim_open(&delivery->claim, state, delivery->stream, &own) !=
        QRES_OK) {
        return series_store_is_claimed(state, delivery->stream)
                   ? QRES_OK
                   : fault_set(fault, own.result, "%s", own.reason);
    }
    if (shared_log_create(&delivery->log, state, fault) != QRES_OK) {
        series_claim_close(&delivery->claim);
    }
    return fault->result;
}

/* After an error, the log remains like that of a recorder that has crashed. */
static int close_own_log(struct row_delivery *delivery, struct fault *fault) {
    struct series_log logged = {0};
    struct fault own = {0};

    if (delivery->log.path == NULL) {
        return QRES_OK;
    }
    if (shared_log_is_lost(&delivery->log)) {
        (void)fault_set(&own, QRES_E_IO,
                        "the write-ahead log was deleted, moved or damaged");
    } else if (series_store_checkpoint(&logged, delivery->state, &own) ==
               QRES_OK) {
        own = series_log_find(&logged, delivery->stream)->failure;
    }
    shared_log_close(&delivery->log,
                     own.result == QRES_OK && logged.damage.result == QRES_OK);
    series_claim_close(&delivery->claim);
    series_log_free(&logged);
    return own.result == QRES_OK
               ? QRES_OK
               : fault_set(fault, own.result, "%s", own.reason);
}

static int append_own_log(struct row_delivery *delivery, struct qres_cell batch,
                          struct fault *fault) {
    struct shared_log_record record = {.kind = SHARED_LOG_NUMBERED,
                                       .name = delivery->stream,
                                       .payload = batch};

    RETURN_IF_ERROR(series_claim_renew(&delivery->claim, delivery->state,
                                       delivery->stream, fault));
    record.position = delivery->claim.next_sequence;
    RETURN_IF_ERROR(shared_log_add(&delivery->log, &record, fault));
    RETURN_IF_ERROR(shared_log_commit(&delivery->log, fault));
    delivery->claim.next_sequence += delivery->batch.block.row_count;
    return delivery->log.end.used < OWN_LOG_SIZE
               ? QRES_OK
               : close_own_log(delivery, fault);
}

/* ---- batches ------------------------------------------------------------ */

static int deliver_body(struct row_delivery *delivery, struct qres_cell body,
                        struct fault *fault) {
    for (unsigned i = 0; i < CLAIM_TRIES; i++) {
        enum inbox_reply reply =
            offer_rows(delivery->state,
                       delivery->is_restore ? INBOX_RESTORED_ROWS : INBOX_ROWS,
                       body, fault);

        if (reply == INBOX_DONE || fault->result != QRES_OK) {
            return fault->result;
        }
        if (reply == INBOX_CLAIMED) { /* a recorder may have started since */
            RETURN_IF_ERROR(close_own_log(delivery, fault));
        } else if (delivery->log.path == NULL) {
            RETURN_IF_ERROR(open_own_log(delivery, fault));
        }
        if (delivery->log.path != NULL) {
            return append_own_log(
                delivery, qres_cell_after(body, strlen(delivery->stream) + 1),
                fault);
        }
        (void)poll(NULL, 0, CLAIM_PAUSE_MS);
    }
    return fault_set(fault, QRES_E_IO,
                     "another process writes the stream %.80s and accepts no "
                     "rows; retry later, or restart the recorder",
                     delivery->stream);
}

/* Only a restore waits for a compaction; the journal of alerts retries. */
static int store_alert_segment(const struct row_delivery *delivery,
                               struct qres_cell batch, struct fault *fault) {
    struct shared_log_record record = {
        .kind = SHARED_LOG_NUMBERED, .name = ALERT_STREAM, .payload = batch};
    struct segment_list list;
    struct series_log log = {0};

    if (segment_list_lock(&list, delivery->state, ALERT_STREAM,
                          delivery->is_restore, fault) == QRES_OK) {
        record.position = list.end_sequence > list.tombstones.floor
                              ? list.end_sequence
                              : list.tombstones.floor;
        if (series_log_add(&log, &record, fault) == QRES_OK) {
            (void)series_store_logged(
                &list, series_log_find(&log, ALERT_STREAM), fault);
        }
    }
    series_log_free(&log);
    segment_list_free(&list);
    return fault->result;
}

static bool is_for_alerts(const struct row_delivery *delivery) {
    return strcmp(delivery->stream, ALERT_STREAM) == 0;
}

static int deliver_batch(struct row_delivery *delivery, struct fault *fault) {
    const size_t name_size = strlen(delivery->stream) + 1;
    struct qres_buffer body = {0};
    int result = QRES_E_MEMORY;

    if (qres_buffer_put(&body, delivery->stream, name_size) == QRES_OK &&
        row_batch_encode(&delivery->batch, &body) == QRES_OK) {
        const struct qres_cell bytes = qres_buffer_view(&body);

        result = is_for_alerts(delivery)
                     ? store_alert_segment(
                           delivery, qres_cell_after(bytes, name_size), fault)
                     : deliver_body(delivery, bytes, fault);
    }
    qres_buffer_free(&body);
    row_batch_free(&delivery->batch);
    return fault_code(fault, result);
}

int row_delivery_put(struct row_delivery *delivery,
                     const struct series_row *row, struct fault *fault) {
    QRES_ASSERT((delivery->is_restore || series_row_can_merge(row)) &&
                fault->result == QRES_OK);
    RETURN_IF_ERROR(row_batch_put(&delivery->batch, row, fault));
    return numbered_block_size(&delivery->batch.block) <
                   (is_for_alerts(delivery) ? SEGMENT_BATCH_SIZE
                                            : DELIVERY_BATCH_SIZE)
               ? QRES_OK
               : deliver_batch(delivery, fault);
}

int row_delivery_close(struct row_delivery *delivery, struct fault *fault) {
    if (fault->result == QRES_OK && delivery->batch.block.row_count != 0) {
        (void)deliver_batch(delivery, fault);
    }
    row_batch_free(&delivery->batch);
    (void)close_own_log(delivery, fault);
    return fault->result;
}
