/*
 * sender_api.h: sends sensor readings over a one-way link with small packets.
 *
 * This file is the whole sender. It is C99 and C++, and needs no heap, clock or
 * library. Manual: docs/guides/uplink-firmware.md.
 * Module: packet, but independent of the core. Spec: spec/uplink.md.
 *
 *     // A row every 60 s, parity after 3 packets; a row waits 15 periods.
 *     qres_uplink up = QRES_UPLINK("60s+3 temp/100 hum/100", 15);
 *
 *     void loop(void) {
 *         int32_t row[] = {centi_celsius(), centi_percent()};
 *         uint8_t packet[QRES_UPLINK_ROOM];
 *         uint16_t size;
 *
 *         qres_uplink_add(&up, row);
 *         while ((size = qres_uplink_poll(&up, packet, radio_room())) != 0) {
 *             radio_send(packet, size);
 *         }
 *         sleep_seconds(60);
 *     }
 *
 * No function is safe to call for one sender from two threads or an interrupt.
 */
#ifndef QRES_UPLINK_H
#define QRES_UPLINK_H

#include <stdint.h>
#ifdef __AVR__
#include <avr/io.h>
#include <avr/pgmspace.h>
#endif

/* Define these before the #include, alike in all files that share a sender. */
#ifndef QRES_UPLINK_COLUMNS
#define QRES_UPLINK_COLUMNS 8 /* the most that a schema may have; 1 to 32 */
#endif
#ifndef QRES_UPLINK_RING
#define QRES_UPLINK_RING 512 /* bytes for unsent rows, 1 to 5 per value */
#endif
#ifndef QRES_UPLINK_ROOM
#define QRES_UPLINK_ROOM 51 /* the largest packet in bytes; 8 to 255 */
#endif
/* 0: never send parity, which saves about 8 * QRES_UPLINK_ROOM bytes of RAM. */
#ifndef QRES_UPLINK_PARITY
#define QRES_UPLINK_PARITY 1
#endif
/* 0: drop a row that exceeds a packet, which saves flash and RAM. */
#ifndef QRES_UPLINK_SPLIT
#define QRES_UPLINK_SPLIT 1
/* An Uno has no RAM for frames above QRES_UPLINK_ROOM, unless it is told so. */
#if defined(__AVR__) && RAMEND < 0x1000
#define QRES_UPLINK_FRAME_ QRES_UPLINK_ROOM
#endif
#endif

#if QRES_UPLINK_COLUMNS < 1 || QRES_UPLINK_COLUMNS > 32
#error "QRES_UPLINK_COLUMNS must be 1 to 32"
#endif
#if QRES_UPLINK_RING < 10 * QRES_UPLINK_COLUMNS || QRES_UPLINK_RING > 30000
#error "QRES_UPLINK_RING must be 10 * QRES_UPLINK_COLUMNS to 30000"
#endif
#if QRES_UPLINK_ROOM < 8 || QRES_UPLINK_ROOM > 255
#error "QRES_UPLINK_ROOM must be 8 to 255"
#endif

/* The largest frame. One that can be split holds a row (spec/uplink.md 5.4). */
#ifndef QRES_UPLINK_FRAME_
#if !QRES_UPLINK_SPLIT || QRES_UPLINK_ROOM > 10 * QRES_UPLINK_COLUMNS + 18
#define QRES_UPLINK_FRAME_ QRES_UPLINK_ROOM
#elif QRES_UPLINK_COLUMNS < 24
#define QRES_UPLINK_FRAME_ (10 * QRES_UPLINK_COLUMNS + 18)
#else
#define QRES_UPLINK_FRAME_ (255)
#endif
#endif

/* The value of a sensor that returned no reading. */
#define QRES_MISSING (-2147483647 - 1)

/* The bound of a column that never causes a packet, such as a clock. */
#define QRES_UNBOUNDED (0xffffffffu)

/*
 * A sender. Its only pointer is the schema, so it may be kept in memory that
 * survives deep sleep. The members are private.
 */
