// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.ConfigServiceGrpc;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.DescribeTopicsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListOffsetsResponse;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The topic has the offsets 100 to 1,100 and 10,000 bytes, of which those from 900 on are local. */
@Timeout(60)
class TopicAlterTest {
    private static final String WEEK = "604800000";

    private final ScriptedNode node =
            new ScriptedNode(ConfigServiceGrpc.getServiceDescriptor(), ConsumeServiceGrpc.getServiceDescriptor());

    TopicAlterTest() throws IOException {}

    @AfterEach
    void close() {
        node.close();
    }

    private static AlterTopicConfigsResponse.Builder changed(String name, String before, String after) {
        var response = AlterTopicConfigsResponse.newBuilder();
        response.addResultsBuilder()
                .setTopic("t")
                .addConfigsBuilder()
                .setName(name)
                .setBefore(before)
                .setAfter(after);
        return response;
    }

    private static DescribeTopicsResponse.Builder described() {
        var response = DescribeTopicsResponse.newBuilder();
        var topic = response.addTopicsBuilder().setName("t").setTiered(true);
        topic.addConfigsBuilder().setName("retention.ms").setValue(WEEK);
        topic.addPartitionsBuilder()
                .setStatus("ok")
                .setLogStartOffset(100)
                .setHighWatermark(1100)
                .setSizeBytes(2000)
                .getTiersBuilder()
                .setLocalStartOffset(900)
                .setTotalSizeBytes(10_000);
        return response;
    }

    /** @param firstKept the answer to a lookup by time; negative if none is expected */
    private void script(AlterTopicConfigsResponse.Builder change, long firstKept) {
        node.respond(change, described());
        if (firstKept >= 0) {
            var offsets = ListOffsetsResponse.newBuilder();
            offsets.addResultsBuilder().setTopic("t").setOffset(firstKept);
            node.respond(offsets);
        }
        node.respond(change);
    }

    private CommandRun run(String terminals, String typed, String command) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        Console console = new Console(
                new ByteArrayInputStream(typed.getBytes(StandardCharsets.UTF_8)),
                out,
                new PrintStream(err, true, StandardCharsets.UTF_8),
                terminals,
                Map.of("VARVE_BOOTSTRAP", node.address(), "TERM", "dumb"));
        int exitCode = VarveCommand.run(console, command.split(" "));
        return new CommandRun(exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    private boolean isApplied() {
        return node.requests.stream()
                .anyMatch(request -> request instanceof AlterTopicConfigsRequest alter && !alter.getValidateOnly());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            retention.ms          | 604800000 | 30        | 1100 | warning: .* about 1,000 of the 1,000 records of topic t, .* for 30ms
            retention.ms          | -1        | 604800000 | 600  | warning: .* about 500 of the 1,000 records .* for 7d
            retention.ms          | -1        | 604800000 | 100  | note: .* none of the 1,000 records .*
            retention.bytes       | -1        | 1000      | -1   | warning: .* about 900 of .*
            cleanup.policy        | compact   | delete    | 700  | warning: .* about 600 of .*
            cleanup.policy        | delete    | compact   | -1   | warning: compaction .* the 1,000 records .*
            remote.retention.hold | true      | false     | 400  | warning: .* about 300 of .*
            remote.storage.enable | true      | false     | -1   | warning: .* about 800 of .*
            retention.ms          | 30        | 604800000 | -1   | ''
            """)
    void shouldCountTheDeletedRecordsInADryRun(String name, String before, String after, long kept, String line) {
        script(changed(name, before, after), kept);

        CommandRun run = run("012", "", "topic alter t --dry-run --set " + name + "=" + after);

        assertThat(run.err().strip()).matches(line);
        assertThat(run.out()).contains("WOULD BE");
        assertThat(isApplied()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "012, n, 101, topic alter t --set retention.ms=30ms,         0, true,  false",
        "012, y, 101, topic alter t --set retention.ms=30ms,         0, true,  true",
        "012, n, 101, topic alter t --unset retention.ms,            0, true,  false",
        "012, n, 101, topic alter t --set retention.ms=30ms -o json, 0, true,  false",
        "'',  n, 101, topic alter t --set retention.ms=30ms,         2, false, false",
        "'',  n, 101, config set topic t retention.ms=30ms,          2, false, false",
        "'',  n, 101, config unset topic t retention.ms,             2, false, false",
        "'',  n, 100, topic alter t --set retention.ms=30ms,         0, false, true",
        "'',  n, 100, topic alter t --set retention.ms=30,           2, false, false",
        "'',  n, 601, topic alter t --set retention.ms=30 -y,        0, false, true"
    })
    void shouldDeleteRecordsOnlyWhenConfirmed(
            String terminals, String typed, long kept, String command, int exitCode, boolean asks, boolean applies) {
        script(changed("retention.ms", WEEK, "30"), kept);

        CommandRun run = run(terminals, typed, command);

        assertThat(run.exitCode()).isEqualTo(exitCode);
        assertThat(run.err()).contains("deletes");
        assertThat(run.out()).doesNotContain("deletes");
        assertThat(run.err().contains("Continue?")).isEqualTo(asks);
        assertThat(isApplied()).isEqualTo(applies);
    }

    @Test
    void shouldRaiseTheRetentionOfATopicThatItMayNotDescribe() {
        var change = changed("retention.ms", WEEK, "-1");
        node.respond(
                change,
                ErrorReasons.error(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED, "denied").toBuilder(),
                change);

        assertThat(run("", "", "topic alter t --set retention.ms=-1").exitCode())
                .isZero();
    }

    @Test
    void shouldNeedConfirmationIfItMayNotDescribeTheTopic() {
        var change = changed("retention.ms", WEEK, "30");
        var denied = io.varve.proto.v1.Error.newBuilder()
                .setReason(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED)
                .setMessage("ops may not describe t");
        node.respond(change, denied, change);

        CommandRun run = run("", "", "topic alter t --set retention.ms=1h");

        assertThat(run.err()).contains("could not be counted", "ops may not describe t", "add -y");
        assertThat(isApplied()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"topic create t -c retention.ms=2", "config set cluster topic.default.retention.ms=2"})
    void shouldRefuseAShortRetentionWithoutAUnit(String command) {
        CommandRun run = run("", "", command);

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("retention.ms=2d", "2ms");
        assertThat(node.requests).isEmpty();
    }
}
