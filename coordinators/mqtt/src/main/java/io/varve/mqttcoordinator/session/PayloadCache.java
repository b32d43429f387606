// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.link.MqttMemory;
import io.varve.proto.v1.MqttMessage;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The messages that sessions have yet to send, for all shards of a loop. A message that was evicted is fetched from the log. */
public final class PayloadCache {
    private static final int ENTRY_BYTES = 100;

    private final Map<Ref, MqttMessage> messages = new LinkedHashMap<>();
    private final MqttMemory memory;
    private long bytes;
    private int newestBytes;

    public PayloadCache(MqttMemory memory) {
        this.memory = memory;
    }

    @Nullable
    MqttMessage get(Ref ref) {
        return messages.get(ref);
    }

    void put(Ref ref, MqttMessage message) {
        MqttMessage replaced = messages.remove(ref);
        messages.put(ref, message);
        bytes += sizeOf(message) - (replaced == null ? 0 : sizeOf(replaced));
        newestBytes = sizeOf(message);
        trim();
    }

    /** Evicts the oldest messages until the cache has the size that it may have now. The newest is exempt, because one large message must not evict
     * those that were fetched with it. */
    public void trim() {
        long maxBytes = Math.max(memory.cacheBytes(), MqttMemory.CACHE_BYTES_MIN) + newestBytes;
        for (Iterator<MqttMessage> oldest = messages.values().iterator();
                bytes > maxBytes && messages.size() > 1;
                oldest.remove()) {
            bytes -= sizeOf(oldest.next());
        }
    }

    private static int sizeOf(MqttMessage message) {
        return HeapSizes.of(message) + ENTRY_BYTES;
    }
}
