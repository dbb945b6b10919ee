/*
 * bound_compare.c: a bound of the error never makes a file larger.
 *
 * Module: file/write. Whether a column is worth rounding is decided for it
 * alone (quantum.h). But others may be predicted from it, and worse so from
 * rounded values: a sum of two columns costs nothing until one of them is
 * rounded. So all is coded exactly as well, until that is larger: a quarter of
 * it where a bound makes a file four times smaller.
 */
#include "fault.h"
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#define PIPE_MAX ((size_t)1 << 20)

/* Bytes that nobody keeps, until there are `limit` of them. */
struct race {
    uint64_t size;
    uint64_t limit;
    bool is_lost;
    struct output out;
    struct progress progress; /* of the job */
};

static int discard_bytes(void *context, const void *bytes, size_t size) {
    (void)context;
    (void)bytes;
    (void)size;
    return 0;
}

/*
 * Stops at the limit, which the sink would see only after the output's buffer
 * fills. The input was already read once, so progress stays at its end.
 */
static int check_race(void *context, uint64_t done, uint64_t total) {
    struct race *race = context;

    race->is_lost = race->out.size >= race->limit;
    return race->is_lost ||
           (race->progress.call != NULL &&
            race->progress.call(race->progress.context,
                                total != 0 ? total : done, total) != 0);
}

/* Codes the input, from where it stands, into nothing. */
static int run(struct race *race, const struct pack_job *job, pack_once *code,
               struct fault *fault) {
    struct pack_job trial = *job;
    struct pack_counts counts = {0};
    int result = output_call(&race->out, discard_bytes, NULL, fault);

    race->progress = job->progress;
    trial.out = &race->out;
    trial.no_check = true; /* only the size is used */
    trial.progress = (struct progress){check_race, race};
    if (result == QRES_OK) {
        result = code(&trial, &counts, fault);
    }
    race->size = race->out.size;
    race->is_lost = race->is_lost || race->size >= race->limit;
    output_close(&race->out);
    return result;
}

/* Whether the same without a bound has less than `limit` bytes. */
static int try_exact(const struct pack_job *exact, pack_once *code,
                     uint64_t limit, bool *is_smaller, struct fault *fault) {
    struct race race = {.limit = limit};
    struct fault problem = {0};
    int result = run(&race, exact, code, &problem);

    *is_smaller = !race.is_lost;
    if (result != QRES_OK && !race.is_lost) {
        *fault = problem;
        return result;
    }
    return QRES_OK;
}

static int compare(const struct pack_job *job, pack_once *code,
                   struct pack_counts *counts, struct fault *fault) {
    struct pack_job exact = *job;
    struct race rounded = {.limit = UINT64_MAX};
    uint64_t from = job->in->offset;
    uint64_t start = job->out->size;
    bool can_restart = output_can_restart(job->out);
    bool is_smaller = false;
    int result;

    memset(&exact.choice, 0, sizeof exact.choice);
    result = can_restart ? code(job, counts, fault)
                         : run(&rounded, job, code, fault);
    if (result == QRES_OK) {
        input_seek(job->in, from);
        result = try_exact(&exact, code,
                           can_restart ? job->out->size - start : rounded.size,
                           &is_smaller, fault);
    }
    if (result != QRES_OK || (can_restart && !is_smaller)) {
        return result;
    }
    if (can_restart) {
        result = output_restart(job->out, start, fault);
    }
    input_seek(job->in, from);
    memset(counts, 0, sizeof *counts);
    return result == QRES_OK ? code(is_smaller ? &exact : job, counts, fault)
                             : result;
}

/* A pipe that ends soon is held as a whole, what comes through others goes on
 * as it comes. */
static int compare_pipe(const struct pack_job *job, pack_once *code,
                        struct pack_counts *counts, struct fault *fault) {
    struct pack_job held = *job;
    struct input whole;
    size_t room = job->before_size + PIPE_MAX;
    uint8_t *bytes = malloc(room);
    size_t got = 0;
    int result;

    if (bytes == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    result = pack_read(job, counts, bytes, room, &got, fault);
    counts->bytes = 0;
    held.before = bytes;
    held.before_size = got;
    if (result == QRES_OK && got < room) {
        input_memory(&whole, bytes, got);
        whole.name = job->in->name;
        whole.offset = got;
        held.in = &whole;
        result = compare(&held, code, counts, fault);
    } else if (result == QRES_OK) {
        result = code(&held, counts, fault);
    }
    free(bytes);
    return result;
}

int bound_compare(const struct pack_job *job, pack_once *code,
                  struct pack_counts *counts, struct fault *fault) {
    QRES_ASSERT(bound_is_chosen(&job->choice) && counts->bytes == 0);
    if (job->in->can_seek) {
        return compare(job, code, counts, fault);
    }
    /* The range of all values is asked of files only, however long they are. */
    return job->choice.relative == NULL ? compare_pipe(job, code, counts, fault)
                                        : code(job, counts, fault);
}
