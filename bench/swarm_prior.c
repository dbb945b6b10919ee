/*
 * swarm_prior.c: a prior that a swarm trained, on nodes that it never heard.
 *
 * Bench. Usage: swarm_prior CSV... Prints a table in Markdown, a row a prior.
 * Each column of a file that begins with a number (decimals count to
 * hundredths) is cut into eight streams, one a node. The first six are members
 * of three swarms (spec/protocol.md 12) and say what they learned in signed
 * slots, for as long as a window reaches; the last two are new. They send cold
 * packets, whose starts were learned from their first 256 samples, without
 * odds. `train` is the prior of all streams of the members in one place.
 * Exits 1 if the swarm's is worse than that by more than 1 %, or saves less
 * than 3 % against even chances; 77 if there is no such file.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/packet.h"
#include "qres/window.h"
#include "share.h"
#include "swarm_crypto.h"

#define COLUMNS_MAX 32
#define ROWS_MAX    32768
#define STREAMS     8 /* of a column */
#define MEMBERS     6 /* of them */
#define NODES_MAX   (COLUMNS_MAX * MEMBERS)
#define LEARNED     256 /* samples of a new node before its first packet */
#define BITS_MAX    ((size_t)1 << 20)
#define ROUNDS      64
#define FIRST_ROUND 100

static int32_t samples[COLUMNS_MAX][ROWS_MAX];
static unsigned column_count;
static unsigned row_count;

static void check(int result) {
    if (result != QRES_OK) {
        (void)fprintf(stderr, "swarm_prior: %s\n", qres_result_text(result));
        exit(3);
    }
}

static void read_csv(const char *path) {
    static char line[65536];
    int is_number[COLUMNS_MAX] = {0};
    FILE *file = fopen(path, "r");

    if (file == NULL || fgets(line, sizeof line, file) == NULL) {
        (void)fprintf(stderr, "SKIPPED: cannot read %s\n", path);
        exit(77);
    }
    row_count = 0;
    while (row_count < ROWS_MAX && fgets(line, sizeof line, file) != NULL) {
        const char *cell = line;

        column_count = 0;
        for (unsigned i = 0; i < COLUMNS_MAX && cell != NULL; i++) {
            char *end;
            double value = strtod(cell, &end);

            if (row_count == 0) {
                is_number[i] = end != cell && strchr(",\r\n", *end) != NULL;
            }
            if (is_number[i]) {
                samples[column_count++][row_count] =
                    (int32_t)lround(value * 100);
            }
            cell = strchr(cell, ',');
            cell = cell != NULL ? cell + 1 : NULL;
        }
        row_count++;
    }
    (void)fclose(file);
}

/* ---- members ------------------------------------------------------------ */

static struct qres_trainer *trainers[NODES_MAX];
static int32_t said[NODES_MAX][QRES_PRIOR_SIZE];

static unsigned train_members(void) {
    const struct qres_column column = {.type = QRES_TYPE_I32};
    static int64_t cells[ROWS_MAX];
    const int64_t *start = cells;
    unsigned length = row_count / STREAMS;
    unsigned count = 0;

    for (unsigned stream = 0; stream < MEMBERS; stream++) {
        for (unsigned i = 0; i < column_count; i++, count++) {
            for (unsigned k = 0; k < length; k++) {
                cells[k] = samples[i][stream * length + k];
            }
            check(qres_trainer_open(&trainers[count], BITS_MAX));
            check(qres_trainer_learn(trainers[count], &column, &start, 1,
                                     length));
            check(qres_prior_say(trainers[count], count + 1, said[count]));
        }
    }
    return count;
}

/* ---- the swarm ---------------------------------------------------------- */

