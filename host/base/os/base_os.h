/*
 * base_os.h: sockets, child processes and other POSIX services.
 *
 * Module: base/os. The file library does not use this module, and it is not
 * built for Windows.
 */
#ifndef QRES_HOST_BASE_OS_H
#define QRES_HOST_BASE_OS_H

#include <dlfcn.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

struct fault;

/* ==== Child process (child_process.c) ===================================== */

/*
 * Starts child processes, reads their output and stops them. Requires libuv.
 *
 *   const char *arguments[] = {"-c", path, NULL};
 *   const struct child_config config = {
 *       .loop = loop, .program = "wc", .arguments = arguments,
 *       .output_max = 256, .on_end = on_counted, .context = job};
 *   int error = child_start(&job->child, &config);
 *
 * A child stays in the caller's process group. Errors are libuv's codes. Except
 * for child_run(), call these functions on the thread of the loop.
 */

struct child;

/*
 * The standard stream of the child that the caller reads. Of the other two,
 * standard error is inherited, and input and output are /dev/null.
 */
enum child_channel {
    /* Standard output, until the last process that has it open closes it. */
    CHILD_STDOUT,
    /* The same with standard input, as a socket for both directions. */
    CHILD_SOCKET,
    /*
     * Standard error, until the child exits. Processes that it leaves running
     * can still write there, and their output is discarded.
     */
    CHILD_STDERR
};

struct child_result {
    bool has_failed; /* a signal ended it, or its exit status is not 0 */
    bool has_timed_out;
    char failure[80]; /* "exited with status 3"; empty unless it has failed */
    void *output;     /* [size] not consumed; aligned, and followed by a NUL */
    size_t size;
};

/* The strings are needed only during child_start(). */
struct child_config {
    struct uv_loop_s *loop;
    const char *program;          /* searched for in PATH if it has no slash */
    const char *name;             /* its argv[0]; NULL: `program` */
    const char *subcommand;       /* the first argument; or NULL */
    const char *const *arguments; /* the others, followed by NULL */
    const char *const *variables; /* optional: "NAME=VALUE" to add, likewise */
    enum child_channel channel;
    int priority;          /* UV_PRIORITY_*; 0: inherited */
    bool ends_with_parent; /* requires child_bind_to_parent() in the child */
    /*
     * Output collects in a buffer that grows up to this size. If that stays
     * full, the channel is closed, and the child's next write gets SIGPIPE.
     */
    size_t output_max;
    /*
     * Optional. Receives the whole buffer whenever it has grown, and returns
     * the number of bytes to remove from its start.
     */
    size_t (*on_output)(void *context, void *output, size_t size);
    /*
     * Called once, from the loop, after both the exit and the end of the
     * output. It may free `context` or start another child.
     */
    void (*on_end)(void *context, const struct child_result *result);
    void *context;
};

/*
 * Starts a child with default signal handling. Returns 0 and sets `*handle`,
 * which is reset to NULL just before on_end() and must not move until then.
 * After an error, `*handle` is unchanged and no callback follows.
 */
int child_start(struct child **handle, const struct child_config *config);

/* Back pressure: the child blocks once the channel is full. */
void child_pause(struct child *child);
void child_resume(struct child *child);

/* Sends a signal, unless the child is NULL or has exited. Reading continues. */
void child_kill(struct child *child, int signal);
/* Sends SIGKILL if the child still runs `timeout_ms` from now. */
void child_set_timeout(struct child *child, uint64_t timeout_ms);
/*
 * Lets a child with CHILD_STDERR run on, and calls on_end() without a failure.
 * Nothing reaps that child, so use this only when the caller is about to exit.
 * Accepts NULL.
 */
void child_detach(struct child *child);

int child_process_id(const struct child *child);
/* The non-blocking descriptor of the channel; -1 if it is closed or NULL. */
int child_descriptor(const struct child *child);

/*
 * For main() of a program that is started with `ends_with_parent`: on Linux,
 * the process gets SIGKILL when its parent ends. Other systems notice only a
 * parent that has ended already. Does nothing in any other process.
 */
void child_bind_to_parent(void);

/*
 * Runs a child to its end, on any thread and without a loop. All its signals
 * are blocked, so that a Ctrl-C meant for the caller does not interrupt it.
 *
 *   program    in              a path
 *   name       in              its argv[0]
 *   arguments  in              followed by NULL
 *   input      in              a descriptor for its standard input; or -1
 *   output     out  [size]     the start of its standard output
 *
 * Returns the number of bytes in `output`, or an error if it did not start.
 */
ssize_t child_run(const char *program, const char *name,
                  const char *const *arguments, int input, void *output,
                  size_t size);

/* ==== Directory owner (directory_owner.c) ================================= */

/*
 * Keeps root from leaving its files in a service's state. It changes the whole
 * process, so only programs call it.
 */

/*
 * If the process is root and another user owns the state directory, the process
 * becomes that user for good. Otherwise, or if it is missing, nothing changes.
 *
 * The owner may be unable to search a parent, as with systemd's DynamicUser.
 * The process then enters the directory, and `state` is overwritten with ".".
 * After an error, the caller must not write.
 */
int directory_owner_adopt(char *state, struct fault *fault);

/* ==== Heap (heap.c) ======================================================= */

/*
 * Memory is given back as soon as it is free. With other C libraries than glibc
 * this does nothing.
 */

