/*
 * column_list.c: parses a list of columns, such as the value of --columns.
 *
 * Module: file/container.
 */
#include "file_container_private.h"

#include "base_cli.h"
#include "base_collections.h"
#include "column_list.h"
#include "fault.h"
#include "source_format.h"

static const char *listed_name(const struct column_list *list, uint32_t column,
                               char room[COLUMN_NAME_SIZE]) {
    return list->name != NULL ? list->name(list->table, column)
                              : column_name(list->table, column, room);
}

/* The comma or NUL after the first `size` bytes, if only spaces precede it. */
static const char *find_item_end(const char *item, size_t size) {
    const char *end = item + size + strspn(item + size, " ");

    return *end == ',' || *end == '\0' ? end : NULL;
}

uint32_t column_list_next(struct column_list *list) {
    const char *item = list->rest + strspn(list->rest, " ");
    size_t digits = strspn(item, "0123456789");
    const char *end =
        digits != 0 && digits < 8 ? find_item_end(item, digits) : NULL;
    uint32_t found =
        end != NULL ? (uint32_t)strtoul(item, NULL, 10) : UINT32_MAX;
    size_t best = 0;

    for (uint32_t i = 0; i < list->column_count; i++) {
        char room[COLUMN_NAME_SIZE];
        struct qres_cell full = qres_cell_of(listed_name(list, i, room));
        struct qres_cell name = qres_cell_trim(full, " ", " ");
        size_t rank = 2 * name.size + 1 + (name.size == full.size);

        if (rank > best &&
            strncmp(item, (const char *)name.text, name.size) == 0 &&
            find_item_end(item, name.size) != NULL) {
            best = rank;
            found = i;
            end = find_item_end(item, name.size);
        }
    }
    if (end == NULL || found >= list->column_count) {
        return UINT32_MAX;
    }
    list->rest = *end == ',' ? end + 1 : NULL;
    return found;
}

int column_list_parse(struct column_list list, const char *option,
                      uint32_t *chosen, uint32_t *count, struct fault *fault) {
    char room[COLUMN_NAME_SIZE];

    for (*count = 0; list.rest != NULL; ++*count) {
        struct near_word meant = {.typed = list.rest,
                                  .size = strcspn(list.rest, ",")};
        uint32_t column = column_list_next(&list);

        if (column == UINT32_MAX) {
            for (uint32_t i = 0; i < list.column_count; i++) {
                near_word_try(&meant, listed_name(&list, i, room));
            }
            return fault_set(fault, QRES_E_ARG, "%s: unknown column \"%.*s\"%s",
                             option, (int)meant.size, meant.typed, meant.hint);
        }
        for (uint32_t i = 0; i < *count; i++) {
            if (chosen[i] == column) {
                return fault_set(fault, QRES_E_ARG,
                                 "%s: column \"%.80s\" is listed twice; list "
                                 "each column once",
                                 option, listed_name(&list, column, room));
            }
        }
        chosen[*count] = column;
    }
    return QRES_OK;
}
