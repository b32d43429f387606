// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.CompactionRequest;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyMapTest {

    private final KeyHash hash = new KeyHash();

    private KeyHash hashOf(int key) {
        hash.of(ByteBuffer.allocate(Integer.BYTES).putInt(0, key), 0, Integer.BYTES);
        return hash;
    }

    @ParameterizedTest
    @ValueSource(ints = {64 << 10, 1 << 20, 8_000_001})
    void shouldKeepEveryKeyWhileItGrowsToItsLimit(int bytes) {
        KeyMap map = new KeyMap(bytes);
        int keys = 0;

        while (map.put(hashOf(keys), 10L * keys)) {
            keys++;
        }

        assertThat(keys).isEqualTo(bytes / CompactionRequest.BYTES_PER_KEY);
        assertThat(IntStream.range(0, keys).filter(key -> map.get(hashOf(key)) != 10L * key))
                .isEmpty();
        assertThat(map.get(hashOf(keys))).isEqualTo(KeyMap.ABSENT);
    }
}
