/*
 * trial_masks.c: the changes and pads of a masked trial, and their equations.
 *
 * Tests. Spec: spec/masked_groups.md 4 to 6, and spec/committee.md 5 for
 * the offsets.
 */
#include "trial_masks.h"

enum {
    VALUE_MAX = 1 << 20, /* so that a delta of 24 bits is exact */
    SYMBOL_SIZE = 8,
    TYPE_PUSH = 3,
    TYPE_PIECE = 6,
    HEADER_SIZE = 12,
    PUSH_AT_BYTES = HEADER_SIZE + 4,
    PIECE_AT_BYTES = HEADER_SIZE + 13,
    WEIGHT_BEFORE_KEY = 12, /* in an offer */
    RECORD_AT_WEIGHT = 8
};

static uint32_t add_symbol(struct trial_masks *masks, const void *value,
                           enum symbol_kind kind, uint32_t owners) {
    uint32_t number =
        name_table_add(&masks->values, (struct qres_cell){value, SYMBOL_SIZE});

    if (number == NAME_NONE ||
        ARRAY_PAD(&masks->symbols, number + 1) != QRES_OK) {
        masks->audit->is_incomplete = true;
        return 0;
    }
    if (masks->symbols.items[number].owners == 0) {
        masks->symbols.items[number] = (struct mask_symbol){kind, owners, 0};
    }
    return number;
}

static uint32_t add_vector(struct trial_masks *masks, const int32_t *values,
                           enum symbol_kind kind, uint32_t owners) {
    uint8_t bytes[SYMBOL_SIZE];

    qres_store32(bytes, (uint32_t)values[0]);
    qres_store32(bytes + 4, (uint32_t)values[1]);
    return add_symbol(masks, bytes, kind, owners);
}

void sim_masks_search(struct trial_masks *masks, const uint8_t *bytes,
                      size_t size) {
    for (size_t at = 0; at + SYMBOL_SIZE <= size; at++) {
        uint32_t number = name_table_find(
            &masks->values, (struct qres_cell){bytes + at, SYMBOL_SIZE});

        if (number == NAME_NONE) {
            continue;
        }
        sim_audit_require(masks->audit,
                          masks->symbols.items[number].kind == SYMBOL_PUBLIC,
                          TRIAL_EXPOSED);
        if (at >= WEIGHT_BEFORE_KEY) {
            masks->symbols.items[number].weight =
                qres_load32(bytes + at - WEIGHT_BEFORE_KEY);
        }
    }
}

/* ---- the port ------------------------------------------------------------ */

static void draw_bytes(struct qres_rng *rng, uint8_t *out, size_t size) {
    for (size_t at = 0; at < size; at += 4) {
        qres_store32(out + at, qres_rng_u32(rng));
    }
}

static void on_random(void *context, uint8_t *out, size_t size) {
    struct mask_host *host = context;

    draw_bytes(&host->masks->rng, out, size);
    if (size == QRES_KEY_SIZE) { /* the salt is stored, and hides no pad */
        add_symbol(host->masks, out, SYMBOL_SECRET, 1u << host->index);
    }
}

/* Commutes like X25519. The owners of the symbols stand for its secrecy. */
static int on_agree(void *context, const uint8_t secret[32],
                    const uint8_t point[32], uint8_t out[32]) {
    struct mask_host *host = context;
    bool is_base = qres_load64(point) == 9;

    for (size_t i = 0; i < QRES_KEY_SIZE; i++) {
        out[i] = (uint8_t) ~(secret[i] ^ point[i]);
    }
    add_symbol(host->masks, out, is_base ? SYMBOL_PUBLIC : SYMBOL_SECRET,
               1u << host->index);
    host->mate = is_base ? 0 : add_symbol(host->masks, point, SYMBOL_PUBLIC, 0);
    return 0;
}

static void on_stream(void *context, const uint8_t key[32], uint8_t *out,
                      size_t size) {
    struct mask_host *host = context;
    struct mask_symbol mate = host->masks->symbols.items[host->mate];
    uint32_t own = 1u << host->index;
    int32_t sign = mate.owners > own ? 1 : -1;
    struct qres_rng rng;

    qres_rng_init(&rng, qres_load64(key), 0);
    draw_bytes(&rng, out, size);
    for (size_t i = 0; i < size / 4; i++) {
        host->lanes[i] = (host->draft.count != 0 ? host->lanes[i] : 0) +
                         (uint32_t)sign * qres_load32(out + 4 * i);
    }
    add_symbol(host->masks, key, SYMBOL_SECRET, own);
    host->weights[host->draft.count] = mate.weight;
    host->draft.terms[host->draft.count++] = sim_masks_term(
        add_symbol(host->masks, out, SYMBOL_PAD, own | mate.owners), sign, 1);
}

