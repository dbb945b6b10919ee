/*
 * simavr_runner.c: runs a flash image on simavr's ATmega328P.
 *
 * Usage: simavr_runner IMAGE. The image is raw binary, linked with board_avr.c.
 * It reads standard input, writes standard output and sets the exit status.
 */
#include <simavr/sim_avr.h>
#include <simavr/sim_io.h>
#include <stdio.h>
#include <stdlib.h>

/* The addresses of GPIOR0 to GPIOR2. */
enum { DATA = 0x3e, HAS_INPUT = 0x4a, EXIT = 0x4b };
enum { FLASH_SIZE = 32768, STATUS_FAULT = 125 };

static uint8_t on_read(avr_t *avr, avr_io_addr_t address, void *context) {
    int byte = getchar();

    (void)avr;
    (void)context;
    return (uint8_t)(address == DATA ? byte : ungetc(byte, stdin) != EOF);
}

static void on_write(avr_t *avr, avr_io_addr_t address, uint8_t byte,
                     void *context) {
    (void)avr;
    (void)context;
    if (address == EXIT) {
        exit(byte);
    }
    putchar(byte);
}

int main(int count, char **arguments) {
    static uint8_t image[FLASH_SIZE];
    FILE *file = count == 2 ? fopen(arguments[1], "rb") : NULL;
    avr_t *avr = avr_make_mcu_by_name("atmega328p");

    if (file == NULL || avr == NULL || avr_init(avr) != 0) {
        fputs("usage: simavr_runner IMAGE\n", stderr);
        return 2;
    }
    avr_loadcode(avr, image, (uint32_t)fread(image, 1, sizeof image, file), 0);
    fclose(file);
    avr_register_io_read(avr, DATA, on_read, NULL);
    avr_register_io_read(avr, HAS_INPUT, on_read, NULL);
    avr_register_io_write(avr, DATA, on_write, NULL);
    avr_register_io_write(avr, EXIT, on_write, NULL);
    while (avr_run(avr) == cpu_Running) {
    }
    fprintf(stderr, "simavr_runner: the CPU stopped at 0x%x\n", avr->pc);
    return STATUS_FAULT;
}
