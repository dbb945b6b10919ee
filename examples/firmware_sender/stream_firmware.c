/*
 * stream_firmware.c: sends a predictive stream from a Cortex-M3 to qresd.
 *
 * Example. Semihosting files stand in for the hardware: sensor.link, from
 * `qres stream link`, for a page of flash, and two FIFOs for a radio. Each
 * datagram follows its size as a u16. A size of 0 in radio.out opens a receive
 * window, and one in radio.in closes it.
 */
#include "../firmware_logger/adc_table.h"
#include "board.h"
#include "qres/file.h"
#include "qres/silence.h"
#include "qres_uplink.h"

#define DEVICE        "probe-1"
#define READINGS      400
#define CHANNELS      2
#define RESEND_SIZE   2048 /* bytes of frames that can be requested again */
#define FINAL_WINDOWS 20   /* without a request, after the last row */

static struct qres_stream_link stream;
static struct qres_stream_sender sender;
static int32_t radio_out;
static int32_t radio_in;

static int load_link(void) {
    static uint8_t flash[512];
    static struct qres_schema schema;
    static struct qres_column columns[CHANNELS];
    static struct qres_start starts[CHANNELS];
    static struct qres_link link;
    static uint64_t bounds[CHANNELS];
    const struct qres_link_space space = {
        &schema, {columns, CHANNELS, NULL, 0}, starts, NULL};
    int32_t file = board_open_old("sensor.link");
    struct qres_chunk_view chunk;
    size_t size = 0;

    while (file >= 0 && size < sizeof flash &&
           board_read(file, flash + size, 1) == 0) {
        size++;
    }
    if (size < QRES_MAGIC_SIZE ||
        qres_chunk_unpack(flash + QRES_MAGIC_SIZE, size - QRES_MAGIC_SIZE,
                          sizeof flash, &chunk) != QRES_OK) {
        return QRES_E_DATA;
    }
    return qres_stream_link_unpack(&stream, &link, bounds, &space,
                                   chunk.payload, chunk.payload_size);
}

static void radio_send(const uint8_t *datagram, uint16_t size) {
    uint8_t head[2];

    qres_store16(head, size);
    if (board_write(radio_out, head, sizeof head) != 0 ||
        (size != 0 && board_write(radio_out, datagram, size) != 0)) {
        board_exit(1);
    }
}

/* Returns the size of a request, or 0 when the receive window has closed. */
static size_t radio_receive(uint8_t request[QRES_STREAM_ASK_MAX]) {
    uint8_t head[2];

    if (board_read(radio_in, head, sizeof head) != 0 ||
        qres_load16(head) > QRES_STREAM_ASK_MAX ||
        board_read(radio_in, request, qres_load16(head)) != 0) {
        board_exit(1);
    }
    return qres_load16(head);
}

static void send_frames(void) {
    static uint8_t frame[QRES_STREAM_FRAME_MAX];
    static uint8_t datagram[sizeof DEVICE + QRES_STREAM_FRAME_MAX + 2];
    size_t size;

    while ((size = qres_stream_sender_pull(&sender, frame)) != 0) {
        radio_send(datagram,
                   qres_uplink_wrap(datagram, DEVICE, frame, (uint16_t)size));
    }
}

/* Sends what is due and answers requests. Returns whether there were any. */
static int exchange(void) {
    uint8_t request[QRES_STREAM_ASK_MAX];
    int was_asked = 0;
    size_t size;

    send_frames();
    radio_send(NULL, 0);
    while ((size = radio_receive(request)) != 0) {
        was_asked |= qres_stream_sender_hear(&sender, request, size) == QRES_OK;
    }
    send_frames();
    return was_asked;
}

int main(void) {
    static uint64_t
        memory[QRES_STREAM_SENDER_MEMORY(CHANNELS, RESEND_SIZE) / 8 + 1];
    /*
     * Use a boot counter as the epoch if there is one. Without it, the recorder
     * assigns an epoch after a reboot, and the first row is lost.
     */
    const struct qres_stream_sender_config config = {.buffer_size =
                                                         RESEND_SIZE};

    radio_out = board_open("radio.out");
    radio_in = board_open_old("radio.in");
    if (radio_out < 0 || radio_in < 0 || load_link() != QRES_OK ||
        qres_stream_sender_init(&sender, &stream, &config, memory,
                                sizeof memory) != QRES_OK) {
        return 1;
    }
    for (uint32_t i = 0; i < READINGS; i++) {
        uint8_t row[2 * CHANNELS];

        qres_store16(row, (uint16_t)adc_table[i]);
        qres_store16(row + 2, (uint16_t)(3300 - i / 64)); /* supply, mV */
        qres_stream_sender_push(&sender, row);
        (void)exchange();
    }
    for (int quiet = 0; quiet < FINAL_WINDOWS;) {
        qres_stream_sender_flush(&sender);
        quiet = exchange() ? 0 : quiet + 1;
    }
    return board_close(radio_out);
}
