/*
 * census.c: questions go to all members, answers back by the way they came.
 *
 * Module: swarm/fleet. Spec: spec/census.md.
 */
#include "swarm_fleet_private.h"

#include <string.h>

#include "census.h"
#include "certificate_file.h"
#include "fleet_view.h"
#include "qres/link.h"

enum census_kind {
    CENSUS_QUESTION = 0x81,
    CENSUS_QUESTION_OF_KEYS, /* wants certificates */
    CENSUS_ANSWERS
};

enum {
    KIND_BITS = 0xc0,
    QUESTION_STEPS = 32,
    ANSWER_STEPS = 64,
    SENT_TIMES = 6,
    SOON_TIMES = 4,
    LOST = 16 /* of 256: what may get lost in the end */
};

#define SECOND_US   UINT64_C(1000000)
#define ASK_US      (30 * SECOND_US)
#define ASK_EACH_US 3000 /* and for each member */
#define SOON_US     (3 * SECOND_US)
#define PAUSE_US    (120 * SECOND_US)
#define GATHERED_US (4 * SECOND_US) /* a second question was answered */
#define WAY_US      (120 * SECOND_US)
#define MINUTE_US   (60 * SECOND_US)
#define JITTER_US   40000
#define GATHER_US   100000

void census_begin(struct census *census, const struct census_config *config) {
    census->config = config;
    census->lacks_certificates = 1;
}

/* Whether an answer with its certificate fits into a datagram. */
static int has_room(const struct census *census) {
    return census->config->policy->datagram >= CENSUS_HEAD + CENSUS_LARGEST;
}

static uint64_t draw(const struct census *census) {
    uint64_t number;

    census->config->port.random(&number, sizeof number);
    return number;
}

/* ---- what goes ---------------------------------------------------------- */

static void put(struct census *census, const struct qres_address *to,
                const uint8_t *bytes, size_t size) {
    const struct census_port *port = &census->config->port;

    census->sent += qres_link_address_cost(to, size + QRES_LINK_OVERHEAD);
    port->send(port->context, to, bytes, size);
}

/* Whoever asks too much is not answered: spec 4. */
static void put_for_others(struct census *census, uint64_t now_us,
                           const struct qres_address *to, const uint8_t *bytes,
                           size_t size) {
    uint64_t cost = qres_link_address_cost(to, size + QRES_LINK_OVERHEAD);
    uint64_t planned = census->config->policy->fleet;
    uint64_t known = census->config->view->members.count;
    uint64_t most = CENSUS_BUDGET +
                    CENSUS_BUDGET_EACH * (known > planned ? known : planned);

    if (now_us - census->minute_us >= census_span(census, MINUTE_US)) {
        census->minute_us = now_us;
        census->spent = 0;
    }
    if (census->spent + cost <= most) {
        census->spent += cost;
        put(census, to, bytes, size);
    }
}

/* How often a datagram goes where a share of them, Q0.8, gets lost. */
static unsigned times_of(unsigned loss) {
    unsigned times = 1;

    for (unsigned lost = loss; lost >= LOST && times < SENT_TIMES; times++) {
        lost = lost * loss / 256;
    }
    return times;
}

static void write_head(uint8_t *out, enum census_kind kind, unsigned steps,
                       uint64_t name) {
    out[0] = (uint8_t)kind;
    out[1] = (uint8_t)steps;
    qres_store64(out + 2, name);
}

static void note_name(struct census *census, uint64_t name) {
    census->names[census->name++] = name;
}

/* Somebody is there who has not answered yet. */
static int lacks_answers(const struct census *census) {
    const struct fleet_view *view = census->config->view;

    for (uint32_t i = 0; i < view->members.count; i++) {
        if (!view->members.items[i].has_answered &&
            !view->members.items[i].is_silent) {
            return 1;
        }
    }
    return 0;
}

/*
 * Until the next question. The first ones follow each other sooner if need be,
 * each twice as late: some members never answer.
 */
static uint64_t wait_of(const struct census *census) {
    uint64_t wait_us =
        ASK_US + ASK_EACH_US * (uint64_t)census->config->view->members.count;
    uint64_t soon_us = SOON_US << census->asked;

    return census_span(
        census, census->asked < SOON_TIMES && soon_us < wait_us &&
                        (census->lacks_certificates || lacks_answers(census))
                    ? soon_us
                    : wait_us);
}

static void put_question(struct census *census,
                         const struct qres_address *links, unsigned count,
                         unsigned times) {
    uint8_t question[CENSUS_HEAD];

    write_head(question,
               census->lacks_certificates ? CENSUS_QUESTION_OF_KEYS
                                          : CENSUS_QUESTION,
               0, census->own[0]);
    census->lacks_certificates = 0;
    for (unsigned i = 0; i < count * times; i++) {
        put(census, &links[i % count], question, sizeof question);
    }
}

