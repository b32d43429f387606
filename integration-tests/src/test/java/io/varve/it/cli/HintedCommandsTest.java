// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Console;
import io.varve.cli.VarveCommand;
import io.varve.node.DebugMain;
import io.varve.node.NodeMain;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.support.ReflectionSupport;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Every {@code varve ...} command that a message or a help text names exists, and has the options that the text gives it. */
class HintedCommandsTest {
    /** Stands for a value that is concatenated into a text. */
    private static final String VALUE = "VALUE";

    private static final Pattern TOKEN = Pattern.compile(
            "//.*|(?s:/\\*.*?\\*/)|'(?:[^'\\\\]|\\\\.)++'|(?s:\"\"\"(?<block>.*?)\"\"\")|\"(?<string>(?:[^\"\\\\]++|\\\\.)*+)\"");
    private static final Pattern COMMAND =
            Pattern.compile("(?<![\\w$-]|\\w/)varve ((?:(?!varve |[.:]\\s|\\s\\|)[^;,`()\\n])+)");
    /** Words with which a sentence continues after a command. Add one here if the test mistakes it for a subcommand. */
    private static final Set<String> PROSE = Set.of(
            "and", "command", "may", "voter", "does", "for", "has", "in", "is", "keeps", "makes", "on", "or", "prints",
            "says", "shows", "that", "then", "to", "with");

    private final CommandSpec varve = commandLine(VarveCommand.class, silentConsole());
    /** The launcher script hands these commands to programs of the node. */
    private final Map<String, CommandSpec> programs =
            Map.of("node", commandLine(NodeMain.class), "debug", commandLine(DebugMain.class));

    @Test
    void shouldNameOnlyCommandsAndOptionsThatExist() throws IOException {
        List<String> problems = new ArrayList<>();
        int found = 0;
        for (Path source : mainSources(Path.of(System.getProperty("varve.sources", "..")))) {
            for (String command : commandsIn(Files.readString(source))) {
                found++;
                problem(command)
                        .ifPresent(why -> problems.add(source.getFileName() + ": varve " + command + ": " + why));
            }
        }
        assertThat(found).isGreaterThan(100);
        assertThat(problems).isEmpty();
    }

    @Test
    void shouldNoticeAWrongCommandAndAWrongOptionAcrossLiterals() {
        String source = """
                // varve nothing
                fail("see varve quorum" + " heal " + id, "run varve topic delete " + name(topic) + " --no-such; or varve topic list");
                """;
        assertThat(commandsIn(source).stream().flatMap(command -> problem(command).stream()))
                .containsExactly("there is no command 'heal'", "there is no option --no-such");
    }

    private Optional<String> problem(String command) {
        CommandSpec spec = varve;
        boolean inArguments = false;
        for (String word : command.strip().replaceFirst("[.:?]$", "").split("\\s+", -1)) {
            CommandLine next = inArguments ? null : spec.subcommands().get(word);
            String option = word.replaceAll("^\\[|[=\\]].*", "");
            if (next != null) {
                spec = spec.parent() == null && programs.containsKey(word) ? programs.get(word) : next.getCommandSpec();
            } else if (PROSE.contains(word)) {
                break;
            } else if (option.matches("--?[a-zA-Z][\\w-]*")) {
                if (!spec.optionsMap().containsKey(option)
                        && !spec.negatedOptionsMap().containsKey(option)) {
                    return Optional.of("there is no option " + option);
                }
                inArguments = true;
            } else if (inArguments
                    || spec.subcommands().isEmpty()
                    || !spec.positionalParameters().isEmpty()) {
                inArguments = true;
            } else {
                return word.matches("[a-z-]+") ? Optional.of("there is no command '" + word + "'") : Optional.empty();
            }
        }
        return Optional.empty();
    }

    /** Joins the literals of each concatenation, and finds the commands in the result. */
    private static List<String> commandsIn(String source) {
        if (!source.contains("varve ") && !source.contains("varve\"")) {
            return List.of();
        }
        StringBuilder text = new StringBuilder();
        int end = 0;
        for (Matcher token = TOKEN.matcher(source); token.find(); ) {
            String literal = token.group("string") == null ? token.group("block") : token.group("string");
            if (literal != null) {
                String code = source.substring(end, token.start()).strip();
                text.append(code.equals("+") ? "" : code.matches("\\+[^;?:]*\\+") ? VALUE : "\n");
                text.append(literal.replace("\\n", "\n"));
                end = token.end();
            }
        }
        return COMMAND.matcher(text).results().map(match -> match.group(1)).toList();
    }

    /** Stays out of the build's output, which changes while this runs. */
    private static List<Path> mainSources(Path directory) throws IOException {
        List<Path> sources = new ArrayList<>();
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path entry : entries.toList()) {
                String name = entry.getFileName().toString();
                if (name.endsWith(".java") && entry.toString().contains("/src/main/")) {
                    sources.add(entry);
                } else if (!name.matches("\\..*|target|test|node_modules")
                        && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                    sources.addAll(mainSources(entry));
                }
            }
        }
        return sources;
    }

    private static Console silentConsole() {
        return new Console(InputStream.nullInputStream(), OutputStream.nullOutputStream(), System.err, "", Map.of());
    }

    private static CommandSpec commandLine(Class<?> program, Object... arguments) {
        Class<?>[] types = Stream.of(arguments).map(Object::getClass).toArray(Class<?>[]::new);
        Method factory =
                ReflectionSupport.findMethod(program, "commandLine", types).orElseThrow();
        return ((CommandLine) Objects.requireNonNull(ReflectionSupport.invokeMethod(factory, null, arguments)))
                .getCommandSpec();
    }
}
