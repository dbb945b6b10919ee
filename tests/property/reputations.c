/*
 * reputations.c: whom members of a fleet trust after months, and whom not.
 *
 * Tests: property of room mind. Spec: spec/mind.md 8.
 * usage: reputations SEEDS [FILE.csv]. Each seed is a fleet: of one kind, or
 * one with all columns of the table (else samples/jena.csv). Its members learn
 * from a place of their own in the column, say their weights now and then, and
 * judge each other. Beside the healthy ones there are, named beforehand,
 * sensors that are ill, whose nodes are honest; and liars of one mind.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/reputation.h"

#define ROWS_MAX    8192
#define COLUMNS_MAX 32
#define NODES       28
#define SAMPLES     1600
#define BETWEEN     40 /* samples between two words of a node */
#define ONE         65536

enum part { HEALTHY, ILL, LIAR, PARTS };

struct table {
    int64_t samples[COLUMNS_MAX][ROWS_MAX];
    unsigned columns;
    unsigned rows;
};

struct member {
    struct qres_mind mind;
    struct qres_reputation reputation;
    struct qres_measure measure;
    enum part part;
    unsigned column;
    unsigned at;
};

struct count {
    unsigned judged[PARTS]; /* pairs with enough words */
    unsigned banned[PARTS];
    unsigned lapses; /* words behind which a healthy author was not trusted */
    unsigned words;  /* most of a liar, behind which it was still trusted */
};

/* What words cost healthy judges, in percent of none. */
struct cost {
    uint64_t least;
    uint64_t most;
};

static struct table table;
static struct cost costs[PARTS];
static struct member members[NODES];
static struct qres_mind_desk desk;

static int read_table(const char *path) {
    static char line[4096];
    FILE *file = fopen(path, "r");

    if (file == NULL || fgets(line, sizeof line, file) == NULL) {
        return 0;
    }
    while (table.rows < ROWS_MAX && fgets(line, sizeof line, file) != NULL) {
        const char *cell = strchr(line, ','); /* the time comes first */

        for (table.columns = 0; cell != NULL && table.columns < COLUMNS_MAX;
             cell = strchr(cell + 1, ',')) {
            table.samples[table.columns++][table.rows] =
                (int64_t)(strtod(cell + 1, NULL) * 100);
        }
        table.rows++;
    }
    return fclose(file) == 0 && table.columns != 0 && table.rows > SAMPLES;
}

/* An ill sensor: ten times the noise, jumps, or one that often rests. */
static int64_t sample_of(const struct member *member, struct qres_rng *rng) {
    const int64_t *column = table.samples[member->column];
    int64_t sample = column[member->at % table.rows];
    int64_t spread = 1 + llabs(column[(member->at + 7) % table.rows] - sample);

    if (member->part != ILL) {
        return sample;
    }
    switch ((member - members) / 7 % 3) {
    case 0:
        return sample + (int64_t)qres_rng_below(rng, 20 * (uint64_t)spread);
    case 1:
        return qres_rng_below(rng, 50) == 0 ? -99900 : sample;
    default:
        return column[member->at / 64 * 64 % table.rows];
    }
}

static void found(struct qres_rng *rng, int is_one_kind) {
    static const uint8_t parts[7] = {HEALTHY, HEALTHY, HEALTHY, HEALTHY,
                                     LIAR,    LIAR,    ILL};
    unsigned column = (unsigned)qres_rng_below(rng, table.columns);

    for (unsigned i = 0; i < NODES; i++) {
        const struct qres_mind_config config = {
            .seed = i, .is_unchanging = 1, .is_dreamless = 1};

        memset(&members[i], 0, sizeof members[i]);
        qres_mind_init(&members[i].mind, &config);
        members[i].column = is_one_kind ? column : i % table.columns;
        members[i].at = (unsigned)qres_rng_below(rng, table.rows);
        /* Two of a kind are of different parts, too. */
        members[i].part = (enum part)(parts[(i + 3 * (i / 14)) % 7]);
    }
}

/* What member `from` says; liars add the same to each weight. */
static void say(struct member *from, int32_t shift, int32_t *weights) {
    qres_mind_weights(&from->mind, weights);
    if (from->part == LIAR) {
        for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
            weights[i] += shift;
        }
        return;
    }
    qres_mind_measure(&from->mind, &desk, &from->measure);
    (void)qres_measure_vouch(&from->measure, weights);
}

