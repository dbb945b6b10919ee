/*
 * test_member.c: a new swarm's files, and what machines make of them.
 *
 * Tests: host room member. Spec: spec/join_file.md.
 */
#include "rows.h"

#include "swarm_founding.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fault.h"
#include "secret_file.h"
#include "swarm_crypto.h"

enum { NODES = 12 };

static char name[200];
static char path[300];

static const char *file_of(const char *file) {
    (void)snprintf(path, sizeof path, "%s/%s", name, file);
    return path;
}

static const char *machine(unsigned number) {
    char file[32];

    (void)snprintf(file, sizeof file, "node-%02u.join", number);
    return file_of(file);
}

static struct swarm_founding founding(void) {
    const char *top = getenv("TMPDIR");
    struct swarm_founding own = {.name = name,
                                 .nodes = NODES,
                                 .network = SWARM_RADIO,
                                 .start_us = UINT64_C(1800000000000000),
                                 .contacts = {{{NET_HOST_IPV6, 7300, "100::"},
                                               {NET_HOST_IPV6, 7300, "200::"}},
                                              2}};

    (void)snprintf(name, sizeof name, "%s/swarm_%ld",
                   top != NULL ? top : "/tmp", (long)getpid());
    return own;
}

static void clear(void) {
    for (unsigned i = 1; i <= NODES; i++) {
        assert_int_equal(unlink(machine(i)), 0);
    }
    assert_int_equal(unlink(file_of("authority.key")), 0);
    assert_int_equal(unlink(file_of(".issued")), 0);
    assert_int_equal(unlink(file_of(".ledger")), 0);
    assert_int_equal(rmdir(name), 0); /* there was nothing else in it */
}

