// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.client.Header;
import io.varve.proto.v1.Acks;
import io.varve.record.ArraySource;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.RecordHeader;
import io.varve.transport.BulkMethods;
import io.varve.transport.ProduceBatch;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ArrayPoolTest {
    private long usedBytes;
    private final ArrayPool pool = new ArrayPool(1 << 20, () -> usedBytes);

    @Test
    void shouldNotReuseAnArrayWhileAMessageCanStillReadIt() throws IOException {
        byte[] array = pool.take(1000);
        ByteBuf batch = pool.wrap(array, 900);
        InputStream message = BulkMethods.produce(UnpooledByteBufAllocator.DEFAULT, 1000)
                .streamRequest(new ProduceBatch(1, new UUID(0, 1), 0, 0, Acks.ACKS_ALL, 0, batch));
        batch.release();
        assertThat(pool.take(1000)).isNotSameAs(array);
        message.close();
        assertThat(pool.take(1000)).isSameAs(array);
        assertThat(pool.take(1000)).isNotSameAs(array);
    }

    @Test
    void shouldDropFreeArraysWhenBatchesOfAnotherSizeNeedTheMemory() {
        byte[] array = pool.take(1000);
        pool.recycle(array);
        usedBytes = 1 << 20;
        assertThat(pool.take(5000)).hasSize(5120);
        assertThat(pool.take(1000)).isNotSameAs(array);
    }

    @Test
    void shouldBuildTheSameBatchInUsedArrays() {
        ArraySource dirty = new ArraySource() {
            @Override
            public byte[] take(int minBytes) {
                byte[] array = pool.take(minBytes);
                Arrays.fill(array, (byte) 0x55);
                return array;
            }

            @Override
            public void recycle(byte[] array) {
                Arrays.fill(array, (byte) 0x66);
            }
        };
        List<Header> headers = List.of(Header.of("größe", "1"), new Header("none", null));
        for (BatchCodec codec : BatchCodec.values()) {
            BatchBuilder fresh = new BatchBuilder(codec, 1 << 20);
            BatchBuilder reused = new BatchBuilder(codec, 1 << 20, 100, dirty);
            for (int i = 0; i < 100; i++) {
                fresh.tryAppend(
                        i,
                        null,
                        new byte[i],
                        headers.stream()
                                .map(h -> RecordHeader.of(h.key(), h.value()))
                                .toList());
                reused.tryAppend(i, null, new byte[i], headers, ClientHeaders.ACCESS);
            }
            assertThat(reused.build()).as("%s", codec).isEqualTo(fresh.build());
        }
    }
}
