/*
 * member.c: events to the node, and what it wants back to the host.
 *
 * Module: swarm/member. Spec: spec/protocol.md 7 to 10.
 */
#include "swarm_member_private.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "certificate_file.h"
#include "host_member.h"

/* ---- member diagnosis ---------------------------------------------------- */

/* Determines why a member is not healthy. */

/* Its own clock minus that of the nearest peer; 0 if one is in its round. */
static int64_t clock_off(const struct member *member,
                         const struct qres_report *report) {
    int64_t nearest = INT64_MAX;

    for (unsigned i = 0; i < report->link_count; i++) {
        int64_t ahead = report->links[i].ahead;

        if (report->links[i].is_open && qres_abs64(ahead) <= 1) {
            return 0;
        }
        if (report->links[i].is_open &&
            qres_abs64(ahead) < qres_abs64(nearest)) {
            nearest = ahead;
        }
    }
    return nearest == INT64_MAX
               ? 0
               : -nearest * (int64_t)member->config.policy.period_us;
}

/* Fewer than 3 witnesses are inconclusive: spec/protocol.md 9. */
static bool is_outvoted(const struct qres_report *report) {
    return report->shown >= 3 && 2 * report->same <= report->shown;
}

static enum member_trouble find_trouble(const struct member *member,
                                        const struct qres_link_counts *counts,
                                        const struct member_status *status) {
    const struct qres_certificate *own = &member->config.certificate;
    uint64_t epoch = status->report.round / QRES_EPOCH_ROUNDS;

    if (status->report.join == QRES_JOIN_BANNED) {
        return MEMBER_BANNED;
    }
    if (epoch < own->first_epoch || epoch > own->last_epoch) {
        return MEMBER_EXPIRED;
    }
    if (status->report.open_count == 0) {
        return counts->foreign != member->foreign ? MEMBER_FOREIGN
               : member->own_contacts + 1u == 1u << member->contact_count
                   ? MEMBER_NO_CONTACT
                   : MEMBER_NO_ANSWER;
    }
    if (status->clock_us != 0) {
        return MEMBER_CLOCK;
    }
    if (member->neighbours != NULL) {
        return MEMBER_WELL; /* each judges by what it hears */
    }
    if (member->vector.averager != NULL || member->committee != NULL) {
        return MEMBER_WELL; /* it is idle until weights are submitted */
    }
    if (status->report.authors == 0 &&
        status->authors < QRES_STATE_AUTHORS_MIN) {
        return MEMBER_FEW;
    }
    return status->report.authors == 0               ? MEMBER_YOUNG
           : status->report.join == QRES_JOIN_SYNCED ? MEMBER_WELL
           : is_outvoted(&status->report)            ? MEMBER_DISAGREES
                                                     : MEMBER_UNCONFIRMED;
}

/* Sets `clock_us` and `trouble` from the other fields of `status`. */
static void member_diagnose(const struct member *member,
                            const struct qres_link_counts *counts,
                            struct member_status *status) {
    /* In a committee swarm, stall_watch.h compares the clocks. */
    status->clock_us =
        member->committee != NULL ? 0 : clock_off(member, &status->report);
    status->trouble = find_trouble(member, counts, status);
}

/* ---- member -------------------------------------------------------------- */

/* Samples before its weights are worth saying once in months. */
#define RELEASE_LEAST 1024
#define NEVER         UINT64_MAX

/* ---- delivery times ------------------------------------------------------ */

/* Counts what came since the last look, by the window. */

const double delivery_bounds[DELIVERY_BOUNDS] = {0.1, 0.5, 1,   5,
                                                 10,  60,  600, 3600};

static void count(struct delivery *delivery, uint32_t slots, double seconds) {
    unsigned i = 0;

    while (i < DELIVERY_BOUNDS && seconds > delivery_bounds[i]) {
        i++;
    }
    delivery->within[i] += slots;
    delivery->sum_s += slots * seconds;
}

/*
 * To be called after each event. Slots count that are there for the first time
 * if they were heard, and not if they are one's own or were kept.
 */
