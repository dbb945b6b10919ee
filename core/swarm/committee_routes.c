/*
 * committee_routes.c: finds the aggregators' addresses, polls for results, and
 * limits the traffic to nodes that do not respond.
 *
 * Module: swarm. Spec: spec/committee.md 5.
 */
#include "committee_state.h"
#include "node.h"

enum {
    QUERY_SEAT,
    QUERY_NUMBER,
    QUERY_ENTRY_SIZE = 5,
    HINT_SIZE = QUERY_ENTRY_SIZE + 1 + QRES_ADDRESS_SIZE,
    HINTED_SIZE_MAX = 16 * RANKS_MAX * HINT_SIZE /* per peer and step */
};

enum {
    ROUTE_TRIES = 8,       /* per step */
    ROUTE_PROBE_TRIES = 3, /* on a silent route, */
    ROUTE_PROBE_STEPS = 4, /* once in this many steps */
    ROUTE_SUSPECT = 3,     /* unanswered requests before asking for a hint */
    ROUTE_RECONNECT = 4,   /* and between renewals of the link */
    PHASE_SEARCH = 48      /* when active seats have probably sent something */
};

static int is_same_address(const struct qres_address *a,
                           const struct qres_address *b) {
    return memcmp(a, b, sizeof *a) == 0;
}

static int has_address(const struct committee_route *route) {
    return qres_address_is_set(&route->address) ||
           qres_address_is_set(&route->hint);
}

static struct committee_route *contact_route(struct qres_committee *member,
                                             uint32_t contact) {
    struct committee_route *routes = committee_area(member, AREA_ROUTES);

    return &routes[member->config.policy.fleet + contact];
}

/* ---- the state of a route ------------------------------------------------ */

void qres_committee_set_address(struct qres_committee *member,
                                struct committee_peer *peer,
                                const struct qres_address *address) {
    struct committee_route *routes = committee_area(member, AREA_ROUTES);
    uint32_t seat = qres_committee_seat_of(member, peer);

    if (!is_same_address(&peer->address, address)) {
        peer->address = *address;
        member->events |= QRES_COMMITTEE_UNSAVED;
    }
    if (seat != UINT32_MAX && qres_address_is_set(address) &&
        !qres_committee_is_replaced(member, peer)) {
        routes[seat].address = *address;
    }
}

void qres_committee_set_contact(struct qres_committee *member, uint32_t index,
                                const struct qres_address *address) {
    QRES_ASSERT(index < member->config.contact_count);
    if (!is_same_address(&member->config.contacts[index], address)) {
        member->config.contacts[index] = *address;
        *contact_route(member, index) =
            (struct committee_route){.address = *address};
        member->step.greetings[index] = (struct committee_retry){0};
        member->due_us = 0;
    }
}

static void revive_route(struct committee_route *route) {
    memset(&route->hint, 0, sizeof route->hint);
    route->unanswered = 0;
    route->silent_steps = 0;
    route->has_responded = 1;
    route->step.is_heard = 1;
}

void qres_committee_mark_heard(struct qres_committee *member,
                               struct committee_peer *peer) {
    struct committee_route *routes = committee_area(member, AREA_ROUTES);
    uint32_t seat = qres_committee_seat_of(member, peer);

    peer->heard = member->step.index + 1;
    member->step.has_peer = 1;
    if (seat != UINT32_MAX && !qres_committee_is_replaced(member, peer)) {
        revive_route(&routes[seat]);
    }
    for (uint32_t i = 0; i < member->config.contact_count; i++) {
        if (is_same_address(&member->config.contacts[i], &peer->address)) {
            revive_route(contact_route(member, i));
        }
    }
    if (peer->number == member->lookup_number) {
        member->lookup_hint = peer->address;
        member->is_looking_up = 0;
    }
}

void qres_committee_age_routes(struct qres_committee *member) {
    struct committee_route *routes = committee_area(member, AREA_ROUTES);
    uint32_t count = member->config.policy.fleet + member->config.contact_count;
    /* Every seat reports to the leader of a trusting swarm. */
    int has_led = committee_is_trusting(member) && member->step.rank == 0 &&
                  member->has_peer;

    for (uint32_t i = 0; i < count; i++) {
        struct committee_route *route = &routes[i];

        if ((route->step.is_needed ||
             (has_led && i < member->config.policy.fleet)) &&
            !route->step.is_heard) {
            route->silent_steps =
                (uint8_t)(route->silent_steps % ROUTE_PROBE_STEPS + 1);
        }
        memset(&route->step, 0, sizeof route->step);
    }
}

