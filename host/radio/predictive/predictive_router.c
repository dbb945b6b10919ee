/*
 * predictive_router.c: assigns datagrams to devices, and answers them.
 *
 * Module: radio/predictive. Spec: spec/predictive.md 1.
 */
#include "radio_predictive_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/hash.h"
#include "uplink_message.h"

#define STALL_US          1000000 /* without a valid frame */
#define DIGEST_ASK_US     60000000
#define RETRY_MAX         5
#define KEY_LOAD_MAX      10 /* link searches per second */
#define ENVELOPE_CRC_SIZE 2

struct arrival {
    struct predictive_router *router;
    struct predictive_device *device; /* or NULL */
    const struct net_endpoint *from;
    struct qres_cell bytes; /* of the frame */
    struct qres_frame frame;
    char name[PREDICTIVE_NAME_SIZE];
    int64_t now_us;
    bool has_envelope;
    bool is_displaced; /* another port has taken over its address */
};

static bool is_same_endpoint(const struct net_endpoint *a,
                             const struct net_endpoint *b) {
    return a->size == b->size && memcmp(&a->any, &b->any, a->size) == 0;
}

static void notify(const struct arrival *arrival,
                   enum predictive_notice notice) {
    arrival->router->notify(arrival->router->context, notice, arrival->name);
}

/* ---- identity ----------------------------------------------------------- */

static struct predictive_device *find_device(const struct arrival *arrival) {
    const struct predictive_router *router = arrival->router;

    for (size_t i = 0; i < router->slot_count; i++) {
        if (router->devices[i] != NULL &&
            strcmp(router->devices[i]->name, arrival->name) == 0) {
            return router->devices[i];
        }
    }
    return NULL;
}

/* The envelope of spec/uplink.md 6, around a frame of up to 1,200 bytes. */
static bool open_envelope(struct arrival *arrival) {
    struct qres_cell all = arrival->bytes;
    const uint8_t *end = memchr(all.text, 0, all.size);
    struct qres_cell name = {all.text,
                             end == NULL ? 0 : (size_t)(end - all.text)};
    size_t size = all.size - ENVELOPE_CRC_SIZE;

    if (!uplink_device_is_valid(name) ||
        all.size <= name.size + 1 + ENVELOPE_CRC_SIZE ||
        qres_crc16(0, all.text, size) != qres_load16(all.text + size)) {
        return false;
    }
    memcpy(arrival->name, name.text, name.size + 1);
    arrival->bytes = (struct qres_cell){end + 1, size - name.size - 1};
    return true;
}

static struct predictive_device *find_by_name(struct arrival *arrival,
                                              const char *name) {
    (void)snprintf(arrival->name, sizeof arrival->name, "%.*s",
                   (int)sizeof arrival->name - 1, name);
    return find_device(arrival);
}

/* A restart changes the port, so only a second sender has it in its name. */
static void identify_by_address(struct arrival *arrival) {
    struct net_address address;
    char with_port[NET_TEXT_SIZE];

    net_endpoint_address(arrival->from, &address);
    net_address_format(&address, with_port);
    arrival->device = find_by_name(arrival, with_port);
    if (arrival->device != NULL) {
        return;
    }
    arrival->device = find_by_name(arrival, address.host);
    arrival->is_displaced =
        arrival->device != NULL &&
        is_same_endpoint(&arrival->device->displaced, arrival->from);
    if (arrival->is_displaced) {
        arrival->device = find_by_name(arrival, with_port);
    }
}

/* A free slot, or that of the device which has been inactive the longest. */
static struct predictive_device **find_slot(struct predictive_router *router) {
    struct predictive_device **oldest = NULL;

    for (size_t i = 0; i < PREDICTIVE_DEVICE_MAX; i++) {
        const struct predictive_device *device = router->devices[i];

        if (device == NULL) {
            router->slot_count += i == router->slot_count;
            return &router->devices[i];
        }
        if ((device->has_ended || device->is_silent ||
             device->clock.period_us == 0) &&
            device->held.size == 0 && device->outbox.size == 0 &&
            (oldest == NULL || device->heard_us < (*oldest)->heard_us)) {
            oldest = &router->devices[i];
        }
    }
    return oldest;
}

/* ---- requests ----------------------------------------------------------- */

static void send_request(const struct predictive_router *router,
                         struct qres_stream_receiver *receiver,
                         const struct net_endpoint *to) {
    uint8_t frame[QRES_STREAM_ASK_MAX];
    size_t size = qres_stream_receiver_ask(receiver, frame);

    if (size != 0) {
        router->send(router->context, to, (struct qres_cell){frame, size});
    }
}

/*
 * Asks for the next frame. A sender that has none answers with a digest, and
 * one that is told of a greater epoch starts a new one with a key frame.
 */
