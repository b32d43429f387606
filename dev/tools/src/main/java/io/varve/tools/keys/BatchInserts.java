// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.keys;

import io.varve.client.Batching;
import io.varve.client.ConsumerRecord;
import io.varve.client.Listen;
import io.varve.client.RecordFailure;
import io.varve.client.Retry;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.VarveClient;
import io.varve.tools.Program;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Copies the topic {@code counters} into the table {@code counts} with a batch listener, until it is killed. The database refuses the count 7, which
 * becomes a dead letter.
 *
 * <pre>BatchInserts BOOTSTRAP JDBC_URL</pre>
 */
public final class BatchInserts {
    private BatchInserts() {}

    public static void main(String[] arguments) {
        Program.run(() -> {
            Connection database = DriverManager.getConnection(arguments[1]);
            database.setAutoCommit(false);
            VarveClient.builder()
                    .bootstrap(arguments[0])
                    .build()
                    .consumer(Serde.string(), Serde.string())
                    .group("inserts")
                    .startFrom(Start.EARLIEST)
                    .listenInBatches(
                            List.of("counters"),
                            records -> insert(database, records),
                            new Batching(200, Duration.ofMillis(200)),
                            Listen.concurrency(1).onError(Retry.NONE.thenDeadLetter("refused")))
                    .await();
        });
    }

    private static void insert(Connection database, List<ConsumerRecord<String, String>> records) throws SQLException {
        try (PreparedStatement insert =
                database.prepareStatement("insert into counts values (?, ?::int) on conflict do nothing")) {
            for (int i = 0; i < records.size(); i++) {
                insert.setString(1, records.get(i).key());
                insert.setString(2, records.get(i).value());
                try {
                    insert.execute();
                } catch (SQLException e) {
                    database.rollback();
                    throw new RecordFailure(i, e);
                }
            }
        }
        database.commit();
    }
}
