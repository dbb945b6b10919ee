/*
 * influx_statement.c: recognises the InfluxQL statements that writers send.
 *
 * Module: protocol/message.
 */
#include "influx_statement.h"

#include <stdbool.h>
#include <string.h>

static void skip(struct qres_cell *text, size_t size) {
    text->text += size;
    text->size -= size;
}

static void skip_any(struct qres_cell *text, const char *bytes) {
    while (text->size != 0 && strchr(bytes, text->text[0]) != NULL) {
        skip(text, 1);
    }
}

/* Skips `keyword`, which is in lower case, and the spaces after it. */
static bool skip_keyword(struct qres_cell *text, const char *keyword) {
    size_t size = strlen(keyword);

    for (size_t i = 0; i < size; i++) {
        if (i == text->size || (text->text[i] | 0x20) != keyword[i]) {
            return false;
        }
    }
    if (size != text->size && strchr(" \t\r\n\"", text->text[size]) == NULL) {
        return false;
    }
    skip(text, size);
    skip_any(text, " \t\r\n");
    return true;
}

/* Up to the first semicolon outside quotes. */
static size_t measure_statement(struct qres_cell text) {
    uint8_t quote = 0;
    size_t size = 0;

    for (; size < text.size && (quote != 0 || text.text[size] != ';'); size++) {
        uint8_t byte = text.text[size];

        if (quote == 0) {
            quote = byte == '"' || byte == '\'' ? byte : 0;
        } else if (byte == quote) {
            quote = 0;
        } else if (byte == '\\' && size + 1 < text.size) {
            size++;
        }
    }
    return size;
}

enum influx_statement influx_statement_next(struct qres_cell *rest) {
    struct qres_cell text;

    skip_any(rest, " \t\r\n;");
    if (rest->size == 0) {
        return INFLUX_END;
    }
    text = (struct qres_cell){rest->text, measure_statement(*rest)};
    skip(rest, text.size);
    if (skip_keyword(&text, "create")) {
        return skip_keyword(&text, "database") && text.size != 0
                   ? INFLUX_CREATE_DATABASE
                   : INFLUX_UNSUPPORTED;
    }
    return skip_keyword(&text, "show") && skip_keyword(&text, "databases") &&
                   text.size == 0
               ? INFLUX_SHOW_DATABASES
               : INFLUX_UNSUPPORTED;
}

/* -1 if the byte is not a hexadecimal digit. */
static int read_hex(uint8_t byte) {
    int letter = (byte | 0x20) - 'a';

    if (byte >= '0' && byte <= '9') {
        return byte - '0';
    }
    return letter >= 0 && letter < 6 ? letter + 10 : -1;
}

struct qres_cell influx_form_query(struct qres_cell form, uint8_t *out) {
    size_t size = 0;

    while (form.size >= 2 && memcmp(form.text, "q=", 2) != 0) {
        const uint8_t *end = memchr(form.text, '&', form.size);

        skip(&form, end == NULL ? form.size : (size_t)(end - form.text) + 1);
    }
    for (size_t i = 2; i < form.size && form.text[i] != '&'; i++) {
        const uint8_t *at = form.text + i;

        if (*at == '%' && i + 2 < form.size && read_hex(at[1]) >= 0 &&
            read_hex(at[2]) >= 0) {
            out[size++] = (uint8_t)(16 * read_hex(at[1]) + read_hex(at[2]));
            i += 2;
        } else {
            out[size++] = *at == '+' ? ' ' : *at;
        }
    }
    return (struct qres_cell){out, size};
}
