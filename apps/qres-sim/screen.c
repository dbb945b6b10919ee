/*
 * screen.c: the terminal as a page that is drawn anew, and its keys.
 *
 * Program: qres-sim.
 */
#include "screen.h"

#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#define SCREEN_SIZE 262144

static struct termios usual;
static volatile sig_atomic_t end_signal; /* that came; 0: none */

static void end(int signal_number) {
    end_signal = signal_number;
}

static void say_all(const char *text, size_t size) {
    while (size != 0) {
        ssize_t done = write(STDOUT_FILENO, text, size);

        if (done <= 0) {
            return;
        }
        text += done;
        size -= (size_t)done;
    }
}

bool screen_open(struct screen *screen) {
    static const char begin[] = "\033[?1049h\033[?25l\033[2J";
    struct sigaction action;
    struct termios raw;

    memset(screen, 0, sizeof *screen);
    if (isatty(STDOUT_FILENO) != 1 || tcgetattr(STDIN_FILENO, &usual) != 0) {
        return false;
    }
    screen->page = malloc(SCREEN_SIZE);
    if (screen->page == NULL) {
        return false;
    }
    screen->capacity = SCREEN_SIZE;
    screen->colours = getenv("NO_COLOR") == NULL;
    memset(&action, 0, sizeof action);
    action.sa_handler = end;
    (void)sigaction(SIGTERM, &action, NULL);
    (void)sigaction(SIGHUP, &action, NULL);
    (void)sigaction(SIGINT, &action, NULL);
    raw = usual;
    raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &raw);
    say_all(begin, sizeof begin - 1);
    return true;
}

void screen_close(struct screen *screen) {
    static const char finish[] = "\033[0m\033[?25h\033[?1049l";

    if (screen->page != NULL) {
        say_all(finish, sizeof finish - 1);
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &usual);
        free(screen->page);
        screen->page = NULL;
    }
    if (end_signal != 0) { /* the terminal is as it was: die of it now */
        (void)signal(end_signal, SIG_DFL);
        (void)raise(end_signal);
    }
}

void screen_begin(struct screen *screen) {
    struct winsize size;

    screen->width = 80;
    screen->height = 24;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col != 0) {
        screen->width = size.ws_col;
        screen->height = size.ws_row;
    }
    screen->size = 0;
    screen_put(screen, "\033[H");
}

void screen_put(struct screen *screen, const char *format, ...) {
    size_t left = screen->capacity - screen->size;
    va_list arguments;
    int size;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    size = vsnprintf(screen->page + screen->size, left, format, arguments);
    va_end(arguments);
    if (size > 0 && (size_t)size < left) {
        screen->size += (size_t)size;
    }
}

void screen_move(struct screen *screen, int row, int column) {
    screen_put(screen, "\033[%d;%dH", row, column);
}

void screen_ground(struct screen *screen, int colour) {
    if (!screen->colours || colour < 0) {
        screen_put(screen, "\033[0m");
    } else {
        screen_put(screen, "\033[38;5;%d;48;5;%dm", colour == 214 ? 16 : 231,
                   colour);
    }
}

void screen_ink(struct screen *screen, int colour) {
    if (screen->colours && colour >= 0) {
        screen_put(screen, "\033[0;38;5;%dm", colour);
    } else {
        screen_put(screen, "\033[0m");
    }
}

void screen_end(struct screen *screen) {
    screen_put(screen, "\033[0m");
    say_all(screen->page, screen->size);
}

int screen_key(int wait_ms) {
    struct pollfd input = {STDIN_FILENO, POLLIN, 0};
    char key = 0;

    if (end_signal != 0) {
        return 'q';
    }
    if (poll(&input, 1, wait_ms) != 1) {
        return end_signal != 0 ? 'q' : 0;
    }
    return read(STDIN_FILENO, &key, 1) == 1 ? key : 'q';
}