static void on_store(void *context, const uint8_t record[GROUP_RECORD_SIZE]) {
    struct mask_host *host = context;

    sim_masks_search(host->masks, record, GROUP_RECORD_SIZE);
    memcpy(host->record, record, GROUP_RECORD_SIZE);
    host->is_storing = true;
}

void sim_masks_start(struct mask_host *host, struct qres_committee *member) {
    const struct committee_mask_port port = {on_random, on_agree, on_stream,
                                             on_store, host};

    host->is_storing = false;
    qres_committee_set_masks(member, &port,
                             host->has_record ? host->stored : NULL);
}

/* ---- changes ------------------------------------------------------------- */

void sim_masks_expand(const struct trial_masks *masks,
                      const struct audit_change *change, int32_t *values) {
    const struct trial_plan *plan = masks->audit->plan;
    const int32_t *model =
        masks->audit->models.items[change->base].coefficients;
    struct qres_rng rng;

    qres_rng_init(&rng, change->seed, change->author);
    for (size_t i = 0; i < plan->coefficients; i++) {
        values[i] = (int32_t)qres_rng_below(&rng, 2 * VALUE_MAX) - VALUE_MAX;
        if (plan->groups.training == TRIAL_CLOSED_FORM && model != NULL) {
            values[i] -= model[i];
        }
        values[i] = change->seed != 0 ? values[i] : 0;
    }
}

/*
 * Without the known leaks, a script repeats a change only for the same model
 * digest and record, and a replacement keeps the weight of its predecessor.
 */
struct audit_change sim_masks_train(struct mask_host *host, uint32_t model,
                                    bool is_zero) {
    struct trial_masks *masks = host->masks;
    const struct trial_groups *groups = &masks->audit->plan->groups;
    const struct audit_model *models = masks->audit->models.items;
    struct audit_change change = {
        .author = host->index,
        .erasures = host->erasures,
        .seed = qres_rng_u64(&masks->rng),
        .examples = (groups->uncounted >> host->index & 1) != 0
                        ? 0
                        : 100 + (uint32_t)qres_rng_below(&masks->rng, 900)};
    int32_t values[TRIAL_LANES_MAX] = {0};

    while (model != 0 &&
           models[model].depth == models[models[model].parent].depth) {
        model = models[model].parent;
    }
    if (groups->training == TRIAL_CLOSED_FORM) {
        change.seed = 1;
    } else if (groups->training == TRIAL_DETERMINISTIC) {
        change.seed = groups->has_known_leaks && model != 0
                          ? (uint64_t)models[model].coefficients[0] * 2 + 1
                          : ((uint64_t)host->erasures << 32) + model + 1;
    }
    if (groups->training != TRIAL_RANDOM && !groups->has_known_leaks &&
        !host->has_record && qres_load32(host->stored) != 0) {
        change.examples = qres_load32(host->stored + RECORD_AT_WEIGHT);
    }
    change.seed = is_zero ? 0 : change.seed;
    sim_masks_expand(masks, &change, values); /* without the public model */
    change.symbol = add_vector(masks, values, SYMBOL_CHANGE, 1u << host->index);
    change.base = model;
    sim_masks_expand(masks, &change, values);
    add_vector(masks, values, SYMBOL_SECRET, 1u << host->index);
    return change;
}

/* ---- uploads ------------------------------------------------------------- */

/* Replaces unknown weights (spec/change.md 5), and returns the total. */
static uint32_t fill_weights(uint32_t *weights, size_t count) {
    uint32_t known = 0;
    uint32_t sum = 0;
    uint32_t total = 0;

    for (size_t i = 0; i < count; i++) {
        known += weights[i] != 0;
        sum += weights[i];
    }
    for (size_t i = 0; i < count; i++) {
        weights[i] = weights[i] != 0 ? weights[i]
                     : known != 0    ? sum / known
                                     : 1;
        total += weights[i];
    }
    return total;
}

static int32_t divide_to_even(int64_t value, int64_t divisor) {
    int64_t quotient = llabs(value) / divisor;

    quotient += 2 * (llabs(value) % divisor) + quotient % 2 > divisor;
    return (int32_t)(value < 0 ? -quotient : quotient);
}

