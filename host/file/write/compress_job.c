/*
 * compress_job.c: a whole input as a new .qres file.
 *
 * Module: file/write.
 */
#include "compress_job.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_meanings.h"
#include "native_only.h"

/* The rewrite record has the layer, even if the lines stay as they are. */
static void record_layer(struct compress_job *job) {
    if (job->pack.rewrite == NULL) {
        qres_rewrite_free(&job->head.rewrite);
        job->pack.rewrite = &job->head.rewrite;
    }
    job->head.rewrite.layer = job->pack.encoding.layer;
}

static int refuse_text_options(const struct pack_job *job,
                               const struct input_choice *choice,
                               struct fault *fault) {
    if (choice->encoding != NULL) {
        return fault_set(
            fault, QRES_E_ARG,
            "--encoding applies only to text tables such as CSV; omit it");
    }
    if (job->imported == NULL &&
        (job->time.columns != NULL || job->time.format != NULL)) {
        return fault_set(fault, QRES_E_ARG,
                         "--time and --time-format apply only to text tables "
                         "such as CSV; omit them");
    }
    return job->column_types != NULL ? column_types_refuse(fault) : QRES_OK;
}

int compress_job_open(struct compress_job *job,
                      const struct input_choice *choice, struct fault *fault) {
    job->pack.checks_times = true;
    if (job->pack.start != NULL) {
        job->pack.kind = SOURCE_CSV;
        return QRES_OK;
    }
    job->pack.watches_layout = true;
    job->first = malloc(PACK_DETECT_SIZE);
    if (job->first == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    RETURN_IF_ERROR(
        text_encoding_choose(&job->encoding.text, choice->encoding, fault));
    RETURN_IF_ERROR(pack_detect(&job->pack, choice->type, choice->channels,
                                job->first, &job->encoding, fault));
    if (NATIVE_ONLY(job->pack.kind != SOURCE_CSV)) {
        RETURN_IF_ERROR(refuse_text_options(&job->pack, choice, fault));
    }
    RETURN_IF_ERROR(
        table_head_choose(&job->head, choice->header, choice->skip, fault));
    RETURN_IF_ERROR(table_head_detect(&job->head, &job->pack, fault));
    if (job->pack.encoding.layer != 0) {
        record_layer(job);
    }
    return QRES_OK;
}

void compress_job_close(struct compress_job *job) {
    table_head_free(&job->head);
    input_encoding_close(&job->encoding);
    free(job->first);
}

static const struct {
    const char *number;
    const char *name;
    unsigned format;
} levels[] = {
    {"0", "fast", QRES_FORMAT_FIRST},  {"1", "edge", QRES_FORMAT_FIRST},
    {"2", "best", QRES_FORMAT_FIRST},  {"3", "archive", QRES_FORMAT_LANES},
    {"4", "quick", QRES_FORMAT_QUICK}, {"5", "standard", QRES_FORMAT_PIPELINE}};

const char *level_name(unsigned level) {
    return levels[level].name;
}

unsigned level_format(unsigned level) {
    return levels[level].format;
}

int level_choose(const char *name, uint8_t *level, struct fault *fault) {
    *level = QRES_LEVEL_DEFAULT;
    for (uint8_t i = 0; i <= QRES_LEVEL_STANDARD && name != NULL; i++) {
        if (strcmp(name, levels[i].number) == 0 ||
            strcmp(name, levels[i].name) == 0) {
            *level = i;
            return QRES_OK;
        }
    }
    return name == NULL
               ? QRES_OK
               : fault_set(
                     fault, QRES_E_ARG,
                     "invalid level '%.40s': expected quick, "
                     "standard, archive or best, or edge or fast for devices",
                     name);
}
