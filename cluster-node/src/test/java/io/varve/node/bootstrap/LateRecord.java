// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import java.time.Duration;

/** The first record of a topic, which is stamped in seconds and has arrived between two times (K11). Its node needs frequent retention checks. */
record LateRecord(String topic, long beforeMillis, long afterMillis) {
    private static final Duration LIMIT = Duration.ofSeconds(40);
    private static final long ESTIMATE_SLACK_MILLIS = 60_000;

    static LateRecord append(TestNode node, String topic) {
        long before = System.currentTimeMillis();
        await().atMost(LIMIT)
                .ignoreExceptions()
                .until(() -> node.append(topic, 0, NewRecord.newBuilder().setTimestampMs(before / 1000)), any -> true);
        long after = await().atMost(LIMIT)
                .until(System::currentTimeMillis, now -> !arrivedSince(node, topic, now) && now > before);
        return new LateRecord(topic, before, after);
    }

    void assertSameAgeOn(TestNode node) {
        await().atMost(LIMIT).untilAsserted(() -> {
            assertThat(arrivedSince(node, topic, beforeMillis))
                    .as("it is not older")
                    .isTrue();
            assertThat(arrivedSince(node, topic, afterMillis))
                    .as("it is not younger")
                    .isFalse();
        });
    }

    private static boolean arrivedSince(TestNode node, String topic, long millis) {
        var query = OffsetQuery.newBuilder()
                .setTopic(topic)
                .setTimestampMs(millis - ESTIMATE_SLACK_MILLIS)
                .setByAge(true);
        OffsetResult result = ConsumeServiceGrpc.newBlockingStub(node.channel())
                .listOffsets(ListOffsetsRequest.newBuilder().addQueries(query).build())
                .getResults(0);
        return result.hasError() || result.getOffset() == 0;
    }
}
