// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

class VarveCommandTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            topc list                 | 'topc' is not a command of varve              | did you mean varve topic?
            topic lst                 | 'lst' is not a command of varve topic         | did you mean varve topic list?
            topic crate t             | 'crate' is not a command of varve topic       | did you mean varve topic create?
            prodcue t                 | 'prodcue' is not a command of varve           | did you mean varve produce?
            xyzzy --help              | 'xyzzy' is not a command of varve             | see varve --help
            topic lst -h              | 'lst' is not a command of varve topic         | did you mean varve topic list?
            xyzzy                     | 'xyzzy' is not a command of varve             | see varve --help
            topic list --bootstrp x   | '--bootstrp' is not an option of varve topic list | did you mean --bootstrap?
            produce t v extra         | 'extra' is one argument too many for varve produce | see varve produce --help
            produce                   | varve produce needs TOPIC                     | see varve produce --help
            topic create              | varve topic create needs TOPIC                | see varve topic create --help
            partition transfer-leader t:0 | varve partition transfer-leader needs --to    | see varve partition transfer-leader --help
            cluster                   | varve cluster needs a command: status, health, protection, scrub, restart, upgrade, acknowledge | see varve cluster --help
            broker lst                | 'lst' is not a command of varve broker        | did you mean varve broker list?
            topic alter               | varve topic alter needs TOPIC                 | see varve topic alter --help
            config set topic t        | varve config set needs KEY=VALUE              | see varve config set --help
            consume -t t              | '-t' is not an option of varve consume        | give the topic as an argument: varve consume TOPIC
            produce --topic=t v       | '--topic' is not an option of varve produce   | give the topic as an argument: varve produce TOPIC
            consume t --from-beginning | '--from-beginning' is not an option of varve consume | omit it: the command starts at the beginning by default
            consume t -V              | '-V' is not an option of varve consume        | use varve --version
            topic --list              | '--list' is not an option of varve topic      | use varve topic list
            produce t -o jsonl        | '-o' is not an option of varve produce        | use -f jsonl to read the output of varve consume -o jsonl
            help topic craete         | 'craete' is not a command of varve topic      | did you mean varve topic create?
            produce t --tombstone     | --tombstone needs the key to delete           | add -k KEY, as in -k order-1 --tombstone
            config exlpain            | 'exlpain' is not a command of varve config    | did you mean varve config explain?
            cert node 1 --names a:7171 | 'a:7171' is not a host name or an IP address                | write host names and addresses without a port: log-1.example,10.0.0.1
            cert node 0 --names a     | node ids begin at 1, but the id is 0   | list the node ids with varve broker list
            topic list --ca none.crt  | the file none.crt does not exist              | set --ca or VARVE_CA to the cluster's ca.crt, which comes from varve cert ca or from your own CA
            local                     | varve local needs a command: up, status, down | see varve local --help
            """)
    void shouldNameTheMistakeAndGiveAHint(String line, String sentence, String hint) {
        CommandRun run = CommandRun.of(line.strip().split(" +"));

        assertThat(run.err()).isEqualTo("error: USAGE: " + sentence + "\nhint: " + hint + "\n");
        assertThat(run.exitCode()).isEqualTo(ExitStatus.USAGE.code());
        assertThat(run.out()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            produce t --acks 7              | INVALID_REQUIRED_ACKS | --acks must be 0, 1 or all, not '7'
            produce t v --from-file x       | USAGE | a VALUE cannot be combined with --from-file
            produce t v -f %v               | USAGE | a VALUE cannot be combined with --format
            produce t -k k --tombstone v    | USAGE | --tombstone cannot be combined with a VALUE
            consume t --tail 5 --from 3     | USAGE | --tail 5 cannot be combined with --from
            consume t -o -5                 | USAGE | use --tail 5 to start that many records before the end
            consume t -o end                | USAGE | use --from end to choose where to start
            consume t --timeout 10          | USAGE | '10' is not a time: write 500ms, 30s, 5m, 1h30m, 7d or 2w
            consume t --from -5             | USAGE | use --tail 5 to start that many records before the end
            consume t --from @1h            | USAGE | @-1h for an hour ago
            produce t -H novalue            | USAGE | the header 'novalue' is not KEY=VALUE
            produce t -f %q                 | USAGE | unknown field %q in an input format
            produce t v --key-field id      | USAGE | a VALUE cannot be combined with --key-field
            produce t -f jsonl --key-field id | USAGE | use -f objects for ordinary JSON Lines
            produce t --encoding latin1     | USAGE | --encoding applies only to -f csv and -f objects
            produce t --types n=number      | USAGE | --types applies only to CSV
            produce t -f csv --separator ab | USAGE | --separator must be one character
            produce t -f tsv                | USAGE | use -f csv, which also reads tabs
            produce t -z brotli             | USAGE | brotli
            consume t --from yesterday      | USAGE | 'yesterday' is not a position
            consume t -F --to 5             | USAGE | --follow cannot be combined with --to 5
            consume t -f %v -o jsonl        | USAGE | --format cannot be combined with --output jsonl
            consume t -f %q                 | USAGE | unknown field %q in the format
            topic create t -p many          | USAGE | many
            topic create t --assignment 1,x | USAGE | '1,x' is not an assignment
            topic create t --assignment 1,2 -p 2 | USAGE | --assignment already sets the number of partitions
            partition state t:x             | USAGE | 't:x' is not a partition
            partition transfer-leader t --to 2 | USAGE | 't' is a topic, but a partition is needed
            partition elect-preferred       | USAGE | needs partitions or --all
            partition elect-preferred t:0 --all | USAGE | and not both
            cluster health --watch=soon     | USAGE | 'soon' is not a time
            topic list -r (                 | USAGE | '(' is not a regular expression
            topic list -o xml               | USAGE | xml
            topic delete t                  | USAGE | This needs confirmation, but there is no terminal
            topic alter t                   | USAGE | no change is given
            topic alter t --set retention.ms | USAGE | 'retention.ms' is not KEY=VALUE
            topic alter t --set a=1 --set a=2 | USAGE | a is set twice
            topic alter t --set a=1 --partitions 3 | USAGE | cannot be changed in the same command
            topic alter t --partitions -3   | USAGE | cannot have -3 partitions
            reassign apply plan.json --replicas 3 | USAGE | a plan file cannot be combined with
            reassign cancel                 | USAGE | needs partitions or --all
            reassign apply --throttle fast  | USAGE | 'fast' is not a size
            partition move t --to 1         | USAGE | a partition is needed
            partition move t:0 --to one     | USAGE | one
            topic trim t                    | USAGE | needs --before
            topic trim t --before yesterday | USAGE | 'yesterday' is not a position
            topic trim t:x --before end     | USAGE | 't:x' is not a partition
            config get topik t              | USAGE | 'topik' is not a resource type that has configs
            config get broker one           | USAGE | 'one' is not a node id
            config set broker log.level=debug | USAGE | 'log.level=debug' is not a node id
            local up --nodes 10             | USAGE | a local cluster has 1 to 9 nodes, not 10
            local up --port-base 70000      | USAGE | --port-base must be from 1 to 65326, not 70000
            bench produce --size 1parsec    | USAGE | '1parsec' is not a size
            completion fish                 | USAGE | fish
            local up --dir $VARVE_NOWHERE/x | USAGE | the path is '$VARVE_NOWHERE/x', but the variable VARVE_NOWHERE is not set
            """)
    void shouldRefuseBadArgumentsBeforeConnecting(String line, String reason, String part) {
        System.setProperty("varve.launcher", "/nonexistent/varve");
        CommandRun run = CommandRun.of(line.strip().split(" +"));

        assertThat(run.err())
                .startsWith("error: " + reason + ": ")
                .contains(part)
                .doesNotContain("\tat ", "Exception");
        assertThat(run.err().lines().count()).isLessThanOrEqualTo(2);
        assertThat(run.exitCode()).isEqualTo(ExitStatus.USAGE.code());
    }

    @Test
    void shouldNotMakeALocalClusterSmaller(@TempDir Path dir) throws IOException {
        System.setProperty("varve.launcher", "/nonexistent/varve");
        Files.writeString(dir.resolve("local.json"), """
                {"clusterId": "id", "nodes": [
                  {"id": 1, "portBase": 9000, "pid": 0, "startTicks": 0},
                  {"id": 2, "portBase": 9100, "pid": 0, "startTicks": 0}]}""");

        CommandRun run = CommandRun.of("local", "up", "--dir", dir.toString(), "--nodes", "1");

        assertThat(run.err())
                .startsWith("error: CLUSTER_SIZE_IS_SET: ")
                .contains("2 nodes, not 1", "--wipe --dir " + dir);
        assertThat(run.exitCode()).isEqualTo(ExitStatus.CONFLICT.code());
    }

    @Test
    void shouldTakeArgumentsThatBeginWithAnAtSignAsTheyStand(@TempDir Path dir) throws IOException {
        String at = "@" + Files.writeString(dir.resolve("team"), "x y");
        CommandLine varve = VarveCommand.commandLine(Console.ofProcess());

        ParseResult produce =
                varve.parseArgs("produce", "t", "-k", at, "-H", at, "--", at).subcommand();

        assertThat(produce.matchedPositionalValue(1, "")).isEqualTo(at);
        assertThat(produce.matchedOptionValue("-k", "")).isEqualTo(at);
        assertThat(produce.matchedOptionValue("-H", List.of())).isEqualTo(List.of(at));
    }

    @Test
    void shouldPrintVersionAndHelpInEveryUsualWay() {
        assertThat(CommandRun.of("--version")).isEqualTo(CommandRun.of("version"));
        assertThat(CommandRun.of("-V")).isEqualTo(CommandRun.of("version"));
        assertThat(CommandRun.of("help")).isEqualTo(CommandRun.of("--help"));
        assertThat(CommandRun.of("help", "topic", "create")).isEqualTo(CommandRun.of("topic", "create", "--help"));
    }

    @Test
    void shouldPrintHelpWhenThereIsNoCommand() {
        CommandRun run = CommandRun.of();

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).contains("Usage: varve", "Examples:", "varve local up");
    }

    @ParameterizedTest
    @CsvSource({
        "--help",
        "topic --help",
        "topic create -h",
        "produce -h",
        "consume --help",
        "local up -h",
        "cluster health -h",
        "cluster protection -h",
        "quorum status -h",
        "broker list -h",
        "topic alter -h",
        "config get -h",
        "config explain -h",
        "partition state -h",
        "partition list -h",
        "bench produce -h"
    })
    void shouldPrintHelpOfEveryCommand(String line) {
        CommandRun run = CommandRun.of(line.split(" "));

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).startsWith("Usage: varve");
        assertThat(run.err()).isEmpty();
    }

    @Test
    void shouldPrintFailuresAsJsonWhenRequested() throws IOException {
        CommandRun run = CommandRun.of("topic", "lits", "-o", "json");

        JsonNode error = new ObjectMapper().readTree(run.err());
        assertThat(error.get("code").asText()).isEqualTo("INVALID_ARGUMENT");
        assertThat(error.get("reason").asText()).isEqualTo("USAGE");
        assertThat(error.get("message").asText()).contains("'lits'");
        assertThat(error.get("hint").asText()).contains("did you mean varve topic list?");
        assertThat(error.get("metadata").isObject()).isTrue();
    }

    @Test
    void shouldSayWhichFileIsMissing() {
        CommandRun run = CommandRun.of("produce", "t", "--from-file", "/nonexistent/x.log");

        assertThat(run.err()).startsWith("error: NO_SUCH_FILE: there is no file /nonexistent/x.log\n");
        assertThat(run.exitCode()).isEqualTo(ExitStatus.NOT_FOUND.code());
    }

    @Test
    void shouldSayThatADirectoryIsNoFile() {
        CommandRun run = CommandRun.of("produce", "t", "--from-file", "/tmp");

        assertThat(run.err()).startsWith("error: USAGE: /tmp is a directory\n");
        assertThat(run.exitCode()).isEqualTo(ExitStatus.USAGE.code());
    }

    @Test
    void shouldReadTheBootstrapFromTheEnvironmentUnlessItIsGiven() {
        String invalid = "not an address";

        CommandRun fromVariable = CommandRun.with(Map.of("VARVE_BOOTSTRAP", invalid), "topic", "list");

        assertThat(fromVariable.err()).startsWith("error: USAGE: ").contains(invalid);
        assertThat(fromVariable.exitCode()).isEqualTo(ExitStatus.USAGE.code());
    }

    @Test
    void shouldReadTheBootstrapBeforeTheCommandUnlessTheCommandHasItsOwn() {
        assertThat(CommandRun.with(Map.of("VARVE_BOOTSTRAP", "variable"), "-b", "root", "topic", "list")
                        .err())
                .contains("'root'");
        assertThat(CommandRun.of("-b", "root", "topic", "list", "-b", "leaf").err())
                .contains("'leaf'");
    }

    @Test
    void shouldReadPathsAsAShellWould() {
        CommandRun run = CommandRun.with(Map.of("HOME", "/nonexistent/anna"), "produce", "t", "--from-file=~/x.log");

        assertThat(run.err()).startsWith("error: NO_SUCH_FILE: there is no file /nonexistent/anna/x.log\n");
    }

    @Test
    void shouldFailFastWhenNoNodeListens() throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }

        CommandRun run = CommandRun.of("topic", "list", "-b", "127.0.0.1:" + port);

        assertThat(run.err())
                .contains(
                        "error: NETWORK_EXCEPTION: no node is running at 127.0.0.1:" + port + ": connection refused\n")
                .contains("hint: start a local cluster with varve local up");
        assertThat(run.exitCode()).isEqualTo(ExitStatus.UNAVAILABLE.code());
    }

    @Test
    void shouldWaitAsLongAsTheVariableSaysAndNameIt() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + silent.getLocalPort();

            CommandRun run = CommandRun.with(Map.of("VARVE_TIMEOUT", "300ms"), "topic", "list", "-b", address);

            assertThat(run.err()).contains(address + " within 300 ms").contains("raise --timeout or VARVE_TIMEOUT");
        }
        assertThat(CommandRun.with(Map.of("VARVE_TIMEOUT", "soon"), "topic", "list")
                        .err())
                .startsWith("error: USAGE: VARVE_TIMEOUT is not a valid duration: 'soon'");
    }

    @Test
    void shouldKnowItsVersion() {
        assertThat(CommandRun.of("version").out())
                .matches("varve \\d+\\.\\d+\\.\\d+\\S* (\\(commit \\S+\\) )?\\(java .*\\)\n");
    }

    @Test
    void shouldPrintACompletionScriptThatKnowsTheCommands() {
        assertThat(CommandRun.of("completion", "bash").out()).contains("complete -F", "topic", "produce", "consume");
    }
}
