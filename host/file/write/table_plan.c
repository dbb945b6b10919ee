/*
 * table_plan.c: what one table leaves to a similar one.
 *
 * Module: file/write. Spec: spec/inference.md, "Plans of similar files".
 */
#include "file_write_private.h"

#include "fault.h"
#include "time_columns.h"

int table_plan_copy(struct table_plan *copy, const struct table_plan *plan) {
    RETURN_IF_ERROR(qres_dialect_copy(&copy->dialect, &plan->dialect));
    RETURN_IF_ERROR(
        qres_buffer_put(&copy->packed, plan->packed.data, plan->packed.size));
    RETURN_IF_ERROR(
        qres_buffer_put(&copy->shapes, plan->shapes.data, plan->shapes.size));
    return qres_buffer_put(&copy->pages, plan->pages.data, plan->pages.size);
}

void table_plan_free(struct table_plan *plan) {
    qres_dialect_free(&plan->dialect);
    qres_buffer_free(&plan->packed);
    qres_buffer_free(&plan->shapes);
    qres_buffer_free(&plan->pages);
}

/* Options and other row groups could make a column's shape matter. */
static bool shares_shapes(const struct pack_job *job) {
    return job->plan != NULL && job->checks_times && job->tail == NULL &&
           job->time.columns == NULL && job->time.format == NULL &&
           job->column_types == NULL && !bound_is_chosen(&job->choice);
}

/* The search for timestamps depends on the shape below a name like theirs. */
int table_plan_save_shapes(const struct pack_job *job,
                           const struct qres_schema *names,
                           const struct qres_table_group *group) {
    static const struct qres_shape none = {.kind = QRES_SHAPE_TEXT};

    for (uint32_t i = 0; shares_shapes(job) && i < group->columns; i++) {
        char name[COLUMN_NAME_SIZE];
        bool may_be_time = time_name_rank(column_name(names, i, name)) != 0;

        RETURN_IF_ERROR(qres_buffer_put(
            &job->plan->shapes, may_be_time ? &none : &group->column[i].shape,
            sizeof none));
    }
    return QRES_OK;
}

void table_plan_offer_shapes(const struct pack_job *job,
                             struct qres_table_encoder *source) {
    const struct qres_dialect *dialect = qres_table_encoder_dialect(source);
    const struct table_plan *plan = job->plan;
    bool is_same = shares_shapes(job) && plan->shapes.size != 0 &&
                   plan->dialect.columns == dialect->columns;

    for (uint32_t i = 0; is_same && i < dialect->columns; i++) {
        struct qres_cell names[2];

        names[0].text = qres_dialect_name(&plan->dialect, i, &names[0].size);
        names[1].text = qres_dialect_name(dialect, i, &names[1].size);
        is_same = qres_cell_same(names[0], names[1]);
    }
    if (is_same) {
        qres_table_encoder_hint(source, (const void *)plan->shapes.data);
    }
}
