/*
 * privacy_budget.c: the budget of a member, and its file.
 *
 * Module: swarm/privacy. Spec: spec/privacy.md 4 and 5.
 */
#include "swarm_privacy.h"

#include <errno.h>
#include <math.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "fault.h"
#include "input.h"
#include "output.h"
#include "qres/hash.h"

enum {
    HEAD = 56,
    BLOCKS_SIZE = 8, /* N and h, in version 2 */
    FILE_MAX = HEAD + 4 * QRES_DIMENSION_MAX + BLOCKS_SIZE + 4,
    SLACK_S = 120 /* between the time in a file and when it got its name */
};

/* ---- terms -------------------------------------------------------------- */

void privacy_terms_complete(struct privacy_terms *terms) {
    if (terms->blocks != 0) {
        terms->bound = terms->blocks;
        terms->releases = terms->releases != 0 ? terms->releases : 1;
    }
    terms->delta = terms->delta > 0 ? terms->delta : 1e-6;
    terms->bound = terms->bound > 0 ? terms->bound : 0.25;
    terms->releases = terms->releases != 0 ? terms->releases : 4;
    terms->standing_s =
        terms->standing_s != 0 ? terms->standing_s : 91 * UINT64_C(86400);
}

int privacy_price(struct privacy_price *price,
                  const struct privacy_terms *terms) {
    double bound = floor(terms->bound * QRES_Q16_ONE);
    double odds = ceil(1 / terms->delta);
    struct qres_release charged = {0};

    if (!(terms->epsilon > 0 && terms->epsilon <= 1000) ||
        !(odds >= 2 && odds < 9e18) || !(bound >= 1 && bound <= UINT32_MAX) ||
        terms->releases == 0 || terms->standing_s == 0 ||
        terms->dimension == 0 || terms->dimension > QRES_LENGTH_MAX) {
        return QRES_E_RANGE;
    }
    *price = (struct privacy_price){.odds = (uint64_t)odds,
                                    .has_blocks = terms->blocks != 0,
                                    .release.bound = (uint32_t)bound};
    price->allowed = qres_loss_allowed(
        (uint64_t)(terms->epsilon * (double)QRES_LOSS_ONE), price->odds);
    charged.bound =
        price->has_blocks
            ? change_lanes_sensitivity(price->release.bound, CHANGE_LANES_MAX,
                                       terms->blocks)
            : price->release.bound;
    if (price->allowed / terms->releases != 0) {
        charged.variance =
            qres_loss_variance(charged.bound, price->allowed / terms->releases);
    }
    if (charged.variance == 0) {
        return QRES_E_RANGE;
    }
    price->release.variance = charged.variance;
    price->loss = qres_loss_release(&charged);
    return QRES_OK;
}

/* ---- the file ----------------------------------------------------------- */

static const uint8_t magic[3] = {'Q', 'R', 'B'};

static uint32_t pack(const struct privacy_budget *budget,
                     uint8_t out[FILE_MAX]) {
    uint32_t size = HEAD + 4 * budget->terms.dimension;

    memcpy(out, magic, sizeof magic);
    out[3] = budget->terms.blocks != 0 ? '2' : '1';
    qres_store32(out + 4, budget->terms.dimension);
    memcpy(out + 8, budget->member, 16);
    qres_store64(out + 24, budget->spent);
    qres_store64(out + 32, budget->made);
    qres_store64(out + 40, budget->made_us);
    qres_store64(out + 48, (uint64_t)time(NULL));
    for (uint32_t i = 0; i < budget->terms.dimension; i++) {
        qres_store32(out + HEAD + 4 * i, (uint32_t)budget->said[i]);
    }
    if (budget->terms.blocks != 0) {
        qres_store32(out + size, budget->terms.blocks);
        qres_store32(out + size + 4, budget->honest);
        size += BLOCKS_SIZE;
    }
    qres_store32(out + size, qres_crc32c(0, out, size));
    return size + 4;
}

static int unpack(struct privacy_budget *budget, const uint8_t *in, size_t size,
                  uint32_t *blocks) {
    bool has_blocks = size > HEAD && in[3] == '2';
    uint32_t tail = HEAD + 4 * budget->terms.dimension;
    uint32_t body = has_blocks ? tail + BLOCKS_SIZE : tail;

    if (size != body + 4 || memcmp(in, magic, sizeof magic) != 0 ||
        (!has_blocks && in[3] != '1') ||
        qres_load32(in + body) != qres_crc32c(0, in, body) ||
        qres_load32(in + 4) != budget->terms.dimension ||
        memcmp(in + 8, budget->member, 16) != 0) {
        return QRES_E_DATA;
    }
    *blocks = has_blocks ? qres_load32(in + tail) : 0;
    budget->honest = has_blocks ? qres_load32(in + tail + 4) : 0;
    budget->spent = qres_load64(in + 24);
    budget->made = qres_load64(in + 32);
    budget->made_us = qres_load64(in + 40);
    for (uint32_t i = 0; i < budget->terms.dimension; i++) {
        budget->said[i] = qres_int32(qres_load32(in + HEAD + 4 * i));
    }
    return QRES_OK;
}

/*
 * A copy has a later date than what is in it. Since then there can have been a
 * release each `standing_s` that it does not know of, under terms as dear as
 * those of before.
 */
