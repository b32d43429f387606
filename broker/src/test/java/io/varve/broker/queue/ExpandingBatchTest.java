// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.data.ReadSession;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.StoredRecord;
import io.varve.record.ExpandingBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ExpandingBatchTest extends QueueFixture {
    /** Dead letters, redrives and the console read in the same way. */
    @Test
    void shouldReadTheLastRecordsOfABatchThatExpandsFar() {
        start();
        TestBatch.store(node, node.partition(0), ExpandingBatch.bytes().array());

        try (ReadSession session = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            var request = ReadRequest.newBuilder().setTopic(TestDataPlane.NAME).setOffset(ExpandingBatch.RECORDS - 1);

            assertThat(session.read(request.build()).join().getRecordsList())
                    .map(StoredRecord::getOffset)
                    .containsExactly(ExpandingBatch.RECORDS - 1L);
        }
    }
}
