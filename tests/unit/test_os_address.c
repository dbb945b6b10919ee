/*
 * test_os_address.c: parses and resolves addresses, without a name server.
 *
 * Tests: module base/os, "Net address" in base_os.h.
 */
#include "base_os.h"

#include <string.h>

#include "rows.h"

#define LABEL_63                                                               \
    "abcdefghijklmnopqrstuvwxyzabcdefghijklmnopqrstuvwxyzabcdefghijk"

struct address_spelling {
    const char *name;   /* the text */
    const char *strict; /* formatted again; NULL: invalid */
    const char *loose;  /* the same, with NET_LOOSE_HOST */
};

static const struct address_spelling address_spellings[] = {
    {"7300", "7300", "7300"},
    {"0", "0", "0"},
    {"192.0.2.7:065535", "192.0.2.7:65535", "192.0.2.7:65535"},
    {"[fe80::1%lo]:1", "[fe80::1%lo]:1", "[fe80::1%lo]:1"},
    {"a-1.example.:1", "a-1.example.:1", "a-1.example.:1"},
    {LABEL_63 ":1", LABEL_63 ":1", LABEL_63 ":1"},
    {":7300", NULL, "7300"},
    {"::1:7300", NULL, "[::1]:7300"},
    {":::7300", NULL, "[::]:7300"},
    {"[192.0.2.7]:1", NULL, "192.0.2.7:1"},
    {"[localhost]:1", NULL, "localhost:1"},
    {"127.1:1", NULL, "127.1:1"},
    {"", NULL, NULL},
    {"65536", NULL, NULL},
    {"18446744073709551617", NULL, NULL},
    {"-1", NULL, NULL},
    {" 1", NULL, NULL},
    {"::1", NULL, NULL},
    {"[::1]", NULL, NULL},
    {"[::1]:", NULL, NULL},
    {"[::1:1", NULL, NULL},
    {"[]:1", NULL, NULL},
    {"[::1%]:1", NULL, NULL},
    {"localhost", NULL, NULL},
    {"localhost:domain", NULL, NULL},
    {"a..b:1", NULL, NULL},
    {"a b:1", NULL, NULL},
    {"http://localhost:1", NULL, NULL},
    {LABEL_63 "l:1", NULL, NULL},
    {LABEL_63 "." LABEL_63 "." LABEL_63 "." LABEL_63 ".a:1", NULL, NULL},
};

static void expect_spelling(const char *text, unsigned spellings,
                            const char *expected) {
    struct net_address address;
    char formatted[NET_TEXT_SIZE];

    assert_int_equal(net_address_parse(&address, text, spellings),
                     expected != NULL);
    if (expected != NULL) {
        net_address_format(&address, formatted);
        assert_string_equal(formatted, expected);
    }
}

static void parses_spellings(void **state) {
    const struct address_spelling *row = *state;

    expect_spelling(row->name, 0, row->strict);
    expect_spelling(row->name, NET_LOOSE_HOST, row->loose);
}

struct address_lookup {
    const char *name;    /* the text */
    const char *numeric; /* NULL: it cannot be resolved */
    bool is_loopback;
};

static const struct address_lookup address_lookups[] = {
    {"80", "127.0.0.1:80", true},
    {"localhost:80", "127.0.0.1:80", true},
    {"127.8.9.1:80", "127.8.9.1:80", true},
    {"[0:0::1]:80", "[::1]:80", true},
    {"[::ffff:127.0.0.1]:80", "127.0.0.1:80", true},
    {"[::ffff:192.0.2.7]:80", "192.0.2.7:80", false},
    {"[::ffff:0.0.0.0]:80", "0.0.0.0:80", false},
    {"[127::1]:80", "[127::1]:80", false},
    {"[::]:80", "[::]:80", false},
    {"[fe80::1%lo]:80", "[fe80::1%lo]:80", false},
    {"[fe80::1%nonesuch]:80", NULL, false},
};

static void resolves_addresses(void **state) {
    const struct address_lookup *row = *state;
    struct net_address address;
    struct net_endpoint endpoint;
    char text[NET_TEXT_SIZE];

    assert_true(net_address_parse(&address, row->name, 0));
    assert_int_equal(net_address_resolve_one(&address, &endpoint) == NULL,
                     row->numeric != NULL);
    if (row->numeric != NULL) {
        net_endpoint_address(&endpoint, &address);
        net_address_format(&address, text);
        assert_string_equal(text, row->numeric);
        assert_int_equal(net_endpoint_is_loopback(&endpoint), row->is_loopback);
    }
}

int main(void) {
    struct rows rows = {0};

    ROWS_TABLE(&rows, parses_spellings, address_spellings);
    ROWS_TABLE(&rows, resolves_addresses, address_lookups);
    return rows_run("os", &rows);
}
