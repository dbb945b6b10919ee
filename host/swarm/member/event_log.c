/*
 * event_log.c: records of a node's events, at the end of a file.
 *
 * Module: swarm/member. Spec: spec/event_log.md.
 */
#include "swarm_member_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "event_log.h"
#include "fault.h"
#include "qres/roster.h"

/* Offset in the body of a NODE record: spec 2. */
enum { EVENT_NODE_CERTIFICATE = 2 + QRES_POLICY_SIZE };

#define AGAIN_US UINT64_C(60000000) /* between two tries of a disk that fails */

struct piece {
    const void *bytes;
    size_t size;
};

struct event_log {
    struct event_tap tap;
    struct member_inside inside;
    FILE *file;       /* NULL: it cannot be written now */
    uint64_t size;    /* of the file */
    uint64_t most;    /* then another one begins */
    uint64_t last_us; /* of the last event */
    uint64_t tried_us;
    uint8_t is_paused;
    uint8_t has_told; /* `setting` has what the node is to say */
    struct event_setting setting;
    size_t node_size;
    uint8_t node[EVENT_NODE_MAX]; /* its record's body */
    char path[];
};

/* ---- event memory -------------------------------------------------------- */

/* The parts of a node that outlive a step. Spec: spec/event_log.md 3. */

struct event_memory event_memory_of(const struct member_inside *inside) {
    /* Its bytes are others where numbers are kept in another order. */
    static uint64_t order = UINT64_C(0x0102030405060708);
    const struct qres_node_parts *parts = inside->parts;
    const struct qres_swarm_policy *policy = &parts->config->policy;
    struct qres_roster *roster = inside->roster;

    QRES_ASSERT(parts->window_size == 0);
    return (struct event_memory){
        {{&order, sizeof order},
         {inside->node, sizeof *inside->node},
         {parts->window, qres_window_size(policy)},
         {parts->mind, parts->mind != NULL ? sizeof *parts->mind : 0},
         {parts->cures, parts->cures != NULL ? sizeof *parts->cures : 0},
         {parts->judge, parts->judge != NULL ? sizeof *parts->judge : 0},
         {&roster->count, sizeof roster->count},
         {&roster->uses, sizeof roster->uses},
         {roster->entries, roster->capacity * sizeof *roster->entries},
         {parts->merged, policy->dimension * sizeof *parts->merged},
         {parts->assemblies,
          parts->assembly_count * sizeof *parts->assemblies}}};
}

/* Of all parts as they are written, each behind its size of 4 bytes. */
static size_t event_memory_size(const struct event_memory *memory) {
    size_t size = 0;

    for (unsigned i = 0; i < EVENT_MEMORY_PARTS; i++) {
        size += 4 + memory->parts[i].size;
    }
    return size;
}

int event_memory_restore(const struct event_memory *memory, const uint8_t *in,
                         size_t size) {
    const uint8_t *at = in;

    if (size != event_memory_size(memory) ||
        memcmp(in + 4, memory->parts[0].bytes, memory->parts[0].size) != 0) {
        return QRES_E_VERSION;
    }
    for (unsigned i = 0; i < EVENT_MEMORY_PARTS; i++) {
        if (qres_load32(at) != memory->parts[i].size) {
            return QRES_E_VERSION;
        }
        at += 4 + memory->parts[i].size;
    }
    for (unsigned i = 0; i < EVENT_MEMORY_PARTS; i++) {
        size_t own = memory->parts[i].size;

        if (own != 0) {
            memcpy(memory->parts[i].bytes, in + 4, own);
        }
        in += 4 + own;
    }
    return QRES_OK;
}

/* ---- the file ----------------------------------------------------------- */

static void close_file(struct event_log *log) {
    if (log->file != NULL) {
        (void)fclose(log->file);
        log->file = NULL;
    }
}

/* A record is in the file when this returns, or the file is closed. */
static void put(struct event_log *log, enum event_record_kind kind,
                const struct piece *pieces, unsigned count) {
    uint8_t head[EVENT_HEAD_MAX];
    uint8_t sum[4];
    size_t body = 0;
    size_t size;
    uint32_t crc;

    if (log->file == NULL) {
        return;
    }
    for (unsigned i = 0; i < count; i++) {
        body += pieces[i].size;
    }
    size = event_head(kind, body, head);
    crc = qres_crc32c(0, head, size);
    (void)fwrite(head, 1, size, log->file);
    for (unsigned i = 0; i < count; i++) {
        if (pieces[i].size != 0) {
            crc = qres_crc32c(crc, pieces[i].bytes, pieces[i].size);
            (void)fwrite(pieces[i].bytes, 1, pieces[i].size, log->file);
        }
    }
    qres_store32(sum, crc);
    (void)fwrite(sum, 1, sizeof sum, log->file);
    log->size += size + body + sizeof sum;
    if (fflush(log->file) != 0 || ferror(log->file) != 0) {
        close_file(log);
    }
}

