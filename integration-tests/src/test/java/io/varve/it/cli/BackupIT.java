// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Transaction;
import io.varve.client.VarveClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the export and the import of docs/operations/export.md as they are written. */
@Tag("release")
class BackupIT {
    @RegisterExtension
    static final LocalCluster CLUSTER = new LocalCluster();

    private final Varve varve = CLUSTER.varve();

    @Test
    void shouldRestoreOnlyCommittedRecords() throws IOException {
        varve.ok("topic", "create", "orders", "-p", "6");
        try (VarveClient client =
                        VarveClient.builder().bootstrap(CLUSTER.bootstrap()).build();
                Producer<String, String> producer = client.producer(Serde.string(), Serde.string())
                        .transactionalId("shop")
                        .transactionTimeout(Duration.ofMinutes(10))
                        .build()) {
            begin(producer, "aborted").close();
            begin(producer, "committed").commit();
            try (Transaction<String, String> open = begin(producer, "open")) {
                assertThat(varve.run("consume", "orders").text()).isEqualTo("committed\n");
                assertThat(varve.run("consume", "orders", "--isolation", "read_uncommitted")
                                .text())
                        .contains("aborted", "committed", "open");

                assertThat(follow("Export a topic").err())
                        .contains("where a transaction was open")
                        .doesNotContain("aborted");
            }
        }
        varve.ok("topic", "delete", "orders", "-y");
        await().until(() -> !varve.run("topic", "list").text().contains("orders"));

        follow("Import a topic");

        assertThat(varve.run("consume", "orders").text()).isEqualTo("committed\n");
    }

    private static Transaction<String, String> begin(Producer<String, String> producer, String value) {
        Transaction<String, String> transaction = producer.begin();
        transaction.send(ProducerRecord.of("orders", "key", value).partition(0)).join();
        return transaction;
    }

    private Varve.Ended follow(String heading) throws IOException {
        String commands = Files.readString(Varve.launcher().resolveSibling("docs/operations/export.md"))
                .lines()
                .dropWhile(line -> !line.equals("## " + heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .map(String::strip)
                .filter(line -> line.startsWith("$ "))
                .map(line -> line.substring(2))
                .collect(Collectors.joining("\n"));
        Varve.Ended ended = varve.with("PATH", Varve.launcher().getParent() + ":" + System.getenv("PATH"))
                .through(Path.of("/bin/bash"))
                .run("-ec", commands);
        assertThat(ended.exitCode()).as("%s%n%s", commands, ended.err()).isZero();
        return ended;
    }
}
