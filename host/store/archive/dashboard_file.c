/*
 * dashboard_file.c: the rules and device names that were set in the dashboard.
 *
 * Module: store/archive. Spec: spec/dashboard_settings.md 1.
 */
#include "dashboard_file.h"

#include <inttypes.h>
#include <unistd.h>

#include "fault.h"
#include "qres/hash.h"
#include "state_file.h"
#include "utf8.h"

#define DASHBOARD_PATH    "%s/dashboard/settings"
#define DASHBOARD_MAGIC   "qres dashboard 1\n"
#define ID_SIZE           (2 * DASHBOARD_TEXT_MAX + 8)
#define SUM_LINE_SIZE     9
#define APPENDED_SIZE_MAX 4096 /* of a device and the next checksum line */
#define REPLACED_SIZE_MAX 8192 /* a larger file grows by appending */

static const struct record_layout {
    const char *name;
    size_t record_max;
    size_t id_count; /* of the first fields, which identify a record */
    size_t field_count;
    struct {
        const char *name;
        size_t size_max;
    } fields[DASHBOARD_VALUE_COUNT];
} layouts[DASHBOARD_KIND_COUNT] = {
    {"rule", 200, 1, 2, {{"name", 64}, {"expression", DASHBOARD_TEXT_MAX}}},
    {"device",
     5000,
     2,
     4,
     {{"stream", DASHBOARD_TEXT_MAX},
      {"key", DASHBOARD_TEXT_MAX},
      {"name", 100},
      {"group", 100}}},
    {"owner", 1, 0, 1, {{"recorder", 16}}}};

int dashboard_record_validate(const struct dashboard_record *record,
                              struct fault *fault) {
    const struct record_layout *layout = &layouts[record->kind];

    for (size_t i = 0; i < layout->field_count; i++) {
        const char *value = record->values[i];

        if (strlen(value) > layout->fields[i].size_max ||
            (i == 0 && value[0] == '\0') || !utf8_is_printable(value)) {
            return fault_set(fault, QRES_E_ARG,
                             "invalid %s: expected %s %zu bytes of UTF-8 "
                             "without control characters",
                             layout->fields[i].name, i == 0 ? "1 to" : "up to",
                             layout->fields[i].size_max);
        }
    }
    return QRES_OK;
}

static struct qres_cell identify_record(const struct dashboard_record *record,
                                        char out[ID_SIZE]) {
    const size_t count = layouts[record->kind].id_count;

    (void)snprintf(out, ID_SIZE, "%d%s\t%s", (int)record->kind,
                   count > 0 ? record->values[0] : "",
                   count > 1 ? record->values[1] : "");
    return qres_cell_of(out);
}

const struct dashboard_record *
dashboard_file_find(const struct dashboard_file *file,
                    const struct dashboard_record *wanted) {
    char id[ID_SIZE];
    uint32_t number = name_table_find(&file->ids, identify_record(wanted, id));

    return number != NAME_NONE ? &file->records.items[number] : NULL;
}

/* ---- reading ------------------------------------------------------------ */

/* Terminates the text before the next tab. Without one, `*rest` is NULL. */
static const char *take_field(char **rest) {
    char *field = *rest;

    *rest = field != NULL ? strchr(field, '\t') : NULL;
    if (*rest != NULL) {
        *(*rest)++ = '\0';
    }
    return field != NULL ? field : "";
}

static bool parse_record(char *line, struct dashboard_record *record) {
    const char *kind = take_field(&line);
    const struct record_layout *layout = layouts;

    while (strcmp(layout->name, kind) != 0) {
        if (++layout == layouts + DASHBOARD_KIND_COUNT) {
            return false;
        }
    }
    record->kind = (enum dashboard_kind)(layout - layouts);
    for (size_t i = 0; i < layout->field_count; i++) {
        const size_t size = strlen(layout->fields[i].name);
        const char *field = take_field(&line);

        if (strncmp(field, layout->fields[i].name, size) != 0 ||
            field[size] != '=') {
            return false;
        }
        record->values[i] = field + size + 1;
    }
    return line == NULL &&
           dashboard_record_validate(record, &(struct fault){0}) == QRES_OK;
}