static void force_request(const struct predictive_router *router,
                          const struct predictive_device *device,
                          const struct net_endpoint *to, bool wants_new_epoch) {
    struct qres_stream_receiver copy = device->session.receiver;

    copy.ask = 1;
    copy.epoch += wants_new_epoch && copy.epoch < UINT32_MAX - 1;
    send_request(router, &copy, to);
}

/* The sender's link is unknown, and it ignores requests for other links. */
static void request_key(const struct arrival *arrival) {
    struct predictive_catalog *catalog = &arrival->router->catalog;
    const struct predictive_device *device = arrival->device;
    struct qres_stream_receiver fresh = {.ask = 1};
    const struct predictive_link *link;

    predictive_catalog_refresh(catalog, 1, arrival->now_us);
    link = predictive_catalog_find(catalog, arrival->bytes);
    link = link != NULL ? link : predictive_catalog_next(catalog);
    if (link != NULL && (device == NULL || device->session.link == NULL ||
                         device->session.link->wire.stream.digest !=
                             link->wire.stream.digest)) {
        fresh.twin.stream = &link->wire.stream;
        send_request(arrival->router, &fresh, arrival->from);
    }
}

void predictive_router_retry(const struct predictive_router *router,
                             struct predictive_device *device) {
    /* The first call may follow the original request at once. */
    if (device->session.link != NULL && device->session.receiver.is_lost &&
        !device->has_ended && device->retry_count <= RETRY_MAX &&
        device->retry_count++ != 0) {
        force_request(router, device, &device->peer, false);
    }
}

/*
 * Rows of an anomaly should not wait for the next heartbeat. With a backlog,
 * the request could name a frame that the sender has discarded, and the sender
 * would then revoke valid rows.
 */
static void request_digest(const struct arrival *arrival) {
    const struct predictive_router *router = arrival->router;
    struct predictive_device *device = arrival->device;
    const struct qres_stream_receiver *receiver = &device->session.receiver;

    if (receiver->twin.marks.regime == QRES_REGIME_STORM &&
        !receiver->is_lost && device->held.size != 0 &&
        arrival->now_us - device->digest_asked_us >= DIGEST_ASK_US &&
        (router->has_backlog == NULL ||
         !router->has_backlog(router->context))) {
        device->digest_asked_us = arrival->now_us;
        force_request(router, device, arrival->from, false);
    }
}

/* ---- frames ------------------------------------------------------------- */

static void limit_memory(const struct arrival *arrival) {
    struct predictive_router *router = arrival->router;
    struct predictive_device *largest = arrival->device;

    router->held_size = 0;
    for (size_t i = 0; i < router->slot_count; i++) {
        struct predictive_device *device = router->devices[i];

        if (device != NULL) {
            router->held_size += device->held.size;
            largest = device->held.size > largest->held.size ? device : largest;
        }
    }
    if (router->held_size > PREDICTIVE_HELD_SIZE_MAX) {
        router->held_size -= largest->held.size;
        predictive_device_discard(largest);
        router->notify(router->context, NOTICE_MEMORY_LIMIT, largest->name);
    }
}

static void set_peer(const struct arrival *arrival) {
    struct predictive_device *device = arrival->device;

    if (!is_same_endpoint(&device->peer, arrival->from)) {
        if (arrival->frame.kind == QRES_FRAME_COLD && !arrival->has_envelope) {
            device->displaced = device->peer;
        }
        device->peer = *arrival->from;
    }
}

static bool is_stalled(const struct arrival *arrival) {
    return arrival->now_us - arrival->device->accepted_us >= STALL_US ||
           !is_same_endpoint(&arrival->device->peer, arrival->from);
}

static void decode_frame(const struct arrival *arrival) {
    struct predictive_router *router = arrival->router;
    struct predictive_device *device = arrival->device;
    bool is_key = arrival->frame.kind == QRES_FRAME_COLD;
    size_t held_size = device->held.size;
    int result = predictive_device_put(device, arrival->bytes, arrival->now_us);

    if (result == QRES_OK) {
        set_peer(arrival);
        request_digest(arrival);
    } else if (is_key && (result == QRES_E_LATE || result == QRES_E_LIMIT) &&
               is_stalled(arrival)) {
        /* A sender that restarted without a greater epoch. */
        force_request(router, device, arrival->from, true);
    } else if (result != QRES_E_GAP && result != QRES_E_DUPLICATE &&
               result != QRES_E_LATE && result != QRES_E_FOUND) {
        notify(arrival, NOTICE_INVALID);
    } else if (!is_key && is_stalled(arrival)) {
        request_key(arrival);
    }
    send_request(router, &device->session.receiver, arrival->from);
    if (device->held.size > held_size) {
        router->held_size += device->held.size - held_size;
    }
    if (router->held_size > PREDICTIVE_HELD_SIZE_MAX) {
        limit_memory(arrival);
    }
}

