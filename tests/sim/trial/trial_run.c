/*
 * trial_run.c: the hosts, trainers and network of a trial.
 *
 * Tests. Hosts and faults advance once per tick; datagrams arrive between
 * ticks, in the order of their arrival times.
 */
#include <stdlib.h>
#include <string.h>

#include "qres/fix.h"
#include "queue.h"
#include "swarm_crypto.h"
#include "trial_masks.h"
#include "world.h"

#define TICK_US        UINT64_C(78125) /* a step lasts 10 s */
#define NEVER          UINT32_MAX
#define VOTE_CONTEXT   "qres/1/committee-result"
#define UPDATE_CONTEXT "qres/1/committee-change"

enum {
    REPLY_TICKS = 3 * TRIAL_STEP, /* for which a NAT admits replies */
    FIRST_STEP = 2000,            /* leaves room for clocks that are behind */
    CHANGE_VALUE = 1 << 16,
    SAVE_TICKS = 2,
    PATIENCE_TICKS = 12 * TRIAL_STEP, /* then a trainer abandons its change */
    REVOCATION_TICKS = 2 * TRIAL_STEP,
    NUMBERS_MAX = (TRIAL_FAULTS_MAX + 1) * TRIAL_MEMBERS_MAX * TRIAL_MEMBERS_MAX
};

/* A machine. A replacement inherits its address. */
struct trial_host {
    struct trial *trial;
    struct qres_committee_config config; /* next_vote is on its disk */
    struct modelled_signer keys;
    struct qres_committee *member;
    struct mask_host *masks; /* NULL without masked groups */
    uint8_t *saved;
    size_t saved_size;
    int64_t clock_error_us;
    uint32_t index;
    uint32_t model;      /* in the audit */
    uint32_t change;     /* that its trainer waits for, or NEVER */
    uint32_t trained_on; /* its model when the trainer began */
    uint32_t retry;      /* the change that it will submit again, or NEVER */
    uint32_t open_until[TRIAL_MEMBERS_MAX]; /* tick, for replies */
    uint32_t submit_at;                     /* tick */
    uint32_t save_at;
    uint32_t storing;  /* a value of next_vote, or 0 */
    uint32_t voted_on; /* its model when it began to store that value */
    bool is_running;
    bool is_waiting;    /* for an abstention or an evaluation */
    bool is_ambiguous;  /* its retry; see submit_masked() */
    bool has_evaluated; /* in its last submission */
};

struct trial {
    const struct trial_plan *plan;
    struct trial_audit audit;
    struct trial_masks masks;
    struct trial_host hosts[TRIAL_MEMBERS_MAX];
    /* By node number. */
    const struct trial_fault *revocations[NUMBERS_MAX + 1];
    uint64_t busy_us[TRIAL_FAULTS_MAX]; /* of each TRIAL_RATE */
    struct sim_queue datagrams;
    struct qres_rng rng;
    int32_t *change; /* zeros between submissions */
    FILE *trace;
    uint64_t now_us;
    uint64_t sequence;
    uint32_t tick;
    bool has_set_back; /* a clock, so a member may offer twice in a step */
};

static void trace_event(const struct trial_host *host, const char *event,
                        uint32_t value) {
    const struct trial *trial = host->trial;

    if (trial->trace != NULL) {
        (void)fprintf(trial->trace, "%u:%03u member %u %s %u%s\n",
                      trial->tick / TRIAL_STEP, trial->tick % TRIAL_STEP,
                      host->index, event, value,
                      trial->audit.outcome.violations != 0 ? " !" : "");
    }
}

static uint64_t read_clock(const struct trial_host *host) {
    return SIM_EPOCH_US + host->trial->now_us + (uint64_t)host->clock_error_us;
}

static bool affects(const struct trial_fault *fault,
                    const struct trial_host *host) {
    return (fault->members >> host->index & 1) != 0 &&
           host->trial->tick >= fault->start && host->trial->tick < fault->end;
}

