// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.VarveClient;
import io.varve.it.advice.Operator.Advice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The advice for a transaction that its coordinator has lost. Health reports it after five minutes, which this test takes. */
@Tag("release")
class TransactionAdviceIT extends OneNode {
    private static final String ID = "billing";

    @Test
    @Timeout(1200)
    @FollowsAdvice({"HANGING_TRANSACTION", "REMOTE_UPLOAD_BEHIND"})
    void shouldServeCommittedReadersAndUploadOnceALostTransactionIsAborted() throws IOException {
        nodes.configure(
                1,
                "remote.url",
                "\"" + Files.createDirectory(directory.resolve("store")).toUri() + "\"");
        nodes.configure(1, "remote.upload.interval.ms", 1_000);
        nodes.configure(1, "retention.check.interval.ms", 1_000);
        machines.start(1);
        Operator.eventually(() -> operator.run("topic create orders --partitions 1 -c remote.storage.enable=true"));
        Machines.corrupt(stopInATransaction(), ID);
        nodes.configure(1, "transaction.max.timeout.ms", 1_000);
        machines.start(1);
        operator.run(operator.awaitProblem("NO_INTACT_COPY").command("partition accept-loss") + " -y");
        await().atMost(Duration.ofMinutes(10))
                .pollInterval(Duration.ofSeconds(2))
                .until(() -> operator.attempt("cluster health", "").out().contains("REMOTE_UPLOAD_BEHIND"));

        String why = operator.awaitProblem("REMOTE_UPLOAD_BEHIND").command("why");
        Advice hanging = operator.awaitProblem("HANGING_TRANSACTION");
        assertThat(hanging.message()).contains("orders:0");
        assertThat(hanging.command("why").replace("TOPIC:PARTITION", "orders:0"))
                .isEqualTo(why);
        operator.run(
                operator.awaitAdvice(why, "HANGING_TRANSACTION", "--offset").command("transaction abort") + " -y");

        operator.awaitHealthy();
        assertThat(operator.run("consume orders --isolation read_committed")).isEqualTo("later\n");
    }

    /** Stops the node while a transaction is open, and returns the log of its coordinator. */
    private Path stopInATransaction() throws IOException {
        try (VarveClient client =
                VarveClient.builder().bootstrap(operator.bootstrap()).build()) {
            Producer<byte[], byte[]> producer = client.producer()
                    .transactionalId(ID)
                    .transactionTimeout(Duration.ofHours(1))
                    .build();
            producer.begin().send(ProducerRecord.of("orders", new byte[1])).join();
            operator.run("produce orders", "later\n");
            String topicId =
                    client.admin().describeTopic("__transactions").join().topicId();
            nodes.stop(1);
            try (Stream<Path> logs = Files.list(nodes.files(1).dataDirectory().resolve("logs"))) {
                for (Path log :
                        logs.filter(one -> one.toString().contains(topicId)).toList()) {
                    if (Machines.segments(log).stream()
                            .anyMatch(file -> file.toFile().length() > 0)) {
                        return log;
                    }
                }
            }
            throw new AssertionError("no partition of __transactions has a record");
        }
    }
}
