/*
 * two_names.c: qres and qresd as one program, which its name selects.
 *
 * Program: qres in the release wheels with the recorder. The two share most of
 * their code. cmake/two_names.cmake renames their main functions.
 */
#include "two_names.h"

#include <string.h>
#include <sys/prctl.h>

#include "base_platform.h"
#include "own_program.h"

int main(int argc, char **argv) {
    if (argc != 0 &&
        strcmp(platform_base_name(argv[0]), OWN_PROGRAM_NAME) == 0) {
        (void)prctl(PR_SET_NAME, OWN_PROGRAM_NAME); /* for ps and pkill */
        return qresd_main(argc, argv);
    }
    return qres_main(argc, (void *)argv);
}
