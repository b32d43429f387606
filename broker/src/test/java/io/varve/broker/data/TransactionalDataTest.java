// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static io.varve.broker.fixture.TestProducer.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.AppendIfRequest;
import io.varve.proto.v1.AppendIfResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.StoredRecord;
import io.varve.transport.ProduceBatch;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Transactional and conditional appends, and committed reads, on real partitions with a real coordinator. */
@Timeout(60)
class TransactionalDataTest {
    private static final AppendOptions V2 = AppendOptions.DEFAULT.inTransaction("billing", true);

    @AutoClose
    private final TestDataPlane node;

    TransactionalDataTest(@TempDir Path path) {
        node = new TestDataPlane(path);
    }

    private long append(Caller caller, byte[] batch, Acks acks, AppendOptions options, @Nullable Long expected) {
        var terms = new ProduceBatch.Terms("", expected);
        var message = new ProduceBatch(0, TestDataPlane.TOPIC, 0, 0, acks, 0, terms, node.buffer(batch));
        return TestProducer.append(node, caller, message, options);
    }

    private ErrorReason refused(byte[] batch, Acks acks, AppendOptions options, @Nullable Long expected) {
        return refusal(() -> append(Caller.cluster(), batch, acks, options, expected))
                .getReason();
    }

    private ReadResponse read(long offset, int maxBytes, Isolation isolation) {
        try (ReadSession session = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            return session.read(io.varve.proto.v1.ReadRequest.newBuilder()
                            .setTopic(TestDataPlane.NAME)
                            .setOffset(offset)
                            .setMaxBytes(maxBytes)
                            .setIsolation(isolation)
                            .build())
                    .join();
        }
    }

    private CompletableFuture<AppendIfResponse> appendIf(long expected) {
        return node.plane
                .appends()
                .appendIf(
                        Caller.cluster(),
                        AppendIfRequest.newBuilder()
                                .setTopic(TestDataPlane.NAME)
                                .setExpectedEndOffset(expected)
                                .addRecords(NewRecord.newBuilder().setValueText("a"))
                                .addRecords(NewRecord.newBuilder().setValueText("b"))
                                .build());
    }

    @Test
    void shouldAdmitATransactionalBatchOnlyWithItsIdThePermissionAndAcksAll() {
        byte[] batch = new TestProducer(node, "billing").batch(0, 10);
        Caller writer = node.security.user("writer");
        node.security.enforce().allow("writer", Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, TestDataPlane.NAME);

        assertThat(refused(batch, Acks.ACKS_ALL, AppendOptions.DEFAULT, null))
                .isEqualTo(ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        assertThat(refusal(() -> append(writer, batch, Acks.ACKS_ALL, V2, null)).getHint())
                .isEqualTo("varve acl allow writer write transactional-id:billing");
        assertThat(refused(batch, Acks.ACKS_LEADER, V2, null))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUIRED_ACKS);
        assertThat(refused(batch, Acks.ACKS_ALL, V2, 0L)).isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        assertThat(refused(batch, Acks.ACKS_ALL, AppendOptions.DEFAULT.inTransaction("billing", false), null))
                .as("V1 without an added partition")
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_TXN_STATE);
        assertThat(append(writer, TestBatch.of(1, 10), Acks.ACKS_LEADER, V2, null))
                .as("a plain batch needs no permission on the id")
                .isZero();

        node.security.allow("writer", Operation.OPERATION_WRITE, Resource.RESOURCE_TRANSACTIONAL_ID, "billing");
        assertThat(append(writer, batch, Acks.ACKS_ALL, V2, null)).isEqualTo(1);
    }

    @Test
    void shouldAppendOnlyAtTheExpectedOffsetHereAndThroughTheLeader() {
        assertThat(appendIf(0).join().getEndOffset()).isEqualTo(2);
        node.leader(2);
        assertThat(appendIf(2).join().getEndOffset()).isEqualTo(4);

        var mismatch = refusal(() -> appendIf(2));
        assertThat(mismatch.getReason()).isEqualTo(ErrorReason.ERROR_REASON_OFFSET_MISMATCH);
        assertThat(mismatch.getMetadataMap()).containsEntry("expected", "2").containsEntry("actual", "4");
        assertThat(node.refused).as("a mismatch is not a refused batch").isEmpty();
        assertThat(refusal(() -> appendIf(9)).getReason()).isEqualTo(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE);
        assertThat(refusal(() -> appendIf(-1)).getReason()).isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        assertThat(refused(TestBatch.of(1, 10), Acks.ACKS_LEADER, AppendOptions.DEFAULT, 4L))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUIRED_ACKS);
        assertThat(node.partition(0).highWatermark()).isEqualTo(4);
    }

    @Test
    void shouldReadOnlyCommittedRecordsAndMovePastTheRest() {
        TestProducer producer = new TestProducer(node, "billing");
        for (int i = 0; i < 3; i++) {
            producer.send(0, 500);
        }
        producer.end(false);
        long kept = producer.send(0, 500);
        producer.end(true);
        producer.send(0, 500);
        producer.end(false);
        long open = producer.send(0, 500);
        node.fill(0, 1, 10);

        ReadResponse small = read(0, 1, Isolation.ISOLATION_READ_COMMITTED);
        assertThat(small.getRecordsList()).extracting(StoredRecord::getOffset).containsExactly(kept);
        ReadResponse rest = read(small.getNextOffset(), 1, Isolation.ISOLATION_READ_COMMITTED);
        assertThat(rest.getRecordsList()).isEmpty();
        assertThat(List.of(rest.getNextOffset(), rest.getLastStableOffset(), rest.getHighWatermark()))
                .containsExactly(open, open, open + 2);
        assertThat(read(open + 1, 0, Isolation.ISOLATION_READ_COMMITTED).getNextOffset())
                .as("beyond the last stable offset")
                .isEqualTo(open + 1);
        assertThat(read(0, 0, Isolation.ISOLATION_UNSPECIFIED).getRecordsList())
                .extracting(StoredRecord::getOffset)
                .startsWith(0L);
        assertThat(read(open, 0, Isolation.ISOLATION_UNSPECIFIED).getRecordsList())
                .extracting(StoredRecord::getTransactional)
                .containsExactly(true, false);

        var end = OffsetQuery.newBuilder().setTopic(TestDataPlane.NAME).setEnd(true);
        List<OffsetQuery> queries = List.of(
                end.build(),
                end.setIsolation(Isolation.ISOLATION_READ_COMMITTED).build());
        assertThat(node.plane.queries().find(queries, Caller.DEFAULT_TIMEOUT).join())
                .extracting(OffsetResult::getOffset)
                .containsExactly(open + 2, open);
    }
}
