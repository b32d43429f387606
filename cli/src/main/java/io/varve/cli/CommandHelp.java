// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.lang.reflect.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The content of one command's help, read from its picocli annotations. {@link HelpLayout} formats it for a terminal, and
 * the command reference in the manual is generated from it. Confined to one thread.
 *
 * <p>A command's {@code footer} holds its examples: one command line per entry, indented by two spaces, each optionally
 * preceded by a {@code #} comment. Everything from the first entry that is not indented is a note, such as a table of
 * format fields.
 */
public final class CommandHelp {
    public static final String CONNECTION_OPTIONS = "Connection options";

    /** The headings of {@code varve --help}, each with the commands under it. */
    private static final List<Map.Entry<String, List<String>>> PURPOSES = List.of(
            Map.entry("Try Varve on this machine", List.of("demo", "local")),
            Map.entry("Produce and consume", List.of("produce", "consume", "get", "bench")),
            Map.entry(
                    "Manage topics, consumer groups, queues and transactions",
                    List.of("topic", "partition", "group", "queue", "transaction", "config")),
            Map.entry("Manage schemas", List.of("schema")),
            Map.entry("Manage MQTT", List.of("mqtt")),
            Map.entry(
                    "Operate a cluster",
                    List.of("cluster", "why", "client", "broker", "quorum", "reassign", "kubernetes")),
            Map.entry("Restore backups", List.of("remote")),
            Map.entry("Migrate from Kafka, or keep a standby cluster", List.of("mirror")),
            Map.entry("Manage security", List.of("user", "role", "acl", "quota", "cert")),
            Map.entry("Run and inspect a node", List.of("node", "debug")),
            Map.entry("Set up the command line", List.of("profile", "completion", "version", "help")));

    private static final Pattern ESCAPE = Pattern.compile("%[%n]");

    /** One argument or option: how it is written, and its description as one paragraph. */
    public record Entry(String label, String description) {}

    /** Arguments or options under a heading. */
    public record Section(String heading, List<Entry> entries) {}

    /** Subcommands under a heading. */
    public record CommandGroup(String heading, List<CommandSpec> commands) {}

    private final CommandSpec spec;
    private final Help.IParamLabelRenderer labels;

    public CommandHelp(CommandSpec spec) {
        this.spec = spec;
        this.labels = new Help(spec, Help.defaultColorScheme(Help.Ansi.OFF)).parameterLabelRenderer();
    }

    /** Returns the command with its required options and its arguments, such as {@code varve produce [OPTIONS] TOPIC}. */
    public String synopsis() {
        List<String> words = new ArrayList<>(List.of(spec.qualifiedName()));
        if (options().anyMatch(option -> !option.required() && !isHelp(option))) {
            words.add("[OPTIONS]");
        }
        options().filter(OptionSpec::required).forEach(option -> words.add(option.longestName() + label(option)));
        arguments().forEach(argument -> words.add(label(argument)));
        if (!spec.subcommands().isEmpty()) {
            words.add("COMMAND");
        }
        return String.join(" ", words);
    }

    /** Returns the paragraphs of the description. An indented line is preformatted. */
    public List<String> description() {
        return lines(spec.usageMessage().description());
    }

    /** Returns the first sentence of a command's description, for a list of commands. */
    public static String summary(CommandSpec command) {
        return lines(command.usageMessage().description()).stream()
                .findFirst()
                .orElse("")
                .replaceFirst("(?<=\\.) [A-Z].*", "");
    }

    /** Returns the other names of the command, each with its parents in front. */
    public List<String> aliases() {
        String parents = spec.parent() == null ? "" : spec.parent().qualifiedName() + " ";
        return Stream.of(spec.aliases()).map(alias -> parents + alias).toList();
    }

    /** Returns the subcommands: grouped by purpose for {@code varve} itself, and in one group otherwise. */
    public List<CommandGroup> commandGroups() {
        Map<String, CommandLine> all = spec.subcommands();
        if (spec.userObject() instanceof VarveCommand) {
            return PURPOSES.stream()
                    .map(purpose -> group(
                            purpose.getKey(),
                            purpose.getValue().stream().map(name -> Objects.requireNonNull(all.get(name), name))))
                    .toList();
        }
        return all.isEmpty() ? List.of() : List.of(group("Commands", all.values().stream()));
    }

    private static CommandGroup group(String heading, Stream<CommandLine> commands) {
        // A command appears once more for each alias.
        return new CommandGroup(
                heading, commands.distinct().map(CommandLine::getCommandSpec).toList());
    }

    /** Returns the sections that have entries: arguments, the command's own options, output options, connection options. */
    public List<Section> sections() {
        return Stream.of(
                        new Section("Arguments", arguments().map(this::entry).toList()),
                        section("Options", option -> !isOutput(option) && !isConnection(option)),
                        section("Output options", CommandHelp::isOutput),
                        section(CONNECTION_OPTIONS, CommandHelp::isConnection))
                .filter(section -> !section.entries().isEmpty())
                .toList();
    }

    /** Returns the example command lines and their comments, without indentation. */
    public List<String> examples() {
        return lines(spec.usageMessage().footer()).stream()
                .limit(exampleLines())
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .toList();
    }

    /** Returns the rest of the footer. An indented line is preformatted, and an empty one separates paragraphs. */
    public List<String> notes() {
        return lines(spec.usageMessage().footer()).stream().skip(exampleLines()).toList();
    }

    private long exampleLines() {
        return lines(spec.usageMessage().footer()).stream()
                .takeWhile(line -> line.isEmpty() || line.startsWith(" "))
                .count();
    }

    /** Options that the command declares itself come first, then those of its mixins, then {@code --help}. */
    private Section section(String heading, Predicate<OptionSpec> belongs) {
        Class<?> own = spec.userObject().getClass();
        return new Section(
                heading,
                options()
                        .filter(belongs)
                        .sorted(Comparator.comparing(CommandHelp::isHelp)
                                .thenComparing(option -> declarer(option) != own))
                        .map(this::entry)
                        .toList());
    }

    private Stream<OptionSpec> options() {
        return spec.options().stream().filter(option -> !option.hidden());
    }

    private Stream<? extends ArgSpec> arguments() {
        return spec.positionalParameters().stream().filter(argument -> !argument.hidden());
    }

    private Entry entry(ArgSpec argument) {
        String description = String.join(" ", argument.description()).strip().replaceAll("\\s+", " ");
        if (argument instanceof OptionSpec option) {
            List<String> names = Stream.of(option.names())
                    .sorted(Comparator.comparing(name -> name.startsWith("--")))
                    .toList();
            return new Entry(
                    String.join(", ", names) + label(option), description + (option.required() ? " Required." : ""));
        }
        return new Entry(label(argument), description);
    }

    private String label(ArgSpec argument) {
        return labels.renderParameterLabel(argument, Help.Ansi.OFF, List.of()).plainString();
    }

    private static boolean isHelp(OptionSpec option) {
        return option.usageHelp() || option.versionHelp();
    }

    private static boolean isOutput(OptionSpec option) {
        return declarer(option) == OutputOptions.class || declarer(option) == WatchOptions.class;
    }

    private static boolean isConnection(OptionSpec option) {
        return ConnectionMixin.class.isAssignableFrom(declarer(option));
    }

    private static Class<?> declarer(OptionSpec option) {
        return option.userObject() instanceof Member field ? field.getDeclaringClass() : Object.class;
    }

    /** Picocli treats these texts as format strings. */
    private static List<String> lines(String[] texts) {
        return Stream.of(texts)
                .map(text ->
                        ESCAPE.matcher(text).replaceAll(escape -> escape.group().equals("%n") ? "\n" : "%"))
                .flatMap(text -> Stream.of(text.split("\n", -1)))
                .toList();
    }
}
