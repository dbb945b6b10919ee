/*
 * arrow_plan.h: derives fields and logical types from an Arrow schema.
 *
 * Module: table/format.
 */
#ifndef QRES_ARROW_PLAN_H
#define QRES_ARROW_PLAN_H

#include "arrow_source.h"

/* What the field and the logical type of a column point to. */
struct arrow_declaration {
    struct qres_buffer name; /* if Arrow's is empty or repeated */
    struct qres_buffer origin;
    struct qres_buffer unit;
    struct qres_cells categories;
};

/* All arrays have `count` elements. */
struct arrow_plan {
    size_t count;
    bool is_struct; /* otherwise the stream is a single column */
    bool has_dictionary;
    struct arrow_source *sources;
    struct qres_field *fields;
    struct qres_logical *types;
    struct arrow_declaration *declarations;
    struct qres_buffer note;
};

/*
 * Fills a zeroed plan, which points into the schema and must be freed also
 * after a fault.
 */
int arrow_plan_make(struct arrow_plan *plan, const struct ArrowSchema *schema,
                    struct fault *fault);
/*
 * Points the logical types at the categories of the sources. With
 * `only_ordered`, unordered ones are declared with an empty list.
 */
void arrow_plan_list(struct arrow_plan *plan, bool only_ordered);
void arrow_plan_free(struct arrow_plan *plan);

#endif
