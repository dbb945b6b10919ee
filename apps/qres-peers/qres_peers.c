/*
 * qres_peers.c: measures another compressor for `qres bench`.
 *
 * Program: qres-peers. It is separate because loading the five libraries would
 * add a millisecond to every start of qres. See qres-peers.1.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "peer_codecs.h"
#include "program_benchmark.h"
#include "qres/base.h"

struct column {
    const struct peer_codec *codec;
    uint8_t *raw;     /* [size] */
    uint8_t *coded;   /* [room] */
    uint8_t *decoded; /* [size] */
    size_t size;
    size_t room;
    size_t coded_size;
    size_t decoded_size;
};

static int encode_once(void *context) {
    struct column *column = context;

    column->coded_size = column->codec->encode(column->raw, column->size,
                                               column->coded, column->room);
    return QRES_OK;
}

static int decode_once(void *context) {
    struct column *column = context;

    column->decoded_size = column->codec->decode(
        column->coded, column->coded_size, column->decoded, column->size);
    return QRES_OK;
}

/* All columns together have the time that QRES has for the table. */
static const char *measure(struct column *column, size_t count) {
    double budget = BENCH_BUDGET / (double)count;
    unsigned long long coded = 0;
    double encode_s = 0;
    double decode_s = 0;

    for (size_t i = 0; i < count; i++) {
        double seconds;

        if (fread(column->raw, column->size, 1, stdin) != 1) {
            return "the input is truncated";
        }
        (void)bench_time(encode_once, column, 1, budget, &seconds);
        encode_s += seconds;
        (void)bench_time(decode_once, column, BENCH_DECODE_LEAST, budget,
                         &seconds);
        decode_s += seconds;
        if (column->coded_size == 0 || column->decoded_size != column->size ||
            memcmp(column->decoded, column->raw, column->size) != 0) {
            return "round trip failed: the input was not restored";
        }
        coded += column->coded_size;
    }
    (void)printf("%llu %.9g %.9g\n", coded, encode_s, decode_s);
    return NULL;
}

/* Returns 0 unless the text is a decimal number. */
static size_t parse_size(const char *text) {
    return text[strspn(text, "0123456789")] == '\0' ? strtoul(text, NULL, 10)
                                                    : 0;
}

int main(int argc, char **argv) {
    struct column column = {0};
    const char *problem = "the input is too large";
    size_t count = 0;

    if (argc == 4) {
        column.codec = peer_codec_find(argv[1]);
        count = parse_size(argv[2]);
        column.size = parse_size(argv[3]);
    }
    if (column.codec == NULL || count == 0 || column.size == 0) {
        (void)fputs("qres-peers: expected CODEC COUNT SIZE; to compare "
                    "compressors, run `qres bench FILE --peers all`\n",
                    stderr);
        return 2;
    }
    column.room = column.codec->bound(column.size);
    column.raw = malloc(column.size);
    column.decoded = malloc(column.size);
    column.coded = column.room != 0 ? malloc(column.room) : NULL;
    if (column.raw != NULL && column.decoded != NULL && column.coded != NULL) {
        problem = measure(&column, count);
    }
    if (problem != NULL) {
        (void)fprintf(stderr, "qres-peers: %s: %s\n", argv[1], problem);
    }
    free(column.raw);
    free(column.decoded);
    free(column.coded);
    return problem != NULL;
}