#if !QRES_UPLINK_SPLIT
typedef struct qres_uplink {
    const char *schema;
    uint16_t wait;
    uint16_t ring_size;
    uint16_t row_count; /* in the ring */
    uint16_t dropped;
    uint8_t columns;  /* 0 until the first row, or if the schema is unusable */
    uint8_t group;    /* data frames per parity frame; 0: no parity */
    uint8_t sequence; /* of the next frame, if the schema has parity */
    uint8_t in_group; /* data frames since the last parity frame */
    uint8_t next_sum;
    /* Data frames since boot; 67 is followed by 4. +128: schema frame sent. */
    uint8_t mark_cycle;
    uint8_t last_room; /* when the last data frame was sent */
    uint8_t is_hurried;
    uint32_t hash;   /* of the schema */
    uint32_t number; /* of the oldest row in the ring, since boot */
    uint32_t before_ring[QRES_UPLINK_COLUMNS]; /* the last row that left it */
    uint32_t newest[QRES_UPLINK_COLUMNS];
    uint8_t ring[QRES_UPLINK_RING]; /* zigzag varints of the changes */
    uint8_t sums[QRES_UPLINK_PARITY ? 8 * (QRES_UPLINK_ROOM - 2) : 1];
} qres_uplink;
#else
/* The same with further members, which would need longer code at the end. */
typedef struct qres_uplink {
    const char *schema;
    uint16_t wait, ring_size, row_count, dropped;
    uint8_t columns, group, sequence, in_group, next_sum;
    uint8_t mark_cycle, last_room, is_hurried;
    uint8_t splits;      /* 1 if the schema has ":split" */
    uint8_t reports;     /* marks that have yet to report the latest drop */
    uint8_t drop_mask;   /* 15 if only every 16th drop hastens the mark */
    uint8_t piece_count; /* since boot */
    uint16_t message_at; /* its first unsent byte */
    uint16_t message_end;
    uint32_t all_dropped;
    uint32_t hash, number;
    uint32_t before_ring[QRES_UPLINK_COLUMNS], newest[QRES_UPLINK_COLUMNS];
    uint8_t ring[QRES_UPLINK_RING];
    uint8_t sums[QRES_UPLINK_PARITY ? 8 * (QRES_UPLINK_FRAME_ - 2) : 1];
    uint8_t message[7 + QRES_UPLINK_FRAME_ + 1]; /* head, frame and padding */
} qres_uplink;
#endif

/*
 * The initial value of a sender. `schema` must outlive it, and the receiver
 * needs exactly the same text. The sender does not validate it: every space
 * begins a column. A row waits at most `wait` sampling periods for its packet
 * to fill.
 */
/* clang-format off */
#if QRES_UPLINK_SPLIT
#define QRES_UPLINK(schema, wait) \
    {schema, wait, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, \
     {0}, {0}, {0}, {0}, {0}}
#else
#define QRES_UPLINK(schema, wait) \
    {schema, wait, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, {0}, {0}, {0}, {0}}
#endif
/* clang-format on */

/* The same at run time, which saves the flash for an image of the struct. */
static inline void qres_uplink_init(qres_uplink *up, const char *schema,
                                    uint16_t wait);

/*
 * Buffers one value for each column of the schema. Call it once per sampling
 * period, with QRES_MISSING where there is no reading. If the ring is full, the
 * oldest rows are dropped. All rows are dropped if the schema has no columns or
 * more than QRES_UPLINK_COLUMNS; the sender then reports that to the receiver,
 * with the first row and every 16th.
 */
static inline void qres_uplink_add(qres_uplink *up, const int32_t *row);

/*
 * Returns the size of the packet to send now, or 0 if none is due. Call it
 * after each row until it returns 0.
 *
 *   packet  out  [room, at most QRES_UPLINK_ROOM]  also used as scratch memory
 *   room    in   the payload size available now; 0 while the radio is busy
 *
 * If `room` is too small for a row with the checksum of the schema, a packet of
 * 5 bytes without rows precedes the first four packets and every 64th.
 * A row that does not fit in a packet of its own is sent in several packets, or
 * dropped if QRES_UPLINK_SPLIT is 0. If `room` is less than for the last
 * packet, that happens only once the row has to be sent.
 */
static inline uint16_t qres_uplink_poll(qres_uplink *up, uint8_t *packet,
                                        uint16_t room);

/* Makes the next polls send all buffered rows without waiting for more. */
static inline void qres_uplink_hurry(qres_uplink *up);

/*
 * Hurries if a value of the newest row differs from the last one sent by more
 * than its bound, goes missing or returns, and for the first four packets.
 * Other rows wait as usual. A lost packet or a dropped row suspends the bounds
 * until the next packet.
 *
 *   bounds  in  [columns]  in the units of the row, or QRES_UNBOUNDED
 *
 * Every packet changes the last row sent, so call this before every poll. It
 * returns `up` for that purpose:
 *
 *     qres_uplink_poll(qres_uplink_hurry_beyond(&up, bounds), packet, room)
 */
static inline qres_uplink *qres_uplink_hurry_beyond(qres_uplink *up,
                                                    const uint32_t *bounds);

/* Returns the number of rows that were dropped since boot, up to 65535. */
static inline uint16_t qres_uplink_dropped(const qres_uplink *up);

/*
 * Writes a packet as a UDP datagram with the device's name and a checksum, and
 * returns its size, strlen(device) + size + 3. `device` has 1 to 64 printable
 * ASCII characters other than a space. `out` must not overlap `packet`.
 */
static inline uint16_t qres_uplink_wrap(uint8_t *out, const char *device,
                                        const uint8_t *packet, uint16_t size);

/*
 * The same as a line of text for a serial port. Returns its length,
 * strlen(device) + 2 * size + 6; `out` needs one more byte for the NUL.
 */
static inline uint16_t qres_uplink_wrap_line(char *out, const char *device,
                                             const uint8_t *packet,
                                             uint16_t size);

/* ---- implementation: names that end with "_" are private ---------------- */

#include "sender_coder.h"
#include "sender_envelope.h"
#include "sender_frames.h"

#endif