static void found(struct qres_swarm_policy *policy, unsigned members,
                  struct modelled_signer *authority) {
    const struct qres_signer port = modelled_signer_port(authority);
    uint8_t bytes[QRES_POLICY_SIZE];

    *policy = (struct qres_swarm_policy){.start_us = 1,
                                         .period_us = 14400000000,
                                         .fleet = members,
                                         .speakers = 4,
                                         .history = ROUNDS,
                                         .authors = 64,
                                         .ripening = 1,
                                         .dimension = QRES_PRIOR_PART_SIZE,
                                         .datagram = 1200};
    memcpy(policy->authority, authority->key, QRES_KEY_SIZE);
    check(qres_policy_sign(policy, &port, bytes));
}

/* A liar says the contrary. */
static void speak(struct qres_window *window, uint64_t round, unsigned node,
                  unsigned part, int is_liar) {
    struct modelled_signer own = {{1}, {0}};
    const struct modelled_signer authority = {{1}, {2}};
    struct modelled_signer signs = authority;
    const struct qres_signer port = modelled_signer_port(&own);
    const struct qres_signer root = modelled_signer_port(&signs);
    struct qres_certificate certificate = {
        .roles = QRES_ROLE_MEMBER, .serial = node + 1, .last_epoch = 1000};
    static struct qres_statement statement;
    static uint8_t bytes[QRES_SLOT_SIZE_MAX(QRES_PRIOR_PART_SIZE)];
    struct qres_slot slot;
    size_t size;

    qres_store64(own.key + 8, node + 1);
    memcpy(certificate.key, own.key, QRES_KEY_SIZE);
    memcpy(certificate.swarm, window->policy.swarm, QRES_SWARM_ID_SIZE);
    qres_certificate_sign(&certificate, &root);
    if (!qres_ticket_wins(&window->policy, qres_ticket(&certificate, round))) {
        return;
    }
    memset(&statement, 0, sizeof statement);
    for (unsigned i = 0; i < QRES_PRIOR_PART_SIZE; i++) {
        int32_t value = said[node][part * QRES_PRIOR_PART_SIZE + i];

        statement.values[i] = is_liar ? (63 << 16) - value : value;
    }
    size = qres_slot_write(&window->policy, &certificate, round, &statement,
                           &port, bytes);
    check(qres_slot_read(&slot, &window->policy, round, bytes, size));
    check(qres_slot_check(&slot, &window->policy, &certificate, &port));
    (void)qres_window_add(window, &slot);
}

/* The prior that the three states mean; returns the authors of the last. */
static unsigned merge_members(unsigned members, unsigned liars,
                              uint8_t prior[QRES_PRIOR_SIZE]) {
    struct modelled_signer authority = {{1}, {2}};
    static struct qres_state state;
    int32_t values[QRES_PRIOR_SIZE];
    struct qres_swarm_policy policy;

    found(&policy, members, &authority);
    for (unsigned part = 0; part < QRES_PRIOR_PARTS; part++) {
        struct qres_window *window = calloc(1, qres_window_size(&policy));

        check(window != NULL ? QRES_OK : QRES_E_MEMORY);
        qres_window_init(window, &policy, FIRST_ROUND);
        for (uint64_t round = FIRST_ROUND; round < FIRST_ROUND + ROUNDS;
             round++) {
            qres_window_advance(window, round);
            for (unsigned i = 0; i < members; i++) {
                speak(window, round, i, part, i % 10 < liars);
            }
        }
        check(qres_window_state(window, FIRST_ROUND + ROUNDS, &state)
                  ? QRES_OK
                  : QRES_E_STATE);
        memcpy(values + part * QRES_PRIOR_PART_SIZE, state.values,
               QRES_PRIOR_PART_SIZE * sizeof *values);
        free(window);
    }
    qres_prior_hear(values, prior);
    return state.authors;
}

/* ---- new nodes ---------------------------------------------------------- */