static int is_paused(const struct census *census, uint64_t now_us) {
    return census->asked_us == 0 ||
           now_us - census->asked_us > census_span(census, PAUSE_US);
}

static void ask(struct census *census, uint64_t now_us, int is_watching) {
    const struct census_port *port = &census->config->port;
    int is_first = is_paused(census, now_us);
    struct qres_address links[CENSUS_LINKS_MAX];
    unsigned loss = 0;
    unsigned count;

    if (!has_room(census) ||
        (!is_first && now_us - census->asked_us < wait_of(census) &&
         !(is_watching && census_watch_is_due(census, now_us)))) {
        return;
    }
    count = port->links(port->context, links, &loss);
    census->watch.copies = times_of(loss);
    if (is_watching) {
        census_watch_note(census, now_us, count);
    }
    if (count == 0) {
        return;
    }
    census->asked = is_first                     ? 0
                    : census->asked < SOON_TIMES ? (uint8_t)(census->asked + 1)
                                                 : SOON_TIMES;
    census->first_us = is_first ? now_us : census->first_us;
    census->asked_us = now_us;
    census->own[1] = census->own[0];
    census->own[0] = draw(census) | 1; /* 0 is none */
    if (is_watching && census_watch_needs_details(census, now_us)) {
        census->own[0] = (census->own[0] | 2) - 1; /* even: spec 5 */
        census->watch.detailed_us = now_us;
    }
    note_name(census, census->own[0]);
    put_question(census, links, count, times_of(loss));
}

void census_ask(struct census *census, uint64_t now_us) {
    ask(census, now_us, 0);
}

void census_watch(struct census *census, uint64_t now_us) {
    ask(census, now_us, 1);
}

enum census_state census_state(const struct census *census, uint64_t now_us) {
    return is_paused(census, now_us) ? CENSUS_IDLE
           : now_us - census->first_us < census_span(census, GATHERED_US)
               ? CENSUS_GATHERING
               : CENSUS_ASKED;
}

/* ---- answers on their way ----------------------------------------------- */

static void flush(struct census *census, struct census_way *way,
                  uint64_t now_us) {
    const struct census_port *port = &census->config->port;
    struct qres_address links[CENSUS_LINKS_MAX];
    unsigned loss = 0;

    way->due_us = 0;
    if (way->size == 0) {
        return;
    }
    write_head(way->answers, CENSUS_ANSWERS, way->answer_steps, way->name);
    (void)port->links(port->context, links, &loss);
    for (unsigned i = times_of(loss); i != 0; i--) {
        put_for_others(census, now_us, &way->from[0], way->answers, way->size);
    }
    way->size = 0;
    way->answer_steps = 0;
}

static void add(struct census *census, struct census_way *way, uint64_t now_us,
                const uint8_t *answer, size_t size) {
    if (way->size + size > census->config->policy->datagram) {
        flush(census, way, now_us);
    }
    if (way->size == 0) {
        way->size = CENSUS_HEAD;
    }
    memcpy(way->answers + way->size, answer, size);
    way->size = (uint16_t)(way->size + size);
    if (way->due_us == 0) {
        way->due_us = now_us + census_span(census, GATHER_US);
    }
}

static void answer(struct census *census, struct census_way *way,
                   uint64_t now_us) {
    const struct census_config *config = census->config;
    struct census_answer own = {.turn = way->turn};
    uint8_t bytes[CENSUS_LARGEST];

    if (way->turn != UINT8_MAX &&
        config->port.look(config->port.context, &own)) {
        way->turn++;
        add(census, way, now_us, bytes,
            census_answer_pack(&own, way->name, config->certificate,
                               way->wants_certificate && own.turn == 0,
                               &config->signer, bytes));
        if (own.turn == 0 && way->name % 2 == 0 && config->describe != NULL) {
            struct census_detail detail = {0};

            config->describe(config->port.context, &detail);
            census_detail_pack(&detail, way->name, config->certificate,
                               &config->signer, bytes);
            add(census, way, now_us, bytes, CENSUS_ANSWER);
        }
    }
}

void census_change(struct census *census) {
    census->is_changed = 1;
}

static int is_kept(const struct census *census, const struct census_way *way,
                   uint64_t now_us) {
    return way->name != 0 &&
           now_us - way->begun_us < census_span(census, WAY_US);
}

/* To all who asked of late. */
static void tell_change(struct census *census, uint64_t now_us) {
    census->is_changed = 0;
    for (unsigned i = 0; i < CENSUS_WAYS; i++) {
        struct census_way *way = &census->ways[i];

        if (way->is_asked && is_kept(census, way, now_us)) {
            answer(census, way, now_us);
        }
    }
}

