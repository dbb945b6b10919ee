/*
 * certificate_file.c: files of public certificates, and their validity.
 *
 * Module: swarm/fleet. Spec: spec/certificates.md 3.
 */
#include "certificate_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "fault.h"
#include "output.h"
#include "qres/credentials.h"

#define YEAR_9999_US UINT64_C(253370764800000000)

enum { FILE_SIZE_MAX = CERTIFICATE_FILE_MAX * QRES_CERTIFICATE_SIZE };

int certificate_file_parse(struct certificate_file *file, const uint8_t *bytes,
                           size_t size) {
    struct certificate_file found = {.count = size / QRES_CERTIFICATE_SIZE};

    if (size == 0 || size > FILE_SIZE_MAX ||
        size % QRES_CERTIFICATE_SIZE != 0) {
        return QRES_E_DATA;
    }
    for (size_t i = 0; i < found.count; i++) {
        int result = qres_certificate_unpack(&found.list[i],
                                             bytes + i * QRES_CERTIFICATE_SIZE);

        if (result != QRES_OK) {
            return result;
        }
        if (i != 0 &&
            !qres_certificate_renews(&found.list[i], &found.list[i - 1])) {
            return QRES_E_DATA;
        }
    }
    *file = found;
    return QRES_OK;
}

int certificate_file_read(struct certificate_file *file, const char *path) {
    uint8_t bytes[FILE_SIZE_MAX + 1];
    FILE *in = fopen(path, "rbe");
    size_t size;
    int error;

    if (in == NULL) {
        return errno == ENOENT ? QRES_E_FOUND : QRES_E_IO;
    }
    size = fread(bytes, 1, sizeof bytes, in);
    error = ferror(in) ? errno : 0;
    (void)fclose(in);
    errno = error;
    return error != 0 ? QRES_E_IO : certificate_file_parse(file, bytes, size);
}

int certificate_file_write(const struct certificate_file *file,
                           const char *path, struct fault *fault) {
    struct output output;
    int result = output_open(&output, path, true, fault);

    for (size_t i = 0; result == QRES_OK && i < file->count; i++) {
        uint8_t bytes[QRES_CERTIFICATE_SIZE];

        qres_certificate_pack(&file->list[i], bytes);
        result = output_write(&output, bytes, sizeof bytes, fault);
    }
    return output_finish(&output, result, fault);
}

void certificate_file_add(struct certificate_file *file,
                          const struct qres_certificate *certificate) {
    struct qres_certificate *list = file->list;
    size_t place = 0;

    while (place < file->count && list[place].serial < certificate->serial) {
        place++;
    }
    if (place < file->count && list[place].serial == certificate->serial) {
        list[place] = *certificate;
    } else if (file->count < CERTIFICATE_FILE_MAX) {
        memmove(list + place + 1, list + place,
                (file->count++ - place) * sizeof *list);
        list[place] = *certificate;
    } else if (place != 0) {
        memmove(list, list + 1, (place - 1) * sizeof *list);
        list[place - 1] = *certificate;
    }
}

uint64_t certificate_epoch(const struct qres_swarm_policy *policy,
                           uint64_t time_us) {
    return time_us < policy->start_us
               ? 0
               : (time_us - policy->start_us) / policy->period_us /
                     QRES_EPOCH_ROUNDS;
}

uint64_t certificate_epoch_start_us(const struct qres_swarm_policy *policy,
                                    uint64_t epoch) {
    return epoch > certificate_epoch(policy, YEAR_9999_US)
               ? YEAR_9999_US
               : policy->start_us +
                     epoch * QRES_EPOCH_ROUNDS * policy->period_us;
}