/* Whether something erratic happens that has a chance of 1 in `odds`. */
static bool is_erratic(struct trial *trial, uint32_t odds) {
    return trial->plan->groups.is_erratic &&
           trial->tick < trial->plan->recovery &&
           qres_rng_below(&trial->rng, odds) == 0;
}

/* ---- the network --------------------------------------------------------- */

/* Returns false if the queue of a limited link is full. */
static bool occupy_link(struct trial *trial, uint32_t fault, size_t size) {
    uint64_t *busy_us = &trial->busy_us[fault];
    uint64_t rate = (uint64_t)trial->plan->faults[fault].amount;
    uint64_t queue_us =
        trial->plan->queue_size == 0
            ? TICK_US * TRIAL_STEP / 2
            : TICK_US * TRIAL_STEP * trial->plan->queue_size / rate;

    if (*busy_us > trial->now_us + queue_us) {
        return false;
    }
    *busy_us = (*busy_us > trial->now_us ? *busy_us : trial->now_us) +
               (size + SIM_WIRE_BYTES) * TRIAL_STEP * TICK_US / rate;
    return true;
}

/* Returns when a datagram arrives, or 0 if it is lost. Jitter reorders them. */
static uint64_t draw_arrival(const struct trial_host *from, uint32_t to,
                             size_t size) {
    struct trial *trial = from->trial;
    uint64_t time_us =
        trial->now_us + TICK_US / 8 + qres_rng_below(&trial->rng, TICK_US / 8);

    if (from->masks != NULL && to >= trial->plan->seats &&
        trial->tick >= trial->hosts[to].open_until[from->index]) {
        return 0;
    }
    for (uint32_t i = 0; i < trial->plan->fault_count; i++) {
        const struct trial_fault *fault = &trial->plan->faults[i];
        uint64_t amount = (uint64_t)fault->amount;

        if (!affects(fault, from) || (fault->others >> to & 1) == 0) {
            continue;
        }
        if ((fault->kind == TRIAL_LOSS &&
             qres_rng_below(&trial->rng, 100) < amount) ||
            (fault->kind == TRIAL_LARGE_LOSS && size > amount) ||
            (fault->kind == TRIAL_RATE && !occupy_link(trial, i, size))) {
            return 0;
        }
        if (fault->kind == TRIAL_DELAY) {
            time_us += amount * TICK_US;
        } else if (fault->kind == TRIAL_RATE) {
            time_us += trial->busy_us[i] - trial->now_us;
        }
    }
    return time_us;
}

/* A message contains the sender's certificate, followed by the datagram. */
static void send_copy(struct trial_host *host, const struct qres_address *to,
                      const uint8_t *bytes, size_t size, uint64_t delay_us) {
    const struct qres_certificate *sender = &host->config.certificate;
    struct trial *trial = host->trial;
    struct sim_event event = {.host = sim_address_host(to),
                              .source = host->index,
                              .sequence = trial->sequence++};

    QRES_ASSERT(event.host < trial->plan->members);
    trial->audit.outcome.sent_bytes += size + SIM_WIRE_BYTES;
    host->open_until[event.host] = trial->tick + REPLY_TICKS;
    event.time_us = draw_arrival(host, event.host, size);
    if (host->masks != NULL) {
        sim_masks_send(host->masks, bytes, size,
                       (uint32_t)(event.time_us != 0) << event.host);
    }
    if (event.time_us == 0) {
        return;
    }
    event.time_us += delay_us;
    event.of.message = malloc(sizeof *event.of.message + sizeof *sender + size);
    if (event.of.message == NULL ||
        sim_queue_push(&trial->datagrams, &event) != QRES_OK) {
        free(event.of.message);
        trial->audit.is_incomplete = true;
        return;
    }
    event.of.message->size = (uint16_t)size;
    memcpy(event.of.message->bytes, sender, sizeof *sender);
    memcpy(event.of.message->bytes + sizeof *sender, bytes, size);
}

