// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.cli.access.AclCommand;
import io.varve.cli.access.QuotaCommand;
import io.varve.cli.access.RoleCommand;
import io.varve.cli.access.UserCommand;
import io.varve.cli.bench.BenchCommand;
import io.varve.cli.cert.CertCommand;
import io.varve.cli.clients.ClientsCommand;
import io.varve.cli.cluster.BrokerCommand;
import io.varve.cli.cluster.ClusterCommand;
import io.varve.cli.cluster.QuorumCommand;
import io.varve.cli.cluster.WhyCommand;
import io.varve.cli.config.ConfigCommand;
import io.varve.cli.demo.DemoCommand;
import io.varve.cli.group.GroupCommand;
import io.varve.cli.kubernetes.KubernetesCommand;
import io.varve.cli.local.LocalCommand;
import io.varve.cli.mirror.MirrorCommand;
import io.varve.cli.mqtt.MqttCommand;
import io.varve.cli.partition.PartitionCommand;
import io.varve.cli.profile.ProfileCommand;
import io.varve.cli.queue.QueueCommand;
import io.varve.cli.reassign.ReassignCommand;
import io.varve.cli.records.ConsumeCommand;
import io.varve.cli.records.GetCommand;
import io.varve.cli.records.ProduceCommand;
import io.varve.cli.remote.RemoteCommand;
import io.varve.cli.schema.SchemaCommand;
import io.varve.cli.topic.TopicCommand;
import io.varve.cli.transaction.TransactionCommand;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The root of the command tree, and the main class of the command line. */
@Command(
        name = "varve",
        versionProvider = VersionCommand.Text.class,
        description = "Run, use and administer Varve, a replicated commit log.",
        footer = {
            "  # Watch a three-node cluster survive the loss of a leader.",
            "  varve demo",
            "  # Start a local cluster, then write and read a record.",
            "  varve local up",
            "  varve topic create hello",
            "  echo world | varve produce hello",
            "  varve consume hello",
            "",
            "A command connects to the cluster that -b, --profile or VARVE_BOOTSTRAP selects. Otherwise it uses the"
                    + " profile in use, then the running local cluster, then localhost:7171, 7271 or 7371 (the ports of"
                    + " docker-compose.yml).",
            "",
            "Run `varve help COMMAND` for a command's options and examples."
        })
public final class VarveCommand implements Runnable {
    private static final List<Class<?>> SUBCOMMANDS = List.of(
            DemoCommand.class,
            LocalCommand.class,
            TopicCommand.class,
            PartitionCommand.class,
            GroupCommand.class,
            QueueCommand.class,
            MqttCommand.class,
            TransactionCommand.class,
            ClientsCommand.class,
            ConfigCommand.class,
            ClusterCommand.class,
            QuorumCommand.class,
            BrokerCommand.class,
            ReassignCommand.class,
            RemoteCommand.class,
            MirrorCommand.class,
            WhyCommand.class,
            CertCommand.class,
            UserCommand.class,
            RoleCommand.class,
            AclCommand.class,
            QuotaCommand.class,
            ProfileCommand.class,
            ProduceCommand.class,
            ConsumeCommand.class,
            GetCommand.class,
            SchemaCommand.class,
            BenchCommand.class,
            KubernetesCommand.class,
            LauncherCommands.Node.class,
            LauncherCommands.Debug.class,
            VersionCommand.class,
            CompletionCommand.class,
            HelpCommand.class);

    private final Console console;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help and exit.")
    private boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Show the version and exit.")
    private boolean version;

    @Option(
            names = {"-b", "--bootstrap"},
            paramLabel = "HOST:PORT[,...]",
            description = "The address of one or more nodes, for the command that follows.")
    private @Nullable String bootstrap;

    @CommandLine.Spec
    private CommandLine.Model.@Nullable CommandSpec spec;

    VarveCommand(Console console) {
        this.console = console;
    }

    public static void main(String[] args) {
        quietenLibraries();
        System.exit(run(Console.ofProcess(), args));
    }

    /** Disables library logging unless VARVE_DEBUG is set, because the command reports its failures itself. */
    static void quietenLibraries() {
        if (System.getenv("VARVE_DEBUG") == null) {
            System.setProperty("slf4j.internal.verbosity", "ERROR");
            java.util.logging.LogManager.getLogManager().reset();
        }
    }

    /** Runs one command line and returns its exit code. */
    public static int run(Console console, String... args) {
        CommandLine command = commandLine(console, subcommandsFor(args));
        boolean json = asksForJson(args);
        try {
            checkDecoded(args);
            int code = command.execute(args);
            console.out().flush();
            return code;
        } catch (java.io.IOException e) {
            return report(new Console.OutputClosed(e), json, console);
        } catch (RuntimeException | Error e) {
            return report(e, json, console);
        }
    }

