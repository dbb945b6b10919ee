/*
 * masked_rounds.c: when masked rounds are, and who is told what in them.
 *
 * Module: recorder/node. Spec: spec/masking.md 9.
 */

#include "recorder_node_private.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "directories.h"
#include "hook.h"
#include "host_member.h"
#include "link_udp.h"
#include "mask_post.h"
#include "mask_seat.h"
#include "mask_storage.h"
#include "settings.h"
#include "swarm_proof.h"
#include "wall_clock.h"

#define STEP_MAX_US UINT64_C(100000000)

enum {
    HERE_SIZE = 8 + QRES_ADDRESS_SIZE,
    TURNS = 3,
    READINGS = 64, /* between two updates, so that they differ */
    STEPS = 4,
    UPLOAD_PHASE = 1,
    /* In a committee swarm, as divisors of the length of a round: */
    JOIN_DIVISOR = 256, /* KEYS waits for the aggregator to start the round */
    RETRY_DIVISOR = 128
};

static void use_worker(struct masked_rounds *masked);
static void is_due(uv_timer_t *timer);

/* ---- time ---------------------------------------------------------------- */

/* The clock of retransmissions; they scale with a committee swarm's step. */
static uint64_t post_us(const struct masked_rounds *masked) {
    return masked_has_committee(masked) ? link_udp_now()
                                        : uv_now(masked->loop) * 1000;
}

static uint64_t step_us(const struct masked_rounds *masked) {
    uint64_t quarter = masked->roster.roster.rules.period_us / STEPS;

    return quarter < STEP_MAX_US ? quarter : STEP_MAX_US;
}

/* The end of a phase, from the start of the round. STEPS is the idle rest. */
static uint64_t phase_end_us(const struct masked_rounds *masked,
                             unsigned phase) {
    static const uint8_t ends[STEPS] = {4, 9, 12, 14}; /* of 32 */
    uint64_t period_us = masked->roster.roster.rules.period_us;

    if (phase >= STEPS) {
        return period_us;
    }
    return masked_has_committee(masked) ? period_us / 32 * ends[phase]
                                        : (phase + 1) * step_us(masked);
}

static uint8_t find_phase(const struct masked_rounds *masked,
                          uint64_t past_us) {
    uint8_t phase = 0;

    while (phase < STEPS && past_us >= phase_end_us(masked, phase)) {
        phase++;
    }
    return phase;
}

/* Since the round began that the clock is in. */
static uint64_t since(const struct masked_rounds *masked, uint32_t *number) {
    uint64_t now_us = link_udp_now();
    uint64_t start_us = masked->policy->start_us;
    uint64_t period_us = masked->roster.roster.rules.period_us;
    uint64_t past_us = now_us < start_us ? 0 : now_us - start_us;

    *number = (uint32_t)(past_us / period_us);
    return past_us % period_us;
}

bool masked_is_over(const struct masked_rounds *masked) {
    return masked->passed >= STEPS;
}

/* Whether the node is an aggregator that sends HERE. */
static bool announces(const struct masked_rounds *masked) {
    return !masked_has_committee(masked) && !masked->is_busy &&
           masked->outcome.is_gathering;
}

void masked_wake(struct masked_rounds *masked) {
    if (masked->is_open) {
        (void)uv_timer_start(&masked->timer, is_due, 0, 0);
    }
}