static void on_send(void *context, const struct qres_address *to,
                    const uint8_t *bytes, size_t size) {
    struct trial_host *host = context;

    send_copy(host, to, bytes, size, 0);
    if (is_erratic(host->trial, 20)) {
        send_copy(host, to, bytes, size,
                  qres_rng_below(&host->trial->rng, TICK_US * TRIAL_STEP));
    }
}

/* ---- the other ports ----------------------------------------------------- */

static void on_store(void *context, uint32_t next_vote) {
    struct trial_host *host = context;

    host->storing = next_vote;
    host->voted_on = sim_audit_model(&host->trial->audit, host->member);
}

static int on_is_revoked(void *context, uint32_t number) {
    const struct trial_host *host = context;
    const struct trial_fault *fault = host->trial->revocations[number];

    return fault != NULL &&
           ((fault->others >> host->index & 1) != 0 ||
            host->trial->tick >= fault->end + REVOCATION_TICKS);
}

static int on_verify(void *context, const uint8_t key[QRES_KEY_SIZE],
                     const uint8_t *message, size_t size,
                     const uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct trial_host *host = context;

    return modelled_signer_port(&host->keys)
        .verify(&host->keys, key, message, size, signature);
}

static void on_sign(void *context, const uint8_t *message, size_t size,
                    uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct trial_host *host = context;
    size_t prefix = sizeof VOTE_CONTEXT - 1;

    modelled_signer_port(&host->keys)
        .sign(&host->keys, message, size, signature);
    if (memcmp(message, VOTE_CONTEXT, prefix) == 0) {
        if (host->trial->plan->policy == TRIAL_TRUSTING) { /* signs at once */
            host->voted_on = sim_audit_model(&host->trial->audit, host->member);
        }
        sim_audit_vote(&host->trial->audit, message + prefix, host->voted_on,
                       host->trial->tick);
        trace_event(host, "votes for a child of model", host->voted_on);
        host->is_running &= !is_erratic(host->trial, 5); /* the step fails */
    } else if (host->masks != NULL &&
               memcmp(message, UPDATE_CONTEXT, prefix) == 0) {
        trace_event(host, "uploads with pads:", host->masks->draft.count);
        sim_masks_sign(host->masks, host->member,
                       (uint32_t)host->config.certificate.serial, host->change);
    }
}

/* ---- the trainer --------------------------------------------------------- */

static void start_training(struct trial_host *host) {
    host->change = NEVER;
    host->retry = NEVER;
    host->trained_on = host->model;
    host->is_waiting = false;
    host->submit_at =
        host->trial->tick + host->trial->plan->training[host->index];
    if (host->trial->plan->extension.is_on) { /* as a loop over steps() does */
        qres_committee_expect(host->member, read_clock(host), UINT64_MAX);
    }
}

/*
 * Evaluates every third model and a few others, or sometimes abstains. Returns
 * false if the trainer is to submit a change instead.
 */
static bool submit_without_change(struct trial_host *host) {
    struct trial *trial = host->trial;
    uint32_t depth = trial->audit.models.items[host->model].depth;
    uint64_t draw = qres_rng_below(&trial->rng, host->masks != NULL ? 128 : 16);
    bool evaluates = draw == 0 || (depth % 3 == 0 && !host->has_evaluated);
    const struct qres_metric metric = {"depth", sim_audit_metric(depth)};
    const struct qres_committee_extension extension = {
        .metrics = &metric,
        .metric_count = 1,
        .kind = evaluates ? QRES_SUBMIT_EVALUATION : QRES_SUBMIT_ABSTENTION};

    host->has_evaluated = evaluates;
    if ((!evaluates && draw > 4) ||
        (host->masks != NULL && !trial->plan->groups.is_erratic)) {
        return false;
    }
    /* An untrusted step with few changes waits until abstainers have data. */
    host->submit_at = !evaluates && host->masks == NULL
                          ? trial->tick + PATIENCE_TICKS
                          : NEVER;
    host->is_waiting = true;
    sim_audit_require(
        &trial->audit,
        qres_committee_offer_extended(
            host->member,
            &(struct qres_committee_submission){.loss = QRES_LOSS_UNKNOWN},
            &extension) == QRES_OK,
        TRIAL_STALL);
    trace_event(host, evaluates ? "evaluates model" : "abstains on model",
                host->model);
    return true;
}