static unsigned route_tries(const struct committee_route *route,
                            int is_important) {
    if (!has_address(route)) {
        return 0;
    }
    if (route->silent_steps == 0) {
        return ROUTE_TRIES;
    }
    return is_important || route->silent_steps == ROUTE_PROBE_STEPS
               ? ROUTE_PROBE_TRIES
               : 0;
}

unsigned qres_committee_tries_max(struct qres_committee *member,
                                  unsigned rank) {
    struct committee_route *route = committee_route(member, rank);

    route->step.is_needed = 1;
    return route_tries(route, rank == 0);
}

const struct qres_address *qres_committee_use(struct qres_committee *member,
                                              struct committee_route *route) {
    const struct qres_committee_port *port = &member->config.port;
    int is_hinted =
        qres_address_is_set(&route->hint) &&
        (!qres_address_is_set(&route->address) || route->unanswered % 2 != 0);
    const struct qres_address *to = is_hinted ? &route->hint : &route->address;

    QRES_ASSERT(qres_address_is_set(to));
    if (route->unanswered == 2 * ROUTE_RECONNECT) {
        route->unanswered = ROUTE_RECONNECT;
    }
    if (route->unanswered++ == ROUTE_RECONNECT && port->reconnect != NULL) {
        port->reconnect(port->context, to);
    }
    return to;
}

/* ---- sending queries ----------------------------------------------------- */

static int needs_hint(const struct committee_route *route) {
    return route->step.is_needed &&
           (!has_address(route) || route->unanswered >= ROUTE_SUSPECT ||
            route->silent_steps != 0);
}

static void send_query(struct qres_committee *member,
                       struct committee_route *route) {
    const struct qres_address *to = qres_committee_use(member, route);
    uint8_t *body = qres_committee_body(member);
    size_t size = 0;

    if (member->is_looking_up) {
        body[0] = QUERY_NUMBER;
        qres_store32(body + 1, member->lookup_number);
        size = QUERY_ENTRY_SIZE;
    }
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        if (needs_hint(committee_route(member, i))) {
            body[size] = QUERY_SEAT;
            qres_store32(body + size + 1, committee_rank_at(member, i)->seat);
            size += QUERY_ENTRY_SIZE;
        }
    }
    member->queried[1] = member->queried[0];
    member->queried[0] = *to;
    qres_committee_send(member, to, COMMITTEE_QUERY, size);
}

/* A trusting step has one aggregator, so recent ones stand in for it. */
static unsigned count_informants(const struct qres_committee *member) {
    uint32_t seats = member->config.policy.fleet;

    if (committee_is_trusting(member)) {
        return seats < RANKS_MAX ? seats : RANKS_MAX;
    }
    return committee_ranks(&member->config.training);
}

static struct committee_route *informant_route(struct qres_committee *member,
                                               unsigned index) {
    const struct qres_swarm_policy *policy = &member->config.policy;
    struct committee_route *routes = committee_area(member, AREA_ROUTES);

    return committee_is_trusting(member) && index != 0
               ? &routes[qres_committee_seat(policy, member->step.index,
                                             policy->fleet - index)]
               : committee_route(member, index);
}

/*
 * Queries a random node among the best. Aggregators are linked already and have
 * the result first, whereas contacts also know the members that are idle.
 */
static void query_any(struct qres_committee *member, int prefers_contact) {
    unsigned ranks = count_informants(member);
    struct committee_route *best = NULL;
    uint32_t best_score = 0;

    for (unsigned i = 0; i < ranks + member->config.contact_count; i++) {
        int is_contact = i >= ranks;
        struct committee_route *route = is_contact
                                            ? contact_route(member, i - ranks)
                                            : informant_route(member, i);
        uint32_t is_responsive =
            route->silent_steps == 0 && route->unanswered < ROUTE_SUSPECT;
        uint32_t is_preferred =
            is_contact == prefers_contact && route->has_responded;
        uint32_t score = is_responsive << 31 | is_preferred << 30 |
                         qres_rng_u32(&member->rng) >> 2;

        if (i != member->step.rank && route_tries(route, 1) != 0 &&
            score >= best_score) {
            best = route;
            best_score = score;
        }
    }
    if (best != NULL) {
        send_query(member, best);
    }
}