static void set_timer(struct masked_rounds *masked) {
    uint64_t due_us = mask_post_due(&masked->post);
    uint64_t now_us = post_us(masked);
    uint64_t join_us = masked->round.rules.period_us / JOIN_DIVISOR;
    uint64_t grace_us = masked->round.rules.period_us / COMMITTEE_GRACE_DIVISOR;
    uint32_t number;
    uint64_t past_us = since(masked, &number);
    uint64_t next_us = phase_end_us(masked, masked->passed);
    uint64_t wait_ms;

    if (masked_has_committee(masked) && past_us < grace_us) {
        next_us = past_us < join_us ? join_us : grace_us;
    }
    next_us = next_us > past_us ? next_us - past_us : 0;
    wait_ms = wall_clock_wait_ms(link_udp_now() + next_us) + 1;
    if (announces(masked) && wait_ms > 100) {
        wait_ms = 100; /* it says so in turns */
    }
    if (due_us != UINT64_MAX) {
        uint64_t post_ms = masked_has_committee(masked)
                               ? wall_clock_wait_ms(due_us)
                           : due_us <= now_us ? 0
                                              : (due_us - now_us) / 1000 + 1;

        wait_ms = post_ms < wait_ms ? post_ms : wait_ms;
    }
    /* A datagram just after the end of a phase must not postpone its timer. */
    if (masked->is_open && (!uv_is_active((uv_handle_t *)&masked->timer) ||
                            wait_ms < uv_timer_get_due_in(&masked->timer))) {
        (void)uv_timer_start(&masked->timer, is_due, wait_ms, 0);
    }
}

/* ---- datagrams ----------------------------------------------------------- */

static void put_to(struct masked_rounds *masked, const struct qres_address *to,
                   const uint8_t *bytes, size_t size) {
    uint64_t cost = qres_link_address_cost(to, size + QRES_LINK_OVERHEAD);

    if (masked->round.aggregator == masked->sitter.position) {
        masked->passed_on += cost;
    } else {
        masked->sent += cost;
    }
    link_udp_send(masked->link, to, bytes, size);
}

/* Where a member is: by its link, where it was heard last, or as others say. */
static void put(void *context, uint8_t to, const uint8_t *bytes, size_t size) {
    static const struct qres_address unknown;
    struct masked_rounds *masked = context;
    const struct qres_link_peer *peer = qres_link_peers_of(
        &masked->link->session.peers, masked->round.parties[to].serial);
    const struct qres_address address =
        peer != NULL ? peer->address : masked->heard[to];
    uint16_t group = masked->round.group; /* maybe of a roster before */

    if (memcmp(&address, &unknown, sizeof address) != 0) {
        put_to(masked, &address, bytes, size);
    } else if (to == masked->round.aggregator && group < masked->groups &&
               masked->places[group].round == masked->round.number + 1) {
        put_to(masked, &masked->places[group].address, bytes, size);
    }
}

static void put_located(void *context, uint8_t to, const uint8_t *bytes,
                        size_t size) {
    struct qres_address address;

    if (masked_locate(context, to, &address)) {
        put_to(context, &address, bytes, size);
    }
}

/* To all links of the node but the one from which it came. */
static void spread(struct masked_rounds *masked, const uint8_t *bytes,
                   const struct qres_address *from) {
    struct member_status status;

    member_look(masked->member, &masked->link->session.counts, &status);
    for (unsigned i = 0; i < status.report.link_count; i++) {
        const struct qres_link_report *link = &status.report.links[i];

        if (link->is_open &&
            (from == NULL || memcmp(from, &link->peer, sizeof *from) != 0)) {
            put_to(masked, &link->peer, bytes, HERE_SIZE);
        }
    }
}

/* Members look for their aggregator: it says where it is while keys lack. */
static void say_here(struct masked_rounds *masked, uint64_t past_us) {
    static const unsigned parts[TURNS] = {0, 1, 4}; /* eighths of a step */
    uint8_t bytes[HERE_SIZE] = {MASK_HERE, masked->turn};

    if (announces(masked) && masked->turn < TURNS &&
        past_us >= parts[masked->turn] * step_us(masked) / 8) {
        qres_store16(bytes + 2, masked->round.group);
        qres_store32(bytes + 4, masked->round.number);
        masked->turn++;
        spread(masked, bytes, NULL);
    }
}

