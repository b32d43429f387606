// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ConsumerBuilder;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.advice.Operator.Advice;
import io.varve.it.advice.Operator.Ended;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** What groups see of aborted and deleted records with default settings, and the notices about their offsets. The steps share one node. */
class GroupAdviceIT extends OneNode {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void shouldLetNoGroupMissRecordsUnnoticed() throws IOException {
        nodes.configure(1, "state.memory.bytes", "2MiB");
        nodes.configure(1, "group.min.idle.ms", "1s");
        nodes.configure(1, "offsets.retention.check.interval.ms", "1s");
        machines.start(1);
        try (VarveClient client = nodes.client()) {
            warnsAndThenFails(client);
            failsIfEveryRecordIsDeleted();
            missesNothingWithAbortedRecords(client);
        }
        reportsEvictions();
    }

    private void warnsAndThenFails(VarveClient client) {
        operator.run("topic create orders --partitions 2");
        operator.run("produce orders -p 1", "x\ny\n");
        assertThat(operator.run("consume orders -g billing")).isEqualTo("x\ny\n");
        operator.run("produce orders -p 0", "a\nb\nc\nd\n");
        operator.run("topic create imported --partitions 1");
        operator.run("group reset-offsets billing -t imported --to 0 --execute");
        operator.run("produce imported -f jsonl", "{\"value\": \"old\", \"timestamp\": \"2020-01-01T00:00:00Z\"}\n");
        assertThat(operator.attempt("why group/billing", "").out())
                .contains("GROUP_WITHOUT_MEMBERS")
                .doesNotContain("GROUP_RETENTION_NEAR");
        operator.run("group reset-offsets billing -t orders:0 --to 1 --execute");
        assertThat(operator.run("cluster health")).doesNotContain("GROUP_");

        operator.run("topic alter orders --set retention.bytes=50 -y");
        operator.awaitProblem("GROUP_RETENTION_NEAR", "retention.bytes=SIZE");
        operator.run("topic alter orders --set retention.bytes=-1");
        operator.run("topic trim orders:0 --before 3 -y");

        Advice advice = operator.awaitAdvice("why group/billing", "GROUP_RECORDS_DELETED");
        String command = advice.command("group reset-offsets");
        assertThat(advice.message()).startsWith("2 records of orders:0 were deleted");
        Ended failed = operator.attempt("consume orders -g billing", "");
        assertThat(failed.exitCode()).isEqualTo(2);
        assertThat(failed.err()).contains(advice.message(), command, "--skip-deleted");
        var billing = consumer(client, "billing");
        try (Subscription listener = billing.listen("orders", record -> {})) {
            assertThat(listener.ended())
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContainingAll(advice.message(), command);
        }
        var output = client.producer(Serde.string(), Serde.string()).transactionalId("copy");
        try (Subscription transformer = billing.transform("orders", output, (record, out) -> {})) {
            assertThat(transformer.ended())
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining(command);
        }

        operator.run(command);
        assertThat(operator.run("consume orders -g billing")).isEqualTo("d\n");
    }

    private void failsIfEveryRecordIsDeleted() {
        operator.run("produce orders -p 0", "e\n");
        operator.run("topic trim orders:0 --before 5 -y");

        operator.awaitProblem("GROUP_RECORDS_DELETED");
        assertThat(operator.attempt("consume orders -g billing", "").err())
                .contains("1 record of orders:0 was deleted");
        Ended skipped = operator.attempt("consume orders -g billing --skip-deleted", "");
        assertThat(skipped.exitCode()).isZero();
        assertThat(skipped.out()).isEmpty();
        assertThat(skipped.err()).contains("note: partition orders-0: offset 4 is out of range");
        assertThat(operator.run("consume orders -g billing")).isEmpty();
    }

    /** The log ends with an aborted record and a marker, whose deletion is no loss. */
    private void missesNothingWithAbortedRecords(VarveClient client) {
        operator.run("topic create ledger --partitions 1");
        List<String> seen = new CopyOnWriteArrayList<>();
        try (var producer = client.producer(Serde.string(), Serde.string())
                        .transactionalId("teller")
                        .build();
                Subscription listener =
                        consumer(client, "audit").listen("ledger", record -> seen.add(record.value()))) {
            operator.run("produce ledger", "kept\n");
            try (var open = producer.begin()) {
                open.send(ProducerRecord.of("ledger", "aborted")).join();
                assertThat(operator.run("consume ledger -g cli")).isEqualTo("kept\n");
                assertThat(operator.run("group lag cli -o json")).containsPattern("\"lag\" *: *\"?1");
            }
            Operator.eventually(() -> assertThat(
                            client.admin().groups().listOffsets("audit").join().values())
                    .anyMatch(at -> at.offset() == 3));
        }
        assertThat(seen).containsExactly("kept");
        assertThat(operator.run("consume ledger")).isEqualTo("kept\n");
        client.admin().deleteRecords(Map.of(TopicPartition.of("ledger", 0), 3L)).join();
        assertThat(operator.run("consume ledger -g audit")).isEmpty();
    }

    private void reportsEvictions() throws IOException {
        operator.run("topic create wide --partitions 60");
        for (int group = 0; operator.run("group list").contains("billing"); group++) {
            assertThat(group).isLessThan(1_000);
            operator.attempt("group reset-offsets g" + group + " -t wide --to 0 --execute", "");
        }

        operator.awaitProblem("GROUPS_EVICTED", "the log of node 1");
        assertThat(Files.readString(nodes.files(1).workDirectory().resolve("node.log")))
                .containsPattern("idle group billing was evicted with these offsets:.* orders,0,5");
        assertThat(nodes.get(1, "/metrics").body()).containsPattern("varve_groups_evicted_total [1-9]");
    }

    private static ConsumerBuilder<String, String> consumer(VarveClient client, String group) {
        return client.consumer(Serde.string(), Serde.string()).group(group).startFrom(Start.EARLIEST);
    }
}
