/*
 * event_tap.c: effects of a step as checksums.
 *
 * Module: swarm/member. Spec: spec/event_log.md 4.
 */
#include "swarm_member_private.h"

#include <string.h>

#include "event_log.h"
#include "qres/report.h"

static void hear_datagram(void *context, const struct qres_address *to,
                          const uint8_t *bytes, size_t size) {
    struct event_tap *tap = context;
    uint32_t sum = tap->effects.sent;

    sum = qres_crc32c(sum, to->bytes, sizeof to->bytes);
    tap->effects.sent = qres_crc32c(sum, bytes, size);
    if (tap->send != NULL) {
        tap->send(tap->context, to, bytes, size);
    }
}

static int verify(void *context, const uint8_t key[QRES_KEY_SIZE],
                  const uint8_t *message, size_t size,
                  const uint8_t signature[QRES_SIGNATURE_SIZE]) {
    const struct event_tap *tap = context;

    return tap->signer.verify(tap->signer.context, key, message, size,
                              signature);
}

static void sign(void *context, const uint8_t *message, size_t size,
                 uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct event_tap *tap = context;
    struct event_effects *effects = &tap->effects;
    unsigned index = effects->signature_count;

    QRES_ASSERT(index < EVENT_SIGNATURES_MAX);
    tap->signer.sign(tap->signer.context, message, size, signature);
    effects->signatures[index].message = qres_crc32c(0, message, size);
    memcpy(effects->signatures[index].signature, signature,
           QRES_SIGNATURE_SIZE);
    effects->signature_count++;
}

struct qres_signer event_tap_signer(struct event_tap *tap,
                                    const struct qres_signer *signer) {
    struct qres_signer port = {verify, sign, tap};

    tap->signer = *signer;
    return port;
}

void event_tap_open(struct event_tap *tap, struct qres_outlet *outlet) {
    memset(&tap->effects, 0, sizeof tap->effects);
    tap->send = outlet->send;
    tap->context = outlet->context;
    outlet->send = hear_datagram;
    outlet->context = tap;
}

static uint32_t sum_numbers(uint32_t sum, const uint64_t *numbers,
                            unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        uint8_t bytes[8];

        qres_store64(bytes, numbers[i]);
        sum = qres_crc32c(sum, bytes, sizeof bytes);
    }
    return sum;
}

static uint32_t sum_wants(const struct qres_outlet *outlet) {
    const uint64_t first[] = {outlet->timer_us, outlet->notes,
                              outlet->store_size};
    uint32_t sum = sum_numbers(0, first, 3);

    sum = qres_crc32c(sum, outlet->store, outlet->store_size);
    for (uint32_t i = 0; i < outlet->notice_count; i++) {
        const struct qres_notice *each = &outlet->notices[i];
        const uint64_t numbers[] = {each->note, each->value, each->author,
                                    each->round, (uint64_t)each->offset_us};

        sum = sum_numbers(sum, numbers, 5);
    }
    for (uint32_t i = 0; i < outlet->drop_count; i++) {
        const struct qres_drop *each = &outlet->drops[i];
        const uint64_t numbers[] = {each->serial, each->reason, each->until_us};

        sum = sum_numbers(sum, numbers, 3);
    }
    return sum;
}

int event_tap_close(struct event_tap *tap, const struct qres_node *node,
                    const struct qres_node_parts *parts,
                    const struct qres_outlet *outlet) {
    struct event_effects *effects = &tap->effects;

    effects->wanted = sum_wants(outlet);
    if ((outlet->notes & QRES_NOTE_STATE) != 0) {
        struct qres_report report;

        qres_node_report(node, parts, &report);
        effects->authors = report.authors;
        memcpy(effects->digest, report.digest, sizeof effects->digest);
    }
    return outlet->send_count != 0 || outlet->notes != 0 ||
           outlet->store_size != 0 || outlet->drop_count != 0 ||
           effects->signature_count != 0;
}