void sim_masks_sign(struct mask_host *host, const struct qres_committee *member,
                    uint32_t number, uint32_t change) {
    struct trial_masks *masks = host->masks;
    struct trial_audit *audit = masks->audit;
    struct mask_equation upload = host->draft;
    uint32_t count = audit->plan->coefficients;
    int32_t values[TRIAL_LANES_MAX] = {0};
    struct qres_committee_status status;
    struct qres_committee_model parent;
    struct audit_change *own;

    host->draft.count = 0;
    if (upload.count == 0) {
        return;
    }
    qres_committee_get_status(member, &status);
    own = &audit->changes.items[change];
    own->height = status.step < own->height ? status.step + 1 : own->height;
    host->weights[upload.count] = qres_load32(host->stored + RECORD_AT_WEIGHT);
    upload.total = fill_weights(host->weights, upload.count + 1);
    upload.weight = host->weights[upload.count];
    upload.terms[upload.count++] =
        sim_masks_term(own->symbol, upload.weight, upload.total);
    upload.step = status.step;
    upload.parent =
        qres_committee_get_model(member, &parent) ? parent.step + 1 : 0;
    upload.author = number;
    upload.change = change;
    sim_masks_expand(masks, own, values);
    for (uint32_t i = 0; i < count; i++) {
        values[i] =
            divide_to_even((int64_t)values[i] * upload.weight, upload.total);
        host->lanes[i] += (uint32_t)values[i];
        host->lanes[count] += (uint32_t)values[i];
        host->lanes[count + 1] += (i + 1) * (uint32_t)values[i];
    }
    add_vector(masks, values, SYMBOL_SECRET, 1u << host->index);
    host->upload = upload;
    host->equation = (uint32_t)masks->equations.count;
    audit->is_incomplete |= ARRAY_PUSH(&masks->equations, upload) != QRES_OK;
}

/* A piece gives its readers the whole equation. */
static void check_push(struct mask_host *host, const uint8_t *bytes,
                       size_t size, uint32_t readers) {
    struct trial_masks *masks = host->masks;
    size_t end = 4 * ((size_t)masks->audit->plan->coefficients + 2);
    size_t at = qres_load32(bytes + HEADER_SIZE) - (size_t)2; /* the error */
    bool has_upload = host->equation < masks->equations.count;

    for (size_t i = PUSH_AT_BYTES; i < size; i++, at++) {
        if (at < end) {
            sim_audit_require(
                masks->audit,
                has_upload &&
                    bytes[i] == (uint8_t)(host->lanes[at / 4] >> at % 4 * 8),
                TRIAL_WRONG_UPLOAD);
        }
        if (at < end && has_upload) {
            masks->equations.items[host->equation].readers |= readers;
        }
    }
}

/* ---- results ------------------------------------------------------------- */

static const struct mask_equation *find_equation(struct trial_masks *masks,
                                                 struct mask_equation result,
                                                 uint32_t author) {
    for (size_t i = masks->equations.count; i-- != 0;) {
        const struct mask_equation *equation = &masks->equations.items[i];

        if (equation->author == author && equation->step == result.step &&
            equation->parent == result.parent) {
            return equation;
        }
    }
    return NULL;
}

/*
 * Gives all members the equation of a result with `count` counted authors.
 * Writes each one's change, and the part of that change in the delta.
 */
static void publish_result(struct trial_masks *masks,
                           struct mask_equation result, const uint32_t *authors,
                           uint32_t *changes, double *parts) {
    struct trial_audit *audit = masks->audit;
    uint32_t groups = audit->plan->groups.count;
    const struct mask_equation *uploads[TRIAL_MEMBERS_MAX];
    uint32_t weights[TRIAL_MEMBERS_MAX];
    uint32_t sums[TRIAL_MEMBERS_MAX] = {0}; /* by group */
    uint32_t total;

    for (uint32_t i = 0; i < result.count; i++) {
        uploads[i] = find_equation(masks, result, authors[i]);
        sim_audit_require(audit, uploads[i] != NULL, TRIAL_WRONG_MEAN);
        if (uploads[i] == NULL) {
            return;
        }
        changes[i] = uploads[i]->change;
        weights[i] = audit->changes.items[changes[i]].examples;
    }
    total = fill_weights(weights, result.count);
    for (uint32_t i = 0; i < result.count; i++) {
        sums[audit->changes.items[changes[i]].author % groups] += weights[i];
    }
    for (uint32_t i = 0; i < result.count; i++) {
        const struct audit_change *change = &audit->changes.items[changes[i]];
        uint32_t weight = sums[change->author % groups] * uploads[i]->weight;

        result.terms[i] =
            sim_masks_term(change->symbol, weight, uploads[i]->total);
        parts[i] = (double)weight / uploads[i]->total / total;
    }
    result.readers = UINT32_MAX;
    if (result.count != 0 && find_equation(masks, result, 0) == NULL) {
        audit->is_incomplete |=
            ARRAY_PUSH(&masks->equations, result) != QRES_OK;
    }
}

