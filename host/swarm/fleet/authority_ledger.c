/*
 * authority_ledger.c: reads and writes the ledger of an authority.
 *
 * Module: swarm/fleet. Spec: spec/certificates.md 4.
 */
#include "swarm_fleet_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "certificate_file.h"
#include "fault.h"
#include "issuer.h"
#include "output.h"

enum {
    HEAD_SIZE = 16,
    ENTRY_SIZE = QRES_CERTIFICATE_SIZE + 8,
    FILE_SIZE_MAX = 64 << 20,
    PATH_SIZE = 4096
};

struct ledger_entry *ledger_newest(const struct ledger *ledger,
                                   uint64_t number) {
    struct ledger_entry *newest = NULL;

    for (size_t i = 0; i < ledger->entries.count; i++) {
        struct ledger_entry *entry = &ledger->entries.items[i];

        if (node_number(entry->certificate.serial) == number &&
            (newest == NULL ||
             entry->certificate.serial > newest->certificate.serial)) {
            newest = entry;
        }
    }
    return newest;
}

uint64_t ledger_successor(const struct ledger *ledger, uint64_t number) {
    for (size_t i = 0; i < ledger->entries.count; i++) {
        uint64_t other =
            node_number(ledger->entries.items[i].certificate.serial);

        if (ledger->entries.items[i].replaces == number && other > number) {
            return other;
        }
    }
    return 0;
}

int ledger_add(struct ledger *ledger,
               const struct qres_certificate *certificate, uint32_t replaces) {
    for (size_t i = 0; i < ledger->entries.count; i++) {
        if (ledger->entries.items[i].certificate.serial ==
            certificate->serial) {
            return QRES_OK;
        }
    }
    return ARRAY_PUSH(&ledger->entries,
                      (struct ledger_entry){*certificate, replaces, false});
}

void ledger_free(struct ledger *ledger) {
    ARRAY_FREE(&ledger->entries);
    *ledger = (struct ledger){0};
}

static int parse_entries(struct ledger *ledger, const uint8_t *bytes,
                         size_t size) {
    if (size == 0 || size % ENTRY_SIZE != 0) {
        return QRES_E_DATA;
    }
    RETURN_IF_ERROR(ARRAY_RESERVE(&ledger->entries, size / ENTRY_SIZE));
    for (; size != 0; size -= ENTRY_SIZE, bytes += ENTRY_SIZE) {
        struct ledger_entry *entry =
            &ledger->entries.items[ledger->entries.count++];
        uint32_t flags = qres_load32(bytes + QRES_CERTIFICATE_SIZE + 4);

        if (qres_certificate_unpack(&entry->certificate, bytes) != QRES_OK ||
            flags > 1) {
            return QRES_E_DATA;
        }
        entry->replaces = qres_load32(bytes + QRES_CERTIFICATE_SIZE);
        entry->is_revoked = flags != 0;
    }
    return QRES_OK;
}

int ledger_parse(struct ledger *ledger, const uint8_t *bytes, size_t size) {
    size_t common;
    int result;

    if (size < HEAD_SIZE + 4 || memcmp(bytes, "QRL1", 4) != 0) {
        return QRES_E_DATA;
    }
    if (qres_load16(bytes + 4) != 1) {
        return QRES_E_VERSION;
    }
    size -= 4;
    if (qres_load32(bytes + size) != qres_crc32c(0, bytes, size)) {
        return QRES_E_CHECKSUM;
    }
    common = qres_load16(bytes + 6);
    ledger->validity_s = qres_load64(bytes + 8);
    if (common > size - HEAD_SIZE || ledger->validity_s == 0 ||
        ledger->validity_s > LEDGER_VALIDITY_MAX_S) {
        return QRES_E_DATA;
    }
    result = join_file_parse_public(&ledger->common, &ledger->policy,
                                    bytes + HEAD_SIZE, common);
    return result != QRES_OK ? result
                             : parse_entries(ledger, bytes + HEAD_SIZE + common,
                                             size - HEAD_SIZE - common);
}

static int read_open_ledger(struct ledger *ledger, FILE *in) {
    struct stat status;
    uint8_t *bytes;
    size_t size;
    int result;

    if (fstat(fileno(in), &status) != 0) {
        return QRES_E_IO;
    }
    if (status.st_size == 0 || status.st_size > FILE_SIZE_MAX) {
        return QRES_E_DATA;
    }
    bytes = malloc((size_t)status.st_size);
    if (bytes == NULL) {
        return QRES_E_MEMORY;
    }
    size = fread(bytes, 1, (size_t)status.st_size, in);
    result = ferror(in) ? QRES_E_IO : ledger_parse(ledger, bytes, size);
    free(bytes);
    return result;
}

int ledger_read(struct ledger *ledger, const char *directory,
                struct fault *fault) {
    char path[PATH_SIZE];
    FILE *in;
    int result;

    (void)snprintf(path, sizeof path, "%s/" LEDGER_NAME, directory);
    in = fopen(path, "rbe");
    if (in == NULL) {
        return errno == ENOENT
                   ? QRES_E_FOUND
                   : fault_system(fault, "cannot open " LEDGER_NAME);
    }
    result = read_open_ledger(ledger, in);
    if (result == QRES_E_IO || result == QRES_E_MEMORY) {
        result = fault_system(fault, "cannot read " LEDGER_NAME);
    } else if (result != QRES_OK) {
        (void)fault_set(fault, result,
                        LEDGER_NAME " is corrupt or from a newer release; "
                                    "restore its latest copy, or upgrade QRES");
    }
    (void)fclose(in);
    return result;
}

static size_t pack_ledger(const struct ledger *ledger, uint8_t *out) {
    static const uint8_t magic[] = {'Q', 'R', 'L', '1', 1, 0};
    struct join_file common = ledger->common;
    size_t size;

    memset(common.secret, 0, sizeof common.secret);
    common.certificate = ledger->entries.items[0].certificate;
    size = join_file_pack(&common, out + HEAD_SIZE);
    memcpy(out, magic, sizeof magic);
    qres_store16(out + 6, (uint16_t)size);
    qres_store64(out + 8, ledger->validity_s);
    size += HEAD_SIZE;
    for (size_t i = 0; i < ledger->entries.count; i++, size += ENTRY_SIZE) {
        const struct ledger_entry *entry = &ledger->entries.items[i];

        qres_certificate_pack(&entry->certificate, out + size);
        qres_store32(out + size + QRES_CERTIFICATE_SIZE, entry->replaces);
        qres_store32(out + size + QRES_CERTIFICATE_SIZE + 4, entry->is_revoked);
    }
    qres_store32(out + size, qres_crc32c(0, out, size));
    return size + 4;
}

int ledger_write(const struct ledger *ledger, const char *directory,
                 struct fault *fault) {
    size_t room =
        HEAD_SIZE + JOIN_FILE_SIZE_MAX + ledger->entries.count * ENTRY_SIZE + 4;
    uint8_t *bytes;
    struct output output;
    char path[PATH_SIZE];
    int result;

    QRES_ASSERT(ledger->entries.count != 0);
    if (room > FILE_SIZE_MAX) {
        return fault_set(fault, QRES_E_LIMIT,
                         LEDGER_NAME " is full; create a new swarm");
    }
    bytes = malloc(room);
    if (bytes == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    (void)snprintf(path, sizeof path, "%s/" LEDGER_NAME, directory);
    result = output_open(&output, path, true, fault);
    if (result == QRES_OK) {
        result =
            output_write(&output, bytes, pack_ledger(ledger, bytes), fault);
    }
    free(bytes);
    return output_finish(&output, result, fault);
}
