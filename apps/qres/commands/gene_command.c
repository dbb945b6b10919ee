/*
 * gene_command.c: qres gene: models that travel, shown, kept and written.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "assembler.h"
#include "base_collections.h"
#include "base_json.h"
#include "bottleneck_gene.h"
#include "choices.h"
#include "interrupt.h"

/* ---- what a gene is ----------------------------------------------------- */

static void show_json(struct json *json, const struct gene_copy *copy) {
    const struct qres_gene *gene = &copy->gene;
    char parent[2 * QRES_GENE_PARENT_SIZE + 1];
    struct qres_program program;

    (void)scalar_put_hex(gene->parent, sizeof gene->parent, parent);
    json_open(json, NULL, '{');
    json_text(json, "id", copy->id);
    json_text(json, "kind", gene_kind_name(gene->kind));
    json_count(json, "bytes", copy->size);
    json_count(json, "epoch", gene->epoch);
    json_text(json, "parent", parent);
    if (gene->fitness != QRES_GENE_UNMEASURED) {
        json_real(json, "bits_per_sample", gene->fitness / 256.0, 3);
    }
    if (qres_gene_program(gene, &program) == QRES_OK) {
        json_count(json, "instructions", program.layout.count);
        json_count(json, "fuel", program.layout.fuel);
        json_count(json, "blocks", program.layout.block_count);
    }
    json_close(json, '}');
}

static void show_text(const struct gene_copy *copy) {
    const struct qres_gene *gene = &copy->gene;
    char parent[2 * QRES_GENE_PARENT_SIZE + 1];
    struct qres_program program;

    (void)scalar_put_hex(gene->parent, sizeof gene->parent, parent);
    printf("id       %s\nkind     %s\nbytes    %zu\nepoch    %" PRIu32
           "\nparent   %s\n",
           copy->id, gene_kind_name(gene->kind), copy->size, gene->epoch,
           strspn(parent, "0") == sizeof parent - 1 ? "none" : parent);
    if (gene->fitness != QRES_GENE_UNMEASURED) {
        printf("fitness  %.3f bits per sample\n", gene->fitness / 256.0);
    } else {
        printf("fitness  not measured\n");
    }
    if (qres_gene_program(gene, &program) == QRES_OK) {
        printf("program  %u instructions, execution cost %u fuel, weight "
               "blocks: %u\n",
               program.layout.count, program.layout.fuel,
               program.layout.block_count);
    }
}

static enum exit_code show(const char *name, const struct options *options) {
    struct fault fault = {0};
    struct gene_copy copy;
    struct json json = {0};
    int result = gene_copy_load(&copy, name, options->store, &fault);

    if (result == QRES_OK && options->json) {
        show_json(&json, &copy);
    } else if (result == QRES_OK) {
        show_text(&copy);
    }
    gene_copy_free(&copy);
    return result == QRES_OK ? EXIT_CODE_DONE : fault_say(&fault, name);
}

/* ---- the store ---------------------------------------------------------- */

static void list_entry(struct json *json, const uint8_t *id,
                       const uint8_t *bytes, uint32_t size, bool is_json) {
    struct gene_copy copy = {.size = size};
    int result = qres_gene_unpack(&copy.gene, bytes, size);

    (void)scalar_put_hex(id, QRES_BLAKE3_SIZE, copy.id);
    if (result != QRES_OK) {
        return;
    }
    if (is_json) {
        show_json(json, &copy);
        return;
    }
    printf("%s  %-10s %5" PRIu32 " bytes  epoch %" PRIu32, copy.id,
           gene_kind_name(copy.gene.kind), size, copy.gene.epoch);
    if (copy.gene.fitness != QRES_GENE_UNMEASURED) {
        printf("  %.3f bits per sample", copy.gene.fitness / 256.0);
    }
    printf("\n");
}

static enum exit_code list(const char *name, const struct options *options) {
    struct fault fault = {0};
    struct gene_shelf shelf = {.is_open = false};
    struct json json = {0};
    uint8_t id[QRES_BLAKE3_SIZE];
    uint32_t size;
    bool is_there = gene_shelf_is_there(options->store);
    int result =
        is_there ? gene_shelf_open(&shelf, options->store, &fault) : QRES_OK;