static void submit_change(struct trial_host *host) {
    struct trial *trial = host->trial;
    struct trial_audit *audit = &trial->audit;
    int result;

    host->submit_at = NEVER;
    if (audit->changes.count == trial->plan->coefficients) {
        return;
    }
    host->is_waiting = false;
    host->change = (uint32_t)audit->changes.count++;
    audit->changes.items[host->change] = (struct audit_change){
        .author = host->index,
        .submitted = trial->tick,
        .deadline = NEVER,
        .depth = trial->audit.models.items[host->model].depth};
    trial->change[host->change] = CHANGE_VALUE;
    result = qres_committee_submit(host->member, trial->change, UINT16_MAX);
    trial->change[host->change] = 0;
    sim_audit_require(audit, result == QRES_OK, TRIAL_STALL);
    trace_event(host, "submits change", host->change);
}

/* Returns an earlier submission of the same training, or NEVER. */
static uint32_t find_repeated(const struct trial_audit *audit,
                              const struct audit_change *change) {
    for (uint32_t i = (uint32_t)audit->changes.count; i-- != 0;) {
        const struct audit_change *other = &audit->changes.items[i];

        if (other->author == change->author && other->seed == change->seed &&
            other->base == change->base &&
            other->erasures == change->erasures) {
            return i;
        }
    }
    return NEVER;
}

/*
 * A repeated change is a retry, unless it is included. Its receipt can be that
 * of another change from the same step (spec/model_history.md 3).
 */
static void submit_masked(struct trial_host *host) {
    struct trial *trial = host->trial;
    struct trial_audit *audit = &trial->audit;
    struct audit_change fresh =
        sim_masks_train(host->masks, host->trained_on, is_erratic(trial, 10));
    uint32_t index =
        host->retry != NEVER ? host->retry : find_repeated(audit, &fresh);
    struct audit_change *change =
        index != NEVER ? &audit->changes.items[index] : &fresh;
    const struct qres_committee_submission submission = {
        trial->change,  QRES_LOSS_UNKNOWN, change->examples,
        change->height, UINT16_MAX,        0};
    const struct mask_equation *upload = &host->masks->upload;
    struct qres_committee_status status;
    int result;

    sim_masks_expand(&trial->masks, change, trial->change);
    qres_committee_get_status(host->member, &status);
    host->is_ambiguous =
        index != NEVER && index != upload->change &&
        (status.step == upload->step || change->height == upload->step + 1);
    result = index != NEVER && sim_audit_has_counted(audit, host->model, index)
                 ? QRES_E_END
                 : qres_committee_offer(host->member, &submission);
    if (result != QRES_OK) {
        sim_audit_require(audit, result == QRES_E_END, TRIAL_STALL);
        trace_event(host, "cannot repeat change", index);
        start_training(host);
        return;
    }
    change->submitted = trial->tick;
    change->deadline = NEVER;
    change->depth = trial->audit.models.items[host->model].depth;
    host->submit_at = NEVER;
    host->change = index;
    if (index == NEVER) {
        uint32_t base = audit->models.items[fresh.base].step;

        fresh.height = status.step > base ? status.step + 1 : base + 2;
        audit->is_incomplete |= ARRAY_PUSH(&audit->changes, fresh) != QRES_OK;
        host->change = (uint32_t)audit->changes.count - 1;
    }
    trace_event(host, "submits change", host->change);
}