static void delivery_look(struct delivery *delivery,
                          const struct qres_window *window, uint64_t now_us,
                          int is_heard) {
    const struct qres_swarm_policy *policy = &window->policy;
    uint64_t round = now_us < policy->start_us
                         ? 0
                         : (now_us - policy->start_us) / policy->period_us;
    uint64_t fresh = round - delivery->round; /* rounds that began since */

    if (round < delivery->round) {
        return; /* the clock was set back */
    }
    delivery->round = round;
    for (unsigned back = 0; back < DELIVERY_ROUNDS && back <= round; back++) {
        uint64_t begun_us =
            policy->start_us + (round - back) * policy->period_us;
        uint32_t *held = &delivery->held[(round - back) % DELIVERY_ROUNDS];
        uint32_t slots;

        *held = back < fresh ? 0 : *held;
        (void)qres_window_find(window, round - back, &slots);
        if (slots > *held) {
            if (is_heard) {
                count(delivery, slots - *held,
                      (double)(now_us - begun_us) / 1e6);
            }
            *held = slots;
        }
    }
}

/* ---- steps -------------------------------------------------------------- */

static void drop(struct member *member, const struct qres_outlet *outlet) {
    for (uint32_t i = 0; i < outlet->drop_count; i++) {
        member->dropped[member->dropped_count++ % DROPPED] = outlet->drops[i];
        member->port.drop(member->port.context, &outlet->drops[i]);
    }
}

/*
 * One slot at a time is on its way to the disk. If that takes more than a
 * round, the next one stays unsaid: the node has forgotten it as well.
 */
static void store(struct member *member, const struct qres_outlet *outlet) {
    if (outlet->store_size == 0 || member->storing != 0) {
        return;
    }
    member->storing = outlet->store_size;
    memcpy(member->stored, outlet->store, outlet->store_size);
    member->port.store(member->port.context, member->stored, member->storing);
}

static uint64_t round_of(const struct member *member) {
    const struct qres_swarm_policy *policy = &member->config.policy;

    return member->now_us < policy->start_us
               ? 0
               : (member->now_us - policy->start_us) / policy->period_us;
}

static void step(struct member *member, struct qres_node_event *event,
                 uint64_t now_us) {
    struct qres_outlet outlet = {.send = member->port.send,
                                 .context = member->port.context,
                                 .datagram = member->datagram,
                                 .store = member->store,
                                 .notices = member->notices,
                                 .drops = member->drops,
                                 .notice_limit = QRES_NOTICES_MAX,
                                 .drop_limit = QRES_DROPS_MAX};
    struct member_vector *vector = &member->vector;
    unsigned events;

    event->now_us = now_us;
    member->now_us = now_us;
    if (member->neighbours != NULL) {
        neighbours_speak(member->neighbours, round_of(member), member->model);
    }
    if (vector->averager != NULL) {
        qres_averager_prepare(vector->averager, &member->config, &member->parts,
                              now_us);
    }
    event_log_event(member->log, event, &outlet);
    qres_node_handle(&member->node, &member->parts, event, &outlet);
    event_log_effects(member->log, &outlet);
    events = member_vector_update(vector, &member->node, &member->parts,
                                  outlet.store_size, &member->judge.reputation);
    delivery_look(&member->delivery, member->parts.window, now_us,
                  event->kind == QRES_EVENT_DATAGRAM);
    if (member->neighbours != NULL) {
        neighbours_listen(member->neighbours, member->parts.window);
    }
    member->due_us = outlet.timer_us;
    drop(member, &outlet);
    store(member, &outlet);
    for (uint32_t i = 0; i < outlet.notice_count; i++) {
        member->is_parked |= outlet.notices[i].note == QRES_NOTE_PARKED;
        if (member->is_blurred && outlet.notices[i].note == QRES_NOTE_STATE &&
            outlet.notices[i].value != 0) {
            (void)qres_mind_install_weights(&member->mind, &member->desk,
                                            member->merged);
        }
        member->port.note(member->port.context, &outlet.notices[i]);
    }
    if (events != 0 && vector->on_model != NULL) {
        vector->on_model(vector->context, events);
    }
}

/* The node begins with an empty window, and with what it said last. */
static void begin(struct member *member, uint64_t now_us,
                  const struct member_past *past) {
    struct qres_node_event start = {.kind = QRES_EVENT_START,
                                    .bytes = member->spoken,
                                    .size = member->spoken_size};
    uint64_t seed;

    node_keys_random(&seed, sizeof seed);
    member->is_parked = 0;
    member->dropped_count = 0;
    memset(member->dropped, 0, sizeof member->dropped);
    event_log_begin(member->log, now_us, seed, past);
    qres_node_init(&member->node, &member->parts, seed);
    if (past != NULL && past->window_size != 0) {
        /* What stood before a fault was taken; peers have the rest. */
        (void)!qres_node_restore(&member->parts, now_us, past->window,
                                 past->window_size);
    }
    step(member, &start, now_us);
}

