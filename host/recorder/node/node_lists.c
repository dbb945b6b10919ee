/*
 * node_lists.c: what a node knows of rounds, members and genes, as JSON.
 *
 * Module: recorder/node.
 */
#include "base_json.h"
#include "recorder_node.h"

#include <string.h>

#include "certificate_file.h"
#include "host_member.h"
#include "recorder_node_private.h"

static void open_list_item(const struct node_host *host, struct json *json) {
    json_open(json, NULL, '{');
    json_text(json, "swarm", host->file.name);
}

void node_host_write_rounds(struct node_host *host, struct json *json) {
    struct member_round round;

    for (unsigned i = 0; member_round(host->member, i, &round); i++) {
        open_list_item(host, json);
        json_count(json, "round", round.round);
        json_count(json, "words", round.words);
        json_hex(json, "model", round.model, 8);
        json_count(json, "shown", round.shown);
        json_count(json, "same", round.same);
        json_close(json, '}');
    }
}

/* It has all keys of reputation.json. */
void node_host_write_reputation(struct node_host *host, struct json *json) {
    const struct qres_reputation *all = member_reputation(host->member);

    for (uint32_t i = 0; all != NULL && i < all->count; i++) {
        unsigned wait = qres_reputation_wait(all, all->authors[i]);

        open_list_item(host, json);
        json_count(json, "author", node_number(all->authors[i]));
        json_real(json, "points", all->points[i] / (double)QRES_POINTS_MOST, 2);
        json_count(json, "words", all->words[i]);
        json_bool(json, "trusted", wait == 0);
        json_count(json, "trusted_in_windows", wait);
        json_count(
            json, "invalid_proofs",
            member_invalid_proofs(host->member, node_number(all->authors[i])));
        json_close(json, '}');
    }
}

void node_host_write_distrusted(const struct node_host *host,
                                struct json *json) {
    const struct qres_reputation *all = member_reputation(host->member);

    json_open(json, "distrusted", '[');
    for (uint32_t i = 0; all != NULL && i < all->count; i++) {
        if (all->points[i] < QRES_POINTS_LEAST) {
            json_count(json, NULL, node_number(all->authors[i]));
        }
    }
    json_close(json, ']');
}

unsigned node_host_count_distrusted(const struct node_host *host) {
    const struct qres_reputation *all = member_reputation(host->member);
    unsigned count = 0;

    for (uint32_t i = 0; all != NULL && i < all->count; i++) {
        count += all->points[i] < QRES_POINTS_LEAST;
    }
    return count;
}

void node_host_write_genes(struct node_host *host, struct json *json) {
    static const uint8_t orphan[QRES_GENE_PARENT_SIZE];
    uint8_t bytes[QRES_GENE_SIZE_MAX];
    uint8_t id[QRES_BLAKE3_SIZE];
    struct qres_gene gene;
    size_t size = member_gene(host->member, bytes, id);

    if (size == 0 || qres_gene_unpack(&gene, bytes, size) != QRES_OK) {
        return;
    }
    open_list_item(host, json);
    json_hex(json, "id", id, sizeof id);
    json_hex(json, "parent",
             memcmp(gene.parent, orphan, sizeof orphan) == 0 ? NULL
                                                             : gene.parent,
             sizeof gene.parent);
    json_count(json, "epoch", gene.epoch);
    json_real(json, "bits_per_sample", gene.fitness / 256.0, 2);
    json_hex(json, "bytes", bytes, size);
    json_close(json, '}');
}
