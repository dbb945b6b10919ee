/*
 * device_source.c: reads FIFOs and serial ports without blocking.
 *
 * Module: recorder/source. Their bytes can be read only once, so no position is
 * stored. follow_source.c selects this reader when its path leads to a device.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include "recorder_source_private.h"

/* A line that is being sent continues within this time, also at 300 baud. */
#define LINE_PAUSE_NS UINT64_C(50000000)

#define DRAIN_MAX 16 /* reads, which empty the largest default pipe */

struct device {
    uv_poll_t poll;
    struct source *source;
    struct device_port *port;
    int fd;
    uint64_t opened_ns; /* of a serial port, until its first byte; else 0 */
    bool is_terminal;
    bool has_read; /* since a FIFO was last opened */
};

/* ---- serial ports ------------------------------------------------------- */

/*
 * By default a terminal echoes its input, which a sensor would take for
 * commands, and interprets control characters. The speed and framing remain as
 * stty has set them, and are restored when an adapter is plugged in again.
 */
static int set_raw(struct device_port *port, int fd) {
    struct termios mode = port->serial_mode;

    if (!port->has_serial_mode && tcgetattr(fd, &mode) != 0) {
        return -1;
    }
    mode.c_iflag = (mode.c_iflag & ISTRIP) | IGNBRK | ICRNL;
    mode.c_lflag = 0;
    mode.c_cflag |= CLOCAL | CREAD;
    mode.c_cc[VMIN] = 1;
    mode.c_cc[VTIME] = 0;
    port->serial_mode = mode;
    port->has_serial_mode = true;
    return tcsetattr(fd, TCSANOW, &mode);
}

/* Unlike a pseudo-terminal, a port loses what was sent before it was opened. */
static bool has_modem_lines(int fd) {
    int lines;

    return ioctl(fd, TIOCMGET, &lines) == 0;
}

/* ---- reading ------------------------------------------------------------ */

static void on_closed(uv_handle_t *handle) {
    free(handle->data);
}

/* The end of "21.5" would be recorded as the value 5: such a line is text. */
static void take_bytes(struct device *device, size_t size) {
    struct source *source = device->source;

    if (device->opened_ns != 0) {
        source->lines.is_fragment =
            uv_hrtime() - device->opened_ns < LINE_PAUSE_NS;
        device->opened_ns = 0;
    }
    device->has_read = true;
    source->read_error = 0;
    source_put_text(source, source_buffer, size);
}

static ssize_t read_some(struct device *device) {
    ssize_t size = read(device->fd, source_buffer, SOURCE_READ_SIZE);

    if (size > 0) {
        take_bytes(device, (size_t)size);
    }
    return size;
}

void device_close(struct device_port *port) {
    struct device *device = port->device;
    struct source *source;
    ssize_t size = 1;

    if (device == NULL) {
        return;
    }
    source = device->source;
    for (unsigned i = 0; i < DRAIN_MAX && size > 0; i++) {
        size = read_some(device);
    }
    /* Only the writer of a FIFO ends its last line by closing it. */
    source->lines.is_fragment =
        source->lines.begun.size != 0 && (device->is_terminal || size != 0);
    source_end_line(source);
    uv_close((uv_handle_t *)&device->poll, on_closed);
    (void)close(device->fd);
    port->device = NULL;
}

/*
 * A FIFO stays readable once its writers have left. Opening it again clears
 * that, and the old descriptor stays open meanwhile so that no writer finds it
 * without a reader. An unnamed pipe stays readable and waits for the next tick.
 */
static void await_writer(struct device *device) {
    struct source *source = device->source;
    struct stat facts;
    int fd;

    (void)uv_poll_stop(&device->poll);
    source_end_input(source);
    if (!device->has_read) {
        return;
    }
    device->has_read = false;
    fd = open(source->place, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0) {
        return;
    }
    if (fstat(fd, &facts) == 0 && device_is_at(device->port, &facts) &&
        dup2(fd, device->fd) >= 0) {
        (void)fcntl(device->fd, F_SETFD, FD_CLOEXEC);
        device_pause(device->port, stream_is_full(&source->stream));
    }
    (void)close(fd);
}

static void on_readable(uv_poll_t *poll, int status, int events) {
    struct device *device = poll->data;
    struct source *source = device->source;
    ssize_t size = read_some(device);
    int error = size < 0 ? errno : EIO;

    (void)events;
    if (size > 0 && stream_is_full(&source->stream)) {
        (void)uv_poll_stop(poll); /* the writer of a FIFO now waits */
        stream_flush(&source->stream);
    } else if (size == 0 && !device->is_terminal) {
        await_writer(device);
    } else if (size == 0 || (size < 0 && (status < 0 || (error != EAGAIN &&
                                                         error != EINTR)))) {
        source_report(source, "cannot read", error);
        device_close(device->port);
    }
}

void device_pause(struct device_port *port, bool is_paused) {
    struct device *device = port->device;

    if (device != NULL && is_paused) {
        (void)uv_poll_stop(&device->poll);
    } else if (device != NULL && !uv_is_active((uv_handle_t *)&device->poll)) {
        (void)uv_poll_start(&device->poll, UV_READABLE, on_readable);
    }
}

/* ---- opening ------------------------------------------------------------ */

bool device_is_at(const struct device_port *port, const struct stat *facts) {
    struct stat own;

    return port->device != NULL && fstat(port->device->fd, &own) == 0 &&
           own.st_ino == facts->st_ino && own.st_dev == facts->st_dev;
}

/* Returns 0 or an errno. The terminal that qresd runs in keeps its mode. */
static int prepare(struct device *device, uv_loop_t *loop) {
    int fd = device->fd;

    device->is_terminal = isatty(fd) == 1;
    if (device->is_terminal && tcgetsid(fd) < 0 &&
        set_raw(device->port, fd) != 0) {
        return errno;
    }
    if (device->is_terminal && has_modem_lines(fd)) {
        device->opened_ns = uv_hrtime();
    }
    return uv_poll_init(loop, &device->poll, fd) == 0 ? 0 : ENOTSUP;
}

void device_open(struct device_port *port, struct source *source, int fd) {
    struct device *device = malloc(sizeof *device);
    int error = ENOMEM;

    if (device != NULL) {
        *device = (struct device){.source = source, .port = port, .fd = fd};
        error = prepare(device, source->loop);
    }
    if (error != 0) {
        source_report(source, "cannot read", error);
        (void)close(fd);
        free(device);
        return;
    }
    device->poll.data = device;
    port->device = device;
    device_pause(port, stream_is_full(&source->stream));
}
