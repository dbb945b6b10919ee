/*
 * fuzz_predictive.c: any datagrams for the recorder of predictive streams.
 *
 * Tests: fuzz of predictive. The input is a link and datagrams, each after its
 * size as a u16; a datagram also has a byte that selects its sender and delay.
 * Each device's rows have increasing times, also when the device is replaced
 * by its saved state. The whole input is tried as a state file too.
 */
#include <string.h>

#include "fuzz.h"
#include "radio_predictive_private.h"

#define DATAGRAM_COUNT_MAX 200
#define HEARTBEAT_MAX      256 /* keeps a run short */

static void on_send(void *context, const struct net_endpoint *to,
                    struct qres_cell frame) {
    (void)context;
    FUZZ_REQUIRE(to->size != 0 && frame.size <= QRES_STREAM_ASK_MAX);
}

static void on_notice(void *context, enum predictive_notice notice,
                      const char *sender) {
    (void)context;
    FUZZ_REQUIRE(notice < NOTICE_COUNT && sender[0] != '\0');
}

static int on_row(void *context, const struct series_row *row,
                  struct fault *fault) {
    int64_t *last_ns = context;

    (void)fault;
    FUZZ_REQUIRE(series_row_can_merge(row) && row->time_ns > *last_ns);
    *last_ns = row->time_ns;
    return QRES_OK;
}

static void restore(struct predictive_device **slot, int64_t now_us) {
    struct qres_buffer image = {0};
    struct qres_buffer again = {0};
    struct fault fault = {0};

    FUZZ_REQUIRE(predictive_state_pack(*slot, &image) == QRES_OK);
    predictive_device_free(*slot);
    FUZZ_REQUIRE(predictive_state_unpack(
                     slot, (struct qres_cell){image.data, image.size}, NULL,
                     now_us, &fault) == QRES_OK);
    FUZZ_REQUIRE(predictive_state_pack(*slot, &again) == QRES_OK);
    FUZZ_REQUIRE(again.size == image.size &&
                 memcmp(again.data, image.data, image.size) == 0);
    qres_buffer_free(&image);
    qres_buffer_free(&again);
}

static bool take(struct qres_cell *rest, struct qres_cell *part) {
    if (rest->size < 2 || qres_load16(rest->text) > rest->size - 2) {
        return false;
    }
    *part = (struct qres_cell){rest->text + 2, qres_load16(rest->text)};
    *rest = (struct qres_cell){part->text + part->size,
                               rest->size - 2 - part->size};
    return true;
}

static void receive(struct predictive_router *router, struct qres_cell rest) {
    int64_t last_ns[DATAGRAM_COUNT_MAX] = {0};
    int64_t now_us = INT64_C(1748772000000000);
    struct qres_cell part;

    for (int i = 0;
         i < DATAGRAM_COUNT_MAX && take(&rest, &part) && part.size != 0; i++) {
        struct net_endpoint from = {.size = sizeof from.v4};
        struct predictive_device *device;
        struct fault fault = {0};
        size_t slot = 0;

        from.v4.sin_family = AF_INET;
        from.v4.sin_port = part.text[0] & 3;
        now_us += ((part.text[0] >> 3) - 4) * INT64_C(100000);
        device = predictive_router_put(
            router, (struct qres_cell){part.text + 1, part.size - 1}, &from,
            now_us);
        if (device == NULL) {
            continue;
        }
        while (router->devices[slot] != device) {
            slot++;
        }
        FUZZ_REQUIRE(predictive_device_deliver(device, on_row, &last_ns[slot],
                                               &fault) == QRES_OK);
        predictive_device_forget(device, device->delivered);
        predictive_router_retry(router, device);
        if ((part.text[0] & 4) != 0) {
            restore(&router->devices[slot], now_us);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct predictive_router router = {.send = on_send, .notify = on_notice};
    struct qres_cell rest = {data, size};
    struct predictive_device *device;
    struct fault fault = {0};
    struct qres_cell link;

    (void)predictive_state_unpack(&device, rest, NULL, 1, &fault);
    predictive_device_free(device);
    fault = (struct fault){0};
    if (take(&rest, &link) &&
        predictive_link_open(&router.catalog.links[0], link, NULL, &fault) ==
            QRES_OK) {
        router.catalog.count = 1;
        if (router.catalog.links[0]->wire.stream.heartbeat <= HEARTBEAT_MAX) {
            receive(&router, rest);
        }
    }
    predictive_router_free(&router);
    return 0;
}