/* Seats also fetch candidates that nobody ever adopts. */
static void publish_candidate(struct trial_masks *masks, const uint8_t *bytes) {
    struct mask_equation result = {.step = qres_load32(bytes) - 1,
                                   .parent = qres_load32(bytes + 4)};
    const uint8_t *run = bytes + 14;
    uint32_t authors[TRIAL_MEMBERS_MAX] = {0};
    uint32_t changes[TRIAL_MEMBERS_MAX];
    double parts[TRIAL_MEMBERS_MAX];

    for (unsigned i = qres_load16(bytes + 10) & 0xfff; i != 0; i--, run += 5) {
        for (uint32_t k = 0; qres_load32(run) <= INT32_MAX && k <= run[4];
             k++) {
            authors[result.count++] = qres_load32(run) + k;
        }
    }
    if (run[10] == 0) { /* not an evaluation */
        publish_result(masks, result, authors, changes, parts);
    }
}

void sim_masks_send(struct mask_host *host, const uint8_t *bytes, size_t size,
                    uint32_t readers) {
    sim_masks_search(host->masks, bytes, size);
    if (bytes[0] == TYPE_PUSH && bytes[HEADER_SIZE - 1] < 128 && /* no offer */
        size > PUSH_AT_BYTES) {
        check_push(host, bytes, size, readers);
    } else if (bytes[0] == TYPE_PIECE && bytes[HEADER_SIZE] == 0 &&
               qres_load32(bytes + HEADER_SIZE + 5) == 0) { /* of a result */
        publish_candidate(host->masks, bytes + PIECE_AT_BYTES);
    }
}

void sim_masks_check_result(struct trial_masks *masks,
                            struct audit_model *model,
                            const struct qres_committee *member) {
    struct trial_audit *audit = masks->audit;
    const struct audit_model *parent = &audit->models.items[model->parent];
    struct mask_equation result = {
        .step = model->step,
        .parent = model->parent != 0 ? parent->step + 1 : 0};
    uint32_t authors[TRIAL_MEMBERS_MAX] = {0};
    double parts[TRIAL_MEMBERS_MAX] = {0};
    double sums[TRIAL_LANES_MAX] = {0};
    struct qres_committee_model adopted;

    (void)qres_committee_get_model(member, &adopted);
    for (uint32_t i = 0; i < adopted.contributors; i++) {
        if (!qres_committee_has_abstained(member, i)) {
            authors[result.count++] = qres_committee_contributor(member, i);
        }
    }
    publish_result(masks, result, authors, model->changes, parts);
    for (uint32_t i = 0; i < result.count; i++) {
        uint32_t change = model->changes[i];
        int32_t values[TRIAL_LANES_MAX];

        sim_audit_count(audit, model, change,
                        sim_audit_has_counted(audit, model->parent, change));
        sim_masks_expand(masks, &audit->changes.items[change], values);
        for (size_t k = 0; k < audit->plan->coefficients; k++) {
            sums[k] += parts[i] * values[k];
        }
    }
    model->change_count = result.count;
    for (size_t k = 0; k < audit->plan->coefficients; k++) {
        double error = model->coefficients[k] - sums[k] -
                       (model->parent != 0 ? parent->coefficients[k] : 0);

        /* Half a unit for each member of a group, and for their aggregate. */
        sim_audit_require(audit,
                          2 * (error < 0 ? -error : error) <=
                              sim_trial_place(audit->plan, 0).size + 1,
                          TRIAL_WRONG_MEAN);
    }
}

void sim_masks_open(struct trial_masks *masks, struct trial_audit *audit) {
    *masks = (struct trial_masks){.audit = audit};
    audit->masks = masks;
    qres_rng_init(&masks->rng, audit->plan->seed, 2);
    add_symbol(masks, (uint8_t[SYMBOL_SIZE]){0}, SYMBOL_PUBLIC, UINT32_MAX);
    for (uint32_t i = 0; i < TRIAL_MEMBERS_MAX; i++) {
        masks->hosts[i] = (struct mask_host){
            .masks = masks, .index = i, .equation = UINT32_MAX};
    }
}

void sim_masks_close(struct trial_masks *masks) {
    name_table_free(&masks->values);
    ARRAY_FREE(&masks->symbols);
    ARRAY_FREE(&masks->equations);
}
