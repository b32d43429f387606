// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.cli.Console;
import io.varve.cli.VarveCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/** Runs the command line in this process against one node, and prints the advice that it follows. <i>Immutable.</i> */
record Operator(String bootstrap) {
    private static final Duration LIMIT = Duration.ofSeconds(Long.getLong("varve.it.advice.seconds", 180));
    private static final Duration POLL = Duration.ofMillis(500);

    record Ended(int exitCode, String out, String err) {}

    /** One row of {@code cluster health} or {@code why}. */
    record Advice(String message, String next) {
        /** Returns the first command that NEXT quotes and that begins with these words, without {@code varve}. */
        String command(String beginning) {
            Matcher quoted = Pattern.compile("`varve (" + Pattern.quote(beginning) + "[^`]*)`")
                    .matcher(next);
            assertThat(quoted.find()).as("varve %s in: %s", beginning, next).isTrue();
            return quoted.group(1);
        }
    }

    /** Waits until health reports this problem, with these words in its NEXT column. */
    Advice awaitProblem(String reason, String... words) {
        return awaitAdvice("cluster health", reason, words);
    }

    /** Repeats a diagnostic command until it reports this problem or notice, with these words in its NEXT column. */
    Advice awaitAdvice(String command, String reason, String... words) {
        AtomicReference<Advice> found = new AtomicReference<>();
        eventually(() -> {
            Ended report = attempt(command + " -o json", "");
            for (JsonNode row : rows(report)) {
                String next = row.path("nextStep").asText();
                if (row.path("reason").asText().equals(reason)
                        && Stream.of(words).allMatch(next::contains)) {
                    found.set(new Advice(row.path("message").asText(), next));
                    return;
                }
            }
            throw new AssertionError("varve %s lacks %s with the advice %s: %s %s"
                    .formatted(command, reason, List.of(words), rows(report), report.err));
        });
        System.out.printf("%s: %s%n  NEXT %s%n", reason, found.get().message, found.get().next);
        return found.get();
    }

    private static List<JsonNode> rows(Ended report) throws IOException {
        return new ObjectMapper().readTree(report.out).findParents("reason");
    }

    void awaitHealthy() {
        eventually(() -> run("cluster health"));
    }

    /** Runs a command that must succeed, and returns its standard output. No argument may contain a space. */
    String run(String command) {
        return run(command, "");
    }

    String run(String command, String input) {
        Ended ended = attempt(command, input);
        assertThat(ended.exitCode)
                .as("varve %s:%n%s%s", command, ended.out, ended.err)
                .isZero();
        return ended.out;
    }

    Ended attempt(String command, String input) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        var console = new Console(
                new ByteArrayInputStream(input.getBytes(UTF_8)),
                out,
                new PrintStream(err, true, UTF_8),
                "",
                Map.of("VARVE_BOOTSTRAP", bootstrap));
        return new Ended(VarveCommand.run(console, command.split(" ")), out.toString(UTF_8), err.toString(UTF_8));
    }

    static void eventually(ThrowingRunnable assertion) {
        await().atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(POLL)
                .pollInSameThread()
                .untilAsserted(assertion);
    }
}