static void hear_here(struct masked_rounds *masked,
                      const struct qres_link_effect *datagram) {
    static const struct qres_address unknown;
    uint8_t bytes[HERE_SIZE];
    uint16_t group = qres_load16(datagram->bytes + 2);
    uint32_t number = qres_load32(datagram->bytes + 4);
    uint8_t turn = datagram->bytes[1];
    struct masked_place *place;
    uint32_t now;

    (void)since(masked, &now);
    if (turn >= TURNS || group >= masked->groups || number - now > 1) {
        return;
    }
    place = &masked->places[group];
    if (place->round == number + 1 && place->turn >= turn) {
        return;
    }
    memcpy(bytes, datagram->bytes, sizeof bytes);
    if (memcmp(bytes + 8, &unknown, sizeof unknown) == 0) {
        memcpy(bytes + 8, &datagram->address, sizeof datagram->address);
    }
    place->round = number + 1;
    place->turn = turn;
    memcpy(&place->address, bytes + 8, sizeof place->address);
    spread(masked, bytes, &datagram->address);
    if (group == masked->round.group && number == masked->round.number) {
        mask_post_wake(&masked->post, masked->round.aggregator);
    }
}

static void give_worker(struct masked_rounds *masked, enum masked_kind kind,
                        uint8_t to, const uint8_t *bytes, size_t size) {
    struct masked_note *note = masked_note_add(&masked->waiting, bytes, size);

    if (note != NULL) {
        note->kind = (uint8_t)kind;
        note->to = to;
    }
    use_worker(masked);
}

/* Only the aggregator forwards messages, and it forwards no KEYS. */
static bool accepts_from(const struct masked_rounds *masked, uint8_t peer,
                         const uint8_t *message, size_t size) {
    return size >= MASK_BODY && !masked_excludes(masked, peer) &&
           (message[1] == peer ||
            (peer == masked->round.aggregator && message[0] != MASK_KEYS));
}

bool masked_hear(struct masked_rounds *masked,
                 const struct qres_link_effect *datagram) {
    const uint8_t *message = NULL;
    size_t size = 0;

    if ((datagram->bytes[0] & MASK_DATAGRAM) != MASK_DATAGRAM) {
        return false;
    }
    if (!masked->is_open) {
        return true;
    }
    if (datagram->bytes[0] == MASK_HERE && datagram->size == HERE_SIZE &&
        !masked_has_committee(masked)) {
        hear_here(masked, datagram);
    }
    for (uint8_t i = 0; i < masked->round.count; i++) {
        if (masked->round.parties[i].serial == datagram->serial) {
            masked->heard[i] = datagram->address;
            message = mask_post_hear(&masked->post, post_us(masked), i,
                                     datagram->bytes, datagram->size, &size);
            if (message != NULL && accepts_from(masked, i, message, size)) {
                give_worker(masked, MASKED_HEAR, 0, message, size);
            }
        }
    }
    masked_wake(masked);
    return true;
}

/* ---- what comes of a round ----------------------------------------------- */

/* The node says the mean of its group, and nothing else that it learned. */
static void say_mean(struct masked_rounds *masked) {
    const struct mask_memory *shown = &masked->shown;
    int32_t mean[QRES_DIMENSION_MAX] = {0};

    for (unsigned i = 0; i < shown->dimension && shown->count != 0; i++) {
        mean[i] = shown->sums[i] / shown->count;
    }
    if (shown->count != 0 && !masked_has_committee(masked)) {
        /* With shared noise, the updates in a sum may exceed the limit. */
        qres_clip(mean, QRES_LAG_COUNT, masked->policy->norm);
        masked->blurring->has_sum = true;
        member_say(masked->member, mean);
    }
}

static void take_sum(struct masked_rounds *masked) {
    bool is_in = masked->outcome.is_in;

    masked->done++;
    masked->last_round = masked->round.number + 1;
    masked->is_in =
        is_in && !masked_shares_noise(masked) && !masked_has_committee(masked);
    if (masked->round.rules.share == 0) {
        masked->proofs[0] += masked->memory.count - (unsigned)is_in;
    }
    if (masked->is_in) {
        memcpy(masked->own, masked->values, sizeof masked->own);
    }
    say_mean(masked);
}

