/*
 * board_avr.c: console, input and stack measurement for an ATmega328P.
 *
 * Firmware. It runs under simavr_runner.c, which connects three general-purpose
 * registers to the host. The only file is the runner's standard input.
 */
#include <avr/io.h>
#include <stdlib.h>

#include "board.h"

#define DATA      GPIOR0
#define HAS_INPUT GPIOR1
#define EXIT      GPIOR2
#define PAINT     0x5a

extern uint8_t free_ram[] __asm__("__heap_start");

void board_put(char character) {
    DATA = (uint8_t)character;
}

int32_t board_open_old(const char *path) {
    (void)path;
    return 0;
}

int board_read(int32_t file, void *bytes, size_t size) {
    (void)file;
    for (size_t i = 0; i < size; i++) {
        if (HAS_INPUT == 0) {
            return -1;
        }
        ((uint8_t *)bytes)[i] = DATA;
    }
    return 0;
}

void board_stack_paint(void) {
    for (volatile uint8_t *at = free_ram; (uintptr_t)at < SP; at++) {
        *at = PAINT;
    }
}

uint32_t board_stack_used(void) {
    const volatile uint8_t *at = free_ram;

    while (*at == PAINT) {
        at++;
    }
    /* The caller's frame ends above this function's return address. */
    return SP + 3u - (uintptr_t)at;
}

_Noreturn void board_exit(int status) {
    for (;;) {
        EXIT = (uint8_t)status;
    }
}

/* The start-up code calls this with the result of main(). */
void exit(int status) {
    board_exit(status);
}
