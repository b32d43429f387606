// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.CommandHelp;
import io.varve.cli.ExitStatus;
import io.varve.proto.GeneratedPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;

/** Generates the command reference from the annotations of the commands. */
@Tag("slow")
class CliReferenceTest {
    private static final String INTRODUCTION = """
            # Command reference

            This page lists every `varve` command with its arguments, options and examples. A command's `--help` (or `-h`) prints
            the same text:

            ```
            varve topic create --help
            ```

            For an introduction, read [Produce and consume with the command line](../guides/command-line.md), which also
            explains [sizes and durations](../guides/command-line.md#sizes-durations-and-counts) and
            [JSON output](../guides/command-line.md#json-output-of-other-commands).

            [Commands](#commands) | [How the cluster address is chosen](#how-the-cluster-address-is-chosen) |
            [Connection options](#connection-options) | [Environment variables](#environment-variables) | [Exit codes](#exit-codes)
            """;

    private static final String ADDRESS = """
            A command connects to the first of these that applies:

            1. The addresses in `-b` (`--bootstrap`), after the command or before it: `varve -b HOST:PORT topic list`.
            2. The node whose storage directory is given by `--owner` or `VARVE_OWNER`. The variable is ignored if the command
               has `--profile`, `--user`, `--cert`, `--oidc-client-id` or `--oidc-token-file`.
            3. The profile that `--profile` or `VARVE_PROFILE` names. The command then ignores `VARVE_BOOTSTRAP`, `VARVE_CA`,
               `VARVE_USER`, `VARVE_CERT`, `VARVE_CERT_KEY` and the `VARVE_OIDC_` variables other than the secret.
            4. The addresses in `VARVE_BOOTSTRAP`.
            5. The profile that [`varve profile use`](#varve-profile-use) selected. Its credentials are never sent to an address
               from `-b` or `VARVE_BOOTSTRAP`.
            6. The running nodes of the local cluster in its default directory: `.varve/local` under the current directory for
               the `./varve` of a checkout, and `~/.local/share/varve` for an installation. If that cluster was created with
               `--secure`, the command uses its credentials too.
            7. `localhost:7171`. If nothing listens there, the command uses `localhost:7271` and `localhost:7371`, the other
               nodes of `docker-compose.yml`, if they listen, and prints a note.

            One reachable node is enough: the command learns the other nodes from it.
            """;

    private static final String VARIABLES = """
            | Variable | Meaning |
            |---|---|
            | `VARVE_BOOTSTRAP` | The default of `-b`: the address of one or more nodes, separated by commas. |
            | `VARVE_PROFILE` | The default of `--profile`. |
            | `VARVE_TIMEOUT` | The default of `--timeout`, such as `5m`. Raise it on a busy machine or a slow network. |
            | `VARVE_CA` | The default of `--ca`. |
            | `VARVE_USER` | The default of `--user`. |
            | `VARVE_PASSWORD_FILE`, `VARVE_PASSWORD` | A file whose first line is the password, or the password itself. The file takes precedence. |
            | `VARVE_NEW_PASSWORD_FILE`, `VARVE_NEW_PASSWORD` | The same for the password that `varve user create` and `varve user password` set. |
            | `VARVE_SOURCE_PASSWORD_FILE`, `VARVE_SOURCE_PASSWORD` | The same for the registry that `varve schema import` copies. |
            | `VARVE_CERT`, `VARVE_CERT_KEY` | The defaults of `--cert` and `--cert-key`. |
            | `VARVE_OIDC_CLIENT_ID`, `VARVE_OIDC_TOKEN_URL`, `VARVE_OIDC_SCOPE` | The defaults of `--oidc-client-id`, `--oidc-token-url` and `--oidc-scope`. |
            | `VARVE_OIDC_AUDIENCE`, `VARVE_OIDC_TOKEN_FILE` | The defaults of `--oidc-audience` and `--oidc-token-file`. |
            | `VARVE_OIDC_SECRET_FILE`, `VARVE_OIDC_SECRET` | A file whose first line is the client secret, or the secret itself. The file takes precedence. |
            | `VARVE_OWNER` | The default of `--owner`. |
            | `VARVE_DEBUG` | If set, a failure also prints its stack trace, and libraries print their log messages. |
            | `VARVE_NODE_*` | [Node settings](node-settings.md), for `varve node`. Nodes of `varve local up` and `varve demo` inherit only `VARVE_NODE_LOG_LEVEL`. |
            | `VARVE_MEMORY` | The memory of a node, such as `2g`. By default, it is a quarter of the machine's, from 768 MiB to 16 GiB, and 768 MiB for each local node. |
            | `VARVE_JAVA_OPTS` | Additional JVM options for nodes and all other commands. |
            | `VARVE_JAVA_OPTS_NODE` | Additional JVM options for nodes only, including local ones. |
            | `VARVE_JAVA_OPTS_TOOLS` | Additional JVM options for every command except `varve node run`. |
            | `VARVE_BUILD` | For the `./varve` of a checkout: `auto` (the default) builds when the sources have changed, and `never` runs the last build. |
            | `JAVA_HOME` | The Java installation to use, version 25 or later (default: `java` on the `PATH`). |
            | `XDG_CONFIG_HOME` | Profiles are stored in `varve/profiles` under this directory (default: `~/.config`). |
            | `XDG_DATA_HOME` | An installation keeps its local cluster in `varve` under this directory (default: `~/.local/share`). |
            | `NO_COLOR` | If set, the output has no colours. |
            | `VARVE_RECORD_`... | Set by `varve consume --exec` for its command, to [describe the record](queues.md#work-from-a-shell). |
            """;