/* A step can last days, but its contact probably starts within minutes. */
static void hasten_greeting(struct qres_committee *member,
                            struct committee_retry *retry) {
    uint64_t due_us = member->now_us + (UINT64_C(4000000) << 2 * retry->tries);

    if (!member->has_peer && due_us < retry->due_us) {
        retry->due_us = due_us;
        (void)qres_committee_is_due(member, due_us);
    }
}

/* Whether so many seats are silent that they may have formed another group. */
static int may_be_split(const struct qres_committee *member) {
    const struct committee_route *routes = committee_view(member, AREA_ROUTES);
    uint32_t silent = 0;

    for (uint32_t i = 0; i < member->config.policy.fleet; i++) {
        silent += routes[i].silent_steps != 0;
    }
    return 3 * silent >= member->config.policy.fleet;
}

/*
 * Every contact must learn of the member, or groups that started with different
 * contacts might never meet. Once a model exists, they have, unless their
 * addresses change.
 */
static void greet_contacts(struct qres_committee *member) {
    for (uint32_t i = 0; i < member->config.contact_count; i++) {
        struct committee_route *route = contact_route(member, i);
        struct committee_retry *retry = &member->step.greetings[i];
        unsigned tries = member->has_peer ? route_tries(route, 0) : ROUTE_TRIES;

        if (!has_address(route) || route->has_responded ||
            (member->has_peer && member->height != 0 &&
             !may_be_split(member))) {
            continue;
        }
        route->step.is_needed = 1;
        if (retry->tries < tries &&
            qres_committee_try(member, retry, 2u << retry->tries)) {
            hasten_greeting(member, retry);
            send_query(member, route);
        }
    }
}

static void search_seats(struct qres_committee *member) {
    struct committee_retry *retry = &member->step.search;
    int is_urgent = !member->has_peer && member->height != 0; /* restarted */
    int is_wanted = 0;

    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        const struct committee_route *route = committee_route(member, i);

        if (needs_hint(route) && member->has_peer &&
            !committee_is_certified(member)) {
            is_wanted = 1;
            is_urgent |= route->silent_steps == 0 || member->height == 0;
        }
    }
    if (is_urgent
            ? retry->tries < ROUTE_TRIES
            : is_wanted && retry->tries < 2 &&
                  qres_committee_is_due(
                      member, qres_committee_time(member, PHASE_SEARCH))) {
        if (qres_committee_try(member, retry, retry->tries < 2 ? 4 : 8)) {
            query_any(member, retry->tries % 2 == 0);
        }
    }
}

/* An idle member stops at the first response. */
static void poll_result(struct qres_committee *member) {
    struct committee_step *step = &member->step;
    unsigned tries = step->has_update && step->has_peer ? ROUTE_TRIES + 1
                     : step->has_polled                 ? 0
                                                        : ROUTE_PROBE_TRIES;

    if (!committee_is_certified(member) && step->poll.tries < tries &&
        qres_committee_is_due(member,
                              qres_committee_time(member, PHASE_POLL)) &&
        qres_committee_try(member, &step->poll, 4)) {
        query_any(member, 0);
    }
}

void qres_committee_run_queries(struct qres_committee *member) {
    struct committee_retry *lookup = &member->step.lookup;

    greet_contacts(member);
    search_seats(member);
    poll_result(member);
    if (member->is_looking_up && lookup->tries < ROUTE_TRIES &&
        qres_committee_try(member, lookup, 1 + lookup->tries / 2)) {
        query_any(member, lookup->tries % 2 == 0);
    }
}

int qres_committee_locate(struct qres_committee *member, uint32_t number,
                          int is_silent, struct qres_address *address) {
    const struct committee_peer *peer = qres_committee_find(member, number);

    if (number != member->lookup_number) {
        member->lookup_number = number;
        member->is_looking_up = 0;
        memset(&member->step.lookup, 0, sizeof member->step.lookup);
        memset(&member->lookup_hint, 0, sizeof member->lookup_hint);
        if (peer != NULL) {
            member->lookup_hint = peer->address;
        }
    }
    *address = member->lookup_hint;
    if (!member->is_looking_up &&
        (is_silent || !qres_address_is_set(address))) {
        member->is_looking_up = 1;
        member->due_us = 0;
    }
    return qres_address_is_set(address);
}

/* ---- receiving ----------------------------------------------------------- */

