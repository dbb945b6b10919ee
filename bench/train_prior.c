/*
 * train_prior.c: the shipped prior, and priors that leave one set out.
 *
 * Called by bench/train_prior.py, which compressed the sets before.
 *
 * usage: train_prior OUT [--leave-out] NAME FILE.qres... [-- NAME FILE...]...
 *
 * Every set counts the same, by the costs of its bits. Writes OUT/all.qprior,
 * from all sets, OUT/none.qprior, which expects nothing, and with --leave-out
 * OUT/NAME.qprior, from all others.
 */
#include "qres/file.h"
#include "trainer.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SETS_MAX 64
#define BITS_MAX ((size_t)1 << 17) /* of a set: what is behind says no more */
#define FLAT     (32 << 2)

static struct qres_trainer *trainers[SETS_MAX];
static const char *names[SETS_MAX];
static unsigned set_count;

static void fail(const char *what, const char *name) {
    (void)fprintf(stderr, "train_prior: %s: %s\n", name, what);
    exit(1);
}

static uint8_t *read_file(const char *name, size_t *size) {
    FILE *file = fopen(name, "rb");
    uint8_t *bytes;
    long end;

    if (file == NULL || fseek(file, 0, SEEK_END) != 0 ||
        (end = ftell(file)) < 0 || fseek(file, 0, SEEK_SET) != 0 ||
        (bytes = malloc((size_t)end + 1)) == NULL ||
        fread(bytes, 1, (size_t)end, file) != (size_t)end) {
        fail("cannot read the file", name);
        return NULL;
    }
    (void)fclose(file);
    *size = (size_t)end;
    return bytes;
}

static void learn_group(struct qres_trainer *trainer,
                        const struct qres_decoder *decoder, const char *name) {
    static const int64_t *cells[QRES_COLUMNS_MAX];
    const struct qres_schema *schema = qres_decoder_schema(decoder);

    for (uint32_t i = 0; i < schema->column_count; i++) {
        cells[i] = schema->columns[i].type != QRES_TYPE_BYTES
                       ? qres_decoder_cells(decoder, i)
                       : NULL;
    }
    if (qres_trainer_learn(trainer, schema->columns, cells,
                           schema->column_count,
                           qres_decoder_rows(decoder)) != QRES_OK) {
        fail("cannot train on a row group", name);
    }
}

static void learn_file(struct qres_trainer *trainer, const char *name) {
    struct qres_decoder_config config;
    struct qres_decoder *decoder;
    enum qres_event event = QRES_EVENT_MORE;
    size_t size;
    size_t memory_size;
    size_t taken = 0;
    uint8_t *bytes = read_file(name, &size);
    void *memory;

    memset(&config, 0, sizeof config);
    if (qres_decoder_size(&config, &memory_size) != QRES_OK ||
        (memory = malloc(memory_size)) == NULL ||
        qres_decoder_init(&decoder, &config, memory, memory_size) != QRES_OK) {
        fail("out of memory", name);
        return;
    }
    while (event != QRES_EVENT_END) {
        if (qres_decoder_next(decoder, &event) != QRES_OK) {
            fail("corrupt file", name);
        }
        if (event == QRES_EVENT_GROUP) {
            learn_group(trainer, decoder, name);
        } else if (event == QRES_EVENT_MORE) {
            size_t more = 0;

            if (taken == size ||
                qres_decoder_push(decoder, bytes + taken, size - taken,
                                  &more) != QRES_OK) {
                fail("truncated file", name);
            }
            taken += more;
        }
    }
    free(memory);
    free(bytes);
}

static void write_file(const char *folder, const char *name,
                       const uint8_t *bytes) {
    const struct qres_prior prior = {bytes, NULL};
    uint8_t out[QRES_MAGIC_SIZE + QRES_PRIOR_CHUNK_SIZE];
    char path[4096];
    FILE *file;
    size_t size;

    qres_magic_pack(out);
    size = QRES_MAGIC_SIZE + qres_prior_pack(&prior, out + QRES_MAGIC_SIZE);
    (void)snprintf(path, sizeof path, "%s/%s.qprior", folder, name);
    file = fopen(path, "wb");
    if (file == NULL || fwrite(out, 1, size, file) != size ||
        fclose(file) != 0) {
        fail("cannot write the file", path);
    }
}

/* The prior of all sets but `left_out`, to FOLDER/NAME.qprior. */
static void write_prior(const char *folder, unsigned left_out,
                        const char *name) {
    const struct qres_trainer *chosen[SETS_MAX];
    uint8_t prior[QRES_PRIOR_SIZE];
    uint8_t flat[QRES_PRIOR_SIZE];
    struct qres_trainer_choice choice = {
        .trainers = chosen, .count = set_count, .even = 1, .shipped = flat};

    memset(flat, FLAT, sizeof flat);
    for (unsigned i = 0; i < set_count; i++) {
        chosen[i] = i != left_out ? trainers[i] : NULL;
    }
    if (qres_trainer_fit(&choice, prior) != QRES_OK) {
        fail("out of memory", name);
    }
    write_file(folder, name, prior);
    if (left_out == SETS_MAX) {
        write_file(folder, "none", flat);
    }
}

int main(int count, char **words) {
    int leaves_out = count > 2 && strcmp(words[2], "--leave-out") == 0;

    for (int i = 2 + leaves_out; i < count; i++) {
        if (set_count == SETS_MAX ||
            qres_trainer_open(&trainers[set_count], BITS_MAX) != QRES_OK) {
            fail("too many datasets, or out of memory", words[i]);
        }
        names[set_count] = words[i];
        while (++i < count && strcmp(words[i], "--") != 0) {
            learn_file(trainers[set_count], words[i]);
        }
        if (qres_trainer_residuals(trainers[set_count]) == 0) {
            fail("the dataset has no samples to train on", names[set_count]);
        }
        set_count++;
    }
    if (set_count < 2) {
        (void)fputs("usage: train_prior DIRECTORY [--leave-out] NAME FILE... "
                    "-- NAME FILE... [-- ...]\n",
                    stderr);
        return 2;
    }
    write_prior(words[1], SETS_MAX, "all");
    for (unsigned i = 0; leaves_out && i < set_count; i++) {
        write_prior(words[1], i, names[i]);
    }
    return 0;
}