/* The file at the path, of which this process is the only writer. */
static int open_file(struct event_log *log, struct fault *fault) {
    int file = open(log->path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    uint8_t magic[4];
    struct stat status;

    if (file < 0 || fstat(file, &status) != 0) {
        (void)fault_system(fault, "cannot open the event log");
    } else if (platform_lock(file, PLATFORM_LOCK_TRY) != 0) {
        (void)fault_set(fault, QRES_E_STATE,
                        "another process is writing this event log; stop it, "
                        "or choose another file for record-events");
    } else if (!S_ISREG(status.st_mode) ||
               (status.st_size != 0 &&
                (pread(file, magic, sizeof magic, 0) != sizeof magic ||
                 !event_reader_knows(magic, sizeof magic)))) {
        (void)fault_set(fault, QRES_E_DATA,
                        "exists and is not an event log; choose another file "
                        "for record-events");
    } else if (fchmod(file, 0600) != 0) { /* somebody else may have made it */
        (void)fault_system(fault, "cannot restrict the event log to its owner");
    } else {
        log->file = fdopen(file, "ab");
        log->size = (uint64_t)status.st_size;
    }
    if (log->file == NULL && file >= 0) {
        (void)close(file);
    }
    return log->file != NULL;
}

/* The older half of the log gives way if there is no room in the file. */
static int open_with_room(struct event_log *log, struct fault *fault) {
    size_t size = strlen(log->path) + sizeof ".1";
    char *older;
    int is_moved;

    if (!open_file(log, fault) || log->size == 0 || log->size < log->most) {
        return log->file != NULL;
    }
    older = malloc(size);
    if (older != NULL) {
        (void)snprintf(older, size, "%s.1", log->path);
    }
    is_moved = older != NULL && rename(log->path, older) == 0;
    if (!is_moved) {
        (void)fault_system(fault, "cannot rotate the event log");
    }
    free(older);
    close_file(log);
    return is_moved && open_file(log, fault);
}

static void put_node(struct event_log *log) {
    const struct piece piece = {log->node, log->node_size};
    uint8_t mark[EVENT_MARK_SIZE];

    if (log->file != NULL) {
        event_mark(mark);
        (void)fwrite(mark, 1, sizeof mark, log->file);
        log->size += sizeof mark;
    }
    put(log, EVENT_RECORD_NODE, &piece, 1);
}

/* What follows can be replayed without what was before. */
static void put_memory(struct event_log *log) {
    struct event_memory memory = event_memory_of(&log->inside);
    uint8_t sizes[EVENT_MEMORY_PARTS][4];
    struct piece pieces[1 + 2 * EVENT_MEMORY_PARTS];
    uint8_t now[8];

    qres_store64(now, log->last_us);
    pieces[0] = (struct piece){now, sizeof now};
    for (unsigned i = 0; i < EVENT_MEMORY_PARTS; i++) {
        size_t size = memory.parts[i].size;

        qres_store32(sizes[i], (uint32_t)size);
        pieces[1 + 2 * i] = (struct piece){sizes[i], sizeof sizes[i]};
        pieces[2 + 2 * i] = (struct piece){memory.parts[i].bytes, size};
    }
    put_node(log);
    put(log, EVENT_RECORD_MEMORY, pieces, 1 + 2 * EVENT_MEMORY_PARTS);
    log->is_paused = 0;
    log->has_told = 0;
}

/* Between two events: another file if this one is full, or was closed. */
static void tend_file(struct event_log *log, uint64_t now_us) {
    struct fault fault = {0};

    if (log->file != NULL && log->size < log->most) {
        return;
    }
    if (log->file == NULL && now_us - log->tried_us < AGAIN_US) {
        return;
    }
    log->tried_us = now_us;
    close_file(log);
    if (open_with_room(log, &fault)) {
        put_memory(log);
    }
}

/* ---- open and close ----------------------------------------------------- */

struct event_log *event_log_open(const char *path, uint64_t size,
                                 const struct join_file *file, int has_sensor,
                                 struct fault *fault) {
    const struct event_node node = {
        *file, EVENT_LIMITS_REQUESTS | (has_sensor ? EVENT_HAS_SENSOR : 0)};
    size_t name = strlen(path) + 1;
    struct event_log *log = calloc(1, sizeof *log + name);

    if (log == NULL) {
        (void)fault_set(fault, QRES_E_MEMORY, "out of memory");
        return NULL;
    }
    memcpy(log->path, path, name);
    log->most = size / 2;
    log->node_size = event_node_pack(&node, log->node);
    if (!open_with_room(log, fault)) {
        free(log);
        return NULL;
    }
    return log;
}

void event_log_close(struct event_log *log) {
    if (log != NULL) {
        close_file(log);
        free(log);
    }
}

int event_log_is_failing(const struct event_log *log) {
    return log != NULL && log->file == NULL;
}

/* ---- what happens ------------------------------------------------------- */

struct qres_signer event_log_attach(struct event_log *log,
                                    const struct member_inside *inside) {
    struct event_memory memory = event_memory_of(inside);
    size_t least = 4 * event_memory_size(&memory);

    /* Each file begins with that, so that it needs room for more. */
    log->most = log->most < least ? least : log->most;
    log->inside = *inside;
    log->setting.dimension = event_model_count(&inside->parts->config->policy);
    log->node[0] |= inside->parts->mind == NULL ? EVENT_IS_TOLD : 0;
    return event_tap_signer(&log->tap, &inside->parts->signer);
}

void event_log_begin(struct event_log *log, uint64_t now_us, uint64_t seed,
                     const struct member_past *past) {
    struct event_begin begin = {.now_us = now_us, .seed = seed};
    uint8_t head[EVENT_BEGIN_HEAD];

    if (log == NULL) {
        return;
    }
    if (past != NULL) { /* it is the first time: so is its mind */
        const struct qres_node_parts *parts = log->inside.parts;

        if (parts->mind != NULL) {
            begin.mind_seed = parts->mind->config.seed;
            begin.mind_size = past->mind_size;
            begin.mind = past->mind;
        }
        if (parts->judge != NULL) {
            begin.others_size = past->others_size;
            begin.others = past->others;
        }
        begin.window_size = past->window_size;
        begin.window = past->window;
        put_node(log);
    }
    event_begin_pack(&begin, head);
    put(log, EVENT_RECORD_BEGIN,
        (const struct piece[]){{head, sizeof head},
                               {begin.mind, begin.mind_size},
                               {begin.others, begin.others_size},
                               {begin.window, begin.window_size}},
        4);
    log->last_us = now_us;
}

void event_log_renew(struct event_log *log,
                     const struct qres_certificate *certificate) {
    if (log == NULL) {
        return;
    }
    qres_certificate_pack(certificate, log->node + EVENT_NODE_CERTIFICATE);
    if (log->last_us != 0) {
        uint8_t is_paused = log->is_paused;

        put_memory(log);
        log->is_paused = is_paused;
    }
}

void event_log_learner(struct event_log *log, const uint8_t *packed,
                       size_t size) {
    if (log != NULL) {
        put(log, EVENT_RECORD_LEARNER, &(struct piece){packed, size}, 1);
    }
}

void event_log_pause(struct event_log *log) {
    if (log != NULL) {
        log->is_paused = 1;
    }
}

/* Whether it relays, and what it is told to say, may be new with an event. */
static void set_setting(struct event_log *log) {
    const struct qres_node_parts *parts = log->inside.parts;
    struct event_setting *setting = &log->setting;
    size_t size = setting->dimension * sizeof *setting->model;

    setting->flags = (parts->config->relays ? EVENT_RELAYS : 0u) |
                     (log->is_paused ? EVENT_PAUSED : 0u);
    if (parts->model != NULL &&
        (!log->has_told || memcmp(setting->model, parts->model, size) != 0)) {
        memcpy(setting->model, parts->model, size);
        setting->flags |= EVENT_TOLD;
    }
    log->has_told = 1;
    log->is_paused = 0;
}

void event_log_event(struct event_log *log, const struct qres_node_event *event,
                     struct qres_outlet *outlet) {
    uint8_t head[EVENT_EVENT_MAX];
    size_t size;

    if (log == NULL) {
        return;
    }
    tend_file(log, event->now_us);
    set_setting(log);
    size = event_event_pack(event, &log->setting, log->last_us, head);
    put(log, EVENT_RECORD_EVENT,
        (const struct piece[]){{head, size}, {event->bytes, event->size}}, 2);
    log->last_us = event->now_us;
    event_tap_open(&log->tap, outlet);
}

void event_log_effects(struct event_log *log,
                       const struct qres_outlet *outlet) {
    uint8_t body[EVENT_EFFECTS_MAX];

    if (log != NULL && event_tap_close(&log->tap, log->inside.node,
                                       log->inside.parts, outlet)) {
        size_t size = event_effects_pack(&log->tap.effects, body);

        put(log, EVENT_RECORD_EFFECTS, &(struct piece){body, size}, 1);
    }
}