static void write_hint(struct qres_committee *member, const uint8_t *entry,
                       const struct qres_address *to, struct qres_writer *out) {
    const struct committee_route *routes = committee_view(member, AREA_ROUTES);
    uint32_t value = qres_load32(entry + 1);
    const struct committee_peer *peer = qres_committee_find(member, value);
    const struct qres_address *address;
    uint8_t is_active;

    if (entry[0] == QUERY_SEAT && value < member->config.policy.fleet) {
        address = &routes[value].address;
        is_active = routes[value].step.is_heard;
    } else if (entry[0] == QUERY_NUMBER && peer != NULL) {
        address = &peer->address;
        is_active = peer->heard == member->step.index + 1;
    } else {
        return;
    }
    if (qres_address_is_set(address) && qres_address_reaches(address, to) &&
        out->size - out->position >= HINT_SIZE) {
        qres_writer_bytes(out, entry, QUERY_ENTRY_SIZE);
        qres_writer_u8(out, is_active);
        qres_address_put(out, address);
    }
}

void qres_committee_on_query(struct qres_committee *member,
                             const struct committee_message *message) {
    const struct qres_address *to = &message->peer->address;
    uint8_t *body = qres_committee_body(member);
    struct qres_writer out;

    qres_store16(body, committee_offers(&member->step));
    qres_writer_init(&out, body + 2,
                     (size_t)member->config.policy.datagram -
                         committee_header_size(&member->config) - 2);
    for (size_t i = 0; i < message->size / QUERY_ENTRY_SIZE &&
                       message->peer->step.hinted < HINTED_SIZE_MAX;
         i++) {
        write_hint(member, message->body + i * QUERY_ENTRY_SIZE, to, &out);
    }
    message->peer->step.hinted =
        (uint16_t)(message->peer->step.hinted + out.position);
    qres_committee_send(member, to, COMMITTEE_STATUS, 2 + out.position);
}

static void apply_hint(struct qres_committee *member, const uint8_t *entry,
                       const struct qres_address *address) {
    uint32_t value = qres_load32(entry + 1);

    if (entry[0] == QUERY_NUMBER && member->is_looking_up &&
        value == member->lookup_number) {
        member->lookup_hint = *address;
        member->is_looking_up = 0;
    }
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        struct committee_rank *rank = committee_rank_at(member, i);
        struct committee_route *route = committee_route(member, i);

        if (entry[0] != QUERY_SEAT || rank->seat != value ||
            !needs_hint(route)) {
            continue;
        }
        if (!is_same_address(address, &route->address) &&
            !is_same_address(address, &route->hint)) {
            route->hint = *address;
            route->silent_steps = 0;
            memset(&rank->push, 0, sizeof rank->push);
        } else if (entry[QUERY_ENTRY_SIZE] == 1) {
            route->silent_steps = 0;
        }
    }
}

/* Each query permits one list of hints, so that no peer can flood them. */
static int redeem_query(struct qres_committee *member,
                        const struct qres_address *from) {
    for (unsigned i = 0; i < 2; i++) {
        if (is_same_address(&member->queried[i], from)) {
            memset(&member->queried[i], 0, sizeof member->queried[i]);
            return 1;
        }
    }
    return 0;
}

void qres_committee_on_status(struct qres_committee *member,
                              const struct committee_message *message) {
    const struct qres_address *from = &message->peer->address;
    struct committee_step *step = &member->step;
    uint16_t updates = qres_load16(message->body);
    unsigned rank = qres_committee_rank(member, message->peer, step->index);

    /* An aggregator whose clock is two steps off will not accept the update. */
    if (rank != RANK_NONE && member->peer_step - step->index + 1 > 2) {
        committee_rank_at(member, rank)->push.tries = ROUTE_TRIES;
    }
    if (!redeem_query(member, from)) {
        return;
    }
    step->has_polled |= step->poll.tries != 0;
    if (updates > step->reported && updates <= QRES_TRAINING_MEMBERS_MAX) {
        step->reported = updates;
    }
    for (size_t at = 2; at + HINT_SIZE <= message->size; at += HINT_SIZE) {
        const uint8_t *entry = message->body + at;
        struct qres_address address;
        struct qres_reader in;

        qres_reader_init(&in, entry + QUERY_ENTRY_SIZE + 1, QRES_ADDRESS_SIZE);
        if (qres_address_take(&in, from, &address)) {
            apply_hint(member, entry, &address);
        }
    }
}
