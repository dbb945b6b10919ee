/*
 * test_link_udp.c: links over sockets of this machine, and addresses as text.
 *
 * Tests: host room link.
 */
#include "rows.h"

#include "base_os.h"
#include "contact_list.h"
#include "link_udp.h"
#include "made_links.h"
#include "swarm_fleet_private.h"

static struct link_udp sockets[2];
static char heard[2][8];
static unsigned heard_count;

static void take(void *context, const struct qres_link_effect *effect) {
    char *out = context;

    if (effect->kind != QRES_LINK_DATAGRAM) {
        return;
    }
    memcpy(out, effect->bytes, effect->size);
    if (++heard_count == 1) { /* the second one answers from here */
        link_udp_send(&sockets[1], &effect->address, (const uint8_t *)"hello",
                      6);
    } else {
        uv_stop(sockets[0].timer.loop);
    }
}

/* The host's own context comes back, not that of the session. */
static int refuse_nobody(void *context, uint64_t serial) {
    assert_true(context == heard[0] || context == heard[1]);
    return serial < 100;
}

static void give_up(uv_timer_t *timer) {
    uv_stop(timer->loop);
}

/* Whom the first call does not reach: the second one will. */
static struct qres_link_config late;
static unsigned late_port;

static void open_late(uv_timer_t *timer) {
    assert_int_equal(
        link_udp_open(&sockets[1], timer->loop, &late, "127.0.0.1", late_port),
        0);
}

static struct qres_address parse_address(const char *text) {
    struct net_address parsed;
    struct net_endpoint endpoint;
    struct qres_address address;

    assert_true(net_address_parse(&parsed, text, 0));
    assert_null(net_address_resolve_one(&parsed, &endpoint));
    link_address_take(&address, &endpoint.any);
    return address;
}

static struct qres_address address_of(struct link_udp *udp, const char *host) {
    struct sockaddr_storage name;
    int size = sizeof name;
    char text[LINK_ADDRESS_TEXT];

    assert_int_equal(
        uv_udp_getsockname(&udp->socket, (struct sockaddr *)&name, &size), 0);
    (void)snprintf(
        text, sizeof text, "%s:%u", host,
        (unsigned)ntohs(((struct sockaddr_in *)(void *)&name)->sin_port));
    return parse_address(text);
}

struct place {
    const char *name;
    const char *first; /* where they listen */
    const char *second;
    const char *way; /* from the first to the second */
};

static const struct place places[] = {
    {"IPv4 sockets", "127.0.0.1", "127.0.0.1", "127.0.0.1"},
    {"IPv6 sockets", "::1", "::1", "[::1]"},
    {"IPv4 to one for both", "127.0.0.1", "::", "127.0.0.1"},
};

/* A loop with a limit, and two members that are not open yet. */
struct stage {
    uv_loop_t loop;
    uv_timer_t patience;
    uv_timer_t later;
    struct made_links *links;
    struct qres_link_config configs[2];
};

static void set_stage(struct stage *stage) {
    heard_count = 0;
    memset(heard, 0, sizeof heard);
    assert_int_equal(uv_loop_init(&stage->loop), 0);
    (void)uv_timer_init(&stage->loop, &stage->patience);
    (void)uv_timer_init(&stage->loop, &stage->later);
    (void)uv_timer_start(&stage->patience, give_up, 20000, 0);
    stage->links = made_links(1);
    stage->links->swarm.policy.start_us = link_udp_now();
    for (unsigned i = 0; i < 2; i++) {
        stage->configs[i] = stage->links->ends[i].config;
        stage->configs[i].effect = take;
        stage->configs[i].is_refused = refuse_nobody;
        stage->configs[i].context = heard[i];
    }
}

/* The first one says a word, and the second one answers. */
static void talk(struct stage *stage, const struct qres_address *to) {
    link_udp_send(&sockets[0], to, (const uint8_t *)"well?", 6);
    (void)uv_run(&stage->loop, UV_RUN_DEFAULT);
    assert_string_equal(heard[1], "well?");
    assert_string_equal(heard[0], "hello");
    assert_int_equal(sockets[0].unsent + sockets[1].unsent, 0);
    link_udp_close(&sockets[0]);
    link_udp_close(&sockets[1]);
    uv_close((uv_handle_t *)&stage->patience, NULL);
    uv_close((uv_handle_t *)&stage->later, NULL);
    (void)uv_run(&stage->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&stage->loop), 0);
    free(stage->links);
}

static void sockets_talk(void **state) {
    const struct place *place = *state;
    const char *hosts[] = {place->first, place->second};
    struct qres_address to;
    struct stage stage;

    set_stage(&stage);
    for (unsigned i = 0; i < 2; i++) {
        int result = link_udp_open(&sockets[i], &stage.loop, &stage.configs[i],
                                   hosts[i], 0);

        if (result == UV_EADDRNOTAVAIL || result == UV_EAFNOSUPPORT) {
            skip(); /* no IPv6 */
        }
        assert_int_equal(result, 0);
    }
    to = address_of(&sockets[1], place->way);
    talk(&stage, &to);
}