    /** Rejects arguments that are not valid UTF-8. Java replaces such bytes with U+FFFD, which would silently corrupt a record. */
    private static void checkDecoded(String[] args) {
        if (!String.join("", args).contains("\ufffd")) {
            return;
        }
        try {
            byte[] given = Files.readAllBytes(Path.of("/proc/self/cmdline"));
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(given));
        } catch (CharacterCodingException e) {
            throw CommandFailure.usage(
                    "an argument contains bytes that are not valid UTF-8",
                    "to send arbitrary bytes, pass them to varve produce on standard input or with --from-file");
        } catch (java.io.IOException e) {
            // Without /proc, the original bytes cannot be checked.
        }
    }

    /** Prints a failure, and returns its exit code. A reader that has closed the pipe, as {@code head} does, is no failure. */
    private static int report(Throwable thrown, boolean json, Console console) {
        if (thrown instanceof Console.OutputClosed closed) {
            return closed.isBrokenPipe()
                    ? ExitStatus.OK.code()
                    : report(
                            CommandFailure.ioError("cannot write to standard output: " + closed.why(), ""),
                            json,
                            console);
        }
        Failures.print(thrown, json, console);
        return Failures.of(thrown).status().code();
    }

    /** Returns only the command that the first argument names, if possible. Building all parsers would dominate a short command's run time. */
    private static List<Class<?>> subcommandsFor(String[] args) {
        for (Class<?> subcommand : SUBCOMMANDS) {
            // Reading an annotation loads the commands below it. Those of cert make Java check the signature of Bouncy
            // Castle's jar.
            if (args.length > 0
                    && subcommand != HelpCommand.class
                    && subcommand.getSimpleName().regionMatches(true, 0, args[0], 0, args[0].length())
                    && subcommand.getAnnotation(Command.class).name().equals(args[0])) {
                return List.of(subcommand);
            }
        }
        return SUBCOMMANDS;
    }

    static CommandLine commandLine(Console console) {
        return commandLine(console, SUBCOMMANDS);
    }

    private static CommandLine commandLine(Console console, List<Class<?>> subcommands) {
        CommandLine command = new CommandLine(new VarveCommand(console));
        subcommands.forEach(command::addSubcommand);
        // An argument that begins with @ is data, not the name of an argument file.
        command.setExpandAtFiles(false);
        command.registerConverter(Path.class, new PathOption(console.environment()));
        command.registerConverter(PartitionName.class, new PartitionName.Converter());
        command.setCaseInsensitiveEnumValuesAllowed(true);
        HelpLayout.install(command);
        command.setAbbreviatedOptionsAllowed(false);
        command.setColorScheme(CommandLine.Help.defaultColorScheme(
                console.takesColour() && console.terminals().contains("1") ? Ansi.ON : Ansi.OFF));
        command.setOut(new PrintWriter(console.out(), true, StandardCharsets.UTF_8));
        command.setErr(new PrintWriter(console.err(), true));
        command.setExecutionStrategy(VarveCommand::execute);
        command.setParameterExceptionHandler(
                (mistake, args) -> report(UsageErrors.describe(mistake), asksForJson(args), console));
        command.setExecutionExceptionHandler((thrown, failed, parsed) ->
                report(thrown, asksForJson(parsed.originalArgs().toArray(String[]::new)), console));
        return command;
    }

    /** With {@code --help}, picocli ignores the words that it does not know, and would show the help of another command. */
    private static int execute(CommandLine.ParseResult parsed) {
        for (CommandLine.ParseResult level = parsed; level != null; level = level.subcommand()) {
            List<String> unknown = level.unmatched();
            if (!level.commandSpec().subcommands().isEmpty()
                    && !unknown.isEmpty()
                    && !unknown.get(0).startsWith("-")) {
                throw new CommandLine.UnmatchedArgumentException(
                        level.commandSpec().commandLine(), unknown);
            }
        }
        return new CommandLine.RunLast().execute(parsed);
    }

    /** Detects {@code -o json} without the parser, so that usage errors can also be printed as JSON. */
    private static boolean asksForJson(String[] args) {
        List<String> words = List.of(args);
        int at = Math.max(words.indexOf("-o"), words.indexOf("--output"));
        return words.stream().anyMatch(word -> word.matches("(-o=?|--output=)json"))
                || (at >= 0 && at + 1 < words.size() && words.get(at + 1).equals("json"));
    }

    Console console() {
        return console;
    }

    /** Returns the address given before the command. */
    Optional<String> bootstrap() {
        return Optional.ofNullable(bootstrap);
    }

    /** Prints the help if no command is given, which is not a usage error. */
    @Override
    public void run() {
        if (spec != null) {
            console.print(usage(spec.commandLine()));
        }
    }

    static String usage(CommandLine command) {
        return command.getUsageMessage(command.getColorScheme());
    }
}