static int take_record(struct dashboard_file *file, char *line,
                       bool is_appended) {
    struct dashboard_record record = {0};
    char id[ID_SIZE];
    uint32_t number;

    if (!parse_record(line, &record)) {
        return QRES_E_DATA;
    }
    RETURN_IF_ERROR(ARRAY_RESERVE(&file->records, 1));
    number = name_table_add(&file->ids, identify_record(&record, id));
    if (number == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    if (number == file->records.count) {
        file->records.count++;
        file->counts[record.kind]++;
    } else if (is_appended) {
        file->outdated_count++;
    } else {
        return QRES_E_DATA;
    }
    file->records.items[number] = record;
    return QRES_OK;
}

static bool is_sum_line(const char *line) {
    return strspn(line, "0123456789abcdef") == SUM_LINE_SIZE - 1 &&
           (line[SUM_LINE_SIZE - 1] == '\n' || line[SUM_LINE_SIZE - 1] == '\0');
}

int dashboard_file_parse(struct dashboard_file *file) {
    bool is_appended = false;

    for (size_t at = 0; at < file->text.size;) {
        char *line = state_file_line(&file->text, &at);

        if (is_sum_line(line)) {
            is_appended = true;
        } else {
            RETURN_IF_ERROR(take_record(file, line, is_appended));
        }
    }
    return QRES_OK;
}

/* The size without an append that a crash interrupted, which lacks its sum. */
static size_t measure_finished(const struct qres_buffer *text) {
    for (size_t end = text->size;
         end > REPLACED_SIZE_MAX && text->size - end < APPENDED_SIZE_MAX;
         end--) {
        const char *line = (const char *)text->data + end - SUM_LINE_SIZE;

        if (line[-1] == '\n' && line[SUM_LINE_SIZE - 1] == '\n' &&
            is_sum_line(line)) {
            return end;
        }
    }
    return text->size;
}

/* Leaves the lines between the first one and the last checksum. */
static int unseal_dashboard_file(struct dashboard_file *file) {
    const size_t start = strlen(DASHBOARD_MAGIC);
    struct qres_buffer *text = &file->text;
    struct qres_cell body = {text->data, measure_finished(text)};

    file->size = body.size;
    file->sum = qres_crc32c(0, body.text, body.size);
    if (!checked_file_unseal(&body) || body.size < start ||
        memcmp(body.text, DASHBOARD_MAGIC, start) != 0) {
        return QRES_E_DATA;
    }
    text->size = body.size - start;
    memmove(text->data, text->data + start, text->size);
    text->data[text->size] = '\0';
    return QRES_OK;
}

int dashboard_file_read(struct dashboard_file *file, const char *state,
                        struct fault *fault) {
    const char *path = STATE_PATH(DASHBOARD_PATH, state);
    int result;

    (void)platform_stat(path, &file->status);
    result = state_file_read(path, &file->text, fault);
    if (file->text.data != NULL) {
        result = unseal_dashboard_file(file);
    }
    result = result == QRES_OK ? dashboard_file_parse(file) : result;
    return result == QRES_E_DATA
               ? fault_set(fault, result,
                           "the dashboard's rules and names are damaged; "
                           "restore dashboard/settings, or run `qres check "
                           "--repair` and enter them again")
               : fault_code(fault, result);
}

/* ---- writing ------------------------------------------------------------ */

struct record_printer {
    struct qres_buffer text;
    size_t counts[DASHBOARD_KIND_COUNT];
};

static int print_record(struct record_printer *printer,
                        const struct dashboard_record *record,
                        struct fault *fault) {
    const struct record_layout *layout = &layouts[record->kind];

    if (++printer->counts[record->kind] > layout->record_max) {
        return fault_set(fault, QRES_E_LIMIT,
                         "the dashboard stores at most %zu %ss; remove one, or "
                         "use the configuration file",
                         layout->record_max, layout->name);
    }
    RETURN_IF_ERROR(state_file_print(&printer->text, "%s", layout->name));
    for (size_t i = 0; i < layout->field_count; i++) {
        RETURN_IF_ERROR(state_file_print(&printer->text, "\t%s=%s",
                                         layout->fields[i].name,
                                         record->values[i]));
    }
    return state_file_print(&printer->text, "\n");
}

static int print_edited(struct record_printer *printer,
                        const struct dashboard_file *stored,
                        const struct dashboard_edit *edit,
                        struct fault *fault) {
    const struct dashboard_record *outdated[] = {edit->removed, edit->added};

    for (size_t i = 0; i < 2; i++) {
        outdated[i] = outdated[i] != NULL
                          ? dashboard_file_find(stored, outdated[i])
                          : NULL;
    }
    for (size_t i = 0; i < stored->records.count; i++) {
        const struct dashboard_record *record = &stored->records.items[i];

        if (record != outdated[0] && record != outdated[1] &&
            record->kind != DASHBOARD_OWNER) {
            RETURN_IF_ERROR(print_record(printer, record, fault));
        }
    }
    if (edit->added != NULL) {
        RETURN_IF_ERROR(dashboard_record_validate(edit->added, fault));
        RETURN_IF_ERROR(print_record(printer, edit->added, fault));
    }
    return QRES_OK;
}

static int lock_dashboard_file(const char *state, struct fault *fault) {
    return state_file_lock(STATE_PATH("%s/dashboard/lock", state),
                           "another change is being saved; try again", fault);
}

int dashboard_file_change(struct dashboard_file *file, const char *state,
                          const struct dashboard_edit *edit,
                          struct fault *fault) {
    struct record_printer printer = {0};
    struct dashboard_file stored = {0};
    int lock = lock_dashboard_file(state, fault);

    if (lock < 0) {
        return lock;
    }
    if (dashboard_file_read(&stored, state, fault) == QRES_OK &&
        fault_code(fault, print_edited(&printer, &stored, edit, fault)) ==
            QRES_OK &&
        checked_file_write(STATE_PATH(DASHBOARD_PATH, state), DASHBOARD_MAGIC,
                           qres_buffer_view(&printer.text), fault) == QRES_OK) {
        (void)dashboard_file_read(file, state, fault);
    }
    (void)close(lock);
    dashboard_file_free(&stored);
    qres_buffer_free(&printer.text);
    return fault->result;
}

/* Whether the stored file is still the one that was read, and is finished. */
static bool is_file_current(const struct dashboard_file *file,
                            const char *path) {
    struct platform_status now;

    return platform_stat(path, &now) == 0 && now.size == file->size &&
           now.inode == file->status.inode &&
           now.changed.seconds == file->status.changed.seconds &&
           now.changed.nanoseconds == file->status.changed.nanoseconds;
}

/* `text` is the line of a record. It gains the checksum line. */
static int append_line(struct dashboard_file *file, const char *path,
                       struct qres_buffer *text, struct fault *fault) {
    const char *line =
        STATE_PATH("%.*s", (int)text->size - 1, (const char *)text->data);

    RETURN_IF_ERROR(string_array_add(&file->appended, line));
    RETURN_IF_ERROR(
        state_file_print(text, "%08" PRIx32 "\n",
                         qres_crc32c(file->sum, text->data, text->size)));
    RETURN_IF_ERROR(
        state_file_write(path, file->size, qres_buffer_view(text), fault));
    RETURN_IF_ERROR(take_record(
        file, file->appended.items[file->appended.count - 1], true));
    file->size += text->size;
    file->sum = qres_crc32c(file->sum, text->data, text->size);
    (void)platform_stat(path, &file->status);
    return QRES_OK;
}

int dashboard_file_append(struct dashboard_file *file, const char *state,
                          const struct dashboard_record *device,
                          struct fault *fault) {
    const char *path = STATE_PATH(DASHBOARD_PATH, state);
    struct record_printer printer = {0};
    int result = QRES_E_FOUND;
    int lock;

    QRES_ASSERT(device->kind == DASHBOARD_DEVICE);
    if (file->size <= REPLACED_SIZE_MAX ||
        file->outdated_count > file->records.count) {
        return QRES_E_FOUND;
    }
    RETURN_IF_ERROR(dashboard_record_validate(device, fault));
    lock = lock_dashboard_file(state, fault);
    if (lock < 0) {
        return lock;
    }
    if (is_file_current(file, path)) {
        printer.counts[DASHBOARD_DEVICE] =
            file->counts[DASHBOARD_DEVICE] -
            (dashboard_file_find(file, device) != NULL);
        result = print_record(&printer, device, fault);
    }
    if (result == QRES_OK) {
        result = append_line(file, path, &printer.text, fault);
    }
    (void)close(lock);
    qres_buffer_free(&printer.text);
    return result == QRES_E_FOUND ? result : fault_code(fault, result);
}

void dashboard_file_free(struct dashboard_file *file) {
    string_array_free(&file->appended);
    ARRAY_FREE(&file->records);
    name_table_free(&file->ids);
    qres_buffer_free(&file->text);
    *file = (struct dashboard_file){0};
}
