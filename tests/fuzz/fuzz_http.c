/*
 * fuzz_http.c: arbitrary bytes to the HTTP server, on several connections.
 *
 * Tests: fuzz of host/protocol/http. The input is a list of actions, each a
 * connection, a kind and its arguments. No request reaches the handler without
 * credentials, paths are normalised, and all limits and counts hold.
 */
#include <sys/socket.h>
#include <unistd.h>

#include "fuzz.h"
#include "http_exchange.h"

#define TOKEN "0123456789abcdef"

enum { CLIENTS = 6, BODY_MAX = 300000, ACTIONS_MAX = 200, PASSES = 4 };
enum action { SEND, REPEAT, READ, HALF_CLOSE, CLOSE, EVENTS, ACTION_COUNT };

static struct http_server *server;
static int clients[CLIENTS];
static struct dice dice;
static struct http_caller caller;

/* ---- the handler -------------------------------------------------------- */

static void go_on(void *context) {
    static const char piece[255];

    if (dice_u8(&dice) % 2 == 0) {
        http_end(context, dice_u8(&dice) % 2 == 0);
    } else {
        http_send(context, piece, dice_u8(&dice));
    }
}

static struct http_caller *find_caller(void *context, const char *secret) {
    (void)context;
    return strcmp(secret, TOKEN) == 0 ? &caller : NULL;
}

static struct http_route describe(void *context,
                                  const struct http_request *request) {
    (void)context;
    return (struct http_route){.is_ingest =
                                   strcmp(request->path, "/write") == 0};
}

static bool screen(void *context, const struct http_request *request,
                   struct http_exchange *exchange, enum http_class *kind) {
    if (strcmp(request->path, "/forbidden") == 0) {
        http_refuse(exchange, 403, "read-only", "");
        return false;
    }
    *kind = describe(context, request).is_ingest    ? HTTP_WRITE
            : strcmp(request->path, "/health") == 0 ? HTTP_HEALTH
                                                    : HTTP_READ;
    return true;
}

static void check_request(const struct http_request *request,
                          struct http_exchange *exchange) {
    bool has_password = false;

    FUZZ_REQUIRE(request->body_size <= BODY_MAX);
    FUZZ_REQUIRE(request->word_count <= HTTP_WORDS_MOST);
    FUZZ_REQUIRE(request->path[0] == '/' && !strstr(request->path, "//") &&
                 !strstr(request->path, "/./") &&
                 !strstr(request->path, "/../"));
    for (unsigned i = 0; i < request->word_count; i++) {
        if (strncmp(request->words[i], "p=", 2) == 0) {
            FUZZ_REQUIRE(request->words[i][2] == '\0');
            has_password = true;
        }
    }
    FUZZ_REQUIRE(http_syntax_header(exchange->syntax, "Authorization") ||
                 (has_password && describe(NULL, request).is_ingest));
}

static void split_form(struct http_request request) {
    char *form = request.body_size != 0
                     ? strndup(request.body, request.body_size)
                     : NULL;

    if (form != NULL && http_multipart_split(form, &request)) {
        FUZZ_REQUIRE(request.word_count <= HTTP_WORDS_MOST);
    }
    free(form);
}

static void answer(void *context, const struct http_request *request,
                   struct http_exchange *exchange) {
    (void)context;
    check_request(request, exchange);
    split_form(*request);
    if (request->is_upgrade) {
        http_listen(exchange);
    } else if (strcmp(request->path, "/stream") == 0) {
        http_wait(exchange,
                  &(struct http_worker){.go_on = go_on, .context = exchange});
        http_begin(exchange, HTTP_JSON);
    } else if (strcmp(request->path, "/wait") == 0) {
        http_extend_timeout(exchange, 1);
    } else if (request->body_size != 0) {
        http_answer(exchange, 200, HTTP_JSON, request->body,
                    request->body_size);
    } else {
        http_refuse(exchange, 404, request->path, request->type);
    }
}

/* ---- the clients -------------------------------------------------------- */