static bool start_session(struct arrival *arrival,
                          const struct predictive_link *link) {
    struct predictive_router *router = arrival->router;
    struct predictive_device *device = arrival->device;
    struct predictive_device **slot = NULL;

    if (device == NULL) {
        slot = find_slot(router);
        device = slot != NULL ? calloc(1, sizeof *device) : NULL;
        if (device == NULL) {
            notify(arrival, NOTICE_DEVICE_LIMIT);
            return false;
        }
        memcpy(device->name, arrival->name, sizeof device->name);
    }
    if (predictive_device_start(device, link, router->catalog.time,
                                arrival->bytes, arrival->now_us) != QRES_OK) {
        predictive_device_free(slot != NULL ? device : NULL);
        notify(arrival, NOTICE_INVALID);
        return false;
    }
    if (slot != NULL) {
        predictive_device_free(*slot);
        *slot = arrival->device = device;
    }
    if (arrival->is_displaced) {
        notify(arrival, NOTICE_SHARED);
    }
    set_peer(arrival);
    return true;
}

static bool has_session(const struct arrival *arrival) {
    return arrival->device != NULL && arrival->device->session.link != NULL;
}

static bool has_checksum(const struct arrival *arrival, uint16_t seed) {
    return qres_frame_check(seed, arrival->bytes.text, arrival->bytes.size) ==
           QRES_OK;
}

/* These two return whether the device has changed. */
static bool take_key(struct arrival *arrival) {
    struct predictive_catalog *catalog = &arrival->router->catalog;
    const struct predictive_link *link;

    if (has_session(arrival) &&
        has_checksum(arrival,
                     arrival->device->session.link->wire.stream.digest)) {
        decode_frame(arrival);
        return true;
    }
    if (predictive_catalog_find(catalog, arrival->bytes) == NULL) {
        predictive_catalog_refresh(catalog, KEY_LOAD_MAX, arrival->now_us);
    }
    link = predictive_catalog_find(catalog, arrival->bytes);
    if (link == NULL) {
        notify(arrival, NOTICE_WRONG_LINK);
    }
    return link != NULL && start_session(arrival, link);
}

static bool take_other(const struct arrival *arrival) {
    const struct predictive_device *device = arrival->device;

    if (!has_session(arrival)) {
        request_key(arrival);
        notify(arrival, NOTICE_NO_KEY);
        return false;
    }
    /* Another port may be another sensor, unless it continues the chain. */
    if (!arrival->has_envelope &&
        !is_same_endpoint(&device->peer, arrival->from) &&
        (arrival->frame.sequence != device->session.receiver.next ||
         !has_checksum(arrival, device->session.receiver.chain))) {
        force_request(arrival->router, device, arrival->from, false);
        request_key(arrival);
        return false;
    }
    decode_frame(arrival);
    return true;
}

/* `qres stream send` ends with empty datagrams. */
static struct predictive_device *end_stream(const struct arrival *arrival) {
    const struct predictive_router *router = arrival->router;
    struct predictive_device *latest = NULL;

    for (size_t i = 0; i < router->slot_count; i++) {
        struct predictive_device *device = router->devices[i];

        if (device != NULL && is_same_endpoint(&device->peer, arrival->from) &&
            (latest == NULL || device->heard_us > latest->heard_us)) {
            latest = device;
        }
    }
    if (latest == NULL) {
        return NULL;
    }
    if (!latest->has_ended &&
        (latest->session.receiver.is_lost || latest->is_out_of_step)) {
        router->notify(router->context, NOTICE_INCOMPLETE, latest->name);
    }
    predictive_device_settle(latest, arrival->now_us);
    latest->has_ended = true;
    return latest;
}

struct predictive_device *
predictive_router_put(struct predictive_router *router,
                      struct qres_cell datagram,
                      const struct net_endpoint *from, int64_t now_us) {
    struct arrival arrival = {
        .router = router, .from = from, .bytes = datagram, .now_us = now_us};
    const struct qres_frame *frame = &arrival.frame;

    if (datagram.size == 0) {
        return end_stream(&arrival);
    }
    arrival.has_envelope = open_envelope(&arrival);
    if (arrival.has_envelope) {
        arrival.device = find_device(&arrival);
    } else {
        identify_by_address(&arrival);
    }
    if (arrival.bytes.size > QRES_STREAM_FRAME_MAX ||
        qres_frame_unpack(&arrival.frame, arrival.bytes.text,
                          arrival.bytes.size, 0) != QRES_OK ||
        frame->kind == QRES_FRAME_RAW || frame->kind == QRES_FRAME_ASK) {
        notify(&arrival, NOTICE_FOREIGN);
        return NULL;
    }
    if (!(frame->kind == QRES_FRAME_COLD ? take_key(&arrival)
                                         : take_other(&arrival))) {
        return NULL;
    }
    arrival.device->counts.bytes += datagram.size;
    return arrival.device;
}

void predictive_router_free(struct predictive_router *router) {
    for (size_t i = 0; i < router->slot_count; i++) {
        predictive_device_free(router->devices[i]);
        router->devices[i] = NULL;
    }
    router->slot_count = 0;
    predictive_catalog_free(&router->catalog);
}
