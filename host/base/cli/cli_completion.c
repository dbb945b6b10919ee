/*
 * cli_completion.c: generates bash completion from a program's table.
 *
 * Module: base/cli.
 */
#include <stdio.h>

#include "cli_help.h"

static void print_function_name(const struct cli_program *program) {
    (void)putchar('_');
    for (const char *at = program->name; *at != '\0'; at++) {
        (void)putchar(*at == '-' ? '_' : *at);
    }
}

static void print_choice_cases(const struct cli_program *program) {
    for (size_t i = 0; i < program->option_count; i++) {
        const char *choices = program->options[i].choices;

        if (choices == NULL) {
            continue;
        }
        (void)printf("        --%s) list='", program->options[i].name);
        for (const char *at = choices; *at != '\0'; at = cli_choice_next(at)) {
            (void)printf("%s%.*s", at == choices ? "" : " ",
                         cli_choice_size(at), at);
        }
        (void)printf("' ;;\n");
    }
}

static void print_option_names(const struct cli_program *program,
                               unsigned command) {
    const char *before = "";

    (void)printf("list='");
    for (size_t i = 0; i < program->option_count; i++) {
        if (cli_accepts(program, command, &program->options[i])) {
            (void)printf("%s--%s", before, program->options[i].name);
            before = " ";
        }
    }
    (void)putchar('\'');
}

static void print_option_cases(const struct cli_program *program) {
    if (program->command_count == 0) {
        (void)printf("            ");
        print_option_names(program, 0);
        (void)putchar('\n');
        return;
    }
    (void)printf("            case ${COMP_WORDS[1]} in\n");
    for (unsigned i = 0; i < program->command_count; i++) {
        (void)printf("            %s) ", program->commands[i].name);
        print_option_names(program, i);
        (void)printf(" ;;\n");
    }
    (void)printf("            esac\n");
}

void cli_print_completion(const struct cli_program *program) {
    (void)printf("# bash completion of %s, written by `%s help bash`.\n",
                 program->name, program->name);
    print_function_name(program);
    (void)printf("() {\n"
                 "    local word=${COMP_WORDS[COMP_CWORD]} list=\n"
                 "    COMPREPLY=()\n"
                 "    if [ \"$COMP_CWORD\" -eq 1 ]; then\n        ");
    if (program->command_count == 0) {
        print_option_names(program, 0);
    } else {
        (void)printf("list='--help --version");
        for (unsigned i = 0; i < program->command_count; i++) {
            (void)printf(" %s", program->commands[i].name);
        }
        (void)putchar('\'');
    }
    (void)printf("\n    else\n        case ${COMP_WORDS[COMP_CWORD - 1]} in\n");
    print_choice_cases(program);
    (void)printf("        *)\n");
    print_option_cases(program);
    (void)printf("            [ \"${word#-}\" != \"$word\" ] || list=");
    if (program->operand_words != NULL) {
        (void)printf("$(%s 2>/dev/null)", program->operand_words);
    }
    (void)printf(
        "\n            ;;\n        esac\n    fi\n"
        "    mapfile -t COMPREPLY < <(compgen -W \"$list\" -- \"$word\")\n"
        "}\ncomplete -o default -F ");
    print_function_name(program);
    (void)printf(" %s\n", program->name);
}