/* Threads share one heap; else each keeps the most that it ever took. */
void heap_share(void);
/*
 * For a process that is short-lived, or calls heap_release() regularly: freed
 * memory is reused, which saves page faults.
 */
void heap_retain(void);
/*
 * As heap_retain, and requests huge pages for the start of the heap, which
 * saves more page faults. Call it once, early.
 */
void heap_use_huge_pages(void);
/* Extends that request by up to 14 MB, for a process that fills its heap. */
void heap_extend_huge_pages(void);
/* Returns the free pages inside the heap to the system; free() keeps them. */
void heap_release(void);

/* ==== Net address (net_address.c) ========================================= */

/*
 * Parses and resolves network addresses. An address is PORT, IPV4:PORT,
 * [IPV6]:PORT or NAME:PORT. An IPv6 address may have a zone:
 * [fe80::1%eth0]:7300.
 */

#define NET_HOST_SIZE     256
#define NET_TEXT_SIZE     (NET_HOST_SIZE + 8)
#define NET_ENDPOINTS_MAX 8

enum net_host_kind {
    NET_HOST_NONE, /* only a port was given */
    NET_HOST_IPV4,
    NET_HOST_IPV6,
    NET_HOST_NAME
};

/* Further spellings, for the options whose releases accepted them. */
enum {
    /* ":7300", "::1:7300", "[localhost]:7300", "127.1:7300" */
    NET_LOOSE_HOST = 1,
    NET_SERVICE_NAME = 2 /* "localhost:syslog", a UDP service */
};

struct net_address {
    enum net_host_kind kind;
    uint16_t port;            /* may be 0 */
    char host[NET_HOST_SIZE]; /* without brackets */
};

/* An argument for bind or connect; unused bytes are zero. */
struct net_endpoint {
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    };
    socklen_t size;
};

struct net_endpoints {
    struct net_endpoint list[NET_ENDPOINTS_MAX];
    size_t count;
};

/* Returns false if the syntax is invalid. Does not look up host names. */
bool net_address_parse(struct net_address *address, const char *text,
                       unsigned spellings);

void net_address_format(const struct net_address *address,
                        char text[NET_TEXT_SIZE]);

/*
 * Finds the endpoints in the resolver's order; blocks while it looks up a name.
 * A port alone is on the loopback interface. IPv4-mapped addresses become IPv4.
 * Returns NULL with at least one endpoint, or else a static error message.
 */
const char *net_address_resolve(const struct net_address *address,
                                struct net_endpoints *found);

/*
 * The same for a listener with one socket: the first IPv4 endpoint if there is
 * one, as it also works where IPv6 is disabled.
 */
const char *net_address_resolve_one(const struct net_address *address,
                                    struct net_endpoint *endpoint);

/* Whether only this machine can reach it. */
bool net_endpoint_is_loopback(const struct net_endpoint *endpoint);
/* Whether it is loopback, link-local, or reserved for private networks. */
bool net_endpoint_is_private(const struct net_endpoint *endpoint);

/* The numeric address of a resolved endpoint. */
void net_endpoint_address(const struct net_endpoint *endpoint,
                          struct net_address *address);

/* ==== Process load (process_load.c) ======================================= */

/* What this process takes of its machine. */

/* Zeroed is a start. */
struct process_load {
    uint64_t start_us; /* of the machine's monotonic clock, as below */
    uint64_t now_us;
    uint64_t cpu_us;  /* since the start, with processes that ended */
    uint64_t then_us; /* when the share was measured last */
    uint64_t then_cpu_us;
    double load;       /* share of a core in 10 s, or since the start */
    uint64_t resident; /* bytes */
    uint64_t anonymous;
};

/* Looks at time and processor; to be called once a second, or more often. */
void process_load_tick(struct process_load *load);
/* The same, and at memory, which is a file to read. */
void process_load_look(struct process_load *load);

/* ==== Shared library ====================================================== */

/* Finds the functions of a library that is loaded on demand. */

/*
 * Sets the function pointer at `out`. POSIX, unlike ISO C, lets an object
 * pointer hold a function's address.
 */
static inline bool shared_library_find(void *handle, const char *name,
                                       void *out) {
    void *found = dlsym(handle, name);

    memcpy(out, &found, sizeof found);
    return found != NULL;
}

/* ==== Socket peer (socket_peer.c) ========================================= */

/*
 * Whether the other end of a TCP connection belongs to root or to the user of
 * this process. False if it is remote or closed, or the system does not tell.
 */
bool socket_peer_is_trusted(int connection);

/* ==== Status socket (status_socket.c) ===================================== */

/*
 * The Unix socket STATE/run/PID of a recorder. A socket address holds about 100
 * bytes, so a longer path is reached through a descriptor of its directory. A
 * recorder that cannot create its socket leaves a locked file with the reason
 * in its place.
 */

/*
 * Both return a new stream socket, or -1 with errno. Unless `may_block`, a full
 * backlog gives EAGAIN.
 */
int status_socket_bind(const char *path);
int status_socket_connect(const char *path, bool may_block);

/*
 * For STATE/run/PID, returns the allocated path STATE/run/.PID, or NULL.
 * A swarm node answers there without starting a census.
 */
char *status_socket_check_path(const char *path);

/*
 * Writes the file with the reason. Returns a descriptor that must stay open
 * while the recorder runs, or -1.
 */
int status_socket_write_failure(const char *path, const char *reason);
/* True if `path` is that file of a running recorder; `reason` is terminated. */
bool status_socket_read_failure(const char *path, char *reason, size_t size);

#endif