/* ---- questions ---------------------------------------------------------- */

static struct census_way *find_way(struct census *census, uint64_t now_us,
                                   uint64_t name) {
    for (unsigned i = 0; i < CENSUS_WAYS; i++) {
        struct census_way *way = &census->ways[i];

        if (way->name == name && is_kept(census, way, now_us)) {
            return way;
        }
    }
    return NULL;
}

static int is_noted(const struct census *census, uint64_t name) {
    for (unsigned i = 0; i < CENSUS_NAMES; i++) {
        if (census->names[i] == name) {
            return 1;
        }
    }
    return 0;
}

static int comes_from(const struct census_way *way,
                      const struct qres_address *link) {
    for (unsigned i = 0; i < way->from_count; i++) {
        if (memcmp(&way->from[i], link, sizeof *link) == 0) {
            return 1;
        }
    }
    return 0;
}

static void hear_question(struct census *census, uint64_t now_us,
                          const struct qres_address *from,
                          const uint8_t *bytes) {
    uint64_t name = qres_load64(bytes + 2);
    struct census_way *way = find_way(census, now_us, name);

    if (way != NULL) {
        if (way->from_count < QRES_ACTIVE_MAX && !comes_from(way, from)) {
            way->from[way->from_count++] = *from;
        }
    } else if (name != 0 && !is_noted(census, name)) {
        way = &census->ways[census->way++ % CENSUS_WAYS]; /* the oldest */
        *way = (struct census_way){
            .name = name,
            .from = {*from},
            .from_count = 1,
            .begun_us = now_us,
            .due_us = now_us + census_span(census, draw(census) % JITTER_US),
            .steps = bytes[1],
            .wants_certificate = bytes[0] == CENSUS_QUESTION_OF_KEYS};
        note_name(census, name);
    }
}

/* Who sent the question knows it. */
static void hand_on(struct census *census, const struct census_way *way,
                    uint64_t now_us) {
    const struct census_port *port = &census->config->port;
    struct qres_address links[CENSUS_LINKS_MAX];
    uint8_t question[CENSUS_HEAD];
    unsigned loss = 0;
    unsigned count = way->steps >= QUESTION_STEPS
                         ? 0
                         : port->links(port->context, links, &loss);

    write_head(question,
               way->wants_certificate ? CENSUS_QUESTION_OF_KEYS
                                      : CENSUS_QUESTION,
               way->steps + 1u, way->name);
    for (unsigned i = 0; i < count * times_of(loss); i++) {
        if (!comes_from(way, &links[i % count])) {
            put_for_others(census, now_us, &links[i % count], question,
                           sizeof question);
        }
    }
}

/* ---- answers to its own questions --------------------------------------- */

static uint64_t epoch_of(const struct qres_swarm_policy *policy,
                         uint64_t now_us) {
    return now_us < policy->start_us
               ? 0
               : (now_us - policy->start_us) / policy->period_us /
                     QRES_EPOCH_ROUNDS;
}

/* The certificate that an answer brings; 0: it brings none that is good. */
static int read_certificate(struct census *census, uint64_t now_us,
                            const uint8_t *bytes,
                            struct qres_certificate *certificate) {
    const struct census_config *config = census->config;
    uint64_t epoch = epoch_of(config->policy, now_us);

    if (!census_answer_has_certificate(bytes)) {
        census->lacks_certificates = 1;
        return 0;
    }
    if (census_answer_certificate(certificate, config->policy->swarm, bytes) !=
            QRES_OK ||
        certificate->serial != census_answer_serial(bytes) ||
        epoch < certificate->first_epoch || epoch > certificate->last_epoch ||
        !qres_certificate_check(certificate, config->policy, &config->signer)) {
        census->forged++;
        return 0;
    }
    return 1;
}

/* 1 if the question is older than one that it answered. */
static int is_late(const struct census *census,
                   const struct fleet_member *member, uint64_t name) {
    return name != census->own[0] && member->question == census->own[0];
}

static void take_answer(struct census *census, uint64_t now_us, uint64_t name,
                        const uint8_t *bytes) {
    const struct census_config *config = census->config;
    uint64_t serial = census_answer_serial(bytes);
    struct fleet_member *member = fleet_view_find(config->view, serial);
    struct qres_certificate certificate;
    struct census_answer said;
    int is_known = member != NULL && member->has_key &&
                   epoch_of(config->policy, now_us) <= member->last_epoch;

    if (node_number(serial) == node_number(config->certificate->serial) ||
        (is_known && is_late(census, member, name)) ||
        (!is_known && !read_certificate(census, now_us, bytes, &certificate))) {
        return;
    }
    if (!census_answer_open(&said, name, config->policy->swarm,
                            is_known ? member->key : certificate.key,
                            &config->signer, bytes)) {
        census->forged++;
        return;
    }
    member = fleet_view_meet(config->view, serial);
    if (member != NULL && !is_known) {
        memcpy(member->key, certificate.key, sizeof member->key);
        member->last_epoch = certificate.last_epoch;
        member->has_key = 1;
    }
    if (member != NULL &&
        (member->question != name || said.turn > member->turn)) {
        member->question = name;
        member->turn = said.turn;
        fleet_view_answer(config->view, member, &said, now_us);
    }
}

