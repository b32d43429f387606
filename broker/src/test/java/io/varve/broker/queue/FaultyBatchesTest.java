// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.StoredRecord;
import io.varve.record.FaultyBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class FaultyBatchesTest extends QueueFixture {
    private final List<Long> valid = new ArrayList<>();
    private final List<Long> faulty = new ArrayList<>();

    @BeforeEach
    void storeEachFaultAfterAValidRecord() {
        start();
        for (FaultyBatch fault : FaultyBatch.values()) {
            storeValid();
            TestBatch.store(node, node.partition(0), fault.bytes().array());
            for (int i = 0; i < FaultyBatch.OFFSETS; i++) {
                faulty.add((long) valid.size() + faulty.size());
            }
        }
        storeValid();
    }

    /** The workers of all protocols fetch from a session, and this one fails if it is sent a batch that it cannot parse. */
    @ParameterizedTest
    @CsvSource({"none,false", "key,false", "none,true"})
    void shouldSendWorkersNoFaultyBatchAndWriteADeadLetterForEachOffset(String order, String delays) throws Exception {
        node.addTopic("dlq.mailers", 1, Map.of(TopicConfigCatalog.DEAD_LETTERS_ENABLE, "true"));
        node.configure(TopicConfigCatalog.DELAYED_DELIVERY, delays);
        configure(
                QUEUE,
                Map.of(
                        GroupConfigCatalog.ORDER,
                        order,
                        GroupConfigCatalog.DEAD_LETTER_TOPIC,
                        "dlq.mailers",
                        GroupConfigCatalog.DEAD_LETTER_COPY_RECORD,
                        "true"));

        assertThat(worker().drain(valid.size())).isEqualTo(valid);

        await().untilAsserted(() -> assertThat(read("dlq.mailers", 0).getRecordsList())
                .flatExtracting(StoredRecord::getHeadersList)
                .filteredOn(header -> header.getKey().equals("varve.dlq.offset"))
                .map(header -> Long.valueOf(header.getValue().toStringUtf8()))
                .containsExactlyElementsOf(faulty));
    }

    @Test
    void shouldReturnTheRecordsBeforeAFaultAndThenNameTheOffsetAfterItsBatch() {
        long offset = 0;
        for (FaultyBatch fault : FaultyBatch.values()) {
            ReadResponse before = read(TestDataPlane.NAME, offset);
            offset += 1 + FaultyBatch.OFFSETS;

            assertThat(before.getRecordsList())
                    .hasSize(1 + fault.readableValues().size());
            Throwable failure = catchThrowable(() -> read(TestDataPlane.NAME, before.getNextOffset()));
            assertThat(BrokerException.errorOf(failure).getMetadataMap())
                    .containsEntry(ReadSession.BATCH_END_OFFSET, Long.toString(offset));
        }
    }

    private void storeValid() {
        valid.add((long) valid.size() + faulty.size());
        append(FaultyBatch.valid("job"));
    }

    private ReadResponse read(String topic, long offset) {
        try (ReadSession session = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            return session.read(ReadRequest.newBuilder()
                            .setTopic(topic)
                            .setOffset(offset)
                            .build())
                    .join();
        }
    }
}