static void take_others(struct member *member, const struct member_past *past) {
    if (member->neighbours != NULL) {
        (void)!neighbours_unpack(member->neighbours, past->others,
                                 past->others_size);
    } else if (past->others_size != 0) {
        (void)!reputation_unpack(&member->judge.reputation,
                                 member->invalid_proofs, past->others,
                                 past->others_size);
    }
}

void member_start(struct member *member, uint64_t now_us,
                  const struct member_past *past) {
    if (past->spoken_size != 0 && past->spoken_size <= sizeof member->spoken) {
        memcpy(member->spoken, past->spoken, past->spoken_size);
        member->spoken_size = past->spoken_size;
    }
    if (past->mind_size != 0 &&
        qres_mind_unpack(&member->mind, &member->desk, past->mind,
                         past->mind_size) == QRES_OK) {
        member->samples = SAMPLES_LEAST;
        member->learned = member->mind.seen;
        member->config.relays = member->is_blurred || !member->has_sensor;
    }
    take_others(member, past);
    if (member->committee != NULL) {
        member_committee_start(member, now_us, past);
        return;
    }
    member_vector_unpack(&member->vector, past->model, past->model_size);
    begin(member, now_us, past);
}

void member_stop(struct member *member, uint64_t now_us) {
    struct qres_node_event stop = {.kind = QRES_EVENT_STOP};

    if (member->committee == NULL) {
        step(member, &stop, now_us);
    }
}

/* Before anything else is heard: an address may belong to another peer now. */
static void tell_gone(struct member *member, uint64_t now_us) {
    while (member->gone_count != 0) {
        struct qres_node_event gone = {.kind = QRES_EVENT_GONE,
                                       .from =
                                           member->gone[--member->gone_count]};

        step(member, &gone, now_us);
    }
}

void member_tick(struct member *member, uint64_t now_us) {
    struct qres_node_event tick = {.kind = QRES_EVENT_TICK};

    if (member->committee != NULL) {
        member_committee_tick(member, now_us);
        return;
    }
    if (member->is_parked) {
        begin(member, now_us, NULL);
    }
    tell_gone(member, now_us);
    step(member, &tick, now_us);
}

uint64_t member_due(const struct member *member) {
    if (member->committee != NULL) {
        return member_committee_due(member);
    }
    return member->gone_count != 0 || member->is_parked ? 0 : member->due_us;
}

/*
 * A peer whose certificate has just expired keeps its link until a call to it
 * fails. Otherwise a swarm that is renewed at once would lose its overlay.
 */
static bool may_be_renewed(const struct qres_link_effect *effect) {
    return effect->reason == QRES_LINK_EXPIRED && effect->serial != 0;
}

/* The session may not be called while it tells that an address is gone. */
void member_link(struct member *member, uint64_t now_us,
                 const struct qres_link_effect *effect) {
    struct qres_node_event event = {.kind = QRES_EVENT_DATAGRAM,
                                    .from = effect->address,
                                    .peer = effect->serial,
                                    .bytes = effect->bytes,
                                    .size = (uint32_t)effect->size};

    if (effect->kind == QRES_LINK_CLOSED &&
        effect->reason == QRES_LINK_ITSELF) {
        for (unsigned i = 0; i < member->contact_count; i++) {
            if (memcmp(&member->config.contacts[i], &effect->address,
                       sizeof effect->address) == 0) {
                member->own_contacts |= (uint8_t)(1u << i);
            }
        }
    }
    if (member->committee != NULL) {
        member_committee_link(member, now_us, effect);
    } else if (effect->kind == QRES_LINK_DATAGRAM) {
        tell_gone(member, now_us);
        step(member, &event, now_us);
    } else if (effect->kind == QRES_LINK_CLOSED && member->gone_count < GONE &&
               !may_be_renewed(effect)) {
        member->gone[member->gone_count++] = effect->address;
    }
}

void member_sample(struct member *member, uint64_t now_us, int64_t sample) {
    struct qres_node_event event = {.kind = QRES_EVENT_SAMPLE,
                                    .sample = sample};

    member->samples += member->samples < SAMPLES_LEAST;
    member->learned += member->learned < RELEASE_LEAST;
    if (member->is_blurred || member->committee != NULL) {
        (void)qres_mind_push(&member->mind, &member->desk, sample);
        return;
    }
    member->config.relays =
        !member->has_sensor || member->samples < SAMPLES_LEAST;
    step(member, &event, now_us);
}