static void calls_go_again_by_themselves(void **state) {
    struct qres_address to;
    struct stage stage;

    (void)state;
    set_stage(&stage);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(link_udp_open(&sockets[i], &stage.loop,
                                       &stage.configs[i], "127.0.0.1", 0),
                         0);
    }
    to = address_of(&sockets[1], "127.0.0.1");
    link_udp_close(&sockets[1]); /* its port is free from now on */
    (void)uv_run(&stage.loop, UV_RUN_NOWAIT);
    late = stage.configs[1];
    late_port = (unsigned)to.bytes[16] << 8 | to.bytes[17];
    (void)uv_timer_start(&stage.later, open_late, 50, 0);
    talk(&stage, &to);
}

/* Runs of equal sizes, which grow, shrink and exceed both limits of a batch. */
static const struct {
    unsigned count;
    size_t size;
} runs[] = {{45, 1200}, {1, 700}, {2, 1200}, {70, 256},
            {3, 9},     {2, 300}, {3, 1200}};

enum { RUN_DATAGRAMS = 126 };

static size_t size_in_runs(unsigned index) {
    size_t run = 0;

    for (; index >= runs[run].count; run++) {
        index -= runs[run].count;
    }
    return runs[run].size;
}

static void take_run(void *context, const struct qres_link_effect *effect) {
    uint8_t expected[QRES_DATAGRAM_MAX];

    (void)context;
    if (effect->kind == QRES_LINK_DATAGRAM) {
        memset(expected, (int)heard_count, sizeof expected);
        assert_int_equal(effect->size, size_in_runs(heard_count));
        assert_memory_equal(effect->bytes, expected, effect->size);
        if (++heard_count == RUN_DATAGRAMS) {
            uv_stop(sockets[0].timer.loop);
        }
    }
}

static void send_runs(struct stage *stage, const struct qres_address *to) {
    uint64_t expected = sockets[0].sent_bytes;
    uint8_t bytes[QRES_DATAGRAM_MAX];

    sockets[1].host.effect = take_run;
    heard_count = 0;
    for (unsigned i = 0; i < RUN_DATAGRAMS; i++) {
        memset(bytes, (int)i, sizeof bytes);
        link_udp_send(&sockets[0], to, bytes, size_in_runs(i));
        expected +=
            qres_link_address_cost(to, size_in_runs(i) + QRES_LINK_OVERHEAD);
    }
    (void)uv_run(&stage->loop, UV_RUN_DEFAULT);
    assert_int_equal(heard_count, RUN_DATAGRAMS);
    assert_int_equal(sockets[0].sent_bytes, expected);
    sockets[1].host.effect = take;
    heard_count = 0;
}

static void batches_keep_order_and_sizes(void **state) {
    struct qres_address to;
    struct stage stage;

    (void)state;
    set_stage(&stage);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(link_udp_open(&sockets[i], &stage.loop,
                                       &stage.configs[i], "127.0.0.1", 0),
                         0);
    }
    to = address_of(&sockets[1], "127.0.0.1");
    link_udp_send(&sockets[0], &to, (const uint8_t *)"well?", 6);
    (void)uv_run(&stage.loop, UV_RUN_DEFAULT);
    send_runs(&stage, &to);
    talk(&stage, &to);
}

struct text {
    const char *name; /* what is read */
    const char *back; /* what is written then; NULL: it is none */
};

static const struct text texts[] = {
    {"192.0.2.7:7300", "192.0.2.7:7300"},
    {"[2001:db8:0::1]:65535", "[2001:db8::1]:65535"},
    {"[fe80::1%lo]:1", "[fe80::1%lo]:1"},
    {"[::ffff:192.0.2.7]:7300", "192.0.2.7:7300"},
    {"192.0.2.7", NULL},
    {"192.0.2.7:0", NULL},
    {"192.0.2.7:65536", NULL},
    {"192.0.2.7:73x", NULL},
    {"192.0.2.7: 73", NULL},
    {"2001:db8::1:7300", NULL},
    {"[2001:db8::1:7300", NULL},
    {"[]:7300", NULL},
    {"[:7300", NULL},
    {"[fe80::1]:7300", NULL}, /* on which network? */
};

static void addresses_are_read(void **state) {
    const struct text *row = *state;
    struct sockaddr_storage system;
    struct sockaddr_in6 six;
    struct qres_address address;
    struct qres_address again;
    char text[LINK_ADDRESS_TEXT];

    if (row->back == NULL) {
        struct contact_list contacts;

        assert_non_null(contact_list_parse(&contacts, row->name));
        return;
    }
    address = parse_address(row->name);
    link_address_write(&address, text);
    assert_string_equal(text, row->back);
    assert_int_equal(link_address_give(&address, 0, &system), 0);
    link_address_take(&again, (const struct sockaddr *)&system);
    assert_memory_equal(&again, &address, sizeof again);
    memcpy(&six, &system, sizeof six);
    if (six.sin6_scope_id != 0) { /* the system has no other place for it */
        assert_int_equal(six.sin6_addr.s6_addr[2], 0);
        assert_int_equal(six.sin6_addr.s6_addr[3], 0);
    }
}

int main(void) {
    struct rows rows = {0};

    ROWS_TABLE(&rows, sockets_talk, places);
    ROWS_TEST(&rows, calls_go_again_by_themselves);
    ROWS_TEST(&rows, batches_keep_order_and_sizes);
    ROWS_TABLE(&rows, addresses_are_read, texts);
    return rows_run("udp", &rows);
}