    (void)name;
    if (result == QRES_OK && options->json) {
        json_open(&json, NULL, '[');
    }
    for (uint32_t i = 0;
         is_there && result == QRES_OK &&
         qres_gene_storage_list(&shelf.genes, i, id, &size) == QRES_OK;
         i++) {
        const uint8_t *bytes;

        if (qres_gene_storage_load(&shelf.genes, id, &bytes, &size) ==
            QRES_OK) {
            list_entry(&json, id, bytes, size, options->json);
        }
    }
    if (result == QRES_OK && options->json) {
        json_close(&json, ']');
    }
    gene_shelf_close(&shelf);
    return result == QRES_OK ? EXIT_CODE_DONE
                             : fault_say(&fault, options->store != NULL
                                                     ? options->store
                                                     : STORE_FOLDER_DEFAULT);
}

static enum exit_code import(const char *name, const struct options *options) {
    struct fault fault = {0};
    struct gene_copy copy;
    struct gene_shelf shelf = {.is_open = false};
    struct qres_blake3 hash;
    uint8_t id[QRES_BLAKE3_SIZE];
    int result = gene_copy_load(&copy, name, options->store, &fault);

    if (result == QRES_OK) {
        qres_gene_id(&hash, copy.bytes, copy.size, id);
        result = gene_shelf_open(&shelf, options->store, &fault);
    }
    if (result == QRES_OK) {
        result = qres_gene_storage_save(&shelf.genes, id, copy.bytes,
                                        (uint32_t)copy.size);
        if (result != QRES_OK) {
            (void)fault_set(&fault, result,
                            "cannot import: the model store is full; choose "
                            "another with --store");
        }
    }
    if (result == QRES_OK) {
        result = gene_shelf_commit(&shelf, &fault);
    }
    if (result == QRES_OK && !options->quiet) {
        printf("%s\n", copy.id);
    }
    gene_shelf_close(&shelf);
    gene_copy_free(&copy);
    return result == QRES_OK ? EXIT_CODE_DONE : fault_say(&fault, name);
}

/* ---- files -------------------------------------------------------------- */

static enum exit_code write_file(const void *bytes, size_t size,
                                 const struct options *options) {
    struct fault fault = {0};
    struct output out = {.fd = -1};
    const char *path = options->output != NULL ? options->output : "-";
    int result = interrupt_open(&out, path, options->force, &fault);

    if (result == QRES_OK) {
        result = output_write(&out, bytes, size, &fault);
    }
    result = output_finish(&out, result, &fault);
    return result == QRES_OK ? EXIT_CODE_DONE : fault_say(&fault, path);
}

static enum exit_code copy_out(const char *name,
                               const struct options *options) {
    struct fault fault = {0};
    struct gene_copy copy;
    int result = gene_copy_load(&copy, name, options->store, &fault);
    enum exit_code code = result == QRES_OK
                              ? write_file(copy.bytes, copy.size, options)
                              : fault_say(&fault, name);

    gene_copy_free(&copy);
    return code;
}

static enum exit_code disassemble(const char *name,
                                  const struct options *options) {
    static char text[QRES_DISASSEMBLY_MAX];
    struct fault fault = {0};
    struct gene_copy copy;
    struct qres_program program;
    int result = gene_copy_load(&copy, name, options->store, &fault);
    enum exit_code code;

    if (result == QRES_OK) {
        result = qres_gene_program(&copy.gene, &program);
        if (result != QRES_OK) {
            (void)fault_set(&fault, result,
                            "cannot disassemble a %s gene: it contains no "
                            "bytecode; use `qres gene show` to inspect it",
                            gene_kind_name(copy.gene.kind));
        }
    }
    code = result == QRES_OK
               ? write_file(text, qres_disassemble(&program, text), options)
               : fault_say(&fault, name);
    gene_copy_free(&copy);
    return code;
}

static enum exit_code assemble(const char *name,
                               const struct options *options) {
    struct fault fault = {0};
    struct qres_assembly_fault wrong;
    uint8_t *text = NULL;
    size_t size = 0;
    uint8_t body[QRES_PROGRAM_SIZE_MAX];
    uint8_t bytes[QRES_GENE_SIZE_MAX];
    struct qres_gene gene = {
        .body = body, .kind = QRES_GENE_CODE, .fitness = QRES_GENE_UNMEASURED};
    int result = input_read_all(name, &text, &size, &fault);

    if (result == QRES_OK) {
        result = qres_assemble((const char *)text, size, body, &size, &wrong);
        if (result != QRES_OK) {
            (void)fault_set(&fault, result, "line %zu: %s", wrong.line,
                            wrong.reason);
        }
    }
    free(text);
    if (result == QRES_OK) {
        gene.body_size = (uint16_t)size;
        result = qres_gene_pack(&gene, bytes, sizeof bytes, &size);
        if (result != QRES_OK) {
            (void)fault_set(&fault, result, "cannot serialise the gene: %s",
                            qres_result_text(result));
        }
    }
    return result == QRES_OK ? write_file(bytes, size, options)
                             : fault_say(&fault, name);
}

