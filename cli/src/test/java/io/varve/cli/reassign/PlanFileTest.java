// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.proto.v1.NodeShare;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.PlannedReassignment;
import io.varve.proto.v1.ReassignmentListing;
import io.varve.proto.v1.ReassignmentTarget;
import io.varve.proto.v1.Share;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests plan files, and the reports of plans and of reassignments in progress. */
class PlanFileTest {
    private static final PlanReassignmentsResponse PLAN = PlanReassignmentsResponse.newBuilder()
            .addReassignments(PlannedReassignment.newBuilder()
                    .setTopic("orders")
                    .setPartition(7)
                    .addAllFrom(List.of(1, 2, 3))
                    .addAllTo(List.of(4, 2, 3))
                    .setBytes(3 << 20))
            .addNodes(NodeShare.newBuilder()
                    .setNodeId(4)
                    .setBefore(Share.getDefaultInstance())
                    .setAfter(Share.newBuilder()
                            .setReplicas(1)
                            .setPreferredLeaders(1)
                            .setBytes(3 << 20)))
            .build();

    private static final String ENTRY = "{\"topic\":\"orders\",\"partition\":7,\"replicas\":[4,2,3]}";

    @TempDir
    private Path directory;

    @Test
    void shouldReadWhatItWrote() {
        Path file = directory.resolve("plan.json");
        PlanFile.write(file, PLAN);
        assertThat(PlanFile.read(file, StandardCharsets.UTF_8)).isEqualTo(Moves.of(PLAN));
    }

    @Test
    void shouldReadAFileForKafkasTool() throws IOException {
        Path file = directory.resolve("kafka.json");
        Files.writeString(file, """
                {"version":1,"partitions":[
                  {"topic":"orders","partition":7,"replicas":[4,2,3],"log_dirs":["any","any","any"]}]}""");
        assertThat(PlanFile.read(file, StandardCharsets.UTF_8)).isEqualTo(Moves.of(PLAN));
    }

    @Test
    void shouldNameWhatIsWrongWithAFile() throws IOException {
        Path file = directory.resolve("plan.json");
        Files.writeString(file, "{\n\"partitions\": [}");
        assertThatThrownBy(() -> PlanFile.read(file, StandardCharsets.UTF_8)).hasMessageContaining("line 2");
        Files.writeString(file, "{\"version\":1}");
        assertThatThrownBy(() -> PlanFile.read(file, StandardCharsets.UTF_8)).hasMessageContaining("no partitions");
        Files.writeString(file, "{\"partitions\":[{\"topic\":\"orders\",\"partition\":7,\"replicas\":[\"a\"]}]}");
        assertThatThrownBy(() -> PlanFile.read(file, StandardCharsets.UTF_8)).hasMessageContaining("\"a\"");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "%s\n\nSave this to use as the --reassignment-json-file option during rollback",
                "Proposed plan\n%s",
                "%s // {\"old\":1}",
                "%s\n%<s"
            })
    void shouldIgnoreWhatCannotChangeAPlan(String form) throws IOException {
        Path file = Files.writeString(
                directory.resolve("plan.json"), form.formatted(plan(ENTRY + "," + ENTRY)), StandardCharsets.UTF_16);
        assertThat(PlanFile.read(file, StandardCharsets.UTF_16)).isEqualTo(Moves.of(PLAN));
    }

    @Test
    void shouldReadAPlanWithoutMoves() {
        Path file = directory.resolve("plan.json");
        PlanFile.write(file, PlanReassignmentsResponse.getDefaultInstance());
        assertThat(PlanFile.read(file, StandardCharsets.UTF_8)).isEmpty();
    }

    @Test
    void shouldRefuseWhatItWouldMisreadWithItsLine() throws IOException {
        String other = ENTRY.replace("4,2,3", "1,2,3");
        assertRefused("Current assignment\n" + plan(other) + "\n\nProposed\n" + plan(ENTRY), 5, "more JSON");
        assertRefused(plan(ENTRY) + ",\n" + other + "]}", 2, "more JSON");
        assertRefused(plan(ENTRY + ",\n" + other), 2, "an earlier entry moves it to [4, 2, 3]");
        assertRefused("{\"partitions\":[" + ENTRY + "],\n\"partitions\":[]}", 2, "a second list");
        assertRefused(plan("\n" + ENTRY.replace("}", ",\"partition\":8}")), 2, "two values, 7 and 8");
        assertRefused(plan(ENTRY.replace("4,2", "4.2")), 1, "[4.2,3]");
    }

    private void assertRefused(String text, int line, String problem) throws IOException {
        Path file = Files.writeString(directory.resolve("plan.json"), text);
        assertThatThrownBy(() -> PlanFile.read(file, StandardCharsets.UTF_8))
                .hasMessageStartingWith("line " + line + " of ")
                .hasMessageContaining(problem);
    }

    private static String plan(String entries) {
        return "{\"version\":1,\"partitions\":[" + entries + "]}";
    }

    @Test
    void shouldShowWhatChangesForEachNode() {
        assertThat(PlanReport.render(PLAN)).isEqualTo("""
                TOPIC   PARTITION  FROM   TO       COPY
                orders          7  1,2,3  4,2,3  3.0MiB

                BROKER  RACK  REPLICAS  LEADERS  SIZE
                     4  -     0 -> 1    0 -> 1   0B -> 3.0MiB
                1 partition changes, 3.0MiB to copy
                """);
    }

    @Test
    void shouldShowTheProgressOfAReassignment() {
        ReassignmentListing move = ReassignmentListing.newBuilder()
                .setTopic("orders")
                .setPartition(7)
                .addAllFrom(List.of(1, 2, 3))
                .addAllTo(List.of(4, 2, 3))
                .addTargets(ReassignmentTarget.newBuilder()
                        .setNodeId(4)
                        .setTotalBytes(4 << 20)
                        .setLeftBytes(1 << 20)
                        .setBytesPerSecond(1 << 19))
                .setWaitsFor("node 4 to catch up")
                .build();
        assertThat(ReassignStatus.render(List.of(move))).isEqualTo("""
                TOPIC   PARTITION  FROM   TO     DONE    LEFT        RATE  LIMIT  TIME LEFT  WAITS FOR
                orders          7  1,2,3  4,2,3   75%  1.0MiB  512.0KiB/s      -         2s  node 4 to catch up
                """);
    }
}