void member_pause(struct member *member) {
    qres_mind_pause(&member->mind);
    if (!member->is_blurred) {
        event_log_pause(member->log);
    }
}

void member_stored(struct member *member, uint64_t now_us, int result) {
    struct qres_node_event event = {.kind = QRES_EVENT_STORED,
                                    .result = result,
                                    .bytes = member->spoken,
                                    .size = member->storing};

    if (member->committee != NULL) {
        member_committee_stored(member, result);
        return;
    }
    if (result == QRES_OK) {
        memcpy(member->spoken, member->stored, member->storing);
        member->spoken_size = member->storing;
    }
    member->storing = 0;
    step(member, &event, now_us);
}

/* ---- its links ---------------------------------------------------------- */

int member_refuses(const struct member *member, uint64_t serial) {
    return qres_drops_include(member->dropped, DROPPED, serial, member->now_us);
}

/* A gossiping node gets an event, so that its log can be replayed. */
void member_locate_contact(struct member *member, uint64_t now_us,
                           unsigned named, const struct qres_address *address) {
    struct qres_node_event found = {.kind = QRES_EVENT_FOUND, .from = *address};
    unsigned index = member->config.contact_count + named;

    QRES_ASSERT(index < member->contact_count);
    if (memcmp(&member->config.contacts[index], address, sizeof *address) !=
        0) {
        member->config.contacts[index] = *address;
        member->own_contacts &= (uint8_t) ~(1u << index);
    }
    if (member->committee != NULL) {
        qres_committee_set_contact(member->committee->core, index, address);
    } else if ((member->own_contacts >> index & 1) == 0) {
        step(member, &found, now_us);
    }
}

struct qres_link_config *member_link_config(struct member *member) {
    return &member->link;
}

/* The old certificate stays in the roster: the window has its updates. */
void member_renew(struct member *member,
                  const struct qres_certificate *certificate) {
    const struct qres_certificate old = member->config.certificate;

    member->config.certificate = *certificate;
    if (member->committee != NULL) {
        qres_committee_renew(member->committee->core, certificate);
        return;
    }
    member->roster.entries[0].certificate = *certificate;
    if (member->now_us != 0) {
        member->parts.directory.put(member->parts.directory.context, &old);
    }
    event_log_renew(member->log, certificate);
}

struct member_inside member_inside(struct member *member) {
    return (struct member_inside){&member->node, &member->config,
                                  &member->parts, &member->roster};
}

void member_record(struct member *member, struct event_log *log) {
    const struct member_inside inside = member_inside(member);

    member->log = log;
    member->parts.signer = event_log_attach(log, &inside);
}

/* ---- what it holds ------------------------------------------------------ */

size_t member_pack_mind(const struct member *member,
                        uint8_t out[QRES_MIND_PACKED_MAX]) {
    size_t size = 0;

    return member->samples == SAMPLES_LEAST &&
                   qres_mind_pack(&member->mind, out, QRES_MIND_PACKED_MAX,
                                  &size) == QRES_OK
               ? size
               : 0;
}

size_t member_pack_window(const struct member *member, uint8_t *out,
                          size_t room) {
    return member->parts.window->count == 0
               ? 0
               : qres_node_save(&member->parts, out, room);
}

size_t member_pack_others(const struct member *member,
                          uint8_t out[MEMBER_OTHERS_MAX]) {
    return member->neighbours != NULL
               ? neighbours_pack(member->neighbours, out)
               : reputation_pack(&member->judge.reputation,
                                 member->invalid_proofs, out);
}

const struct qres_reputation *member_reputation(const struct member *member) {
    return member->neighbours != NULL ? NULL : &member->judge.reputation;
}

/* Returns the index of a node's score, or the number of scores. */
static uint32_t find_score(const struct member *member, uint64_t number) {
    const struct qres_reputation *scores = &member->judge.reputation;
    uint32_t i = 0;

    while (i < scores->count && node_number(scores->authors[i]) != number) {
        i++;
    }
    return i;
}

unsigned member_invalid_proofs(const struct member *member, uint64_t number) {
    uint32_t i = find_score(member, number);

    return i < member->judge.reputation.count ? member->invalid_proofs[i] : 0;
}

void member_rate_proof(struct member *member, uint64_t number, bool is_valid) {
    unsigned invalid = member_invalid_proofs(member, number) + !is_valid;

    /* In a full table, a credit must not displace a penalty. */
    if (is_valid && find_score(member, number) == QRES_REPUTATION_MAX) {
        return;
    }
    qres_reputation_note(&member->judge.reputation, number,
                         is_valid ? QRES_VERDICT_GOOD : QRES_VERDICT_FAULT);
    member->invalid_proofs[find_score(member, number)] =
        (uint8_t)(invalid < UINT8_MAX ? invalid : UINT8_MAX);
}