/* ---- a model of vectors ------------------------------------------------- */

static void report(const struct bottleneck_figures *figures, size_t inputs,
                   size_t count, size_t size, const struct options *options) {
    double held = (double)figures->held;
    double lossy = (double)figures->lossy_bytes / held;
    double exact = (double)figures->exact_bytes / held;
    double delta = (double)figures->delta_bytes / held;
    struct json json = {0};

    if (options->json) {
        json_open(&json, NULL, '{');
        json_count(&json, "vectors", count);
        json_count(&json, "held", figures->held);
        json_real(&json, "raw_bytes", 4.0 * (double)inputs, 1);
        json_real(&json, "lossy_bytes", lossy, 1);
        json_real(&json, "error", figures->error, 4);
        json_real(&json, "exact_bytes", exact, 1);
        json_real(&json, "delta_bytes", delta, 1);
        json_count(&json, "model_bytes", size);
        json_close(&json, '}');
    } else if (!options->quiet) {
        (void)fprintf(
            stderr,
            "%zu test vectors of %zu bytes; bytes per vector: %.1f "
            "lossy (RMS error %.4f standard deviations), %.1f lossless, "
            "%.1f with delta encoding; gene size %zu bytes\n",
            figures->held, 4 * inputs, lossy, figures->error, exact, delta,
            size);
    }
}

static int train_on(const struct vector_file *file, uint8_t *gene, size_t *size,
                    const struct options *options, struct fault *fault) {
    const struct bottleneck_vectors vectors = {
        file->values, file->count, file->length,
        !file->is_raw || file->length > QRES_BOTTLENECK_INPUTS_MAX};
    struct bottleneck_figures figures;
    int result = bottleneck_gene_train(&vectors, gene, size, &figures);

    if (result != QRES_OK) {
        return result == QRES_E_DATA
                   ? fault_set(fault, result,
                               "too few vectors to train on: found %zu, but at "
                               "least 6 are required",
                               file->count)
                   : fault_set(fault, result, "training failed: %s",
                               qres_result_text(result));
    }
    report(&figures, file->length, file->count, *size, options);
    return QRES_OK;
}

static enum exit_code train(const char *name, const struct options *options) {
    static uint8_t gene[BOTTLENECK_GENE_MAX];
    const struct sample_choice samples = choice_of_samples(options);
    struct vector_file file;
    struct fault fault = {0};
    size_t size = 0;
    int result;

    if (options->output == NULL || strcmp(options->output, "-") == 0) {
        return say_usage(
            "gene",
            "gene train-bottleneck requires an output file; use -o OUT");
    }
    result = vector_file_read(&file, name, &samples, &fault);
    if (result == QRES_OK) {
        result = train_on(&file, gene, &size, options, &fault);
    }
    vector_file_free(&file);
    return result == QRES_OK ? write_file(gene, size, options)
                             : fault_say(&fault, name);
}

/* ---- the command -------------------------------------------------------- */

static const struct action {
    const char *name;
    bool needs_operand;
    enum exit_code (*run)(const char *name, const struct options *options);
} actions[] = {
    {"list", false, list},
    {"show", true, show},
    {"import", true, import},
    {"export", true, copy_out},
    {"asm", true, assemble},
    {"dis", true, disassemble},
    {"train-bottleneck", true, train},
};

enum exit_code run_gene(const struct options *options) {
    const char *word = options->operands[0];

    for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++) {
        const struct action *action = &actions[i];
        enum exit_code code = EXIT_CODE_DONE;

        if (strcmp(word, action->name) != 0) {
            continue;
        }
        if (action->needs_operand != (options->operand_count > 1)) {
            return say_usage(
                "gene", "gene %s %s", word,
                action->needs_operand
                    ? "requires a predictor file or an ID from `qres gene list`"
                    : "does not accept arguments");
        }
        if (!action->needs_operand) {
            return action->run(NULL, options);
        }
        if (options->operand_count > 2 && options->output != NULL) {
            return say_usage("gene",
                             "-o requires exactly one gene, but %zu were given",
                             options->operand_count - 1);
        }
        for (size_t k = 1; k < options->operand_count; k++) {
            enum exit_code one = action->run(options->operands[k], options);

            code = one != EXIT_CODE_DONE ? one : code;
        }
        return code;
    }
    return say_usage("gene",
                     "unknown action '%s': expected list, show, import, "
                     "export, asm, dis or train-bottleneck",
                     word);
}
