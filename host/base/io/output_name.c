/*
 * output_name.c: refuses an output whose extension names another format.
 *
 * Module: base/io. Spec: spec/inference.md, "Output names".
 */
#include "output_name.h"

#include <string.h>
#include <strings.h>

#include "fault.h"

#define CONVERTED_EXTENSIONS ".parquet .pq .arrow .arrows .feather .ipc .xlsx"

static const struct {
    const char *extensions;
    const char *remedy; /* for commands that write tables */
} named_formats[] = {
    {CONVERTED_EXTENSIONS, ", then run `python -m qres convert`"},
    {".qres", ", then run `qres compress`"},
    {".csv .tsv .txt .json .jsonl .ndjson .npy .npz .raw .qres-tail .gz .bz2 "
     ".xz .zst .lz4 .zip .7z .tar .xls .ods .h5 .hdf5 .nc .orc .avro .pkl "
     ".sqlite .duckdb .svg .png .jpg .jpeg .pdf",
     ""}};

bool path_has_extension(const char *path, const char *extensions) {
    size_t length = strlen(path);

    for (const char *at = extensions; *at != '\0';) {
        size_t size = strcspn(at, " ");

        if (length > size && strncasecmp(path + length - size, at, size) == 0) {
            return true;
        }
        at += size + (at[size] == ' ');
    }
    return false;
}

static bool is_table_output(const char *allowed) {
    return strncmp(allowed, ".qres", 5) == 0 ||
           strncmp(allowed, ".csv", 4) == 0;
}

const char *output_name_hint(const char *path, const char *allowed) {
    return is_table_output(allowed) &&
                   path_has_extension(path, CONVERTED_EXTENSIONS)
               ? "; `python -m qres convert` writes that format"
               : "";
}

int output_name_check(const char *path, const char *allowed,
                      struct fault *fault) {
    bool is_table = is_table_output(allowed);

    for (size_t i = 0; i < sizeof named_formats / sizeof *named_formats; i++) {
        if (path_has_extension(path, named_formats[i].extensions) &&
            !path_has_extension(path, allowed)) {
            fault->is_output = true;
            return fault_set(fault, QRES_E_ARG,
                             "cannot write the %s format; use a file name that "
                             "ends in %.*s%s",
                             strrchr(path, '.'), (int)strcspn(allowed, " "),
                             allowed, is_table ? named_formats[i].remedy : "");
        }
    }
    return QRES_OK;
}

int output_name_permit(const char *path, const char *allowed, bool is_forced,
                       struct fault *fault) {
    bool is_usual =
        strcmp(allowed, ".qres") == 0 &&
        path_has_extension(path, ".txt .raw .gz .bz2 .xz .zst .lz4") &&
        !path_has_extension(path,
                            ".qres.gz .qres.bz2 .qres.xz .qres.zst .qres.lz4");

    /* Other formats must neither replace an archive nor pass for one. */
    return is_usual ||
                   (is_forced && !path_has_extension(path, ".qres .qres-tail"))
               ? QRES_OK
               : output_name_check(path, allowed, fault);
}

bool output_name_misleads(const char *path, const char *allowed) {
    return output_name_check(path, allowed, &(struct fault){0}) != QRES_OK;
}
