/*
 * array_roles.c: decides which arrays are trained, averaged or left alone.
 *
 * Module: swarm/member. Spec: spec/projection.md 1.1.
 */
#include <float.h>
#include <math.h>
#include <stdio.h>

#include "fault.h"
#include "model_array.h"

#define MARK_PREFIX    "qres "
#define MARK_LOCAL     "qres local"
#define MARK_FROZEN    "qres frozen"
#define MARK_BFLOAT16  "qres bfloat16"
#define MARK_STATISTIC "qres statistic"

static const char *last_name_part(const char *name) {
    const char *last = name + strlen(name);

    while (last != name && last[-1] != '.' && last[-1] != '/') {
        last--;
    }
    return last;
}

int array_roles_read(struct model_array *array, struct fault *fault) {
    static const char *const names[] = {"running_mean", "running_var",
                                        "moving_mean", "moving_variance"};
    const char *comment = array->member->comment;

    for (size_t i = 0; !array->is_integer && i < sizeof names / sizeof names[0];
         i++) {
        if (strcmp(last_name_part(array->name), names[i]) == 0) {
            array->is_named_statistic = true;
            array->statistic = i % 2 == 0 ? ARRAY_MEAN : ARRAY_VARIANCE;
        }
    }
    if (strcmp(comment, MARK_LOCAL) == 0) {
        array->mark = ARRAY_LOCAL;
    } else if (strcmp(comment, MARK_FROZEN) == 0) {
        array->mark = ARRAY_FROZEN;
    } else if (strcmp(comment, MARK_BFLOAT16) == 0 && !array->is_integer &&
               array->width == 4) {
        array->is_bfloat16 = true;
    } else if (strcmp(comment, MARK_STATISTIC) != 0 &&
               strncmp(comment, MARK_PREFIX, strlen(MARK_PREFIX)) == 0) {
        return fault_set(fault, QRES_E_DATA,
                         "array '%.60s' has the unknown mark '%s'; expected "
                         "'" MARK_LOCAL "' or '" MARK_FROZEN
                         "', or for float32 '" MARK_BFLOAT16 "'",
                         array->name, comment);
    }
    return QRES_OK;
}

void array_roles_write(struct model_array *array) {
    const char *mark = "";

    if (array->mark != ARRAY_TRAINED) {
        mark = array->mark == ARRAY_FROZEN ? MARK_FROZEN : MARK_LOCAL;
    } else if (array->role == ARRAY_LOCAL) {
        mark = array->is_integer || array->is_named_statistic ? "" : MARK_LOCAL;
    } else if (array->is_bfloat16) {
        mark = MARK_BFLOAT16;
    } else if (array->is_named_statistic || array->is_integer) {
        mark = MARK_STATISTIC;
    }
    (void)snprintf(array->member->comment, ZIP_COMMENT_SIZE, "%s", mark);
}

static bool is_unnamed(const char *name) {
    const char *last = last_name_part(name);
    const char *digits = strncmp(last, "arr_", 4) == 0 ? last + 4 : last;

    return *digits != '\0' && digits[strspn(digits, "0123456789")] == '\0';
}

static bool are_equal_vectors(const struct model_array *a,
                              const struct model_array *b) {
    return a->header.rank == 1 && b->header.rank == 1 &&
           a->span.count == b->span.count && a->span.count != 0;
}

static bool is_all_within(const struct model_array *array, double min,
                          double max) {
    for (uint32_t i = 0; i < array->span.count; i++) {
        double value = model_array_get(array, i);

        if (!(value >= min && value <= max)) {
            return false;
        }
    }
    return true;
}

static void set_statistics(struct model_array *const *run, size_t end) {
    run[end - 2]->statistic = ARRAY_MEAN;
    run[end - 1]->statistic = ARRAY_VARIANCE;
}

/* Scales, as of RMS normalisation, are positive; offsets and means rarely. */
static bool follows_scales(struct model_array *const *run, size_t end) {
    bool first = is_all_within(run[end - 3], DBL_TRUE_MIN, HUGE_VAL);
    bool second = is_all_within(run[end - 2], DBL_TRUE_MIN, HUGE_VAL);

    return end == 3 ? first || second : first && second;
}

