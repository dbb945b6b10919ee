/*
 * node_lists.c: what a node knows of rounds, members and genes, as JSON.
 *
 * Program: qresd.
 */
#include "membership.h"

#ifdef QRES_HAVE_SODIUM

#include <inttypes.h>
#include <string.h>

#include "json_text.h"
#include "node_host.h"

/* An object of an array begins; `before` is "" for the first one. */
static void begin(const struct node_host *host, const char **before,
                  FILE *out) {
    (void)fprintf(out, "%s{\"swarm\": ", *before);
    json_write_text(out, host->file.name, strlen(host->file.name));
    *before = ", ";
}

static void write_hex(FILE *out, const char *key, const uint8_t *bytes,
                      size_t size) {
    (void)fprintf(out, ", \"%s\": ", key);
    if (bytes == NULL) {
        (void)fputs("null", out);
        return;
    }
    (void)fputc('"', out);
    for (size_t i = 0; i < size; i++) {
        (void)fprintf(out, "%02x", bytes[i]);
    }
    (void)fputc('"', out);
}

void node_host_write_rounds(struct node_host *host, const char **before,
                            FILE *out) {
    struct member_round round;

    for (unsigned i = 0; member_round(host->member, i, &round); i++) {
        begin(host, before, out);
        (void)fprintf(out, ", \"round\": %" PRIu64 ", \"words\": %" PRIu32,
                      round.round, round.words);
        write_hex(out, "model", round.model, 8);
        (void)fprintf(out, ", \"shown\": %" PRIu32 ", \"same\": %" PRIu32 "}",
                      round.shown, round.same);
    }
}

/* The keys are those of reputation.json. */
void node_host_write_reputation(struct node_host *host, const char **before,
                                FILE *out) {
    const struct qres_reputation *all = member_reputation(host->member);

    for (uint32_t i = 0; all != NULL && i < all->count; i++) {
        unsigned wait = qres_reputation_wait(all, all->authors[i]);

        begin(host, before, out);
        (void)fprintf(out,
                      ", \"author\": %" PRIu64 ", \"points\": %.2f, \"words\": "
                      "%u, \"trusted\": %s, \"trusted_in_windows\": %u}",
                      all->authors[i],
                      all->points[i] / (double)QRES_POINTS_MOST, all->words[i],
                      wait == 0 ? "true" : "false", wait);
    }
}

void node_host_write_genes(struct node_host *host, const char **before,
                           FILE *out) {
    static const uint8_t orphan[QRES_GENE_PARENT_SIZE];
    uint8_t bytes[QRES_GENE_SIZE_MAX];
    uint8_t id[QRES_BLAKE3_SIZE];
    struct qres_gene gene;
    size_t size = member_gene(host->member, bytes, id);

    if (size == 0 || qres_gene_unpack(&gene, bytes, size) != QRES_OK) {
        return;
    }
    begin(host, before, out);
    write_hex(out, "id", id, sizeof id);
    write_hex(out, "parent",
              memcmp(gene.parent, orphan, sizeof orphan) == 0 ? NULL
                                                              : gene.parent,
              sizeof gene.parent);
    (void)fprintf(out, ", \"epoch\": %" PRIu32 ", \"bits_per_sample\": %.2f",
                  gene.epoch, gene.fitness / 256.0);
    write_hex(out, "bytes", bytes, size);
    (void)fputc('}', out);
}

#endif