/* Bytes of the cold packets of one stream. */
static size_t send_stream(const int32_t *stream, unsigned length, unsigned rows,
                          const uint8_t *prior) {
    static uint64_t work[QRES_LEARN_SIZE(1) / 8 + 1];
    static uint64_t memory[(QRES_PACKET_MEMORY(1, 1) + 7) / 8];
    static uint8_t packet[8 * QRES_TRAINER_ROWS + QRES_PACKET_EXTRA];
    uint8_t odds[QRES_ODDS_MAX];
    struct qres_column column = {.type = QRES_TYPE_I32, .prior = prior};
    struct qres_schema schema = {.column_count = 1, .columns = &column};
    struct qres_start start = {0};
    struct qres_link link = {.schema = &schema,
                             .starts = &start,
                             .rows = rows,
                             .level = QRES_LEVEL_EDGE};
    const struct qres_learn_space space = {&start, odds, work};
    struct qres_packet_encoder encoder;
    size_t sum = 0;

    check(qres_link_learn(&link, (const uint8_t *)stream, LEARNED, &space));
    start.odds = NULL;
    start.odds_size = 0;
    check(qres_packet_encoder_init(&encoder, &link, 1, memory, sizeof memory));
    for (unsigned at = LEARNED; at + rows <= length; at += rows) {
        size_t size;

        check(qres_packet_encode(&encoder, (const uint8_t *)(stream + at), rows,
                                 packet, sizeof packet, &size));
        sum += size;
    }
    return sum;
}

static size_t send_all(unsigned rows, const uint8_t *prior) {
    unsigned length = row_count / STREAMS;
    size_t sum = 0;

    for (unsigned stream = MEMBERS; stream < STREAMS; stream++) {
        for (unsigned i = 0; i < column_count; i++) {
            sum += send_stream(samples[i] + (size_t)stream * length, length,
                               rows, prior);
        }
    }
    return sum;
}

/* ---- the table ---------------------------------------------------------- */

enum { EVEN, SHIPPED, TRAIN, SWARM, LIARS, PRIORS };

static int print_file(const char *path) {
    static const char *const names[] = {
        "none (uniform)", "built-in", "trained centrally",
        "trained by the swarm", "trained by the swarm, 30 % Byzantine nodes"};
    static const unsigned rows[] = {64, 256};
    uint8_t priors[PRIORS][QRES_PRIOR_SIZE];
    size_t sizes[PRIORS][2];
    struct qres_trainer_choice choice = {
        .trainers = (const struct qres_trainer *const *)trainers,
        .shipped = priors[EVEN]};
    const char *name = strrchr(path, '/');
    int ok = 1;

    read_csv(path);
    check(row_count / STREAMS >= LEARNED + rows[1] ? QRES_OK : QRES_E_DATA);
    choice.count = train_members();
    memset(priors[EVEN], 32 << 2, QRES_PRIOR_SIZE);
    memcpy(priors[SHIPPED], qres_residual_prior(), QRES_PRIOR_SIZE);
    check(qres_trainer_fit(&choice, priors[TRAIN]));
    (void)merge_members(choice.count, 0, priors[SWARM]);
    (void)merge_members(choice.count, 3, priors[LIARS]);
    for (unsigned i = 0; i < PRIORS; i++) {
        printf("| %s | %s |", name != NULL ? name + 1 : path, names[i]);
        for (unsigned k = 0; k < 2; k++) {
            sizes[i][k] = send_all(rows[k], priors[i]);
            printf(" %zu | %+.2f %% |", sizes[i][k],
                   100.0 * (double)sizes[i][k] / (double)sizes[EVEN][k] - 100);
        }
        printf("\n");
    }
    for (unsigned k = 0; k < 2; k++) {
        ok &= 100 * sizes[SWARM][k] <= 101 * sizes[TRAIN][k] &&
              100 * sizes[SWARM][k] <= 97 * sizes[EVEN][k];
    }
    for (unsigned i = 0; i < choice.count; i++) {
        qres_trainer_close(trainers[i]);
    }
    return ok;
}

int main(int argc, char **argv) {
    int ok = argc > 1;

    printf("| file | prior | 64-row packets, bytes | change | 256-row packets, "
           "bytes | change |\n"
           "|---|---|--:|--:|--:|--:|\n");
    for (int i = 1; i < argc; i++) {
        ok &= print_file(argv[i]);
    }
    return !ok;
}
