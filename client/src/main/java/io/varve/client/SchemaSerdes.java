// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.schema.AvroSerde;
import io.varve.client.internal.schema.JsonSerde;
import io.varve.client.internal.schema.ProtobufSerde;
import io.varve.client.internal.schema.Subjects;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Creates serdes that write a schema's id before each key or value, in the wire format of Confluent's serializers.
 *
 * <pre>{@code
 * Serde<Order> orders = SchemaSerdes.forValues(client.schemaRegistry()).avro(Order.class);
 * }</pre>
 *
 * <p>The serdes are thread-safe. Each caches up to 1,000 schemas, so only the first record with a schema waits for the registry. <i>Immutable.</i>
 */
public final class SchemaSerdes {
    private final SchemaRegistry registry;
    private final UnaryOperator<String> subjectOfTopic;
    private final boolean autoRegister;

    private SchemaSerdes(SchemaRegistry registry, UnaryOperator<String> subjectOfTopic, boolean autoRegister) {
        this.registry = registry;
        this.subjectOfTopic = subjectOfTopic;
        this.autoRegister = autoRegister;
    }

    /** Returns a factory of serdes that use the subject {@code TOPIC-key}. */
    public static SchemaSerdes forKeys(SchemaRegistry registry) {
        return forSubject(registry, topic -> topic + "-key");
    }

    /** Returns a factory of serdes that use the subject {@code TOPIC-value}. */
    public static SchemaSerdes forValues(SchemaRegistry registry) {
        return forSubject(registry, topic -> topic + "-value");
    }

    /** Returns a factory of serdes that derive the subject from the topic with the given function. */
    public static SchemaSerdes forSubject(SchemaRegistry registry, UnaryOperator<String> subjectOfTopic) {
        return new SchemaSerdes(registry, subjectOfTopic, true);
    }

    /**
     * Returns a copy whose serdes do or do not register schemas, like {@code auto.register.schemas}. The default is true. With false, a send
     * fails unless its schema is already a version of the subject.
     */
    public SchemaSerdes autoRegister(boolean value) {
        return new SchemaSerdes(registry, subjectOfTopic, value);
    }

    /**
     * Returns a serde for Avro, which needs {@code org.apache.avro:avro} on the class path. A value is written with its own schema. A
     * {@code GenericRecord} is read with the writer's schema, and any other class with that of the class.
     *
     * @param type {@code GenericRecord}, a generated record class, {@code String}, {@code byte[]}, or a boxed primitive type of Avro
     * @throws SecurityException if Avro does not trust the generated class; name its package in the system property
     *     {@code org.apache.avro.SERIALIZABLE_PACKAGES}
     */
    public <T> Serde<T> avro(Class<T> type) {
        requireAvro();
        return AvroSerde.of(subjects(), type, null);
    }

    /** Returns a serde like {@link #avro(Class)} that converts all that it reads to the given schema. */
    public <T> Serde<T> avro(Class<T> type, String readerSchema) {
        requireAvro();
        return AvroSerde.of(subjects(), type, readerSchema);
    }

    /**
     * Returns a serde for a message class that {@code protoc} has generated. Each imported file is a reference to the subject with its path,
     * except for the well-known types. Reading does not ask the registry.
     *
     * @throws IllegalArgumentException if the class is not a generated message, or is one of the lite runtime
     */
    public <T> Serde<T> protobuf(Class<T> type) {
        return new ProtobufSerde<>(subjects(), type);
    }

    /**
     * Returns a serde that adds the id of a JSON Schema to what another serde writes. It does not validate values, and reading does not ask the
     * registry.
     *
     * @param json converts between values and JSON in UTF-8
     */
    public <T> Serde<T> json(Serde<T> json, String schema, SchemaRegistry.Reference... references) {
        return new JsonSerde<>(
                subjects(), json, new SchemaRegistry.Definition(SchemaRegistry.Type.JSON, schema, List.of(references)));
    }

    private Subjects subjects() {
        return new Subjects(registry, subjectOfTopic, autoRegister);
    }

    private static void requireAvro() {
        try {
            Class.forName("org.apache.avro.Schema");
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(
                    "Avro is not on the class path: add the dependency org.apache.avro:avro", e);
        }
    }
}