static void charge_missing(struct privacy_budget *budget, int64_t written_s,
                           int64_t changed_s, uint32_t speed) {
    uint64_t loss = budget->price.loss;

    if (changed_s - written_s > SLACK_S) {
        uint64_t passed_s = (uint64_t)(changed_s - written_s) * speed;
        uint64_t most;

        if (budget->made != 0 && budget->spent / budget->made > loss) {
            loss = budget->spent / budget->made;
        }
        most = QRES_LOSS_MAX / loss + 1; /* above all that can be allowed */
        budget->missing = (passed_s - 1) / budget->terms.standing_s + 1;
        budget->spent +=
            loss * (budget->missing < most ? budget->missing : most);
        budget->made += budget->missing;
    }
}

int privacy_budget_open(struct privacy_budget *budget, const char *path,
                        const struct privacy_terms *terms,
                        const uint8_t member[16], uint32_t speed,
                        struct fault *fault) {
    int result;

    *budget = (struct privacy_budget){.path = path, .terms = *terms};
    memcpy(budget->member, member, sizeof budget->member);
    result = terms->dimension > QRES_DIMENSION_MAX
                 ? QRES_E_RANGE
                 : privacy_price(&budget->price, terms);
    if (result != QRES_OK) {
        return fault_set(fault, result,
                         "no noise level satisfies the privacy settings; "
                         "increase the epsilon in `privacy`, or reduce "
                         "`privacy-releases`");
    }
    return privacy_budget_read(budget, speed, fault);
}

/* Losses in different units cannot be added. */
static int refuse_unit(uint32_t blocks, struct fault *fault) {
    if (blocks == 0) {
        return fault_set(fault, QRES_E_STATE,
                         "this node has spent its privacy budget per member, "
                         "and cannot continue per block; remove privacy-blocks "
                         "from its settings and any roster");
    }
    return fault_set(
        fault, QRES_E_STATE,
        "this node has spent its privacy budget with privacy-blocks %u, which "
        "cannot change; restore that value in its settings and any roster",
        blocks);
}

int privacy_budget_read(struct privacy_budget *budget, uint32_t speed,
                        struct fault *fault) {
    uint8_t bytes[FILE_MAX + 1];
    struct input input;
    struct stat status;
    size_t size = 0;
    uint32_t blocks;
    int result;

    if (stat(budget->path, &status) != 0 && errno == ENOENT) {
        return QRES_OK;
    }
    result = input_open(&input, budget->path, fault);
    if (result != QRES_OK) {
        return result;
    }
    result = input_read(&input, bytes, sizeof bytes, &size, fault);
    input_close(&input);
    if (result != QRES_OK) {
        return result;
    }
    result = unpack(budget, bytes, size, &blocks);
    if (result != QRES_OK) {
        return fault_set(
            fault, result,
            "the privacy budget file is corrupt or belongs to another node, so "
            "the spent budget is unknown; restore this node's file from a "
            "backup (deleting it lets the node exceed its budget)");
    }
    charge_missing(budget, (int64_t)qres_load64(bytes + 48),
                   (int64_t)status.st_ctime, speed);
    if (budget->made == 0) { /* an unused budget can change its terms */
        budget->honest = 0;
    } else if (blocks != budget->terms.blocks) {
        return refuse_unit(blocks, fault);
    }
    return QRES_OK;
}

int privacy_budget_keep(const struct privacy_budget *budget,
                        struct fault *fault) {
    uint8_t bytes[FILE_MAX];
    uint32_t size = pack(budget, bytes);
    struct output output;
    int result = output_open(&output, budget->path, true, fault);

    /* A file that is there keeps its mode until then: another one would look
     * like a copy that came back (spec 5). */
    permissions_hide(&output.permissions);
    output.skips_backup = true;
    if (result == QRES_OK) {
        result = output_write(&output, bytes, size, fault);
    }
    if (result == QRES_OK) {
        result = output_commit(&output, fault);
    }
    output_close(&output);
    return result;
}

/* ---- releases ----------------------------------------------------------- */

bool privacy_budget_stands(const struct privacy_budget *budget,
                           uint64_t now_us) {
    return budget->made_us != 0 &&
           now_us < budget->made_us + budget->terms.standing_s * 1000000;
}

uint64_t privacy_budget_left(const struct privacy_budget *budget) {
    return budget->spent >= budget->price.allowed
               ? 0
               : (budget->price.allowed - budget->spent) / budget->price.loss;
}

int privacy_budget_draw(struct privacy_budget *budget, uint64_t now_us,
                        const int32_t *own, const int32_t *common,
                        const struct qres_random *random) {
    size_t size = budget->terms.dimension * sizeof *own;
    int32_t said[QRES_DIMENSION_MAX];
    int result;

    if (privacy_budget_left(budget) == 0) {
        return QRES_E_LIMIT;
    }
    memcpy(said, own, size);
    result = qres_release_make(&budget->price.release, said, common,
                               budget->terms.dimension, random);
    if (result == QRES_OK) {
        memcpy(budget->said, said, size);
        budget->spent += budget->price.loss;
        budget->made++;
        budget->made_us = now_us;
        budget->missing = 0;
    }
    return result;
}

int privacy_budget_charge(struct privacy_budget *budget, struct fault *fault) {
    struct privacy_budget next = *budget;
    int result;

    if (privacy_budget_left(budget) == 0) {
        return fault_set(fault, QRES_E_LIMIT, "the privacy budget is spent");
    }
    memset(next.said, 0, sizeof next.said);
    next.spent += next.price.loss;
    next.made++;
    next.made_us = 0;
    next.missing = 0;
    result = privacy_budget_keep(&next, fault);
    if (result == QRES_OK) {
        *budget = next;
    }
    return result;
}

int privacy_random(void *context, uint8_t *out, size_t size) {
    (void)context;
    return platform_random(out, size) == 0 ? QRES_OK : QRES_E_IO;
}
