/*
 * predictor_file.c: loads a user's predictor, a gene or a shared library.
 *
 * Module: recorder/monitor.
 */
#include "recorder_monitor_private.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#if defined(__ELF__)
#include <link.h>
#endif

#include "column_learner.h"
#include "store_folder.h"

#define NEURON_STATE_MAX ((size_t)64 << 20) /* bytes */

static int load_gene(struct predictor_file *file, struct fault *fault) {
    struct qres_program program;
    struct qres_blake3 hash;
    struct gene_copy copy;
    int result = gene_copy_load(&copy, file->path, NULL, fault);

    if (result == QRES_OK &&
        qres_gene_program(&copy.gene, &program) != QRES_OK) {
        result = fault_set(fault, QRES_E_DATA,
                           "a %s gene cannot be used as a predictor; use a "
                           "linear or code gene, such as one from `qres gene "
                           "asm`",
                           gene_kind_name(copy.gene.kind));
    }
    if (result == QRES_OK) {
        qres_gene_id(&hash, copy.bytes, copy.size, file->id);
        file->gene = copy.bytes;
        file->gene_size = copy.size;
        copy.bytes = NULL;
    }
    gene_copy_free(&copy);
    return result;
}

#if defined(__ELF__)

typedef ElfW(Ehdr) elf_header;

static int check_library(const struct stat *facts, const elf_header *header,
                         struct fault *fault) {
    uint64_t size = (uint64_t)facts->st_size;

    if ((facts->st_mode & (S_IWGRP | S_IWOTH)) != 0) {
        return fault_set(fault, QRES_E_STATE,
                         "other users can write this library, and qresd would "
                         "run their code; run chmod go-w on it");
    }
    if (facts->st_uid != 0 && facts->st_uid != geteuid()) {
        return fault_set(fault, QRES_E_STATE,
                         "this library belongs to user %lu; it must belong to "
                         "root or to the user that runs qresd",
                         (unsigned long)facts->st_uid);
    }
    if (header->e_ident[EI_CLASS] !=
        (sizeof(void *) == 8 ? ELFCLASS64 : ELFCLASS32)) {
        return fault_set(fault, QRES_E_DATA,
                         "not a %zu-bit library; compile it for this machine",
                         8 * sizeof(void *));
    }
    /* The loader crashes on missing pages. Linkers put this table last. */
    if (header->e_shoff > size ||
        (uint64_t)header->e_shnum * header->e_shentsize >
            size - header->e_shoff) {
        return fault_set(fault, QRES_E_END,
                         "truncated library; copy or compile it again");
    }
    return QRES_OK;
}

static int find_neuron(struct predictor_file *file, struct fault *fault) {
    const uint32_t *abi = dlsym(file->library, "qres_predictor_abi");
    const struct qres_neuron_ops *ops = dlsym(file->library, "qres_predictor");

    if (abi == NULL || ops == NULL) {
        return fault_set(fault, QRES_E_FOUND,
                         "the library does not export %s; define it as in "
                         "examples/cycle_predictor.c",
                         ops == NULL ? "qres_predictor" : "qres_predictor_abi");
    }
    if (*abi != QRES_NEURON_ABI) {
        return fault_set(fault, QRES_E_VERSION,
                         "qres_predictor_abi is %lu, expected %d; compile the "
                         "library with the headers of this version",
                         (unsigned long)*abi, QRES_NEURON_ABI);
    }
    if (ops->name == NULL || ops->init == NULL || ops->predict == NULL ||
        ops->spread == NULL || ops->learn == NULL || ops->tick == NULL) {
        return fault_set(fault, QRES_E_DATA,
                         "qres_predictor is incomplete; set name, init, "
                         "predict, spread, learn and tick");
    }
    if (ops->size == 0 || ops->size > NEURON_STATE_MAX) {
        return fault_set(fault, QRES_E_RANGE,
                         "qres_predictor.size is %zu; expected 1 to %zu bytes",
                         ops->size, NEURON_STATE_MAX);
    }
    file->neuron = ops;
    return QRES_OK;
}

/*
 * Loading through the descriptor maps exactly the file that was checked, and
 * uses no search path. The loader caches libraries by name, so the descriptor
 * stays open: a reload then validates a replaced file under another name.
 */
static int load_library(struct predictor_file *file, int fd,
                        struct fault *fault) {
    char name[32];
    int size = snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    const char *error;

    file->library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    if (file->library != NULL) {
        file->library_fd = fd;
        return find_neuron(file, fault);
    }
    error = dlerror();
    if (strncmp(error, name, (size_t)size) == 0) {
        error += size + (int)strspn(error + size, ": ");
    }
    return fault_set(fault, QRES_E_DATA,
                     "cannot load the library: %.100s; compile it for this "
                     "machine with -shared -fPIC",
                     error);
}

static int load_file(struct predictor_file *file, int fd, struct fault *fault) {
    elf_header header = {0};
    struct stat facts;
    int result;

    if (fstat(fd, &facts) != 0 ||
        (S_ISREG(facts.st_mode) && read(fd, &header, sizeof header) < 0)) {
        return fault_system(fault, "cannot read the predictor");
    }
    if (memcmp(header.e_ident, "QG", 2) == 0) {
        return load_gene(file, fault);
    }
    if (memcmp(header.e_ident, ELFMAG, SELFMAG) != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "not a predictor; expected a gene from `qres gene "
                         "asm` or `qres gene export`, or a shared library");
    }
    result = check_library(&facts, &header, fault);
    return result == QRES_OK ? load_library(file, fd, fault) : result;
}

#else

/* A library is loaded only after it was checked, and the checks are for ELF. */
static int load_file(struct predictor_file *file, int fd, struct fault *fault) {
    char magic[2] = {0};

    if (pread(fd, magic, sizeof magic, 0) < 0) {
        return fault_system(fault, "cannot read the predictor");
    }
    if (memcmp(magic, "QG", sizeof magic) != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "not a gene, and shared libraries as predictors "
                         "require Linux; use a gene from `qres gene asm`");
    }
    return load_gene(file, fault);
}

#endif

int predictor_file_open(struct predictor_file *file, const char *path,
                        struct fault *fault) {
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    int result;

    *file = (struct predictor_file){.path = path};
    if (fd < 0) {
        return fault_system(fault, "cannot open the predictor");
    }
    result = load_file(file, fd, fault);
    if (file->library == NULL) {
        (void)close(fd);
    }
    return result;
}

void predictor_file_close(struct predictor_file *file) {
    if (file->library != NULL) {
        (void)dlclose(file->library);
        (void)close(file->library_fd);
    }
    free(file->gene);
    *file = (struct predictor_file){0};
}
