// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** P32, for a committed offset whose leader epoch is higher than that of the consumer's metadata. */
@Timeout(60)
class CommittedEpochTest extends GroupFixture {
    CommittedEpochTest() {
        super(2);
    }

    @ParameterizedTest
    @EnumSource
    void shouldTakeNoTruncationFromADeposedLeader(OutOfRange policy) {
        send(0, "a");
        cluster.node(1).lag();
        cluster.node(2).lag();
        cluster.node(1).deposedEpoch = 1;
        cluster.elect("t", 0, 2);
        send(0, "b", "c");
        commit(2, 2);

        try (VarveClient stale = connect();
                Consumer<String, String> c = resume(stale, policy)) {
            assertThat(pollUntil(c, () -> cluster.node(1).addsSeen >= 2)).isEmpty();
            cluster.node(2).catchUp();

            assertThat(read(c, 1)).containsExactly("c");
        }
    }

    @Test
    @Tag("slow")
    void shouldContinueAtAnOffsetWhoseEpochThePartitionNeverReaches() {
        send(0, "a", "b");
        commit(1, 1000);

        try (Consumer<String, String> c = resume(client, OutOfRange.NEAREST_AND_REPORT)) {
            assertThat(read(c, 1)).containsExactly("b");
        }
    }

    @Test
    void shouldDropTheEpochAtASeek() {
        send(0, "a");
        commit(1, 1000);

        try (Consumer<String, String> c = resume(client, OutOfRange.FAIL)) {
            pollUntil(c, () -> cluster.node(1).addsSeen > 0);
            c.seek(T0, 0);
            int before = cluster.node(1).addsSeen;

            assertThat(read(c, 1)).containsExactly("a");
            assertThat(cluster.node(1).addsSeen - before)
                    .as("the new subscription, and one that may have been in flight")
                    .isLessThanOrEqualTo(2);
        }
    }

    @Test
    void shouldReadATopicThatIsRecreatedWhileItsLeaderRefusesTheEpoch() {
        send(0, "a");
        commit(1, 1000);

        try (Consumer<String, String> c = resume(client, OutOfRange.NEAREST_AND_REPORT)) {
            pollUntil(c, () -> cluster.node(1).addsSeen > 0);
            cluster.deleteTopic("t");
            cluster.createTopic("t", 2);
            producer = client.producer(Serde.string(), Serde.string()).build();
            send(0, "new");

            assertThat(read(c, 1)).containsExactly("new");
        }
    }

    private void commit(long offset, int leaderEpoch) {
        try (Consumer<String, String> c = consumer().build()) {
            c.assign(List.of(T0));
            c.commit(Map.of(T0, new OffsetAndMetadata(offset, leaderEpoch, "")));
        }
    }

    private VarveClient connect() {
        return VarveClient.builder().bootstrap(cluster.addresses()).build();
    }

    private static Consumer<String, String> resume(VarveClient through, OutOfRange policy) {
        Consumer<String, String> consumer = through.consumer(Serde.string(), Serde.string())
                .group("g")
                .onOutOfRange(policy)
                .build();
        consumer.assign(List.of(T0));
        return consumer;
    }
}
