// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.client.Serde;
import io.varve.client.internal.position.Position;
import java.util.List;
import org.junit.jupiter.api.Test;

class PrefetchTest {
    @Test
    void shouldMovePastLeftOutBatchesOnlyAfterTheRecordsBeforeThem() {
        PartitionCursor cursor = RecordDecoderTest.cursor(0, 2);
        var decoder = new RecordDecoder<>(Serde.bytes(), Serde.bytes(), new ConsumerCounts());

        cursor.prefetch.skipTo(9, 3);

        assertThat(cursor.prefetch.end()).isEqualTo(new Position(ByteString.EMPTY, 9, 3));
        decoder.take(List.of(cursor), 1, false);
        assertThat(cursor.position.position()).isEqualTo(new Position(ByteString.EMPTY, 1, 1));
        decoder.take(List.of(cursor), 10, false);
        assertThat(cursor.position.position()).isEqualTo(new Position(ByteString.EMPTY, 9, 3));
        cursor.prefetch.skipTo(12, 4);
        assertThat(cursor.position.position()).isEqualTo(new Position(ByteString.EMPTY, 12, 4));
    }
}
