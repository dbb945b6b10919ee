/*
 * fuzz_witness.c: any bytes as a stored fault of the witness check.
 *
 * Tests: fuzz of recorder/monitor. An accepted line has a usable model.
 */
#include <math.h>

#include "fuzz.h"
#include "witness_check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *line = string_copy(size != 0 ? (const char *)data : "", size);
    char text[WITNESS_TEXT_SIZE];
    struct witness_fault fault;

    if (line != NULL && witness_fault_parse(line, &fault)) {
        FUZZ_REQUIRE(fault.model.peer_count <= WITNESS_PEER_MAX);
        FUZZ_REQUIRE(isfinite(fault.model.peak) && fault.model.error > 0);
        witness_fault_describe(&fault, text);
        FUZZ_REQUIRE(strchr(text, '\n') == NULL);
    }
    free(line);
    return 0;
}
