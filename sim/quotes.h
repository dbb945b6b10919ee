/*
 * quotes.h: what many datagrams say, kept once while they are on their way.
 *
 * Simulator. A slot crosses the links of all hosts within a second. A message
 * names the slots in it. It names its digests and short names as well, here
 * called sums: hosts that hold the same say the same of it. Each worker has
 * quotes of its own, which others only read.
 */
#ifndef SIM_QUOTES_H
#define SIM_QUOTES_H

#include <stddef.h>
#include <stdint.h>

#define QUOTE_COUNT     256
#define QUOTE_BUCKETS   2048
#define QUOTE_SUM_COUNT 127
#define QUOTE_SUM_SIZE  4

/* Room that a datagram needs at most, with some for what is put between. */
#define QUOTES_BOUND(size) ((size) + (size) / 127 + 1)

struct quote {
    uint64_t until_us; /* when the last message that names it arrives */
    uint16_t size;
    uint8_t bytes[118]; /* a slot of 8 weights has 106 */
};

struct quote_sum {
    uint64_t until_us;
    uint32_t value;
};

struct quotes {
    struct quote list[QUOTE_COUNT];
    uint32_t buckets[QUOTE_BUCKETS]; /* hash, with its place in the list */
    struct quote_sum sums[QUOTE_SUM_COUNT];
    uint32_t seen[QUOTE_BUCKETS];      /* the last sum that had no place */
    uint8_t sum_places[QUOTE_BUCKETS]; /* where one may be */
    uint32_t next;
    uint32_t next_sum;
    uint64_t window_us; /* workers are less than this apart */
};

/* A slot, which will be in many datagrams from now on. */
void quotes_note(struct quotes *quotes, const uint8_t *bytes, size_t size,
                 uint64_t now_us);
/* The same of all these bytes, in pieces. */
void quotes_note_all(struct quotes *quotes, const uint8_t *bytes, size_t size,
                     uint64_t now_us);
/* Sums, one behind the other. Those that come a second time are kept. */
void quotes_note_sums(struct quotes *quotes, const uint8_t *bytes, size_t count,
                      uint64_t now_us);
/* Writes a datagram that arrives at `until_us`; returns its size in `out`. */
size_t quotes_pack(struct quotes *quotes, const uint8_t *bytes, size_t size,
                   uint64_t until_us, uint8_t *out);
/*
 * The way back, with the quotes of the worker that packed it. `learns`: notes
 * what it names; NULL: nobody does.
 */
void quotes_unpack(const struct quotes *quotes, const uint8_t *in,
                   uint8_t *bytes, size_t size, struct quotes *learns,
                   uint64_t now_us);

#endif
