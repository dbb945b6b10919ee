/*
 * merge_retype.c: gives the columns without values of a typed table new types.
 *
 * Module: merge.
 */
#include "group_scan.h"
#include "merge_state.h"
#include "typed_append.h"
#include "typed_stored.h"

/* `schema` then points into the request. */
static int replace_types(const struct append_job *job,
                         struct batch_schema *schema,
                         const struct merge_request *request,
                         struct fault *fault) {
    for (uint64_t i = 0; i < request->field_count; i++) {
        const struct qres_field *field = &request->fields[i];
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
        schema->types[at] = request->types[i];
    }
    schema->note = request->note != NULL ? request->note : schema->note;
    return typed_schema_check(schema, fault);
}

static int copy_retyped(struct merge_job *merge, const struct append_job *job,
                        struct batch_schema *schema) {
    const struct pack_job wish = {.out = &merge->out, .level = job->level};
    struct fault *fault = &merge->fault;

    if (job->tail.source.kind != SOURCE_TYPED) {
        return fault_set(fault, QRES_E_ARG, "the file is not a typed table");
    }
    RETURN_IF_ERROR(typed_append_schema(job, schema, fault));
    RETURN_IF_ERROR(replace_types(job, schema, &merge->request, fault));
    return typed_stored_rewrite(job, schema, &wish, NULL, fault);
}

int merge_retype(struct merge_job *merge) {
    struct batch_schema schema = {0};
    struct append_job job = {0};
    struct input in;
    int result;

    RETURN_IF_ERROR(input_open(&in, merge->target, &merge->fault));
    result = append_job_open(&job, &in, NULL, 0, &merge->fault);
    if (result == QRES_OK) {
        result = copy_retyped(merge, &job, &schema);
    }
    batch_schema_free(&schema);
    append_job_close(&job);
    input_close(&in);
    return result;
}