/* An update that has been sent can still count in its own step. */
static void abandon_change(struct trial_host *host) {
    struct trial *trial = host->trial;

    qres_committee_withdraw(host->member);
    trace_event(host, "abandons change", host->change);
    trial->audit.changes.items[host->change].deadline =
        trial->tick + 2 * TRIAL_STEP;
    start_training(host);
    host->submit_at += host->masks == NULL ? 4 * TRIAL_STEP : 0;
}

static void run_trainer(struct trial_host *host) {
    const struct trial *trial = host->trial;
    const struct trial_extension *extension = &trial->plan->extension;
    uint32_t own = trial->tick >= extension->hang_start &&
                           trial->tick < extension->hang_end
                       ? 1u << host->index
                       : 0;

    qres_committee_set_over_budget(host->member,
                                   (extension->over_budget & own) != 0);
    if (trial->tick >= host->submit_at) {
        if ((extension->hanging & own) == 0 &&
            (!extension->is_on || !submit_without_change(host))) {
            (host->masks != NULL ? submit_masked : submit_change)(host);
        }
    } else if (host->change != NEVER &&
               (is_erratic(host->trial, 8 * TRIAL_STEP) ||
                (trial->tick < trial->plan->recovery &&
                 trial->tick >=
                     trial->audit.changes.items[host->change].submitted +
                         PATIENCE_TICKS))) {
        abandon_change(host);
    }
}

static void handle_events(struct trial_host *host, unsigned events) {
    struct trial_audit *audit = &host->trial->audit;

    if ((events & QRES_COMMITTEE_UNSAVED) != 0 && host->save_at == NEVER) {
        host->save_at =
            host->trial->tick + (host->masks != NULL
                                     ? host->trial->plan->groups.save_ticks
                                     : SAVE_TICKS);
    }
    if ((events & QRES_COMMITTEE_MODEL) != 0) {
        uint32_t previous = host->model;

        host->model = sim_audit_model(audit, host->member);
        sim_audit_adoption(
            audit, previous, host->model,
            (events & (QRES_COMMITTEE_FORKED | QRES_COMMITTEE_SKIPPED)) != 0);
        trace_event(host, "adopts model", host->model);
    }
    if ((events & (QRES_COMMITTEE_DROPPED | QRES_COMMITTEE_INCLUDED)) != 0 &&
        host->is_waiting) {
        start_training(host);
    }
    if ((events & QRES_COMMITTEE_DROPPED) != 0 && host->change != NEVER) {
        trace_event(host, "drops change", host->change);
        start_training(host);
    }
    if ((events & QRES_COMMITTEE_INCLUDED) != 0 && host->change != NEVER) {
        struct qres_committee_model model;

        (void)qres_committee_get_model(host->member, &model);
        sim_audit_require(
            audit,
            host->masks != NULL
                ? host->is_ambiguous ||
                      sim_audit_has_counted(audit, host->model, host->change)
                : model.coefficients[host->change] != 0,
            TRIAL_FALSE_RECEIPT);
        start_training(host);
    }
}

/* ---- hosts --------------------------------------------------------------- */

static void certify_host(struct trial_host *host, uint32_t number) {
    struct qres_certificate *certificate = &host->config.certificate;
    struct modelled_signer authority = {0};
    struct qres_signer signer = modelled_signer_port(&authority);

    *certificate = (struct qres_certificate){
        .roles = host->index < host->trial->plan->seats
                     ? QRES_ROLE_MEMBER | QRES_ROLE_AGGREGATOR
                     : QRES_ROLE_MEMBER,
        .serial = number,
        .last_epoch = 1000000};
    qres_store32(host->keys.key, number);
    memcpy(certificate->key, host->keys.key, QRES_KEY_SIZE);
    memcpy(certificate->swarm, host->config.policy.swarm, QRES_SWARM_ID_SIZE);
    if (host->masks != NULL) {
        qres_group_write_place(sim_trial_place(host->trial->plan, host->index),
                               certificate->hardware);
    }
    qres_certificate_sign(certificate, &signer);
}

