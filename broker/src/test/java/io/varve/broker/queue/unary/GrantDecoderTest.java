// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.broker.queue.AcquiredRecords;
import io.varve.queue.core.Grant;
import io.varve.queue.core.Receipt;
import io.varve.record.ExpandingBatch;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GrantDecoderTest {
    @Test
    void shouldRejectNoRecordOfABatchThatExpandsFar() {
        ByteBuf batch = Unpooled.wrappedBuffer(ExpandingBatch.bytes());
        var ranges = List.of(new Grant.Range(1, 1, 1), new Grant.Range(138, 139, 1));
        var decoder = new GrantDecoder("mailers");

        assertThat(decoder.add(new AcquiredRecords(
                        new UUID(0, 1), 0, batch, batch.readableBytes(), ranges, new Receipt(1, 1), 1_000)))
                .isEmpty();
        assertThat(decoder.response().getRecordsList())
                .map(received -> received.getRecord().getOffset())
                .containsExactly(1L, 138L, 139L);
    }
}
