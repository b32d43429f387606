// SPDX-License-Identifier: Apache-2.0
package io.varve.spring;

import io.varve.client.Serde;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;

/** Converts keys or values of one type to and from JSON. It uses no type headers. <i>Thread-safe.</i> */
public final class JacksonSerde<T> implements Serde<T> {
    private final ObjectReader reader;
    private final ObjectWriter writer;

    /** Creates a serde for a class without type parameters. */
    public JacksonSerde(ObjectMapper mapper, Class<T> type) {
        this(mapper, mapper.constructType(type));
    }

    /** Creates a serde for any type, such as {@code List<Order>}. */
    public JacksonSerde(ObjectMapper mapper, JavaType type) {
        reader = mapper.readerFor(type);
        // A writer for a fixed class would drop the properties of its subclasses. A container needs its element type.
        writer = type.isContainerType() ? mapper.writerFor(type) : mapper.writer();
    }

    @Override
    public byte[] serialize(String topic, T value) {
        return writer.writeValueAsBytes(value);
    }

    @Override
    public T deserialize(String topic, byte[] bytes) {
        return reader.readValue(bytes);
    }
}
