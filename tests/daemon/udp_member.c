/*
 * udp_member.c: qres/member.h on a loopback socket, for test_udp_member.py.
 *
 * Usage: udp_member JOIN_FILE [CERTIFICATE_FILE HOST:PORT]
 *
 * It keeps submitting one vector, and prints each model digest. Without
 * an address, it only opens the member and prints the required memory.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "../conformance/member_net.h"
#include "base_os.h"
#include "link_udp.h"
#include "swarm_crypto.h"
#include "swarm_fleet_private.h"
#include "wall_clock.h"

static void on_random(void *context, void *out, size_t size) {
    (void)context;
    randombytes_buf(out, size);
}

static void on_send(void *context, const struct qres_address *to,
                    const uint8_t *bytes, size_t size) {
    struct sockaddr_storage address;

    if (link_address_give(to, 1, &address) == QRES_OK) {
        (void)sendto(*(const int *)context, bytes, size, 0,
                     (struct sockaddr *)&address, sizeof(struct sockaddr_in));
    }
}

static void require(int result) {
    if (result != QRES_OK) {
        (void)fprintf(stderr, "udp_member: %s\n", qres_result_name(result));
        exit(1);
    }
}

static size_t read_file(const char *path, uint8_t *bytes, size_t size) {
    FILE *file = fopen(path, "rb");

    if (file == NULL) {
        return 0;
    }
    size = fread(bytes, 1, size, file);
    (void)fclose(file);
    return size;
}

static void receive(struct qres_member *member, int socket) {
    struct pollfd ready = {.fd = socket, .events = POLLIN};
    struct sockaddr_storage address;
    struct qres_address from;
    socklen_t length = sizeof address;
    uint8_t bytes[QRES_LINK_DATAGRAM_MAX];
    ssize_t size = poll(&ready, 1, 5) != 1
                       ? 0
                       : recvfrom(socket, bytes, sizeof bytes, 0,
                                  (struct sockaddr *)&address, &length);

    if (size > 0) {
        link_address_take(&from, (struct sockaddr *)&address);
        qres_member_receive(member, wall_clock_us(), &from, bytes,
                            (size_t)size);
    }
}

static void train(struct qres_member *member) {
    static int32_t values[QRES_LENGTH_MAX];
    unsigned events = qres_member_poll(member, wall_clock_us());
    struct qres_member_status status;
    struct qres_member_model model;
    char digest[2 * QRES_BLAKE3_SIZE + 1];

    qres_member_get_model(member, &model);
    qres_member_get_status(member, &status);
    if (events != 0) {
        (void)puts(sodium_bin2hex(digest, sizeof digest, model.digest,
                                  sizeof model.digest));
        (void)fflush(stdout);
    }
    if (status.state == QRES_MEMBER_READY && !status.has_submission) {
        values[0] = 1 << 16;
        require(qres_member_submit(member, values, model.count, UINT16_MAX));
    }
}

int main(int argc, char **argv) {
    static uint64_t memory[65536];
    static struct device_flash flash[2];
    static uint8_t files[2][4096];
    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    struct qres_member_config config = {.join_file = files[0],
                                        .crypto = &sodium_crypto,
                                        .random = on_random,
                                        .send = on_send,
                                        .context = &udp,
                                        .journal = device_format(&flash[0]),
                                        .checkpoints =
                                            device_format(&flash[1])};
    struct net_address address;
    struct net_endpoint local;
    struct qres_member *member;
    size_t size = sizeof memory;

    if (argc < 2 || udp < 0 || sodium_init() < 0 ||
        !wall_clock_set(getenv(WALL_CLOCK_NAME))) {
        return 2;
    }
    config.join_file_size = read_file(argv[1], files[0], sizeof *files);
    config.protocol = files[0][4] == QRES_JOIN_VERSION_TRAINING
                          ? qres_member_committee()
                          : qres_member_gossip();
    require(qres_member_open(&member, &config, memory, &size, wall_clock_us()));
    if (argc < 4) {
        return printf("%zu bytes\n", size) < 0;
    }
    require(qres_member_renew(member, files[1],
                              read_file(argv[2], files[1], sizeof *files)));
    if (!net_address_parse(&address, argv[3], 0) ||
        net_address_resolve_one(&address, &local) != NULL ||
        bind(udp, &local.any, sizeof local.v4) != 0) {
        return 2;
    }
    for (;;) {
        receive(member, udp);
        train(member);
    }
}
