/*
 * transfers.c: downloads payloads, and passes requests to the source.
 *
 * Module: swarm/exact. Spec: spec/transfers.md 3.
 *
 * Each path has a pacer. While several downloads run, a request also needs the
 * consent of a shared pacer, which stands for this member's link and socket.
 */
#include "transfers.h"

#include <stdlib.h>
#include <string.h>

#include "pacer.h"
#include "qres/base.h"
#include "transfer_source.h"

enum {
    OPENING_SIZE = 40000, /* bytes of the first request on a path */
    SHARE_MIN = 4,        /* pieces of a request among many downloads */
    RUN_SIZE = 32768,     /* bytes of one write */
    PATH_COUNT = 1024,    /* beyond this, unused paths are forgotten */
    PROBE_FIRST_US = 200000,
    PROBE_SLACK_US = 10000,
    PROBE_MAX_US = 4000000,
    TRANSFER_STALL_US = 3000000,
    VAIN_MAX = 6,
    LATE_MAX_US = 250000
};

struct transfer_path {
    struct transfer_path *next; /* used less recently */
    struct qres_address address;
    unsigned users; /* downloads */
    unsigned vain;  /* silences that a mark has ended, since a full piece */
    struct pacer pacer;
    struct transfer_ration *rations;
};

struct piece_request {
    struct piece_request *next; /* sent later */
    struct pacer_stamp stamp;
    struct pacer_stamp shared_stamp;
    uint64_t requested; /* bitmap */
    uint64_t missing;
    uint64_t lost_us; /* when the missing pieces count as lost */
    uint16_t word;
    uint16_t serial;
};

struct piece_word {
    uint64_t held;
    uint64_t in_flight;
};

struct payload_download {
    struct transfers *all;
    struct payload_download *next;
    struct transfer_path *path; /* NULL unless it is running */
    struct payload_key key;
    struct payload_spool *spool;
    enum transfer_state state;
    uint16_t tag;
    uint16_t serial; /* of the next request */
    size_t size;     /* the bound, until `is_sized` */
    size_t held_size;
    bool is_sized;
    struct piece_request *oldest;
    struct piece_request *newest;
    unsigned in_flight;
    size_t cursor;     /* no earlier word has a piece to request */
    uint64_t quiet_us; /* the start of the wait for a response */
    unsigned probes;   /* since the newest piece */
    bool is_silent;    /* a probe is unanswered */
    bool is_waiting;   /* for a new piece, since `waiting_us` */
    uint64_t waiting_us;
    size_t run_offset; /* adjacent pieces that are not yet in the spool */
    size_t run_size;
    uint8_t run[RUN_SIZE];
    struct piece_word words[];
};

struct transfers {
    struct transfer_source source;
    struct transfer_path *paths;
    struct payload_download *downloads; /* the next in turn is first */
    unsigned running;
    uint16_t tag;
    struct pacer shared; /* without the pieces of silent sources */
    bool is_crowded;     /* a download is waiting for the shared pacer */
    uint64_t caller_us;  /* the caller's clock at `clock_us` */
    uint64_t clock_us;   /* never goes back; all other times refer to it */
    uint64_t due_us;
};

/* ---- time and paths ----------------------------------------------------- */

