/*
 * decoder_prior.c: refuses an external prior without printing its digest.
 *
 * Bindings: wasm, decoder. This function overrides that of file_reader.c.
 */
#include "fault.h"
#include "file_reader.h"

int file_reader_refuse(const struct file_reader *reader, struct fault *fault) {
    (void)reader;
    return fault_set(fault, QRES_E_FOUND,
                     "the file requires an external prior");
}