    /** Text that Markdown shows as code: a span in backticks, a format in quotes, an option, a variable or a setting. */
    private static final Pattern CODE_OR_MARKUP = Pattern.compile("`[^`]+`|('%[^']*'|\\bVARVE_[A-Z_]+(?:<\\w+>)?"
            + "|(?<![\\w-])--?[a-zA-Z][\\w-]*(?:=[\\w.]*\\w)?|(?<![\\w/.])[a-z]+(?:\\.[a-z]+)+(?:=\\w+)?(?![\\w/]))"
            + "|([\\\\*<\\[~])");

    private final CommandTree tree = new CommandTree();
    private final StringBuilder page = new StringBuilder();

    @Test
    void shouldMatchTheCommands() {
        page.append(INTRODUCTION);
        List<CommandHelp.CommandGroup> groups = new CommandHelp(tree.root()).commandGroups();
        block("## Commands");
        for (CommandHelp.CommandGroup group : groups) {
            block("**" + group.heading() + "**");
            commands(group.commands());
        }
        block("`varve --version` (or `-V`) is the same as `varve version`.");
        block("## How the cluster address is chosen");
        block(ADDRESS);
        block("## " + CommandHelp.CONNECTION_OPTIONS);
        block("Every command that connects to a cluster accepts these options.");
        entries(connectionOptions());
        block("## Environment variables");
        block(VARIABLES);
        exitCodes();
        for (CommandHelp.CommandGroup group : groups) {
            block("## " + group.heading());
            group.commands().stream().flatMap(tree::from).forEach(this::command);
        }
        GeneratedPage.check("docs/reference/cli.md", page.toString());
    }

    @Test
    void shouldListEveryVariableThatTheCommandLineReads() throws IOException {
        Set<String> read = new TreeSet<>();
        try (Stream<Path> files = Files.walk(Path.of(System.getProperty("varve.sources", ".."), "cli/src/main/java"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Pattern.compile("\"(VARVE_(?!NODE_)\\w+)\"")
                        .matcher(Files.readString(file))
                        .results()
                        .forEach(name -> read.add("`" + name.group(1) + "`"));
            }
        }
        assertThat(VARIABLES).contains(read);
    }

    private List<CommandHelp.Entry> connectionOptions() {
        return new CommandHelp(tree.parse(List.of("topic", "list")))
                .sections().stream()
                        .filter(section -> section.heading().equals(CommandHelp.CONNECTION_OPTIONS))
                        .flatMap(section -> section.entries().stream())
                        .toList();
    }

    private void exitCodes() {
        block("## Exit codes");
        block("| Code | Meaning |\n|---|---|");
        for (ExitStatus status : ExitStatus.values()) {
            page.append("| " + status.code() + " | " + status.meaning() + " |\n");
        }
        block(
                "A command that Ctrl-C interrupts exits with 130. [Error reasons](errors.md) explains the reasons that nodes return.");
    }

    private void command(CommandSpec command) {
        CommandHelp help = new CommandHelp(command);
        block("### " + command.qualifiedName());
        prose(help.description());
        code(List.of(help.synopsis()));
        if (!help.aliases().isEmpty()) {
            block("Alias: `" + String.join("`, `", help.aliases()) + "`.");
        }
        help.commandGroups().forEach(group -> commands(group.commands()));
        List<CommandHelp.Entry> shared = connectionOptions();
        entries(help.sections().stream()
                .flatMap(section -> section.entries().stream()
                        .filter(entry ->
                                !section.heading().equals(CommandHelp.CONNECTION_OPTIONS) || !shared.contains(entry)))
                .filter(entry -> !Set.of("-h, --help", "-V, --version").contains(entry.label()))
                .toList());
        if (help.sections().stream().anyMatch(section -> section.heading().equals(CommandHelp.CONNECTION_OPTIONS))) {
            block("The command also accepts the [connection options](#connection-options).");
        }
        prose(help.notes());
        if (!help.examples().isEmpty()) {
            block("Examples:");
            code(help.examples());
        }
    }

    private void commands(List<CommandSpec> commands) {
        block("| Command | Description |\n|---|---|");
        for (CommandSpec command : commands) {
            String name = command.qualifiedName();
            page.append("| [`%s`](#%s) | %s |\n"
                    .formatted(
                            name, name.replace(' ', '-'), GeneratedPage.cell(markdown(CommandHelp.summary(command)))));
        }
    }

    private void entries(List<CommandHelp.Entry> entries) {
        if (!entries.isEmpty()) {
            block("| Argument or option | Description |\n|---|---|");
        }
        for (CommandHelp.Entry entry : entries) {
            page.append("| `%s` | %s |\n"
                    .formatted(GeneratedPage.cell(entry.label()), GeneratedPage.cell(markdown(entry.description()))));
        }
    }

    /** Consecutive indented lines become a code block, and every other line a paragraph. */
    private void prose(List<String> lines) {
        for (int i = 0; i < lines.size(); ) {
            List<String> indented = lines.stream()
                    .skip(i)
                    .takeWhile(line -> line.startsWith(" "))
                    .toList();
            if (!indented.isEmpty()) {
                code(String.join("\n", indented).stripIndent().lines().toList());
            } else if (!lines.get(i).isEmpty()) {
                block(markdown(lines.get(i)));
            }
            i += Math.max(1, indented.size());
        }
    }

    private void code(List<String> lines) {
        block("```\n" + String.join("\n", lines) + "\n```");
    }

    private void block(String text) {
        page.append('\n').append(text.stripTrailing()).append('\n');
    }

    private static String markdown(String text) {
        return CODE_OR_MARKUP.matcher(text).replaceAll(found -> {
            boolean isCode = found.group(1) != null;
            boolean isMarkup = found.group(2) != null;
            return Matcher.quoteReplacement(
                    isCode ? "`" + found.group() + "`" : (isMarkup ? "\\" : "") + found.group());
        });
    }
}