static void take_outcome(struct masked_rounds *masked) {
    const struct masked_outcome *outcome = &masked->outcome;
    bool is_spent =
        memcmp(masked->shown.spent, masked->memory.spent, MASK_HASH_SIZE) != 0;

    masked->shown = masked->memory;
    if (is_spent) {
        masked->readings = 0;
    }
    if (masked_shares_noise(masked) || masked_has_committee(masked)) {
        masked_settle_share(masked);
    }
    masked->proofs[0] += outcome->proved;
    for (unsigned i = 0; i < outcome->blame_count; i++) {
        masked_report_blame(masked, outcome->blames[i].who,
                            outcome->blames[i].fault);
        masked->proofs[1] += outcome->blames[i].fault == MASK_FAULT_PROOF;
    }
    masked_rate(masked);
    if (outcome->is_failing != masked->is_failing) {
        masked->is_failing = outcome->is_failing;
        news("%s: %s", masked->memory_path,
             outcome->is_failing
                 ? "cannot write the file or the privacy budget; secure "
                   "aggregation is suspended "
                   "until they are writable; check the free space and "
                   "permissions"
                 : "the file is writable again; secure aggregation resumes");
    }
    if (outcome->has_sum) {
        take_sum(masked);
    } else if (outcome->is_over) {
        masked->voids[outcome->reason]++;
    }
    if (outcome->is_over && masked->is_open && masked_has_committee(masked)) {
        masked_settle_change(masked);
    }
}

/* What the worker has for others goes to the post, while they wait for it. */
static void carry(struct masked_rounds *masked) {
    for (const struct masked_note *note = masked->out;
         note != NULL && masked->passed < STEPS; note = note->next) {
        for (uint8_t i = 0; i < masked->round.count; i++) {
            if (i != masked->sitter.position &&
                (note->to == MASK_ALL || note->to == i)) {
                /* Without memory it is lost, as on a bad link. */
                (void)!mask_post_send(&masked->post, i, note->bytes,
                                      note->size);
            }
        }
    }
    masked_notes_free(&masked->out);
}

/* ---- the worker ---------------------------------------------------------- */

static void work(uv_work_t *request) {
    masked_work(request->data);
}

static void is_worked(uv_work_t *request, int status) {
    struct masked_rounds *masked = request->data;

    (void)status; /* it is never cancelled */
    masked->is_busy = false;
    take_outcome(masked);
    carry(masked);
    if (masked->is_open) {
        use_worker(masked);
        is_due(&masked->timer); /* a round may have begun meanwhile */
    }
}

static void use_worker(struct masked_rounds *masked) {
    if (masked->is_busy ||
        (masked->waiting == NULL && !masked->outcome.is_waiting)) {
        return;
    }
    masked->taken = masked->waiting;
    masked->waiting = NULL;
    masked->is_busy =
        uv_queue_work(masked->loop, &masked->work, work, is_worked) == 0;
}

/* ---- rounds -------------------------------------------------------------- */

/*
 * Its model as it would say it; false: it has none that is new. A release may
 * be known to all, so it goes into each sum until the next one.
 */
static bool take_values(struct masked_rounds *masked) {
    int32_t own[QRES_LAG_COUNT];
    int32_t common[QRES_LAG_COUNT];

    masked->is_release = masked->blurring->is_on;
    if (masked->is_release) {
        const int32_t *release =
            blurring_release(masked->blurring, link_udp_now());

        if (release == NULL) {
            return false;
        }
        memcpy(own, release, sizeof own);
    } else if (masked->readings < READINGS ||
               !member_models(masked->member, own, common)) {
        return false;
    }
    qres_clip(own, QRES_LAG_COUNT, masked->policy->norm);
    memcpy(masked->values, own, sizeof own);
    return true;
}

