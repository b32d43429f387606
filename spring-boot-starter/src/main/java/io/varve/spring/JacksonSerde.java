// SPDX-License-Identifier: Apache-2.0
package io.varve.spring;

import io.varve.client.Serde;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;

/** Converts keys or values of one type to and from JSON. It uses no type headers. <i>Thread-safe.</i> */
public final class JacksonSerde<T> implements Serde<T> {
    private final ObjectReader reader;
    private final Function<Class<?>, ObjectWriter> writers;

    /** Creates a serde for a class without type parameters. */
    public JacksonSerde(ObjectMapper mapper, Class<T> type) {
        this(mapper, mapper.constructType(type));
    }

    /** Creates a serde for any type, such as {@code List<Order>}. */
    public JacksonSerde(ObjectMapper mapper, JavaType type) {
        reader = mapper.readerFor(type);
        // A writer for a fixed class would drop the properties of its subclasses. One without the declared type
        // arguments would drop their type ids.
        ObjectWriter fixed = type.isContainerType() ? mapper.writerFor(type) : mapper.writer();
        Map<Class<?>, ObjectWriter> byClass = new ConcurrentHashMap<>();
        Function<Class<?>, ObjectWriter> specialized =
                actual -> mapper.writerFor(mapper.getTypeFactory().constructSpecializedType(type, actual, true));
        writers = type.isContainerType() || !type.hasGenericTypes()
                ? actual -> fixed
                : actual -> byClass.computeIfAbsent(actual, specialized);
    }

    @Override
    public byte[] serialize(String topic, T value) {
        return writers.apply(value.getClass()).writeValueAsBytes(value);
    }

    @Override
    public T deserialize(String topic, byte[] bytes) {
        return reader.readValue(bytes);
    }
}