void member_advance_reputation(struct member *member, uint64_t window) {
    (void)qres_reputation_advance(&member->judge.reputation, window);
}

struct member_vector *member_vector(struct member *member) {
    return &member->vector;
}

bool member_has_unsaved_model(const struct member *member) {
    return member->committee != NULL ? member->committee->is_unsaved
                                     : member->vector.is_unsaved;
}

size_t member_pack_model(struct member *member, uint8_t *out) {
    _Static_assert((size_t)MEMBER_VECTOR_PACKED_MAX <= MEMBER_MODEL_MAX,
                   "it fits");
    if (!member_has_unsaved_model(member)) {
        return 0;
    }
    if (member->committee == NULL) {
        return member_vector_pack(&member->vector, out);
    }
    return member_committee_save(member, out);
}

const struct delivery *member_delivery(const struct member *member) {
    return &member->delivery;
}

int member_round(const struct member *member, unsigned back,
                 struct member_round *round) {
    const struct qres_node *node = &member->node;
    const struct qres_window *window = member->parts.window;

    if (member->committee != NULL) {
        return member_committee_round(member, back, round);
    }
    if (back >= QRES_DIGESTS || back > node->round) {
        return 0;
    }
    *round = (struct member_round){.round = node->round - back};
    (void)qres_window_find(window, round->round, &round->words);
    if ((node->computed >> back & 1) != 0) {
        round->model = node->digests[round->round % QRES_DIGESTS];
        round->same = qres_window_witnesses(window, round->round, round->model,
                                            &round->shown);
    }
    return 1;
}

/* Slots are in the order of rounds, the newest first. */
int member_next_speaker(const struct member *member, uint32_t *slot,
                        struct member_speaker *speaker) {
    struct qres_window *window = member->parts.window;

    if (member->committee != NULL) {
        return member_committee_next_speaker(member, slot, speaker);
    }
    while (*slot < window->count) {
        const struct qres_held *held = qres_window_held(window, (*slot)++);
        uint32_t first = 0;

        while (qres_window_held(window, first)->author != held->author) {
            first++;
        }
        if (first + 1 == *slot) {
            speaker->author = held->author;
            speaker->round = held->round;
            return 1;
        }
    }
    return 0;
}

size_t member_gene(struct member *member, uint8_t out[QRES_GENE_SIZE_MAX],
                   uint8_t id[QRES_BLAKE3_SIZE]) {
    size_t size = 0;

    return member->has_sensor && member->samples != 0 &&
                   member->neighbours == NULL &&
                   qres_mind_export_gene(&member->mind, &member->desk, out,
                                         QRES_GENE_SIZE_MAX, &size,
                                         id) == QRES_OK
               ? size
               : 0;
}

/* Readings until there is something to say. */
static uint32_t wanted(const struct member *member) {
    uint32_t seen = member->is_blurred ? member->learned : member->samples;
    uint32_t least = member->is_blurred ? RELEASE_LEAST : SAMPLES_LEAST;

    return seen < least ? least - seen : 0;
}

void member_look(struct member *member, const struct qres_link_counts *counts,
                 struct member_status *status) {
    if (member->committee != NULL) {
        member_committee_report(member, &status->report);
        status->authors = status->report.authors;
    } else {
        qres_node_report(&member->node, &member->parts, &status->report);
        status->authors = qres_window_authors(member->parts.window);
    }
    if (status->report.open_count != 0) {
        member->foreign = counts->foreign;
    }
    status->own_contacts = member->own_contacts;
    status->wanted = member->has_sensor && member->vector.averager == NULL
                         ? wanted(member)
                         : 0;
    member_diagnose(member, counts, status);
}

size_t member_links(struct member *member, const struct member_status *status,
                    struct qres_link_report links[MEMBER_LINKS_MAX]) {
    size_t count = status->report.link_count;

    if (member->committee != NULL && count != 0) {
        return member_committee_links(member, links, MEMBER_LINKS_MAX);
    }
    memcpy(links, status->report.links, count * sizeof *links);
    return count;
}

/* ---- open and close ----------------------------------------------------- */

