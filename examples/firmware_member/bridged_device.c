/*
 * bridged_device.c: drivers that forward each operation to run_member.py.
 *
 * Requests go to standard output and replies come from standard input, through
 * semihosting under QEMU. Cryptography runs on the device.
 *
 *   request  u32 operation, instruction counter, size of arguments, size of
 *            data, maximum size of the reply; arguments; data
 *   reply    u32 size; data
 */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "device.h"
#include "swarm_crypto.h"

#if __STDC_HOSTED__
#include <stdio.h>

#define board_exit           exit
#define board_instructions() 0
#define measure_stack()      0

static void open_bridge(void) {
    if (sodium_init() < 0) {
        exit(1);
    }
}

static void put(const void *bytes, size_t size) {
    if (size > 0 && fwrite(bytes, size, 1, stdout) != 1) {
        exit(1);
    }
}

static void get(void *bytes, size_t size) {
    if (fflush(stdout) != 0 ||
        (size > 0 && fread(bytes, size, 1, stdin) != 1)) {
        exit(1);
    }
}
#else
#include "board.h"

extern uint32_t link_stack_top[];
static int32_t input;
static int32_t output;

static void open_bridge(void) {
    board_stack_paint();
    input = board_open_old("/dev/stdin");
    output = board_open("/dev/stdout");
}

static void put(const void *bytes, size_t size) {
    if (size > 0 && board_write(output, bytes, size) != 0) {
        board_exit(1);
    }
}

static void get(void *bytes, size_t size) {
    if (board_read(input, bytes, size) != 0) {
        board_exit(1);
    }
}

__attribute__((noinline)) static uint32_t measure_stack(void) {
    return (uintptr_t)link_stack_top - (uintptr_t)__builtin_frame_address(0) +
           board_stack_used();
}

/* libsodium calls this on invalid arguments. */
void sodium_misuse(void) {
    board_exit(1);
}
#endif

enum operation {
    JOIN,
    CLOCK,
    RANDOM,
    SEND,
    RECEIVE,
    READ,
    WRITE,
    ERASE,
    SENSOR,
    REPORT,
    LOG
};

struct request {
    const void *arguments;
    size_t arguments_size;
    const void *data;
    size_t data_size;
};

struct flash_region {
    uint32_t start;
    uint32_t slot_size;
};

/* Holds the join file until the member is open, and then each datagram. */
static uint8_t buffer[QRES_ADDRESS_SIZE + QRES_MEMBER_DATAGRAM_MAX];
static const struct request empty = {0};

static size_t call(enum operation operation, const struct request *request,
                   void *reply, size_t reply_max) {
    const uint32_t header[] = {
        operation, board_instructions(), (uint32_t)request->arguments_size,
        (uint32_t)request->data_size, (uint32_t)reply_max};
    uint32_t size = 0;

    put(header, sizeof header);
    put(request->arguments, request->arguments_size);
    put(request->data, request->data_size);
    if (reply_max > 0) {
        get(&size, sizeof size);
        if (size > reply_max) {
            board_exit(1);
        }
        get(reply, size);
    }
    return size;
}

static void fill_random(void *context, void *out, size_t size) {
    (void)context;
    if (call(RANDOM, &empty, out, size) != size) {
        board_exit(1); /* keys must never come from a failed generator */
    }
}

static void send_datagram(void *context, const struct qres_address *to,
                          const uint8_t *bytes, size_t size) {
    const struct request request = {to, sizeof *to, bytes, size};

    (void)context;
    call(SEND, &request, NULL, 0);
}

static int read_flash(void *context, unsigned slot, uint32_t offset, void *out,
                      uint32_t size) {
    const struct flash_region *region = context;
    const uint32_t address = region->start + slot * region->slot_size + offset;
    const struct request request = {&address, sizeof address, NULL, 0};

    return call(READ, &request, out, size) == size ? QRES_OK : QRES_E_IO;
}

static int write_flash(void *context, unsigned slot, uint32_t offset,
                       const void *bytes, uint32_t size) {
    const struct flash_region *region = context;
    const uint32_t address = region->start + slot * region->slot_size + offset;
    const struct request request = {&address, sizeof address, bytes, size};

    call(WRITE, &request, NULL, 0);
    return QRES_OK;
}

/* The bridge completes each write before it serves a later request. */
static int sync_flash(void *context, unsigned slot) {
    (void)context;
    (void)slot;
    return QRES_OK;
}

static int erase_flash(void *context, unsigned slot) {
    const struct flash_region *region = context;
    const uint32_t range[] = {region->start + slot * region->slot_size,
                              region->slot_size};
    const struct request request = {range, sizeof range, NULL, 0};

    call(ERASE, &request, NULL, 0);
    return QRES_OK;
}

static struct qres_storage open_flash(struct flash_region *region) {
    const struct qres_storage storage = {read_flash, write_flash,
                                         sync_flash, erase_flash,
                                         region,     region->slot_size};

    return storage;
}

void device_open(struct qres_member_config *config) {
    static struct flash_region journal = {0, 4096};
    static struct flash_region checkpoints = {2 * 4096, 12288};

    open_bridge();
    config->join_file = buffer;
    config->join_file_size = call(JOIN, &empty, buffer, sizeof buffer);
    config->crypto = &sodium_crypto;
    config->random = fill_random;
    config->send = send_datagram;
    config->journal = open_flash(&journal);
    config->checkpoints = open_flash(&checkpoints);
}

uint64_t device_now_us(void) {
    uint64_t now_us = 0;

    call(CLOCK, &empty, &now_us, sizeof now_us);
    return now_us;
}

size_t device_receive(uint64_t deadline_us, struct qres_address *from,
                      const uint8_t **bytes) {
    const struct request request = {&deadline_us, sizeof deadline_us, NULL, 0};
    size_t size = call(RECEIVE, &request, buffer, sizeof buffer);

    memcpy(from, buffer, sizeof *from);
    *bytes = buffer + sizeof *from;
    return size == 0 ? 0 : size - sizeof *from;
}

int device_read_sensor(float temperatures[DEVICE_HOURS]) {
    return call(SENSOR, &empty, temperatures, DEVICE_HOURS * sizeof(float)) > 0;
}

void device_report(const struct qres_member *member, unsigned events) {
    struct qres_member_status status;
    struct qres_member_model model;

    qres_member_get_status(member, &status);
    qres_member_get_model(member, &model);

    const uint64_t fields[] = {events,
                               status.number,
                               status.state,
                               status.step,
                               status.is_aggregator,
                               status.storage_error != 0,
                               model.step,
                               model.contributors,
                               model.error,
                               events != 0 ? measure_stack() : 0};
    const struct request request = {fields, sizeof fields, model.digest,
                                    sizeof model.digest};

    call(REPORT, &request, NULL, 0);
}

void device_log(const char *message, int32_t value) {
    struct request request = {&value, sizeof value, message, 0};

    while (message[request.data_size] != '\0') {
        request.data_size++;
    }
    call(LOG, &request, NULL, 0);
}
