/*
 * no_link_extras.c: predictive links without genes and series detection.
 *
 * Bindings: wasm. The replay of qres.wasm creates its own link, which uses
 * neither. These functions override those of core/. Only a link with a gene or
 * a series could reach the functions that trap.
 */
#include "qres/gene.h"
#include "qres/packet.h"

struct learner;

int qres_gene_unpack(struct qres_gene *gene, const uint8_t *data, size_t size) {
    (void)gene;
    (void)data;
    (void)size;
    return QRES_E_VERSION;
}

int qres_gene_program(const struct qres_gene *gene,
                      struct qres_program *program) {
    (void)gene;
    (void)program;
    return QRES_E_VERSION;
}

void qres_vm_install(struct qres_vm *vm, const struct qres_program *program) {
    (void)vm;
    (void)program;
    __builtin_trap();
}

void qres_vm_follow(struct qres_vm *vm, const struct qres_program *program,
                    int64_t sample) {
    (void)sample;
    qres_vm_install(vm, program);
}

const struct qres_ears *qres_packet_series(void) {
    return NULL;
}

int qres_packet_seeker_open(struct qres_packet_seeker **opened,
                            const struct qres_link *link, void *memory,
                            size_t size) {
    (void)opened;
    (void)link;
    (void)memory;
    (void)size;
    __builtin_trap();
}

void qres_learner_series(struct learner *learner, uint32_t index,
                         const uint8_t *samples, size_t rows) {
    (void)learner;
    (void)index;
    (void)samples;
    (void)rows;
    __builtin_trap();
}
