/*
 * files_retype.c: gives the columns without values of a typed table new types.
 *
 * Module: library.
 */
#include "files_retype.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fold.h"
#include "group_scan.h"
#include "typed_append.h"
#include "typed_stored.h"

struct files_retype {
    char *path;
    struct row_tail tail; /* excludes appenders and recorders */
    int lock;             /* excludes `qres append` */
    struct output out;
};

/* `schema` then points into the plan and into `types`. */
static int replace_types(const struct append_job *job,
                         struct batch_schema *schema,
                         const struct qres_plan *plan,
                         const struct qres_logical *types,
                         struct fault *fault) {
    for (uint64_t i = 0; i < plan->field_count; i++) {
        const struct qres_field *field = &plan->fields[i];
        uint32_t at =
            scan_find_field(schema->fields, schema->count, field->name, 0);
        int result = at != schema->count ? typed_stored_are_null(job, at, fault)
                                         : QRES_E_RANGE;

        if (result != QRES_OK) {
            return fault_set(fault, result,
                             "cannot change the type of column \"%.80s\", "
                             "because the file has changed; append again",
                             field->name);
        }
        schema->fields[at].kind = field->kind;
        schema->fields[at].zone = field->zone;
        if (schema->fields[at].unit == NULL) {
            schema->fields[at].unit = field->unit;
        }
        schema->types[at] = types[i];
    }
    schema->note = plan->note != NULL ? plan->note : schema->note;
    return typed_schema_check(schema, fault);
}

static int copy_retyped(struct files_retype *retype,
                        const struct append_job *job,
                        const struct qres_plan *plan,
                        const struct qres_logical *types, struct fault *fault) {
    const struct pack_job wish = {.out = &retype->out, .level = job->level};
    struct batch_schema schema = {0};
    struct input flushed;

    if (job->tail.source.kind != SOURCE_TYPED) {
        return fault_set(fault, QRES_E_ARG, "the file is not a typed table");
    }
    if (typed_append_schema(job, &schema, fault) == QRES_OK &&
        replace_types(job, &schema, plan, types, fault) == QRES_OK &&
        output_open(&retype->out, retype->path, true, fault) == QRES_OK &&
        typed_stored_rewrite(job, &schema, &wish, NULL, fault) == QRES_OK) {
        (void)output_reread(&retype->out, &flushed, fault);
    }
    batch_schema_free(&schema);
    return fault->result;
}

static int begin_retype(struct files_retype *retype,
                        const struct qres_plan *plan,
                        const struct qres_logical *types, struct fault *fault) {
    struct append_job job = {0};
    struct input in = {.fd = -1};
    int result;

    RETURN_IF_ERROR(
        fold_lock(retype->path, &retype->tail, &retype->lock, fault));
    RETURN_IF_ERROR(input_open(&in, retype->path, fault));
    result = append_job_open(&job, &in, NULL, 0, fault);
    if (result == QRES_OK) {
        result = copy_retyped(retype, &job, plan, types, fault);
    }
    append_job_close(&job);
    input_close(&in);
    return result;
}

int files_retype_open(struct files_retype **retype, const char *path,
                      const struct qres_plan *plan,
                      const struct qres_logical *types,
                      struct qres_error *error) {
    struct files_retype *made = calloc(1, sizeof *made);
    struct files_locale locale;
    struct fault fault = {0};

    if (made == NULL) {
        return files_fail_early(NULL, error);
    }
    made->tail.fd = -1;
    made->lock = -1;
    made->out.fd = -1;
    made->path = strdup(path);
    files_enter(&locale);
    (void)fault_code(&fault, made->path != NULL
                                 ? begin_retype(made, plan, types, &fault)
                                 : QRES_E_MEMORY);
    files_leave(&locale);
    if (fault.result != QRES_OK) {
        files_retype_close(made);
        return files_fail(path, &fault, error);
    }
    *retype = made;
    return QRES_OK;
}

const char *files_retype_path(const struct files_retype *retype) {
    return retype->out.temporary;
}

int files_retype_commit(struct files_retype *retype, struct qres_error *error) {
    struct fault fault = {0};

    (void)output_commit(&retype->out, &fault);
    return files_fail(retype->path, &fault, error);
}

void files_retype_close(struct files_retype *retype) {
    if (retype == NULL) {
        return;
    }
    output_close(&retype->out);
    if (retype->lock >= 0) {
        (void)close(retype->lock);
    }
    row_tail_close(&retype->tail);
    free(retype->path);
    free(retype);
}
