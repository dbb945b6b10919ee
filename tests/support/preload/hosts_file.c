/*
 * hosts_file.c: a preloaded resolver that never contacts a name server.
 *
 * The file NAME in the working directory lists the addresses of that name. If
 * it is a FIFO without a writer, the lookup hangs.
 */
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>

int getaddrinfo(const char *name, const char *service,
                const struct addrinfo *hints, struct addrinfo **found) {
    __typeof__(getaddrinfo) *next;
    struct addrinfo numeric = *hints;
    struct addrinfo **end = found;
    FILE *file = fopen(name, "re");
    char address[64];

    *(void **)&next = dlsym(RTLD_NEXT, "getaddrinfo");
    numeric.ai_flags |= AI_NUMERICHOST;
    if (file == NULL) {
        return next(name, service, &numeric, found);
    }
    while (fscanf(file, "%63s", address) == 1 &&
           next(address, service, &numeric, end) == 0) {
        end = &(*end)->ai_next;
    }
    (void)fclose(file);
    return end != found ? 0 : EAI_NONAME;
}
