/*
 * reference_uplink_driver.c: runs qres_uplink.h and the decoder from commands.
 *
 * Each line of the input is one of: `s WAIT SCHEMA`, `a VALUE...` (add), `h`
 * (hurry), `p ROOM` (poll; prints the frame and the dropped rows), `w HEX`
 * (prints both envelopes) and `d HEX` (prints the decoded frame).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "radio_uplink_private.h"

#define QRES_UPLINK_COLUMNS 32
#define QRES_UPLINK_ROOM    255
#include "qres_uplink.h"

static struct uplink_schema schema;
static qres_uplink sender;

static void print_hex(const uint8_t *bytes, size_t size) {
    for (size_t i = 0; i < size; i++) {
        printf("%02x", bytes[i]);
    }
}

static uint16_t read_hex(const char *text, uint8_t *bytes) {
    uint16_t size = 0;

    for (; text[0] != '\0' && size < UPLINK_FRAME_MAX; text += 2) {
        char pair[3] = {text[0], text[1], '\0'};

        bytes[size++] = (uint8_t)strtoul(pair, NULL, 16);
    }
    return size;
}

static void start(char *at) {
    uint16_t wait = (uint16_t)strtoul(at, &at, 10);
    struct fault fault = {0};

    if (uplink_schema_parse(at + 1, &schema, &fault) != QRES_OK) {
        printf("%s\n", fault.reason);
    }
    qres_uplink_init(&sender, schema.text, wait);
}

static void add(char *at) {
    int32_t row[QRES_UPLINK_COLUMNS];

    for (size_t i = 0; i < QRES_UPLINK_COLUMNS; i++) {
        row[i] = (int32_t)strtoll(at, &at, 10);
    }
    qres_uplink_add(&sender, row);
}

/* The buffer has the exact size, so that a sanitizer sees any overrun. */
static void poll_sender(const char *at) {
    uint16_t room = (uint16_t)strtoul(at, NULL, 10);
    uint8_t *packet = malloc(room != 0 ? room : 1u);

    if (packet != NULL) {
        print_hex(packet, qres_uplink_poll(&sender, packet, room));
        printf(" %u\n", qres_uplink_dropped(&sender));
    }
    free(packet);
}

static void wrap(const char *at) {
    uint8_t frame[UPLINK_FRAME_MAX] = {0};
    uint16_t size = read_hex(at, frame);
    uint8_t datagram[UPLINK_FRAME_MAX + 16];
    char line[2 * UPLINK_FRAME_MAX + 16];
    int length = qres_uplink_wrap_line(line, "node-7", frame, size);

    print_hex(datagram, qres_uplink_wrap(datagram, "node-7", frame, size));
    printf(" %.*s", length, line);
}

static void decode(const char *at) {
    static struct uplink_rows rows;
    uint8_t frame[UPLINK_FRAME_MAX] = {0};
    struct qres_cell bytes = {frame, read_hex(at, frame)};

    if (uplink_decode(&schema, bytes, &rows) != QRES_OK) {
        printf("invalid\n");
        return;
    }
    printf("%lu %u %lu", (unsigned long)rows.number, rows.number_bits,
           (unsigned long)rows.age);
    for (size_t i = 0; i < rows.count * schema.column_count; i++) {
        printf(" %ld", (long)rows.values[i]);
    }
    printf("\n");
}

int main(void) {
    static char line[8192];

    while (fgets(line, sizeof line, stdin) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] == 's') {
            start(line + 2);
        } else if (line[0] == 'a') {
            add(line + 2);
        } else if (line[0] == 'h') {
            qres_uplink_hurry(&sender);
        } else if (line[0] == 'p') {
            poll_sender(line + 2);
        } else if (line[0] == 'w') {
            wrap(line + 2);
        } else {
            decode(line + 2);
        }
    }
    return 0;
}