/* Whether all seats crashed before saving a model (spec/committee.md 7.3). */
static bool is_lost(const struct trial *trial, uint32_t model) {
    for (uint32_t i = 0; i < trial->plan->seats; i++) {
        const struct trial_host *seat = &trial->hosts[i];

        if (seat->model >= model &&
            (seat->is_running || seat->save_at == NEVER)) {
            return false;
        }
    }
    return true;
}

static void start_host(struct trial_host *host) {
    struct trial *trial = host->trial;
    uint32_t retry =
        host->masks != NULL && host->saved_size != 0 && is_erratic(trial, 2)
            ? host->change
            : NEVER;
    uint32_t previous = host->model;

    host->config.seed = qres_rng_u64(&trial->rng);
    (void)qres_committee_init(host->member, &host->config, read_clock(host));
    if (host->masks != NULL) {
        sim_masks_start(host->masks, host->member);
    }
    sim_audit_require(&trial->audit,
                      host->saved_size == 0 ||
                          qres_committee_restore(host->member, host->saved,
                                                 host->saved_size) == QRES_OK,
                      TRIAL_SILENT_DISCARD);
    if (host->saved_size != 0 && host->change != NEVER) { /* as qresd does */
        qres_committee_resume(host->member, read_clock(host));
    }
    host->model = sim_audit_model(&trial->audit, host->member);
    host->save_at = NEVER;
    while (trial->plan->groups.is_erratic && previous > host->model &&
           is_lost(trial, previous)) { /* its parent may get another child */
        previous = trial->audit.models.items[previous].parent;
        trial->audit.models.items[previous].has_child = false;
    }
    host->storing = 0;
    start_training(host);
    host->retry = retry;
    trace_event(host, "starts with model", host->model);
}

static void erase_host(struct trial_host *host,
                       const struct trial_fault *fault) {
    uint32_t number = (uint32_t)host->config.certificate.serial;

    host->saved_size = 0;
    host->config.next_vote = 0;
    if (host->masks != NULL) {
        host->masks->has_record = false;
        host->masks->erasures++;
    }
    if (fault->kind == TRIAL_REPLACE) {
        host->trial->revocations[number] = fault;
        certify_host(host,
                     number + host->trial->plan->seats * TRIAL_MEMBERS_MAX);
    }
}

/* Returns true if the host's clock has been set. */
static bool apply_faults(struct trial_host *host) {
    const struct trial_plan *plan = host->trial->plan;
    int64_t error_us = host->clock_error_us;
    bool was_running = host->is_running;

    host->is_running = true;
    host->clock_error_us = 0;
    for (uint32_t i = 0; i < plan->fault_count; i++) {
        const struct trial_fault *fault = &plan->faults[i];

        if (fault->kind < TRIAL_CLOCK || !affects(fault, host)) {
            continue;
        }
        if (fault->kind == TRIAL_CLOCK) {
            host->clock_error_us = fault->amount * (int64_t)TICK_US;
        } else {
            host->is_running = false;
        }
        if (fault->kind >= TRIAL_WIPE && fault->start == host->trial->tick) {
            erase_host(host, fault);
        }
    }
    if (host->is_running && !was_running) {
        start_host(host);
    }
    host->trial->has_set_back |= host->clock_error_us < error_us;
    return host->clock_error_us != error_us;
}