/* Keras and PyTorch both list a layer as scale, offset, mean and variance. */
static void find_statistics(struct model_array *const *run, size_t count) {
    bool has_new_layer = false;

    for (size_t end = count > 2 ? 4 : 2; end <= count; end++) {
        if (is_all_within(run[end - 1], 1, 1) &&
            is_all_within(run[end - 2], 0, 0) &&
            (count == 2 || (is_all_within(run[end - 3], 0, 0) &&
                            is_all_within(run[end - 4], 1, 1)))) {
            set_statistics(run, end);
            has_new_layer = true;
        }
    }
    for (size_t back = 0; !has_new_layer && back + 3 <= count; back += 4) {
        const struct model_array *last = run[count - back - 1];

        if (is_all_within(last, 0, HUGE_VAL) && !is_all_within(last, 0, 0) &&
            !follows_scales(run, count - back)) {
            set_statistics(run, count - back);
        }
    }
}

int array_roles_find_unnamed(struct model_file *model) {
    struct model_array **run =
        calloc(model->arrays.count + 1, sizeof(struct model_array *));
    size_t count = 0;

    if (run == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < model->arrays.count; i++) {
        struct model_array *array = &model->arrays.items[i];

        if (array->is_integer || !is_unnamed(array->name)) {
            continue;
        }
        if (count != 0 && !are_equal_vectors(run[0], array)) {
            find_statistics(run, count);
            count = 0;
        }
        run[count++] = array;
    }
    find_statistics(run, count);
    free(run);
    return QRES_OK;
}

static bool is_local_by_type(const struct model_array *array,
                             enum model_mode mode) {
    return mode == MODEL_EXACT ? array->header.descr[1] == 'b'
                               : array->is_integer;
}

static enum array_role choose_role(const struct model_array *array,
                                   enum model_mode mode) {
    if (is_local_by_type(array, mode)) {
        return ARRAY_LOCAL;
    }
    if (array->mark != ARRAY_TRAINED || array->statistic == ARRAY_TRAINED ||
        mode == MODEL_STATISTICS_TRAINED || mode == MODEL_EXACT) {
        return array->mark;
    }
    if (mode == MODEL_STATISTICS_AVERAGED) {
        return array->statistic;
    }
    return mode == MODEL_STATISTICS_LOCAL || array->is_named_statistic
               ? ARRAY_LOCAL
               : ARRAY_TRAINED;
}

void model_file_assign_roles(struct model_file *model, enum model_mode mode) {
    model->mode = mode;
    model->weights = 0;
    for (size_t i = 0; i < model->arrays.count; i++) {
        struct model_array *array = &model->arrays.items[i];

        array->role = choose_role(array, mode);
        if (array->role == ARRAY_TRAINED) {
            array->span.first = model->weights;
            model->weights += array->span.count;
        }
    }
    for (size_t i = 0; i < model->arrays.count; i++) {
        struct model_array *array = &model->arrays.items[i];

        if (model_array_is_averaged(array)) {
            array->span.first = model->weights;
            model->weights += array->span.count;
        }
    }
}

struct model_summary model_file_summarise(const struct model_file *model) {
    struct model_summary summary = {0};

    for (size_t i = model->arrays.count; i-- > 0;) {
        const struct model_array *array = &model->arrays.items[i];

        if (array->role == ARRAY_FROZEN) {
            summary.frozen++;
        } else if (model_array_is_averaged(array)) {
            summary.averaged++;
        } else if (array->role == ARRAY_LOCAL &&
                   !is_local_by_type(array, model->mode)) {
            summary.local++;
            summary.first_local = array->name;
        } else if (array->statistic == ARRAY_VARIANCE) {
            summary.trained_variance = array->name;
        }
    }
    return summary;
}

const char *model_file_integer_name(const struct model_file *model,
                                    size_t index) {
    for (int is_scalar = 0; is_scalar <= 1; is_scalar++) {
        for (size_t i = 0; i < model->arrays.count; i++) {
            const struct model_array *array = &model->arrays.items[i];

            if (is_local_by_type(array, model->mode) &&
                (array->span.count == 1) == is_scalar && index-- == 0) {
                return array->name;
            }
        }
    }
    return NULL;
}