/* Datagrams in pieces, where links carry less than 500 bytes. */
static int make_room(struct member *member) {
    const struct qres_swarm_policy *policy = &member->config.policy;
    uint32_t authors = 2u * policy->authors;
    struct qres_roster_entry *entries = calloc(authors, sizeof *entries);

    member->roster.entries = entries; /* to be given back */
    member->parts.window = calloc(1, qres_window_size(policy));
    if (qres_policy_room(policy) + QRES_PIECE_HEAD > policy->datagram) {
        member->parts.assemblies =
            calloc(PIECES, sizeof *member->parts.assemblies);
        member->parts.assembly_count = PIECES;
    }
    if (entries == NULL || member->parts.window == NULL ||
        (member->parts.assembly_count != 0 &&
         member->parts.assemblies == NULL)) {
        return 0;
    }
    qres_roster_init(&member->roster, entries, authors,
                     &member->config.certificate, member->parts.window);
    return 1;
}

struct member *member_open(const struct join_file *file,
                           const struct qres_swarm_policy *policy,
                           int has_sensor, const struct member_port *port) {
    struct member *member = calloc(1, sizeof *member);
    struct qres_mind_config config = {0};

    if (member == NULL) {
        return NULL;
    }
    member->port = *port;
    member->config = (struct qres_node_config){
        .policy = *policy,
        .certificate = file->certificate,
        .contact_count = file->contact_count,
        .relays = file->column_count == 0 || !has_sensor};
    memcpy(member->config.contacts, file->contacts, sizeof file->contacts);
    member->contact_count = (uint8_t)(file->contact_count + file->named.count);
    if (!make_room(member) || !member_vector_open(&member->vector, policy)) {
        member_close(member);
        return NULL;
    }
    member->has_sensor =
        has_sensor && file->column_count == 0 &&
        (policy->dimension == QRES_LAG_COUNT ||
         qres_policy_is_committee(policy) || qres_policy_length(policy) != 0);
    node_keys_derive(&member->keys, file->secret);
    node_keys_random(&config.seed, sizeof config.seed);
    qres_mind_init(&member->mind, &config);
    member->parts.config = &member->config;
    member->parts.signer = node_keys_signer(&member->keys);
    member->parts.directory = qres_roster_directory(&member->roster);
    member->parts.mind = &member->mind;
    member->parts.desk = &member->desk;
    member->parts.cures = &member->cures;
    member->parts.judge = &member->judge;
    member->parts.work = &member->work;
    member->parts.merged = member->merged;
    member->due_us = NEVER;
    member->link =
        (struct qres_link_config){.policy = &member->config.policy,
                                  .certificate = &member->config.certificate,
                                  .signer = member->parts.signer,
                                  .peers = member->peers,
                                  .peer_count = PEERS};
    link_config_complete(&member->link, &member->link_tables,
                         member->keys.link_secret);
    if (qres_policy_is_committee(policy) &&
        !member_committee_open(member, &file->training)) {
        member_close(member);
        return NULL;
    }
    return member;
}

/* Its host says what it speaks. */
static void take_mind(struct member *member) {
    member->parts.mind = NULL;
    member->parts.desk = NULL;
    member->parts.cures = NULL;
    member->parts.judge = NULL;
    member->parts.model = member->model;
}

void member_listen(struct member *member, struct neighbours *neighbours) {
    member->neighbours = neighbours;
    take_mind(member);
}

void member_blur(struct member *member) {
    QRES_ASSERT(member->vector.averager == NULL);
    take_mind(member);
    member->config.relays = 1;
    member->is_blurred = 1;
}

void member_say(struct member *member, const int32_t *release) {
    size_t size = member->config.policy.dimension * sizeof *release;

    QRES_ASSERT(member->is_blurred);
    member->config.relays = release == NULL;
    if (release != NULL) {
        memcpy(member->model, release, size);
    }
}

int member_models(struct member *member, int32_t *own, int32_t *common) {
    struct qres_measure *measure = &member->judge.measure;

    if (!member->has_sensor || wanted(member) != 0) {
        return 0;
    }
    qres_mind_weights(&member->mind, own);
    qres_mind_measure(&member->mind, &member->desk, measure);
    if (measure->none != 0) {
        (void)qres_measure_vouch(measure, own);
    }
    memcpy(common, member->merged, QRES_LAG_COUNT * sizeof *common);
    return 1;
}

void member_close(struct member *member) {
    if (member != NULL) {
        free(member->roster.entries);
        free(member->parts.window);
        free(member->parts.assemblies);
        member_committee_close(member);
        member_vector_close(&member->vector);
        sodium_memzero(member, sizeof *member);
        free(member);
    }
}