static int connect_client(void) {
    int pair[2];

    FUZZ_REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0);
    http_adopt(server, pair[0]);
    return pair[1];
}

static void run_and_check(uv_loop_t *loop) {
    size_t memory[2] = {0, 0};
    unsigned active = 0;
    unsigned reads = 0;
    unsigned upgrades = 0;
    unsigned connected = 0;

    for (unsigned i = 0; i < PASSES; i++) {
        (void)uv_run(loop, UV_RUN_NOWAIT);
    }
    for (const struct http_exchange *each = server->exchanges; each != NULL;
         each = each->next) {
        FUZZ_REQUIRE(each->body.bytes.size <= each->body.charged);
        FUZZ_REQUIRE(each->body.charged == 0 || each->flags.is_admitted);
        memory[each->flags.is_write] += each->body.charged;
        reads += each->flags.is_admitted && !each->flags.is_write;
        upgrades += each->flags.is_admitted && each->flags.is_upgrade;
        active += each->flags.is_admitted;
        connected++;
    }
    for (unsigned i = 0; i < 2; i++) {
        FUZZ_REQUIRE(memory[i] == server->body_memory[i] &&
                     memory[i] <= 1 << 20);
    }
    FUZZ_REQUIRE(reads == server->active_reads && reads < server->active_max);
    FUZZ_REQUIRE(upgrades == server->active_upgrades);
    FUZZ_REQUIRE(active == server->active && active <= server->active_max);
    FUZZ_REQUIRE(connected == server->counts.connected &&
                 connected <= server->connections_max);
}

static void act(void) {
    static char bytes[65536];
    int *client = &clients[dice_u8(&dice) % CLIENTS];
    unsigned kind = dice_u8(&dice) % ACTION_COUNT;

    if (*client < 0) {
        *client = connect_client();
    }
    if (kind == SEND) {
        struct dice part = dice_part(&dice, sizeof bytes);

        (void)send(*client, part.data, part.size, MSG_DONTWAIT | MSG_NOSIGNAL);
    } else if (kind == REPEAT) {
        size_t size = dice_u16(&dice);

        memset(bytes, 'a', size);
        (void)send(*client, bytes, size, MSG_DONTWAIT | MSG_NOSIGNAL);
    } else if (kind == READ) {
        (void)recv(*client, bytes, sizeof bytes, MSG_DONTWAIT);
    } else if (kind == HALF_CLOSE) {
        (void)shutdown(*client, SHUT_WR);
    } else if (kind == CLOSE) {
        (void)close(*client);
        *client = -1;
    } else {
        for (unsigned count = dice_u8(&dice); count > 0; count--) {
            http_tell(server, "", "{}", 2);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static uv_loop_t loop;
    struct http_config config = {.loop = &loop,
                                 .find_caller = find_caller,
                                 .body_max = BODY_MAX,
                                 .rate_max = 1000,
                                 .screen = screen,
                                 .ask = answer,
                                 .describe = describe};
    char reason[100];
    int silent[2]; /* stands in for the listening socket */

    dice = (struct dice){data, size};
    caller = (struct http_caller){0};
    FUZZ_REQUIRE(uv_loop_init(&loop) == 0);
    FUZZ_REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, silent) == 0);
    config.socket = silent[0];
    server = http_open(&config, reason, sizeof reason);
    FUZZ_REQUIRE(server != NULL);
    server->connections_max = CLIENTS - 1;
    server->active_max = CLIENTS - 2;
    memset(clients, -1, sizeof clients);
    for (unsigned i = 0; i < ACTIONS_MAX && dice.size != 0; i++) {
        act();
        run_and_check(&loop);
    }
    http_close(server);
    run_and_check(&loop);
    FUZZ_REQUIRE(uv_loop_close(&loop) == 0);
    http_free(server);
    for (unsigned i = 0; i < CLIENTS; i++) {
        if (clients[i] >= 0) {
            (void)close(clients[i]);
        }
    }
    (void)close(silent[1]);
    return 0;
}
