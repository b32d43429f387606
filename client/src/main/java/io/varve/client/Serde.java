// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.StringSerde;

/**
 * A serializer and deserializer for keys or values. A serde never receives null: the client passes null keys and values
 * through unchanged. It runs on the thread that sends or polls, or on a subscription's listener threads, and must be
 * thread-safe if several threads share it.
 */
public interface Serde<T> {
    /** Serializes a key or value. The producer copies the returned array before {@code send} returns. */
    byte[] serialize(String topic, T value);

    /** Deserializes a key or value. The serde owns the array and may keep it. */
    T deserialize(String topic, byte[] bytes);

    /** Returns a serde that passes byte arrays through without copying them. */
    static Serde<byte[]> bytes() {
        return new Serde<>() {
            @Override
            public byte[] serialize(String topic, byte[] value) {
                return value;
            }

            @Override
            public byte[] deserialize(String topic, byte[] bytes) {
                return bytes;
            }
        };
    }

    /**
     * Returns a serde for UTF-8 strings. It throws {@link io.varve.client.errors.SerializationException} for bytes that are
     * not valid UTF-8, and for a string with an unpaired surrogate.
     */
    static Serde<String> string() {
        return new StringSerde();
    }
}
