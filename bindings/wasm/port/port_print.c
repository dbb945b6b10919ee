/*
 * port_print.c: those parts of printf that tables and errors are spelled by.
 *
 * Bindings: wasm. %s %c %d %u %x %e %f %g %%, with a width, a precision of
 * strings and floats, the lengths l, ll and z, the flag - and, for integers,
 * the flag 0. Other conversions trap. The C library has 17 KB for more.
 */
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "port_float.h"

#define EXPONENT_BIAS 1075

struct line {
    char *out;
    size_t room;
    size_t size; /* may pass the room */
};

static void put(struct line *line, char byte) {
    if (line->size + 1 < line->room) {
        line->out[line->size] = byte;
    }
    line->size++;
}

static void put_string(struct line *line, const char *text, int precision) {
    for (; precision != 0 && *text != '\0'; precision--) {
        put(line, *text++);
    }
}

static void put_integer(struct line *line, uint64_t value, unsigned base,
                        int width) {
    char digits[20];
    int count = 0;

    do {
        digits[count++] = "0123456789abcdef"[value % base];
        value /= base;
    } while (value != 0);
    for (; width > count; width--) {
        put(line, '0');
    }
    while (count > 0) {
        put(line, digits[--count]);
    }
}

/* Digits of a float from one place to another, as if zeros went on for ever. */
static void put_digits(struct line *line, const struct float_digits *digits,
                       int from, int end) {
    for (; from < end; from++) {
        put(line, from >= 0 && from < digits->count
                      ? (char)('0' + digits->digit[from])
                      : '0');
    }
}

static void split(struct float_digits *digits, double value) {
    uint64_t bits;
    int exponent;

    memcpy(&bits, &value, sizeof bits);
    exponent = (int)(bits >> 52 & 0x7ff);
    bits = (bits & ((UINT64_C(1) << 52) - 1)) | (uint64_t)(exponent != 0) << 52;
    float_expand(digits, bits, exponent + (exponent == 0) - EXPONENT_BIAS);
    digits->exponent = digits->count == 0 ? 1 : digits->exponent;
}

static void put_float(struct line *line, char form, int precision,
                      double value) {
    struct float_digits digits;
    int power;

    if (__builtin_signbit(value)) {
        put(line, '-');
    }
    if (!__builtin_isfinite(value)) {
        put_string(line, __builtin_isnan(value) ? "nan" : "inf", -1);
        return;
    }
    split(&digits, value);
    if (form == 'g') {
        precision = precision != 0 ? precision : 1;
        float_round(&digits, precision);
        form = digits.exponent > -4 && digits.exponent <= precision ? 'f' : 'e';
        precision = digits.count - (form == 'f' ? digits.exponent : 1);
        precision = precision > 0 ? precision : 0;
    }
    float_round(&digits, precision + (form == 'f' ? digits.exponent : 1));
    power = digits.exponent - 1;
    if (form == 'e') {
        digits.exponent = 1;
    } else if (digits.exponent <= 0) {
        put(line, '0');
    }
    put_digits(line, &digits, 0, digits.exponent);
    if (precision != 0) {
        put(line, '.');
        put_digits(line, &digits, digits.exponent, digits.exponent + precision);
    }
    if (form == 'e') {
        put(line, 'e');
        put(line, power < 0 ? '-' : '+');
        put_integer(line, (uint64_t)(power < 0 ? -power : power), 10, 2);
    }
}

static int take_count(const char **format, va_list *arguments) {
    if (**format == '*') {
        ++*format;
        return va_arg(*arguments, int);
    }
    return float_read_integer(format);
}

/* The conversion after its width; integers get `width` by leading zeros. */
static void put_argument(struct line *line, const char **format,
                         va_list *arguments, int width) {
    int precision = -1;
    unsigned longs = 0;
    int64_t value;

    if (**format == '.') {
        ++*format;
        precision = take_count(format, arguments);
    }
    for (; **format == 'l' || **format == 'z'; ++*format) {
        longs += **format == 'l';
    }
    switch (*(*format)++) {
    case 's':
        put_string(line, va_arg(*arguments, const char *), precision);
        break;
    case 'c':
        put(line, (char)va_arg(*arguments, int));
        break;
    case 'd':
        value = longs > 1 ? va_arg(*arguments, int64_t)
                          : va_arg(*arguments, int32_t);
        if (value < 0) {
            put(line, '-');
            width--;
        }
        put_integer(line, value < 0 ? -(uint64_t)value : (uint64_t)value, 10,
                    width);
        break;
    case 'u':
    case 'x':
        put_integer(line,
                    longs > 1 ? va_arg(*arguments, uint64_t)
                              : va_arg(*arguments, uint32_t),
                    (*format)[-1] == 'x' ? 16 : 10, width);
        break;
    case '%':
        put(line, '%');
        break;
    case 'e':
    case 'f':
    case 'g':
        put_float(line, (*format)[-1], precision < 0 ? 6 : precision,
                  va_arg(*arguments, double));
        break;
    default:
        __builtin_trap();
    }
}

/* The conversion after a %. A negative width pads on the right. */
static void put_padded(struct line *line, const char **format,
                       va_list *arguments) {
    bool has_zeros = **format == '0';
    size_t start = line->size;
    int width;

    *format += has_zeros;
    width = take_count(format, arguments);
    if (width > 0 && !has_zeros) {
        struct line measured = {0};
        const char *again = *format;
        va_list copy;

        va_copy(copy, *arguments);
        put_argument(&measured, &again, &copy, 0);
        va_end(copy);
        while (measured.size++ < (size_t)width) {
            put(line, ' ');
        }
    }
    put_argument(line, format, arguments, has_zeros ? width : 0);
    while ((int)(line->size - start) < -width) {
        put(line, ' ');
    }
}

int vsnprintf(char *out, size_t size, const char *format, va_list given) {
    struct line line = {out, size, 0};
    va_list arguments;

    va_copy(arguments, given);
    while (*format != '\0') {
        if (*format++ == '%') {
            put_padded(&line, &format, &arguments);
        } else {
            put(&line, format[-1]);
        }
    }
    va_end(arguments);
    if (size != 0) {
        out[line.size < size ? line.size : size - 1] = '\0';
    }
    return (int)line.size;
}

int snprintf(char *out, size_t size, const char *format, ...) {
    va_list arguments;
    int result;

    va_start(arguments, format);
    result = vsnprintf(out, size, format, arguments);
    va_end(arguments);
    return result;
}