/* The place of this node in a roster; false: it has none. */
static bool find_seat(struct masked_rounds *masked, uint32_t number) {
    static const uint8_t parent[MASK_HASH_SIZE];
    int group = mask_roster_find(&masked->roster.roster, masked->serial,
                                 &masked->sitter.position);

    return group >= 0 &&
           mask_round_init(&masked->round, &masked->roster.roster,
                           (uint16_t)group, number, parent) == QRES_OK;
}

/* What members said of the next round stays, if the groups do. */
static bool make_places(struct masked_rounds *masked, uint16_t groups) {
    struct masked_place *places;

    if (groups == masked->groups) {
        return true;
    }
    places = calloc(groups, sizeof *places);
    if (places == NULL) {
        return false;
    }
    free(masked->places);
    masked->places = places;
    masked->groups = groups;
    return true;
}

/* With a smaller clipping norm, one block would exceed the sensitivity. */
static bool fits_blocks(const struct qres_training *training,
                        const struct mask_rules *rules) {
    uint64_t blocks = rules->noise.blocks;

    return blocks == 0 || rules->clip == blocks << training->fraction_bits;
}

static bool fits_swarm(const struct masked_rounds *masked,
                       const struct mask_rules *rules) {
    if ((rules->proof_size == 0 && rules->share == 0) ||
        mask_sums_changes(rules) != masked_has_committee(masked)) {
        return false;
    }
    return masked_has_committee(masked)
               ? rules->period_us == masked->policy->period_us &&
                     rules->dimension ==
                         masked->training.policy->coefficients &&
                     fits_blocks(masked->training.policy, rules)
               : rules->period_us != 0 && rules->dimension == QRES_LAG_COUNT;
}

static bool allocate(struct masked_rounds *masked,
                     const struct mask_roster *roster) {
    uint32_t slots =
        norm_proof_slots(roster->rules.dimension, roster->rules.bound);

    return generators_make(&masked->generators, slots) == QRES_OK &&
           make_places(masked, mask_roster_groups(roster));
}

