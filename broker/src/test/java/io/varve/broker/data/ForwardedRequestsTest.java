// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.proto.internal.v1.ForwardAppendRequest;
import io.varve.proto.internal.v1.ForwardDeleteRecordsRequest;
import io.varve.proto.internal.v1.ForwardListOffsetsRequest;
import io.varve.proto.internal.v1.ForwardReadRequest;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordsToDelete;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ForwardedRequestsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    private Path path;

    /** The node that passes a call on has read of a new topic; the leader will in a moment. */
    @Test
    void shouldWaitForAPartitionThatTheLeaderHasNotHeardOf() {
        try (TestDataPlane node = new TestDataPlane(path)) {
            ForwardedRequests leader = new ForwardedRequests(node.plane);
            node.missingLookups.set(3);
            assertThat(leader.append(append(TestDataPlane.NAME), TIMEOUT)
                            .join()
                            .getResponse()
                            .getBaseOffset())
                    .isZero();
            node.missingLookups.set(3);
            ReadSession reads = leader.reads(TIMEOUT);
            assertThat(leader.read(
                                    reads,
                                    ForwardReadRequest.newBuilder()
                                            .setRequest(ReadRequest.newBuilder().setTopic(TestDataPlane.NAME))
                                            .build())
                            .join()
                            .getResponse()
                            .getRecordsCount())
                    .isEqualTo(1);
            reads.close();
            node.missingLookups.set(3);
            var listed = leader.listOffsets(ForwardListOffsetsRequest.newBuilder()
                            .setRequest(ListOffsetsRequest.newBuilder()
                                    .addQueries(OffsetQuery.newBuilder()
                                            .setTopic(TestDataPlane.NAME)
                                            .setEnd(true)))
                            .build())
                    .join()
                    .getResponse()
                    .getResults(0);
            assertThat(listed.getOffset()).as(listed.toString()).isEqualTo(1);
            node.missingLookups.set(3);
            var deleted = leader.deleteRecords(ForwardDeleteRecordsRequest.newBuilder()
                            .setRequest(DeleteRecordsRequest.newBuilder()
                                    .addPartitions(RecordsToDelete.newBuilder()
                                            .setTopic(TestDataPlane.NAME)
                                            .setBeforeOffset(1)))
                            .build())
                    .join()
                    .getResponse()
                    .getResults(0);
            assertThat(deleted.hasError()).as(deleted.toString()).isFalse();
            assertThat(node.missingLookups).hasValue(0);
        }
    }

    @Test
    void shouldSayThatThereIsNoSuchTopicWhenNoneArrives() {
        try (TestDataPlane node = new TestDataPlane(path)) {
            ForwardedRequests leader = new ForwardedRequests(node.plane);
            assertThatThrownBy(() -> leader.append(append("never"), TIMEOUT).join())
                    .hasMessageContaining("no topic never");
        }
    }

    private static ForwardAppendRequest append(String topic) {
        return ForwardAppendRequest.newBuilder()
                .setRequest(AppendRequest.newBuilder()
                        .setTopic(topic)
                        .addRecords(NewRecord.newBuilder().setValueText("v")))
                .build();
    }
}