static void tick_host(struct trial_host *host) {
    bool is_clock_set = apply_faults(host);

    host->is_running &= !is_erratic(host->trial, 32 * TRIAL_STEP);
    if (!host->is_running) {
        return;
    }
    if (host->trial->tick >= host->save_at) {
        host->saved_size = qres_committee_save(host->member, host->saved);
        host->save_at = NEVER;
        if (host->masks != NULL) {
            sim_masks_search(host->masks->masks, host->saved, host->saved_size);
        }
    }
    if (host->masks != NULL) {
        const struct group_report *group =
            qres_committee_get_group(host->member);

        sim_audit_require(
            &host->trial->audit,
            group->faults == 0 ||
                (group->fault == GROUP_FAULT_SUM && host->trial->has_set_back),
            TRIAL_FALSE_FAULT);
    }
    if (host->masks != NULL && host->masks->is_storing) {
        memcpy(host->masks->stored, host->masks->record, GROUP_RECORD_SIZE);
        qres_committee_record_stored(host->member, host->masks->stored);
        host->masks->has_record = true;
        host->masks->is_storing = false;
    }
    if (host->storing != 0) {
        host->config.next_vote = host->storing;
        qres_committee_stored(host->member, host->storing);
        host->storing = 0;
    }
    run_trainer(host);
    if (is_clock_set || qres_committee_due(host->member) <= read_clock(host)) {
        handle_events(host,
                      qres_committee_tick(host->member, read_clock(host)));
    }
}

static void deliver_datagrams(struct trial *trial, uint64_t until_us) {
    const struct sim_event *next;

    while ((next = sim_queue_first(&trial->datagrams)) != NULL &&
           next->time_us < until_us) {
        struct trial_host *host = &trial->hosts[next->host];
        struct qres_certificate sender;
        struct qres_address from;
        struct sim_event event;

        sim_queue_pop(&trial->datagrams, &event);
        trial->now_us = event.time_us;
        sim_address(event.source, &from);
        memcpy(&sender, event.of.message->bytes, sizeof sender);
        if (host->is_running) {
            handle_events(host,
                          qres_committee_receive(
                              host->member, read_clock(host), &from, &sender,
                              event.of.message->bytes + sizeof sender,
                              event.of.message->size));
        }
        free(event.of.message);
    }
    trial->now_us = until_us;
}

/* ---- the trial ----------------------------------------------------------- */

static void extend_policy(struct qres_committee_config *config,
                          const struct trial_extension *extension) {
    config->policy.reserved |=
        QRES_POLICY_EXTENDED | 2u << QRES_POLICY_METRIC_SHIFT |
        (extension->has_early_steps ? QRES_POLICY_EARLY_STEPS : 0);
    qres_policy_set_limits(
        &config->policy,
        (struct qres_policy_limits){.deadline_s = extension->deadline_s});
    if (extension->is_exact) {
        config->training.change_bits = QRES_EXACT_BITS;
    }
}

static void configure_host(struct trial_host *host) {
    const struct trial_plan *plan = host->trial->plan;
    struct qres_committee_config *config = &host->config;

    *config = (struct qres_committee_config){
        .policy = {.start_us = SIM_EPOCH_US - TICK_US * TRIAL_STEP * FIRST_STEP,
                   .period_us = TICK_US * TRIAL_STEP,
                   .fleet = plan->seats,
                   .datagram = (uint16_t)plan->datagram_size,
                   .reserved =
                       plan->policy == TRIAL_RELEASED
                           ? QRES_POLICY_COMMITTEE
                           : QRES_POLICY_COMMITTEE | QRES_POLICY_CHAINED},
        .training = {.weights = plan->coefficients,
                     .norm = INT32_MAX,
                     .coefficients = plan->coefficients > QRES_LENGTH_MAX
                                         ? QRES_COEFFICIENTS_ALL
                                         : (uint16_t)plan->coefficients,
                     .change_bits = 4,
                     .rule = QRES_RULE_MEAN,
                     .faults = plan->policy != TRIAL_TRUSTING},
        .signer = {on_verify, on_sign, host},
        .port = {.send = on_send,
                 .store = on_store,
                 .is_revoked = on_is_revoked,
                 .context = host},
        .capacity = 2 * TRIAL_MEMBERS_MAX};
    if (plan->extension.is_on) {
        extend_policy(config, &plan->extension);
    }
    if (host->masks != NULL) {
        config->training.change_bits = QRES_MASKED_BITS;
        config->training.norm = QRES_MASKED_NORM_MAX;
    }
    qres_store32(config->policy.swarm, plan->seed);
    for (uint32_t i = 0; i < 2; i++) {
        if (i != host->index) {
            sim_address(i, &config->contacts[config->contact_count++]);
        }
    }
    certify_host(host, host->index + 1);
}

