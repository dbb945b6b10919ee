/*
 * scripted_sensor.c: a sensor that runs qres_uplink.h from the file "input".
 *
 * The commands and results are those of tests/golden/1.2/uplink.txt, except
 * that each frame is printed as `frame HEX ROWS`, with the number of rows since
 * boot, and `bounds N...` sets bounds. This is C99 and C++, for a host,
 * Cortex-M and AVR.
 */
#include "qres_uplink.h"

#if __STDC_HOSTED__
#include <stdio.h>

static int get(void) {
    return getchar();
}

static void put(char character) {
    putchar(character);
}
#else
#include "board.h"

static int get(void) {
    static int32_t file = -1;
    uint8_t byte;

    if (file < 0) {
        file = board_open_old("input");
    }
    return board_read(file, &byte, 1) == 0 ? byte : -1;
}

static void put(char character) {
    board_put(character);
}
#endif

enum { DEVICE_SIZE = 16, WRAPPED_FRAME_MAX = 51 };

static qres_uplink sender;
static char schema[200];
static char device[DEVICE_SIZE];
static int32_t row[QRES_UPLINK_COLUMNS];
static uint32_t bounds[QRES_UPLINK_COLUMNS];
static int has_bounds;
static uint32_t row_count;
static uint16_t room;
static int last_character;

/* ---- text --------------------------------------------------------------- */

/* Reads up to `delimiter` or the end of the line. */
static void read_text(char *text, unsigned size, int delimiter) {
    unsigned length = 0;

    while ((last_character = get()) >= ' ' && last_character != delimiter) {
        if (length + 1 < size) {
            text[length++] = (char)last_character;
        }
    }
    text[length] = '\0';
}

static uint32_t read_number(void) {
    uint32_t number = 0;
    int is_negative = 0;

    while ((last_character = get()) > ' ') {
        if (last_character == '-') {
            is_negative = 1;
        } else {
            number = number * 10 + (uint32_t)(last_character - '0');
        }
    }
    return is_negative ? 0 - number : number;
}

static int is_word(const char *text, const char *word) {
    for (; *text == *word; text++, word++) {
        if (*text == '\0') {
            return 1;
        }
    }
    return 0;
}

static void print_text(const char *text) {
    while (*text != '\0') {
        put(*text++);
    }
}

static void print_hex(const uint8_t *bytes, unsigned size) {
    for (unsigned i = 0; i < 2 * size; i++) {
        put("0123456789abcdef"[bytes[i / 2] >> (i % 2 == 0 ? 4 : 0) & 15]);
    }
}

/* Ends the line with a space and a number. */
static void print_count(uint32_t number) {
    uint32_t unit = 1;

    while (number / unit >= 10) {
        unit *= 10;
    }
    put(' ');
    for (; unit != 0; unit /= 10) {
        put((char)('0' + number / unit % 10));
    }
    put('\n');
}

/* ---- commands ----------------------------------------------------------- */

/* Inlined, its buffer would add to the sender's stack. */
__attribute__((noinline)) static void print_envelopes(const uint8_t *packet,
                                                      uint16_t size) {
    uint8_t out[DEVICE_SIZE + 2 * WRAPPED_FRAME_MAX + 6];

    print_text("datagram ");
    print_hex(out, qres_uplink_wrap(out, device, packet, size));
    print_text("\nline ");
    size = qres_uplink_wrap_line((char *)out, device, packet, size);
    for (unsigned i = 0; i < size; i++) {
        put((char)out[i]);
    }
}

static qres_uplink *apply_bounds(void) {
    return has_bounds ? qres_uplink_hurry_beyond(&sender, bounds) : &sender;
}

static void send_due_frames(void) {
    uint8_t packet[QRES_UPLINK_ROOM];
    uint16_t size;

    while ((size = qres_uplink_poll(apply_bounds(), packet, room)) != 0) {
        print_text("frame ");
        print_hex(packet, size);
        print_count(row_count);
        if (device[0] != '\0' && size <= WRAPPED_FRAME_MAX) {
            print_envelopes(packet, size);
        }
    }
}

static void add_rows(uint32_t count) {
    while (count-- != 0) {
        qres_uplink_add(&sender, row);
        row_count++;
        send_due_frames();
    }
}

static void boot(uint16_t wait) {
    read_text(schema, sizeof schema, '\n');
    qres_uplink_init(&sender, schema, wait);
    device[0] = '\0';
    has_bounds = 0;
    row_count = 0;
    room = 255;
}

/* Returns 0 if the command is unknown. */
static int run(const char *command) {
    if (is_word(command, "row")) {
        for (int i = 0; i < QRES_UPLINK_COLUMNS && last_character == ' '; i++) {
            row[i] = (int32_t)read_number();
        }
        add_rows(1);
    } else if (is_word(command, "bounds")) {
        for (int i = 0; i < QRES_UPLINK_COLUMNS && last_character == ' '; i++) {
            bounds[i] = read_number();
        }
        has_bounds = 1;
    } else if (is_word(command, "repeat")) {
        add_rows(read_number());
    } else if (is_word(command, "room")) {
        room = (uint16_t)read_number();
    } else if (is_word(command, "hurry")) {
        qres_uplink_hurry(&sender);
        send_due_frames();
    } else if (is_word(command, "boot")) {
        boot((uint16_t)read_number());
    } else if (is_word(command, "device")) {
        read_text(device, sizeof device, '\n');
    } else if (is_word(command, "count")) {
        print_text("dropped");
        print_count(qres_uplink_dropped(&sender));
    } else {
        return 0;
    }
    return 1;
}

int main(void) {
    char command[8];

    do {
        read_text(command, sizeof command, ' ');
    } while (run(command));
    return last_character >= 0;
}