static void note_cost(const struct member *judge, const struct member *author,
                      const int32_t *weights) {
    struct cost *cost = &costs[author->part];
    uint64_t percent =
        100 * qres_measure_cost(&judge->measure, weights) / judge->measure.none;

    if (judge->part == HEALTHY) {
        cost->least = percent < cost->least ? percent : cost->least;
        cost->most = percent > cost->most ? percent : cost->most;
    }
}

/* Trust behind each word: the end alone would not tell how soon it went. */
static void note_trust(const struct member *judge, const struct member *author,
                       struct count *count) {
    const struct qres_reputation *reputation = &judge->reputation;

    for (uint32_t k = 0; k < reputation->count && judge->part == HEALTHY; k++) {
        int is_trusted = reputation->points[k] >= QRES_POINTS_LEAST;

        if (&members[reputation->authors[k]] != author) {
            continue;
        }
        count->lapses += author->part == HEALTHY && !is_trusted;
        if (author->part == LIAR && is_trusted &&
            reputation->words[k] > count->words) {
            count->words = reputation->words[k];
        }
    }
}

static void hear(struct member *judge, const struct member *author,
                 const int32_t *weights, struct count *count) {
    if (judge == author || judge->column != author->column) {
        return;
    }
    qres_mind_measure(&judge->mind, &desk, &judge->measure);
    if (judge->measure.moved >= QRES_MEASURE_VERDICT) {
        note_cost(judge, author, weights);
        qres_reputation_note(&judge->reputation, (uint64_t)(author - members),
                             qres_measure_verdict(&judge->measure, weights));
        note_trust(judge, author, count);
    }
}

static void live(struct qres_rng *rng, int32_t shift, struct count *count) {
    for (unsigned t = 0; t < SAMPLES; t++) {
        for (unsigned i = 0; i < NODES; i++) {
            struct member *member = &members[i];
            int32_t weights[QRES_LAG_COUNT];

            (void)qres_mind_push(&member->mind, &desk, sample_of(member, rng));
            member->at++;
            if ((t + i) % BETWEEN != 0) {
                continue;
            }
            say(member, shift, weights);
            for (unsigned k = 0; k < NODES; k++) {
                hear(&members[k], member, weights, count);
            }
        }
    }
}

static void take_stock(struct count *count, unsigned words) {
    for (unsigned i = 0; i < NODES; i++) {
        const struct qres_reputation *reputation = &members[i].reputation;

        for (uint32_t k = 0; k < reputation->count; k++) {
            enum part part = members[reputation->authors[k]].part;

            if (members[i].part == HEALTHY && reputation->words[k] >= words) {
                count->judged[part]++;
                count->banned[part] +=
                    reputation->points[k] < QRES_POINTS_LEAST;
            }
        }
    }
}

int main(int argc, char **argv) {
    unsigned seeds = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 0;
    const char *path = argc > 2 ? argv[2] : "samples/jena.csv";
    static const int32_t shifts[] = {4 * ONE, ONE};
    static const unsigned words[] = {5, 25}; /* until such a liar is dropped */
    static struct count counts[2];
    int broken = 0;

    if (seeds == 0 || !read_table(path)) {
        (void)fprintf(stderr, "usage: reputations SEEDS [FILE.csv]\n");
        return 2;
    }
    costs[LIAR].least = UINT64_MAX;
    for (unsigned seed = 0; seed < seeds; seed++) {
        unsigned row = seed % 2;
        struct qres_rng rng;

        qres_rng_init(&rng, seed, 0);
        found(&rng, seed / 2 % 2);
        live(&rng, shifts[row], &counts[row]);
        take_stock(&counts[row], words[row]);
    }
    for (unsigned row = 0; row < 2; row++) {
        const struct count *count = &counts[row];

        printf("liars shifted by %d: %u of %u healthy, %u of %u ill, %u of %u "
               "liars are not trusted\n",
               shifts[row] / ONE, count->banned[HEALTHY],
               count->judged[HEALTHY], count->banned[ILL], count->judged[ILL],
               count->banned[LIAR], count->judged[LIAR]);
        printf("  no liar was trusted for more than %u words\n", count->words);
        broken |= count->lapses != 0 || count->words >= words[row] ||
                  count->banned[HEALTHY] != 0 || count->judged[LIAR] == 0 ||
                  count->banned[LIAR] != count->judged[LIAR];
    }
    printf("weights of healthy sensors cost at most %d %% of none, of ill ones "
           "%d %%, of liars %d %% or more\n",
           (int)costs[HEALTHY].most, (int)costs[ILL].most,
           (int)costs[LIAR].least);
    return broken;
}