static bool read_roster(struct masked_rounds *masked, struct fault *fault) {
    struct qres_signer signer = node_keys_signer(&masked->keys);
    struct mask_roster_file next = {.bytes = NULL};
    int result = mask_roster_open(&next, masked->roster_path, masked->policy,
                                  &signer, fault);
    uint8_t position;

    if (result != QRES_OK) {
        return false;
    }
    if (next.roster.rules.number < masked->memory.mark.roster) {
        (void)fault_set(fault, QRES_E_STATE,
                        "the roster is older than one that this node has used");
    } else if (!fits_swarm(masked, &next.roster.rules)) {
        (void)fault_set(fault, QRES_E_DATA,
                        "the roster has parameters that qresd cannot use");
    } else if (next.roster.rules.proof_size == 0 && masked->proofs_always) {
        (void)fault_set(fault, QRES_E_STATE,
                        "the roster was created with --audit, which this "
                        "node's proofs-always setting forbids");
    } else if (mask_roster_find(&next.roster, masked->serial, &position) < 0) {
        (void)fault_set(fault, QRES_E_FOUND,
                        "the roster does not list this node, number %" PRIu64,
                        masked->serial);
    } else if (!allocate(masked, &next.roster)) {
        (void)fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (fault->result != QRES_OK) {
        mask_roster_close(&next);
        return false;
    }
    mask_roster_close(&masked->roster);
    masked->roster = next;
    return true;
}

/* There may be a new roster, which holds from a new round on. */
static void renew_roster(struct masked_rounds *masked) {
    struct fault fault = {0};
    bool is_stale = !read_roster(masked, &fault);

    if (is_stale && !masked->is_stale) {
        news("%s: %s; keeping the previous roster until you copy a valid one "
             "here from `qres swarm roster`",
             masked->roster_path, fault.reason);
    }
    masked->is_stale = is_stale;
    if (!is_stale) {
        (void)masked_apply_roster(masked); /* on error it submits nothing */
    }
}

static void begin_round(struct masked_rounds *masked, uint32_t number) {
    masked->passed = 0;
    masked->turn = 0;
    masked->training.has_joined = false;
    masked->training.is_in_round = false;
    if (find_seat(masked, number)) {
        enum masked_part part = masked_has_committee(masked) ? MASKED_COLLECTS
                                : masked_shares_noise(masked)
                                    ? masked_draw_share(masked)
                                : take_values(masked) ? MASKED_SUBMITS
                                                      : MASKED_COLLECTS;

        masked_bind_parent(masked);
        masked_begin_rating(masked);
        mask_post_open(&masked->post, number);
        memset(masked->heard, 0, sizeof masked->heard);
        give_worker(masked, MASKED_BEGIN, (uint8_t)part, NULL, 0);
    }
}

/* A client's change enters a round for as long as KEYS is collected. */
static void join_round(struct masked_rounds *masked, uint64_t past_us) {
    if (masked->training.has_change && !masked->training.has_joined &&
        masked->passed == 0 && !masked->is_busy &&
        past_us >= masked->round.rules.period_us / JOIN_DIVISOR &&
        masked_draw_change(masked)) {
        masked->upload_end_us =
            masked->policy->start_us +
            masked->round.number * masked->round.rules.period_us +
            phase_end_us(masked, UPLOAD_PHASE);
        give_worker(masked, MASKED_JOIN, 0, NULL, 0);
    }
}

static void is_due(uv_timer_t *timer) {
    struct masked_rounds *masked = timer->data;
    uint32_t number;
    uint64_t past_us = since(masked, &number);
    uint8_t steps = find_phase(masked, past_us);

    if (number != masked->round.number && masked->passed >= STEPS) {
        /* The worker has the round that is over until it is done with it. */
        if (!masked->is_busy && masked->waiting == NULL && steps == 0) {
            if (!masked->blurring->is_busy) { /* it is writing the budget */
                renew_roster(masked);
            }
            past_us = since(masked, &number); /* its rounds may be longer */
            if (find_phase(masked, past_us) == 0) {
                begin_round(masked, number);
            }
        }
    } else if (steps > masked->passed || number != masked->round.number) {
        masked->passed = number == masked->round.number ? steps : STEPS;
        give_worker(masked, MASKED_PASS, masked->passed, NULL, 0);
        if (masked->passed == STEPS) {
            mask_post_close(&masked->post); /* nobody waits any longer */
        }
    }
    if (masked_has_committee(masked)) {
        committee_host_expire_mean(masked->training.committee);
        masked_discard_if_stale(masked);
    }
    join_round(masked, past_us);
    say_here(masked, past_us);
    mask_post_tick(&masked->post, post_us(masked));
    set_timer(masked);
}

void masked_read(struct masked_rounds *masked) {
    masked->readings += masked->readings < READINGS;
}

/* ---- begin and end ------------------------------------------------------- */

char *masked_roster_path(const char *join_path) {
    const char *slash = strrchr(join_path, '/');
    size_t size = slash == NULL ? 0 : (size_t)(slash - join_path) + 1;
    char *found = malloc(size + sizeof MASK_ROSTER_NAME);

    if (found != NULL) {
        memcpy(found, join_path, size);
        memcpy(found + size, MASK_ROSTER_NAME, sizeof MASK_ROSTER_NAME);
    }
    return found;
}

static void take_terms(struct masked_rounds *masked,
                       const struct masked_terms *terms) {
    masked->node = terms->node;
    masked->member = terms->member;
    masked->link = terms->link;
    masked->blurring = terms->blurring;
    masked->policy = terms->policy;
    masked->serial = terms->file->certificate.serial;
    memcpy(masked->secret, terms->file->secret, sizeof masked->secret);
    node_keys_derive(&masked->keys, masked->secret);
    masked->sitter.generators = &masked->generators;
    masked->sitter.signer = node_keys_signer(&masked->keys);
    masked->sitter.secret = masked->secret;
    masked->sitter.debts = &masked->memory.debts;
    masked->proofs_always = terms->settings->proofs_always;
    masked->post.put = put;
    masked->post.context = masked;
    masked->work.data = masked;
    if (terms->file->training.is_masked) {
        masked->training.committee = &terms->node->committee;
        masked->training.policy = &terms->file->training;
        masked->post.put = put_located;
        masked->post.interval_us = terms->policy->period_us / RETRY_DIVISOR;
    } else {
        member_blur(masked->member);
    }
}

/* The node records, and reports its budget under the roster's terms. */
static bool open_suspended(struct masked_rounds *masked) {
    struct fault fault = {0};

    memset(&masked->memory, 0, sizeof masked->memory);
    if (read_roster(masked, &fault) && masked_apply_roster(masked)) {
        masked->blurring->mode = BLURRING_SUSPENDED;
        return true;
    }
    return blurring_suspend(masked->blurring);
}

bool masked_open(struct masked_rounds *masked,
                 const struct masked_terms *terms) {
    struct fault fault = {0};
    uint32_t number;

    terms->blurring->is_masked = protection_has_masked_rounds(
        terms->settings, terms->file, terms->policy);
    if (!terms->blurring->is_masked) {
        return blurring_apply(terms->blurring, NULL);
    }
    take_terms(masked, terms);
    masked->roster_path = masked_roster_path(terms->join_path);
    masked->memory_path = path_join(terms->folder, "masked");
    if (masked->roster_path == NULL || masked->memory_path == NULL) {
        news("out of memory");
        return false;
    }
    if (mask_memory_read(&masked->memory, masked->memory_path, &fault) !=
        QRES_OK) {
        news("%s: %s; the node publishes no model updates", masked->memory_path,
             fault.reason);
        return open_suspended(masked);
    }
    if (!read_roster(masked, &fault)) {
        news("masked: %s: %s; run `qres swarm roster` to list the "
             "participating nodes, and copy its masked.roster to this path",
             masked->roster_path, fault.reason);
        return false;
    }
    if (!masked_apply_roster(masked)) {
        return false;
    }
    /* The file tells the next start that this node uses masks. */
    if (access(masked->memory_path, F_OK) != 0 &&
        mask_memory_write(&masked->memory, masked->memory_path, &fault) !=
            QRES_OK) {
        news("%s: %s", masked->memory_path, fault.reason);
    }
    masked->shown = masked->memory;
    (void)since(masked, &number);
    /* A step can last days, so a committee member may enter the current one. */
    masked->is_on =
        find_seat(masked, masked_has_committee(masked) ? number - 1 : number);
    masked->passed = STEPS;
    return masked->is_on;
}

void masked_start(struct masked_rounds *masked, uv_loop_t *loop) {
    if (masked->is_on) {
        masked->loop = loop;
        (void)uv_timer_init(loop, &masked->timer);
        masked->timer.data = masked;
        masked->is_open = true;
        say_mean(masked);
        masked_wake(masked);
    }
}

void masked_end(struct masked_rounds *masked) {
    if (masked->is_open) {
        masked->is_open = false;
        uv_close((uv_handle_t *)&masked->timer, NULL);
    }
}

void masked_free(struct masked_rounds *masked) {
    mask_seat_close(masked->seat);
    mask_post_close(&masked->post);
    masked_notes_free(&masked->waiting);
    masked_notes_free(&masked->taken);
    masked_notes_free(&masked->out);
    mask_roster_close(&masked->roster);
    node_keys_forget(&masked->keys);
    ristretto_wipe(masked->secret, sizeof masked->secret);
    ristretto_wipe(masked->values, sizeof masked->values);
    ristretto_wipe(masked->training.change, sizeof masked->training.change);
    generators_free(&masked->generators);
    free(masked->places);
    free(masked->roster_path);
    free(masked->memory_path);
}
