/*
 * fuzz_certificates.c: certificate files and the ledger of an authority.
 *
 * Tests: fuzz of module swarm/setup. The input is parsed as both. For the
 * ledger, a correct checksum is appended so that mutations reach the fields.
 */
#include "certificate_file.h"
#include "fuzz.h"
#include "issuer.h"
#include "swarm_fleet_private.h"

static void check_certificates(const uint8_t *data, size_t size) {
    struct certificate_file file;
    struct certificate_file sorted = {.count = 0};

    if (certificate_file_parse(&file, data, size) != QRES_OK) {
        return;
    }
    FUZZ_REQUIRE(file.count * QRES_CERTIFICATE_SIZE == size);
    for (size_t i = file.count; i-- != 0;) {
        certificate_file_add(&sorted, &file.list[i]);
    }
    for (size_t i = 0; i < file.count; i++) {
        uint8_t bytes[QRES_CERTIFICATE_SIZE];

        qres_certificate_pack(&sorted.list[i], bytes);
        FUZZ_REQUIRE(memcmp(bytes, data + i * sizeof bytes, sizeof bytes) == 0);
        FUZZ_REQUIRE(i == 0 ||
                     qres_certificate_renews(&file.list[i], file.list));
    }
}

static void check_ledger(const uint8_t *data, size_t size) {
    uint8_t *bytes = malloc(size + 4);
    struct ledger ledger = {0};
    struct qres_swarm_policy policy;
    struct join_file join;

    FUZZ_REQUIRE(bytes != NULL);
    memcpy(bytes, data, size);
    qres_store32(bytes + size, qres_crc32c(0, bytes, size));
    if (join_file_parse_public(&join, &policy, bytes, size + 4) == QRES_OK) {
        FUZZ_REQUIRE((join.privacy.blocks != 0) == (join.privacy.epsilon != 0));
    }
    if (ledger_parse(&ledger, bytes, size + 4) == QRES_OK) {
        FUZZ_REQUIRE(ledger.entries.count != 0 && ledger.validity_s != 0);
        for (size_t i = 0; i < ledger.entries.count; i++) {
            uint64_t number =
                node_number(ledger.entries.items[i].certificate.serial);
            uint64_t successor = ledger_successor(&ledger, number);

            FUZZ_REQUIRE(ledger_newest(&ledger, number) != NULL);
            FUZZ_REQUIRE(successor == 0 || successor > number);
        }
    }
    ledger_free(&ledger);
    free(bytes);
}

static void check_contacts(const uint8_t *data, size_t size) {
    char *text = strndup((const char *)data, size);
    struct contact_list list;

    FUZZ_REQUIRE(text != NULL);
    if (contact_list_parse(&list, text) == NULL) {
        struct join_file join = {.column_count = JOIN_COLUMNS};
        uint8_t bytes[JOIN_FILE_SIZE_MAX];

        join_file_set_contacts(&join, &list);
        FUZZ_REQUIRE(join.contact_count + join.named.count == list.count);
        FUZZ_REQUIRE(join_file_pack(&join, bytes) <= sizeof bytes);
    }
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size != 0) {
        check_certificates(data, size);
        check_ledger(data, size);
        check_contacts(data, size);
    }
    return 0;
}