/* The response before it has established the member's key. */
static void take_detail(struct census *census, uint64_t now_us, uint64_t name,
                        const uint8_t *bytes) {
    const struct census_config *config = census->config;
    struct fleet_member *member =
        fleet_view_find(config->view, census_answer_serial(bytes));

    if (member == NULL || member->question != name) {
        return;
    }
    if (census_detail_open(&member->detail, name, config->policy->swarm,
                           member->key, &config->signer, bytes)) {
        member->detailed_us = now_us;
    } else {
        census->forged++;
    }
}

/* A datagram that went several times has the same signature in front. */
static int is_copy(struct census_way *way, const uint8_t *answers) {
    uint64_t first = qres_load64(answers + CENSUS_SIGNATURE);

    for (unsigned i = 0; i < CENSUS_COPIES; i++) {
        if (way->copies[i] == first) {
            return 1;
        }
    }
    way->copies[way->copy++ % CENSUS_COPIES] = first;
    return 0;
}

static void hear_answers(struct census *census, uint64_t now_us,
                         const uint8_t *bytes, size_t size) {
    uint64_t name = qres_load64(bytes + 2);
    int is_own =
        name != 0 && (name == census->own[0] || name == census->own[1]);
    struct census_way *way = is_own ? NULL : find_way(census, now_us, name);
    size_t at = CENSUS_HEAD;
    size_t next;

    if (!is_own && (way == NULL || bytes[1] >= ANSWER_STEPS ||
                    size < CENSUS_HEAD + CENSUS_ANSWER ||
                    is_copy(way, bytes + CENSUS_HEAD))) {
        return;
    }
    while ((next = census_answer_size(bytes + at, size - at)) != 0) {
        if (is_own && census_answer_is_detail(bytes + at)) {
            take_detail(census, now_us, name, bytes + at);
        } else if (is_own) {
            take_answer(census, now_us, name, bytes + at);
        } else {
            add(census, way, now_us, bytes + at, next);
            if (way->answer_steps <= bytes[1]) {
                way->answer_steps = (uint8_t)(bytes[1] + 1);
            }
        }
        at += next;
    }
}

/* ---- events ------------------------------------------------------------- */

int census_hear(struct census *census, uint64_t now_us,
                const struct qres_address *from, const uint8_t *bytes,
                size_t size) {
    if ((bytes[0] & KIND_BITS) != (CENSUS_QUESTION & KIND_BITS)) {
        return 0;
    }
    if (!has_room(census)) {
        return 1;
    }
    if (size == CENSUS_HEAD &&
        (bytes[0] == CENSUS_QUESTION || bytes[0] == CENSUS_QUESTION_OF_KEYS)) {
        hear_question(census, now_us, from, bytes);
    } else if (size > CENSUS_HEAD && bytes[0] == CENSUS_ANSWERS) {
        hear_answers(census, now_us, bytes, size);
    }
    return 1;
}

/* Also where the clock was set back meanwhile. */
static int is_due(const struct census *census, const struct census_way *way,
                  uint64_t now_us) {
    return way->due_us != 0 &&
           (way->due_us <= now_us ||
            way->due_us - now_us > census_span(census, GATHER_US));
}

void census_tick(struct census *census, uint64_t now_us) {
    if (census->is_changed) {
        tell_change(census, now_us);
    }
    for (unsigned i = 0; i < CENSUS_WAYS; i++) {
        struct census_way *way = &census->ways[i];

        if (!is_due(census, way, now_us)) {
            continue;
        }
        if (way->is_asked) {
            flush(census, way, now_us);
        } else {
            way->is_asked = 1;
            way->due_us = 0;
            hand_on(census, way, now_us);
            answer(census, way, now_us);
        }
    }
}

uint64_t census_due(const struct census *census) {
    uint64_t due_us = census->is_changed ? 0 : UINT64_MAX;

    for (unsigned i = 0; i < CENSUS_WAYS; i++) {
        uint64_t way_us = census->ways[i].due_us;

        if (way_us != 0 && way_us < due_us) {
            due_us = way_us;
        }
    }
    return due_us;
}