static uint64_t least_u64(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

/* Time in which this member was blocked, or that it skipped, hardly counts. */
static uint64_t steady_time(const struct transfers *all, uint64_t now_us) {
    uint64_t passed_us = now_us > all->caller_us ? now_us - all->caller_us : 0;

    if (all->due_us != UINT64_MAX) {
        uint64_t wait_us = all->due_us - least_u64(all->due_us, all->clock_us);

        passed_us = least_u64(passed_us, wait_us + LATE_MAX_US);
    }
    return all->clock_us + passed_us;
}

static void advance_steady_time(struct transfers *all, uint64_t now_us) {
    all->clock_us = steady_time(all, now_us);
    all->caller_us = now_us;
}

static void free_transfer_path(struct transfer_path **at) {
    struct transfer_path *path = *at;

    *at = path->next;
    transfer_rations_free(path->rations);
    free(path);
}

/* Returns NULL if memory runs out. */
static struct transfer_path *use_transfer_path(struct transfers *all,
                                               const struct qres_address *to) {
    struct transfer_path **at = &all->paths;
    struct transfer_path **unused = NULL;
    struct transfer_path *path;
    unsigned count = 0;

    for (; *at != NULL && memcmp(&(*at)->address, to, sizeof *to) != 0;
         at = &(*at)->next) {
        unused = (*at)->users == 0 ? at : unused;
        count++;
    }
    path = *at;
    if (path != NULL) {
        *at = path->next;
    } else {
        if (count >= PATH_COUNT && unused != NULL) {
            free_transfer_path(unused);
        }
        path = calloc(1, sizeof *path);
        if (path == NULL) {
            return NULL;
        }
        path->address = *to;
        pacer_begin(&path->pacer,
                    (unsigned)least_u64(OPENING_SIZE / all->source.piece_size,
                                        TRANSFER_WORD_BITS),
                    false);
    }
    path->next = all->paths;
    all->paths = path;
    return path;
}

/* ---- requests ----------------------------------------------------------- */

static uint64_t existing_pieces(const struct payload_download *transfer,
                                size_t word) {
    return transfer_word_mask(transfer->size, transfer->all->source.piece_size,
                              word);
}

static void send_piece_request(const struct payload_download *transfer,
                               uint16_t word, uint64_t bitmap) {
    const struct transfer_port *port = &transfer->all->source.port;
    uint8_t bytes[TRANSFER_REQUEST_SIZE] = {TRANSFER_REQUEST};

    qres_store16(bytes + TRANSFER_AT_TAG, transfer->tag);
    qres_store16(bytes + TRANSFER_AT_SERIAL, transfer->serial);
    bytes[TRANSFER_AT_KEY] = transfer->key.kind;
    memcpy(bytes + TRANSFER_AT_KEY + 1, transfer->key.id, PAYLOAD_ID_SIZE);
    qres_store16(bytes + TRANSFER_AT_WORD, word);
    qres_store64(bytes + TRANSFER_AT_BITMAP, bitmap);
    port->send(port->context, &transfer->path->address, bytes, sizeof bytes);
}

/* Moves the cursor to the first pieces that are neither held nor in flight. */
static uint64_t find_wanted_pieces(struct payload_download *transfer) {
    for (;; transfer->cursor++) {
        const struct piece_word *word = &transfer->words[transfer->cursor];
        uint64_t wanted = existing_pieces(transfer, transfer->cursor);

        if (wanted == 0) {
            return 0;
        }
        wanted &= ~(word->held | word->in_flight);
        if (wanted != 0) {
            return wanted;
        }
    }
}

/* Requests the first `count` of the pieces at the cursor. */
static bool request_pieces(struct payload_download *transfer, uint64_t wanted,
                           uint64_t count) {
    struct transfers *all = transfer->all;
    struct piece_request *request = malloc(sizeof *request);
    uint64_t rest = wanted;
    unsigned taken = 0;

    if (request == NULL) {
        all->due_us = least_u64(all->due_us, all->clock_us + PROBE_FIRST_US);
        return false;
    }
    for (; taken < count && rest != 0; taken++) {
        rest &= rest - 1;
    }
    *request = (struct piece_request){
        .stamp = pacer_request(&transfer->path->pacer, all->clock_us, taken),
        .shared_stamp = pacer_request(&all->shared, all->clock_us, taken),
        .requested = wanted ^ rest,
        .missing = wanted ^ rest,
        .lost_us = UINT64_MAX,
        .word = (uint16_t)transfer->cursor,
        .serial = transfer->serial};
    if (transfer->oldest == NULL) {
        transfer->oldest = request;
        transfer->quiet_us = all->clock_us;
    } else {
        transfer->newest->next = request;
    }
    if (!transfer->is_waiting) {
        transfer->is_waiting = true;
        transfer->waiting_us = all->clock_us;
    }
    transfer->newest = request;
    transfer->in_flight += taken;
    transfer->words[request->word].in_flight |= request->requested;
    send_piece_request(transfer, request->word, request->requested);
    transfer->serial++;
    return true;
}

/* Sends one request, if pieces are wanted and the pacers allow it. */
static bool try_piece_request(struct payload_download *transfer) {
    struct transfers *all = transfer->all;
    struct pacer *pacer = &transfer->path->pacer;
    uint64_t wanted = transfer->is_silent ? 0 : find_wanted_pieces(transfer);
    uint64_t count;

    if (wanted == 0) {
        pacer->is_underused |= !transfer->is_silent;
        return false;
    }
    count = least_u64(pacer_allow(pacer, all->clock_us, &all->due_us),
                      pacer->burst);
    if (count != 0 && all->running > 1) {
        count = least_u64(
            count, pacer_allow(&all->shared, all->clock_us, &all->due_us));
        all->is_crowded = count == 0;
        if (!transfer->is_sized) { /* the pieces may not even exist */
            count =
                least_u64(count, SHARE_MIN + PACER_BUFFER_COUNT / all->running);
        }
    }
    return count != 0 && request_pieces(transfer, wanted, count);
}

/* Removes the oldest request. Its missing pieces are wanted again. */
static void retire_piece_request(struct payload_download *transfer) {
    struct piece_request *request = transfer->oldest;

    transfer->oldest = request->next;
    if (request->missing != 0) {
        transfer->in_flight -= transfer_count_bits(request->missing);
        transfer->words[request->word].in_flight &= ~request->missing;
        transfer->cursor = (size_t)least_u64(transfer->cursor, request->word);
    }
    free(request);
}

static void settle_piece_requests(struct payload_download *transfer) {
    struct pacer *pacer = &transfer->path->pacer;

    while (transfer->oldest != NULL && !transfer->is_silent) {
        const struct piece_request *request = transfer->oldest;
        unsigned count = transfer_count_bits(request->requested);
        unsigned lost = transfer_count_bits(request->missing);

        if (lost != 0 && request->lost_us > transfer->all->clock_us) {
            return;
        }
        pacer_settle(pacer, &request->stamp, count, lost);
        pacer_settle(&transfer->all->shared, &request->shared_stamp, count,
                     lost);
        pacer_fit_burst(pacer, &request->stamp, count, count - lost);
        retire_piece_request(transfer);
    }
}

/* A silent source must not keep the others from using the shared pacer. */
static void set_source_silent(struct payload_download *transfer,
                              bool is_silent) {
    if (is_silent && !transfer->is_silent) {
        transfer->all->shared.in_flight -= transfer->in_flight;
    } else if (!is_silent && transfer->is_silent) {
        transfer->all->shared.in_flight += transfer->in_flight;
    }
    transfer->is_silent = is_silent;
}

/* The interval doubles with every second probe. */
static uint64_t next_probe_time(const struct payload_download *transfer) {
    double rtt_us = transfer->path->pacer.rtt_us;
    uint64_t wait_us = rtt_us == 0 ? PROBE_FIRST_US
                                   : (uint64_t)(1.5 * rtt_us) + PROBE_SLACK_US;

    wait_us <<= least_u64(transfer->probes / 2, 10);
    return transfer->quiet_us + least_u64(wait_us, PROBE_MAX_US);
}

/* Probes a silent source, and notes when the download next needs a tick. */
static void watch_download(struct payload_download *transfer) {
    struct transfers *all = transfer->all;

    if (transfer->oldest == NULL) {
        return;
    }
    if (!transfer->is_silent && transfer->oldest->lost_us != UINT64_MAX) {
        all->due_us = least_u64(all->due_us, transfer->oldest->lost_us);
        return;
    }
    if (next_probe_time(transfer) <= all->clock_us) {
        set_source_silent(transfer, true);
        send_piece_request(transfer, 0, 0);
        transfer->probes++;
        transfer->quiet_us = all->clock_us;
        all->due_us = all->is_crowded ? all->clock_us : all->due_us;
    }
    all->due_us = least_u64(all->due_us, next_probe_time(transfer));
}

/* Sends the requests of one download that the pacers allow. */
static void drive_download(struct payload_download *transfer) {
    struct transfers *all = transfer->all;

    settle_piece_requests(transfer);
    while (!all->is_crowded && try_piece_request(transfer)) {
    }
    transfer->path->pacer.is_underused |= all->is_crowded;
    watch_download(transfer);
}

/* Gives each download a turn, and starts the next time after the last one. */
static void drive_all_downloads(struct transfers *all) {
    struct payload_download *served = NULL;
    struct payload_download *last = NULL;

    all->due_us = UINT64_MAX;
    all->is_crowded = false;
    for (struct payload_download *at = all->downloads; at != NULL;
         at = at->next) {
        uint16_t serial = at->serial;

        if (at->path != NULL) {
            drive_download(at);
        }
        served = at->serial != serial ? at : served;
        last = at;
    }
    all->shared.is_underused |= !all->is_crowded;
    if (served != NULL && served != last) {
        last->next = all->downloads;
        all->downloads = served->next;
        served->next = NULL;
    }
}

/* Drives a download after an event, but not ahead of those that are waiting. */
static void drive_in_turn(struct payload_download *transfer) {
    struct transfers *all = transfer->all;

    drive_download(transfer);
    if (all->is_crowded &&
        pacer_allow(&all->shared, all->clock_us, &all->due_us) != 0) {
        drive_all_downloads(all);
    }
    all->shared.is_underused |= all->running == 1;
}

static void leave_source(struct payload_download *transfer) {
    struct transfers *all = transfer->all;

    if (transfer->path == NULL) {
        return;
    }
    set_source_silent(transfer, true);
    transfer->path->pacer.in_flight -= transfer->in_flight;
    transfer->path->pacer.is_underused = true;
    while (transfer->oldest != NULL) {
        retire_piece_request(transfer);
    }
    transfer->path->users--;
    transfer->path = NULL;
    all->running--;
    all->is_crowded &= all->running != 0;
    /* Others may have been waiting for its share. */
    all->due_us = all->running != 0 ? all->clock_us : UINT64_MAX;
}

/* ---- responses ---------------------------------------------------------- */

static bool write_piece_run(struct payload_download *transfer) {
    size_t size = transfer->run_size;

    transfer->run_size = 0;
    return size == 0 || spool_write(transfer->spool, transfer->run_offset,
                                    transfer->run, size);
}

static enum transfer_state keep_payload_piece(struct payload_download *transfer,
                                              size_t index,
                                              const uint8_t *bytes,
                                              size_t size) {
    size_t offset = index * transfer->all->source.piece_size;
    uint64_t *held = &transfer->words[index / TRANSFER_WORD_BITS].held;
    uint64_t bit = UINT64_C(1) << index % TRANSFER_WORD_BITS;

    if ((*held & bit) != 0) {
        return TRANSFER_RUNNING;
    }
    if (offset != transfer->run_offset + transfer->run_size ||
        transfer->run_size + size > RUN_SIZE) {
        if (!write_piece_run(transfer)) {
            return TRANSFER_FAILED;
        }
        transfer->run_offset = offset;
    }
    memcpy(transfer->run + transfer->run_size, bytes, size);
    transfer->run_size += size;
    *held |= bit;
    transfer->held_size += size;
    transfer->probes = 0;
    transfer->is_waiting = transfer->in_flight != 0;
    transfer->waiting_us = transfer->all->clock_us;
    if (transfer->held_size < transfer->size) {
        return TRANSFER_RUNNING;
    }
    return write_piece_run(transfer) ? TRANSFER_COMPLETE : TRANSFER_FAILED;
}

/* Learns the size, and cancels the requests for pieces beyond it. */
static void set_payload_size(struct payload_download *transfer, size_t size) {
    transfer->size = size;
    transfer->is_sized = true;
    for (struct piece_request *at = transfer->oldest; at != NULL;
         at = at->next) {
        uint64_t beyond = at->missing & ~existing_pieces(transfer, at->word);
        unsigned count = transfer_count_bits(beyond);

        at->requested ^= beyond;
        at->missing ^= beyond;
        transfer->in_flight -= count;
        pacer_cancel(&transfer->path->pacer, count);
        pacer_cancel(&transfer->all->shared, count);
    }
}

static void count_delivery(struct payload_download *transfer,
                           const struct piece_request *request) {
    struct transfers *all = transfer->all;
    struct pacer *pacer = &transfer->path->pacer;

    transfer->in_flight--;
    pacer_time(pacer, all->clock_us, &request->stamp);
    pacer_deliver(pacer, all->clock_us, &request->stamp, pacer->rtt_min_us);
    /* By Little's law, the mean over pieces gives the pieces under way. */
    all->shared.rtt_min_us += (pacer->rtt_min_us - all->shared.rtt_min_us) / 16;
    pacer_deliver(&all->shared, all->clock_us, &request->shared_stamp,
                  pacer->rtt_min_us);
}

/* What was requested before a response, and is still missing, is lost soon. */
static void match_response(struct payload_download *transfer, uint16_t serial,
                           size_t word, uint64_t bit) {
    const struct pacer *pacer = &transfer->path->pacer;
    uint64_t lost_us = transfer->all->clock_us + 1000 +
                       (uint64_t)(pacer->rtt_min_us / 4 + 2 * pacer->jitter_us);
    struct piece_request *at = transfer->oldest;

    for (; at != NULL && (uint16_t)(at->serial - serial) > INT16_MAX;
         at = at->next) {
        at->lost_us = least_u64(at->lost_us, lost_us);
    }
    if (at == NULL || at->serial != serial || at->word != word ||
        (at->missing & bit) == 0) {
        return;
    }
    at->missing ^= bit;
    transfer->words[word].in_flight ^= bit;
    if (at->missing < bit) {
        at->lost_us = least_u64(at->lost_us, lost_us);
    }
    count_delivery(transfer, at);
}

static enum transfer_state take_response(struct payload_download *transfer,
                                         const uint8_t *bytes, size_t size) {
    size_t step = transfer->all->source.piece_size;
    size_t total = qres_load32(bytes + TRANSFER_AT_SIZE);
    bool is_piece = bytes[0] == TRANSFER_PIECE;
    size_t index = 0;

    if (is_piece) {
        index = qres_load32(bytes + TRANSFER_AT_INDEX) & 0xffffff;
        size -= TRANSFER_AT_PIECE;
        if ((uint64_t)index * step >= total ||
            size != least_u64(total - index * step, step)) {
            return TRANSFER_RUNNING;
        }
    }
    if (total == 0 || total > transfer->size ||
        (transfer->is_sized && total != transfer->size)) {
        return TRANSFER_REFUSED;
    }
    if (size == step) {
        transfer->path->vain = 0;
    } else if (!is_piece && transfer->is_silent) {
        transfer->path->vain++;
    }
    set_source_silent(transfer, false);
    transfer->quiet_us = transfer->all->clock_us;
    if (!transfer->is_sized) {
        set_payload_size(transfer, total);
    }
    match_response(transfer, qres_load16(bytes + TRANSFER_AT_SERIAL),
                   index / TRANSFER_WORD_BITS,
                   (uint64_t)is_piece << index % TRANSFER_WORD_BITS);
    return is_piece ? keep_payload_piece(transfer, index,
                                         bytes + TRANSFER_AT_PIECE, size)
                    : TRANSFER_RUNNING;
}

static struct payload_download *find_download(const struct transfers *all,
                                              uint16_t tag) {
    struct payload_download *at = all->downloads;

    while (at != NULL && at->tag != tag) {
        at = at->next;
    }
    return at;
}

/* ---- interface ---------------------------------------------------------- */

struct transfers *transfers_open(const struct transfer_port *port,
                                 size_t datagram_size) {
    struct transfers *all = calloc(1, sizeof *all);

    QRES_ASSERT(datagram_size >= 256 && datagram_size <= QRES_DATAGRAM_MAX);
    if (all != NULL) {
        all->source.port = *port;
        all->source.piece_size = datagram_size - TRANSFER_AT_PIECE;
        all->due_us = UINT64_MAX;
        pacer_begin(&all->shared, PACER_BUFFER_COUNT, true);
    }
    return all;
}

void transfers_close(struct transfers *all) {
    QRES_ASSERT(all == NULL || all->downloads == NULL);
    while (all != NULL && all->paths != NULL) {
        free_transfer_path(&all->paths);
    }
    free(all);
}

bool transfers_is_datagram(const uint8_t *bytes, size_t size) {
    return size != 0 && bytes[0] >= TRANSFER_REQUEST &&
           bytes[0] <= TRANSFER_MARK;
}

bool transfers_receive(struct transfers *all, uint64_t now_us,
                       const struct qres_address *from, const uint8_t *bytes,
                       size_t size) {
    struct payload_download *transfer = NULL;

    advance_steady_time(all, now_us);
    if (size == TRANSFER_REQUEST_SIZE && bytes[0] == TRANSFER_REQUEST) {
        struct transfer_path *path = use_transfer_path(all, from);

        if (path != NULL) {
            transfer_source_answer(&all->source, all->clock_us, from, bytes,
                                   &path->rations);
        }
    } else if ((size == TRANSFER_MARK_SIZE && bytes[0] == TRANSFER_MARK) ||
               (size > TRANSFER_AT_PIECE && bytes[0] == TRANSFER_PIECE)) {
        transfer = find_download(all, qres_load16(bytes + TRANSFER_AT_TAG));
    }
    if (transfer == NULL || transfer->path == NULL ||
        memcmp(&transfer->path->address, from, sizeof *from) != 0) {
        return false;
    }
    transfer->state = take_response(transfer, bytes, size);
    if (transfer->state == TRANSFER_RUNNING) {
        drive_in_turn(transfer);
        return false;
    }
    settle_piece_requests(transfer);
    leave_source(transfer);
    return true;
}

uint64_t transfers_due(const struct transfers *all) {
    if (all->due_us == UINT64_MAX) {
        return UINT64_MAX;
    }
    return all->caller_us + all->due_us - least_u64(all->due_us, all->clock_us);
}

void transfers_tick(struct transfers *all, uint64_t now_us) {
    advance_steady_time(all, now_us);
    if (all->due_us <= all->clock_us) {
        drive_all_downloads(all);
    }
}

struct payload_download *transfer_open(struct transfers *all,
                                       const struct payload_key *key,
                                       size_t size_max,
                                       struct payload_spool *into) {
    size_t size = (size_t)least_u64(size_max, TRANSFER_PAYLOAD_MAX);
    size_t words = size / all->source.piece_size / TRANSFER_WORD_BITS + 2;
    struct payload_download *transfer =
        calloc(1, sizeof *transfer + words * sizeof transfer->words[0]);

    QRES_ASSERT(size_max != 0);
    if (transfer == NULL) {
        return NULL;
    }
    while (find_download(all, ++all->tag) != NULL) {
    }
    transfer->all = all;
    transfer->key = *key;
    transfer->spool = into;
    transfer->tag = all->tag;
    transfer->size = size;
    transfer->next = all->downloads;
    all->downloads = transfer;
    return transfer;
}

void transfer_close(struct payload_download *transfer) {
    struct payload_download **at;

    if (transfer == NULL) {
        return;
    }
    leave_source(transfer);
    for (at = &transfer->all->downloads; *at != transfer; at = &(*at)->next) {
    }
    *at = transfer->next;
    free(transfer);
}

void transfer_set_source(struct payload_download *transfer, uint64_t now_us,
                         const struct qres_address *from) {
    struct transfers *all = transfer->all;

    if (transfer->state != TRANSFER_RUNNING ||
        (from != NULL && transfer->path != NULL &&
         memcmp(&transfer->path->address, from, sizeof *from) == 0)) {
        return;
    }
    advance_steady_time(all, now_us);
    leave_source(transfer);
    transfer->path = from != NULL ? use_transfer_path(all, from) : NULL;
    if (transfer->path == NULL) {
        return;
    }
    transfer->path->users++;
    transfer->path->pacer.is_underused = true;
    transfer->probes = 0;
    transfer->is_silent = false;
    transfer->is_waiting = false;
    if (all->running++ == 0) {
        all->shared.is_underused = true;
        pacer_restart(&all->shared);
    }
    pacer_restart(&transfer->path->pacer);
    drive_in_turn(transfer);
}

enum transfer_state transfer_get_state(const struct payload_download *transfer,
                                       uint64_t now_us) {
    uint64_t waited_us;

    if (transfer->state != TRANSFER_RUNNING) {
        return transfer->state;
    }
    /* A path that drops large datagrams must not cost a stall each time. */
    if (transfer->path == NULL || transfer->path->vain >= VAIN_MAX) {
        return TRANSFER_STALLED;
    }
    waited_us = steady_time(transfer->all, now_us) - transfer->waiting_us;
    return transfer->is_waiting &&
                   (double)waited_us >
                       TRANSFER_STALL_US + 4 * transfer->path->pacer.rtt_us
               ? TRANSFER_STALLED
               : TRANSFER_RUNNING;
}