static bool open_trial(struct trial *trial) {
    sim_audit_open(&trial->audit, trial->plan);
    qres_rng_init(&trial->rng, trial->plan->seed, 1);
    if (trial->plan->groups.count != 0) {
        sim_masks_open(&trial->masks, &trial->audit);
    }
    for (uint32_t i = 0; i < trial->plan->members; i++) {
        struct trial_host *host = &trial->hosts[i];

        *host = (struct trial_host){.trial = trial, .index = i};
        host->masks =
            trial->audit.masks != NULL ? &trial->masks.hosts[i] : NULL;
        configure_host(host);
        host->member = malloc(qres_committee_size(&host->config));
        if (host->member == NULL) {
            return false;
        }
        host->saved = malloc(qres_committee_save_bound(
            qres_committee_init(host->member, &host->config, 0)));
        if (host->saved == NULL) {
            return false;
        }
    }
    trial->change = calloc(trial->plan->coefficients, sizeof *trial->change);
    return trial->change != NULL && !trial->audit.is_incomplete;
}

static void close_trial(struct trial *trial) {
    for (uint32_t i = 0; i < trial->plan->members; i++) {
        trial->hosts[i].is_running = false;
        free(trial->hosts[i].member);
        free(trial->hosts[i].saved);
    }
    deliver_datagrams(trial, UINT64_MAX);
    sim_queue_close(&trial->datagrams);
    sim_masks_close(&trial->masks);
    sim_audit_close(&trial->audit);
    free(trial->change);
}

/* Whether every member has contributed again, and all hold one model. */
static bool has_recovered(const struct trial *trial) {
    for (uint32_t i = 0; i < trial->plan->members; i++) {
        if ((trial->audit.recovered >> i & 1) == 0 ||
            trial->hosts[i].model != trial->hosts[0].model) {
            return false;
        }
    }
    return true;
}

int sim_trial_run(const struct trial_plan *plan, FILE *trace,
                  struct trial_outcome *outcome) {
    struct trial trial = {.plan = plan, .trace = trace};
    bool is_open = open_trial(&trial);

    for (; is_open && trial.tick < plan->end && !has_recovered(&trial);
         trial.tick++) {
        for (uint32_t i = 0; i < plan->members; i++) {
            tick_host(&trial.hosts[i]);
        }
        deliver_datagrams(&trial, trial.now_us + TICK_US);
    }
    sim_audit_require(&trial.audit, has_recovered(&trial), TRIAL_STALL);
    *outcome = trial.audit.outcome;
    for (uint32_t i = 0;
         is_open && plan->groups.is_erratic && i < plan->members; i++) {
        uint32_t leak = sim_masks_find_leak(&trial.masks, 1u << i);

        outcome->leak = leak > outcome->leak ? leak : outcome->leak;
        if (leak != TRIAL_LEAK_NONE) {
            trace_event(&trial.hosts[i], "finds leak", leak);
        }
    }
    if (is_open && plan->groups.is_erratic) {
        outcome->collusion_leak =
            sim_masks_find_leak(&trial.masks, 1u | 1u << plan->groups.count);
    }
    close_trial(&trial);
    return is_open && !trial.audit.is_incomplete ? QRES_OK : QRES_E_MEMORY;
}