static void each_machine_has_a_file(void **state) {
    struct swarm_founding own = founding();
    struct join_file files[NODES];
    struct fault fault = {0};
    struct node_keys authority;
    struct stat status;

    (void)state;
    assert_int_equal(swarm_found(&own, &fault), QRES_OK);
    assert_int_equal(node_keys_read(&authority, file_of("authority.key")),
                     QRES_OK);
    for (unsigned i = 0; i < NODES; i++) {
        struct join_file *file = &files[i];
        struct qres_swarm_policy policy;

        assert_int_equal(join_file_read(file, &policy, machine(i + 1)),
                         QRES_OK);
        assert_int_equal(stat(path, &status), 0);
        assert_int_equal(status.st_mode & 0777, 0600);
        assert_memory_equal(policy.authority, authority.sign_public,
                            QRES_KEY_SIZE);
        assert_int_equal(policy.fleet, NODES);
        assert_int_equal(policy.ripening, 6);
        assert_int_equal(file->certificate.serial, i + 1);
        assert_int_equal(file->contact_count, 2);
        assert_int_equal(file->contacts[1].bytes[0], 2);
        assert_string_equal(file->name, strrchr(name, '/') + 1);
        for (unsigned k = 0; k < i; k++) {
            assert_true(memcmp(files[k].secret, file->secret,
                               sizeof file->secret) != 0);
        }
    }
    assert_int_equal(stat(name, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0700);
    assert_int_equal(swarm_found(&own, &fault), QRES_E_EXISTS);
    assert_non_null(strstr(fault.reason, "File exists"));
    clear();
}

/* Everything in a file is looked at. */
static void damaged_files_are_refused(void **state) {
    struct swarm_founding own = founding();
    struct qres_swarm_policy policy;
    struct fault fault = {0};
    struct join_file file;
    uint8_t bytes[JOIN_FILE_SIZE_MAX + 1];
    size_t size;
    FILE *out;

    (void)state;
    assert_int_equal(join_file_read(&file, &policy, "/nowhere/x"),
                     QRES_E_FOUND);
    assert_int_equal(swarm_found(&own, &fault), QRES_OK);
    out = fopen(machine(1), "r+b");
    assert_non_null(out);
    size = fread(bytes, 1, sizeof bytes, out);
    assert_int_equal(size, 472 + 2 * 18 + 4);
    for (size_t i = 0; i < size; i += i < 8 ? 1 : 9) {
        /* With a sum that fits, too: then signatures and keys must tell. */
        for (unsigned sum = 0; sum < 2; sum++) {
            uint8_t changed[sizeof bytes];

            memcpy(changed, bytes, size);
            changed[i] ^= 1;
            if (sum == 1) {
                qres_store32(changed + size - 4,
                             qres_crc32c(0, changed, size - 4));
            }
            rewind(out);
            assert_int_equal(fwrite(changed, 1, size, out), size);
            assert_int_equal(fflush(out), 0);
            if (sum == 0 || i < 440) { /* name and contacts are nobody's */
                assert_true(join_file_read(&file, &policy, path) != QRES_OK);
            }
        }
    }
    assert_int_equal(fclose(out), 0);
    assert_int_equal(chmod(path, 0640), 0);
    assert_int_equal(join_file_read(&file, &policy, path), QRES_E_STATE);
    clear();
}

/* ---- a disk that fails --------------------------------------------------- */

static unsigned syncs;    /* that there were */
static unsigned fails_at; /* this one; 0: none */

/* In the place of the system's. */
int fsync(int file) {
    (void)file;
    if (++syncs != fails_at) {
        return 0;
    }
    errno = EIO;
    return -1;
}

/* Half a fleet could not be completed, nor files that nobody was told of. */
static void failed_founding_leaves_nothing(void **state) {
    struct swarm_founding own = founding();
    unsigned count;

    (void)state;
    own.nodes = 1;
    for (fails_at = 1;; fails_at++) {
        struct fault fault = {0};
        int result;

        syncs = 0;
        result = swarm_found(&own, &fault);
        count = syncs;
        if (result == QRES_OK) {
            break;
        }
        assert_int_equal(result, QRES_E_IO);
        assert_non_null(strstr(fault.reason, strerror(EIO)));
        assert_int_equal(access(name, F_OK), -1);
    }
    fails_at = 0;
    assert_int_equal(count, 4 * 2 + 1); /* each file and its name, the folder */
    assert_int_equal(unlink(machine(1)), 0);
    assert_int_equal(unlink(file_of("authority.key")), 0);
    assert_int_equal(unlink(file_of(".issued")), 0);
    assert_int_equal(unlink(file_of(".ledger")), 0);
    assert_int_equal(rmdir(name), 0);
}

static void failed_secret_leaves_nothing(void **state) {
    (void)state;
    (void)founding();
    for (fails_at = 1; fails_at <= 2; fails_at++) {
        syncs = 0;
        assert_int_equal(secret_file_write(name, (const uint8_t *)"x", 1),
                         QRES_E_IO);
        assert_int_equal(errno, EIO);
        assert_int_equal(access(name, F_OK), -1);
    }
    fails_at = 0;
}

/* ---- two machines ------------------------------------------------------- */

struct box {
    struct qres_link_session session;
    struct qres_link_config config;
    struct qres_swarm_policy policy;
    struct join_file file;
    struct node_keys keys;
    struct qres_link_peer places[2];
    struct link_tables tables;
    struct box *other;
    struct qres_address address;
    char heard[8];
    uint8_t came[8][QRES_LINK_ANSWER_SIZE]; /* datagrams, in order */
    size_t sizes[8];
    unsigned count;
    unsigned taken;
};

static void carry(void *context, const struct qres_link_effect *effect) {
    struct box *box = context;

    if (effect->kind == QRES_LINK_SEND) {
        struct box *other = box->other;

        assert_true(other->count < 8 && effect->size <= QRES_LINK_ANSWER_SIZE);
        memcpy(other->came[other->count], effect->bytes, effect->size);
        other->sizes[other->count++] = effect->size;
    } else if (effect->kind == QRES_LINK_DATAGRAM) {
        memcpy(box->heard, effect->bytes, effect->size);
        assert_int_equal(effect->serial, box->other->file.certificate.serial);
    }
}

/* 0 if nothing has come. */
static int hear_next(struct box *box) {
    unsigned next = box->taken;

    if (next == box->count) {
        return 0;
    }
    box->taken++;
    qres_link_receive(&box->session, box->policy.start_us, &box->other->address,
                      box->came[next], box->sizes[next]);
    return 1;
}

static void open_box(struct box *box, unsigned number) {
    assert_int_equal(join_file_read(&box->file, &box->policy, machine(number)),
                     QRES_OK);
    node_keys_derive(&box->keys, box->file.secret);
    box->address.bytes[0] = (uint8_t)number;
    box->config =
        (struct qres_link_config){.policy = &box->policy,
                                  .certificate = &box->file.certificate,
                                  .signer = node_keys_signer(&box->keys),
                                  .peers = box->places,
                                  .peer_count = 2,
                                  .effect = carry,
                                  .context = box};
    link_config_complete(&box->config, &box->tables, box->keys.link_secret);
    qres_link_begin(&box->session, &box->config, box->policy.start_us);
}

static void machines_link_by_their_files(void **state) {
    static struct box boxes[2];
    struct swarm_founding own = founding();
    struct fault fault = {0};

    (void)state;
    assert_int_equal(swarm_found(&own, &fault), QRES_OK);
    for (unsigned i = 0; i < 2; i++) {
        boxes[i].other = &boxes[1 - i];
        open_box(&boxes[i], 3 + i);
    }
    qres_link_send(&boxes[0].session, boxes[0].policy.start_us,
                   &boxes[1].address, (const uint8_t *)"well", 5);
    while (hear_next(&boxes[0]) || hear_next(&boxes[1])) {
    }
    assert_string_equal(boxes[1].heard, "well");
    clear();
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, each_machine_has_a_file);
    ROWS_TEST(&rows, damaged_files_are_refused);
    ROWS_TEST(&rows, failed_founding_leaves_nothing);
    ROWS_TEST(&rows, failed_secret_leaves_nothing);
    ROWS_TEST(&rows, machines_link_by_their_files);
    return rows_run("member", &rows);
}
