/*
 * column_union.c: matches the columns of several tables by name.
 *
 * Module: base/collections.
 */
#include "base_collections.h"

struct union_entry {
    uint32_t name;
    uint32_t next;  /* column with the same name, or COLUMN_NONE */
    uint32_t last;  /* of these columns; set in the first one */
    uint32_t table; /* that took it last */
};

/* Reads a character, and returns one byte for all of its forms. */
static uint8_t fold_character(struct qres_cell name, size_t *at) {
    uint8_t byte = name.text[(*at)++];
    uint8_t next = qres_cell_byte(name, *at);

    if (byte == 0xc2 && next == 0xa0) {
        *at += 1;
        return ' ';
    }
    /* U+FF01 to U+FF5E are the full-width forms of ASCII. */
    if (byte == 0xef && (next == 0xbc || next == 0xbd)) {
        *at += 2;
        return (uint8_t)((next - 0xbc) * 64 + ' ' +
                         (qres_cell_byte(name, *at - 1) & 0x3f));
    }
    /* Any accented letter, composed or with a combining mark. */
    if ((byte >= 0xc3 && byte <= 0xc5) || (byte < 0x80 && next == 0xcc)) {
        *at += byte < 0x80 ? 2 : 1;
        return 0xc3;
    }
    return byte;
}

/* The next character that the rule compares; -1 at the end. */
static int next_compared(struct qres_cell name, size_t *at,
                         enum name_rule rule) {
    bool keeps_case = rule == NAMES_EXACT || rule == NAMES_IGNORE_BLANKS;

    while (*at < name.size) {
        uint8_t byte = rule == NAMES_IGNORE_FORM ? fold_character(name, at)
                                                 : name.text[(*at)++];

        if (!(rule == NAMES_IGNORE_FORM && is_byte_in(byte, " ._")) &&
            !(rule == NAMES_IGNORE_BLANKS && is_byte_in(byte, " \t\""))) {
            return keeps_case || byte < 'A' || byte > 'Z' ? byte : byte | 0x20;
        }
    }
    return -1;
}

bool column_names_match(struct qres_cell a, struct qres_cell b,
                        enum name_rule rule) {
    size_t a_at = 0;
    size_t b_at = 0;
    int byte;

    if (rule == NAMES_IGNORE_PADDING) {
        a = qres_cell_trim(a, " #", " ");
        b = qres_cell_trim(b, " #", " ");
    }
    do {
        byte = next_compared(a, &a_at, rule);
        if (byte != next_compared(b, &b_at, rule)) {
            return false;
        }
    } while (byte >= 0);
    return true;
}

int column_union_add(struct column_union *all, struct qres_cell name) {
    struct union_entry entry = {NAME_NONE, COLUMN_NONE, all->count, all->table};

    if (ARRAY_RESERVE(&all->entries, 1) == QRES_OK &&
        ARRAY_RESERVE(&all->firsts, 1) == QRES_OK) {
        entry.name = name_table_add(&all->names, name);
    }
    if (entry.name == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    if (entry.name == all->firsts.count) {
        all->firsts.items[all->firsts.count++] = all->count;
    } else {
        struct union_entry *first =
            &all->entries.items[all->firsts.items[entry.name]];

        all->entries.items[first->last].next = all->count;
        first->last = all->count;
    }
    all->count++;
    all->entries.items[all->entries.count++] = entry;
    return QRES_OK;
}

struct qres_cell column_union_name(const struct column_union *all,
                                   uint32_t column) {
    QRES_ASSERT(column < all->count);
    return name_table_at(&all->names, all->entries.items[column].name);
}

static uint32_t find_untaken(const struct column_union *all, uint32_t table,
                             struct qres_cell name, enum name_rule rule) {
    const struct union_entry *entries = all->entries.items;
    uint32_t number = name_table_find(&all->names, name);
    uint32_t at = number != NAME_NONE ? all->firsts.items[number] : COLUMN_NONE;

    while (at != COLUMN_NONE && entries[at].table == table) {
        at = entries[at].next;
    }
    for (uint32_t i = 0;
         at == COLUMN_NONE && rule != NAMES_EXACT && i < all->count; i++) {
        if (entries[i].table != table &&
            column_names_match(column_union_name(all, i), name, rule)) {
            at = i;
        }
    }
    return at;
}

uint32_t column_union_find(const struct column_union *all,
                           struct qres_cell name, enum name_rule rule) {
    return find_untaken(all, all->table + 1, name, rule);
}

uint32_t column_union_peek(const struct column_union *all,
                           struct qres_cell name, enum name_rule rule) {
    return find_untaken(all, all->table, name, rule);
}

uint32_t column_union_take(struct column_union *all, struct qres_cell name,
                           enum name_rule rule) {
    uint32_t column = column_union_peek(all, name, rule);

    if (column != COLUMN_NONE) {
        all->entries.items[column].table = all->table;
    }
    return column;
}

uint32_t column_union_match(struct column_union *all,
                            const struct qres_cell *names, uint32_t count,
                            enum name_rule rule, uint32_t *columns) {
    uint32_t unknown = 0;

    column_union_next_table(all);
    for (uint32_t i = 0; i < count; i++) {
        columns[i] = column_union_take(all, names[i], NAMES_EXACT);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (columns[i] == COLUMN_NONE) {
            columns[i] = column_union_take(all, names[i], rule);
            unknown += columns[i] == COLUMN_NONE;
        }
    }
    return unknown;
}

void column_union_free(struct column_union *all) {
    name_table_free(&all->names);
    ARRAY_FREE(&all->firsts);
    ARRAY_FREE(&all->entries);
    all->count = 0;
}

size_t column_list_find(const struct u32_array *order, uint32_t column,
                        size_t hint) {
    size_t at = hint < order->count ? hint : 0;

    for (size_t i = 0; i < order->count; i++) {
        if (order->items[at] == column) {
            return at;
        }
        at = at + 1 < order->count ? at + 1 : 0;
    }
    return order->count;
}

int column_list_merge(struct u32_array *order, const struct u32_array *own) {
    for (size_t i = 0, next = 0; i < own->count; i++, next++) {
        size_t found = column_list_find(order, own->items[i], next);

        if (found < order->count) {
            next = found;
        } else if (ARRAY_INSERT(order, next, own->items[i]) != QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}
