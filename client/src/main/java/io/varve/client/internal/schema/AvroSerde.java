// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.varve.client.SchemaRegistry;
import io.varve.client.Serde;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericContainer;
import org.apache.avro.generic.GenericData;
import org.apache.avro.io.DatumReader;
import org.apache.avro.io.DatumWriter;
import org.apache.avro.io.Decoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.specific.SpecificData;
import org.apache.avro.specific.SpecificRecord;
import org.jspecify.annotations.Nullable;

/** A serde for Avro's generic records, generated records and primitive types. <i>Thread-safe.</i> */
public final class AvroSerde<T> implements SchemaSerde<T> {
    private static final Map<Class<?>, Schema> PRIMITIVES = Map.of(
            Boolean.class, Schema.create(Schema.Type.BOOLEAN),
            Integer.class, Schema.create(Schema.Type.INT),
            Long.class, Schema.create(Schema.Type.LONG),
            Float.class, Schema.create(Schema.Type.FLOAT),
            Double.class, Schema.create(Schema.Type.DOUBLE),
            String.class, Schema.create(Schema.Type.STRING),
            byte[].class, Schema.create(Schema.Type.BYTES));

    private final Subjects subjects;
    private final Class<T> type;
    private final @Nullable Schema readerSchema;
    private final BoundedCache<Target, Writing> writers = new BoundedCache<>(this::writing);
    private final BoundedCache<Source, Reading> readers = new BoundedCache<>(this::reading);

    private final BoundedCache<Named, Integer> ids = new BoundedCache<>(this::lookUp);

    private record Named(String topic, UUID guid) {}

    private record Target(String topic, Schema schema, Class<?> valueClass) {}

    private record Source(String topic, int id) {}

    private record Writing(int id, DatumWriter<Object> writer) {}

    private record Reading(Schema written, DatumReader<?> reader, boolean isResolved) {}

    private AvroSerde(Subjects subjects, Class<T> type, @Nullable Schema readerSchema) {
        this.subjects = subjects;
        this.type = type;
        this.readerSchema = readerSchema;
    }

    /** Returning the interface lets the JVM verify the caller without loading Avro. */
    public static <T> Serde<T> of(Subjects subjects, Class<T> type, @Nullable String readerSchema) {
        Schema schema = PRIMITIVES.get(type);
        if (model(type) instanceof SpecificData generated) {
            // SpecificData.getSchema would change a namespace that differs from the package.
            schema = ((SpecificRecord) SpecificData.newInstance(type, null)).getSchema();
            // If Avro does not trust the class, this fails now, and not for every record.
            generated.getClass(schema);
        } else if (schema == null && !GenericContainer.class.isAssignableFrom(type)) {
            throw new IllegalArgumentException(type.getName()
                    + " has no Avro schema: pass GenericRecord, a generated record class or a primitive type");
        }
        return new AvroSerde<>(
                subjects,
                type,
                readerSchema == null ? schema : new Schema.Parser().parse(readerSchema.replaceFirst("^\uFEFF", "")));
    }

    @Override
    public byte[] serialize(String topic, T value) {
        Schema schema = value instanceof GenericContainer container
                ? container.getSchema()
                : Objects.requireNonNull(PRIMITIVES.get(type));
        Writing writing = writers.get(new Target(topic, schema, value.getClass()));
        if (value instanceof byte[] raw) { // The wire format leaves out the length.
            return WireFormat.frame(writing.id, raw);
        }
        var out = new ByteArrayOutputStream();
        try {
            writing.writer.write(value, EncoderFactory.get().directBinaryEncoder(out, null));
        } catch (IOException | RuntimeException e) {
            throw WireFormat.invalid("the value does not match its Avro schema: " + e.getMessage(), e);
        }
        return WireFormat.frame(writing.id, out.toByteArray());
    }

    @Override
    public int id(String topic, UUID guid) {
        return ids.get(new Named(topic, guid));
    }

    private int lookUp(Named named) {
        return subjects.writerId(named.topic, named.guid);
    }

    @Override
    public T deserialize(String topic, byte[] bytes) {
        int id = WireFormat.id(bytes);
        Reading reading = readers.get(new Source(topic, id));
        try {
            if (reading.written.getType() == Schema.Type.BYTES) {
                byte[] raw = WireFormat.payload(bytes);
                return type.cast(type == String.class ? new String(raw, UTF_8) : raw);
            }
            AvroLengths.check(reading.written, bytes);
            Object value = reading.reader.read(null, decoder(bytes, reading.isResolved));
            return type.cast(
                    value instanceof CharSequence
                            ? value.toString()
                            : value instanceof ByteBuffer buffer
                                    ? ByteString.copyFrom(buffer).toByteArray()
                                    : value);
        } catch (IOException | RuntimeException e) {
            throw WireFormat.invalid("the Avro value with schema " + id + " cannot be read: " + e.getMessage(), e);
        }
    }

    /**
     * If Avro 1.12.2 knows how many bytes remain, it refuses a collection whose items are larger in the reader's schema than in the writer's. Its
     * slower direct decoder does not know, and {@link AvroLengths} has checked the lengths.
     */
    private static Decoder decoder(byte[] bytes, boolean isResolved) {
        int length = bytes.length - WireFormat.HEADER_BYTES;
        return isResolved
                ? DecoderFactory.get()
                        .directBinaryDecoder(new ByteArrayInputStream(bytes, WireFormat.HEADER_BYTES, length), null)
                : DecoderFactory.get().binaryDecoder(bytes, WireFormat.HEADER_BYTES, length, null);
    }

    @SuppressWarnings("unchecked")
    private Writing writing(Target target) {
        int id = subjects.id(
                target.topic, SchemaRegistry.Definition.of(SchemaRegistry.Type.AVRO, target.schema.toString()));
        return new Writing(id, model(target.valueClass).createDatumWriter(target.schema));
    }

    private Reading reading(Source source) {
        int id = source.id;
        SchemaRegistry.Definition found = subjects.writerSchema(source.topic, id);
        if (found.type() != SchemaRegistry.Type.AVRO) {
            throw WireFormat.invalid(
                    "schema " + id + " has the type " + found.type() + ", but this serde reads AVRO", null);
        }
        // Other registries have accepted names and defaults that Avro now refuses.
        Schema written = new Schema.Parser(NameValidator.NO_VALIDATION)
                .setValidateDefaults(false)
                .parse(found.text());
        Schema read = readerSchema == null ? written : readerSchema;
        return new Reading(written, model(type).createDatumReader(written, read), !read.equals(written));
    }

    private static GenericData model(Class<?> type) {
        if (SpecificRecord.class.isAssignableFrom(type)) {
            return SpecificData.getForClass(type);
        }
        // The fast reader would instantiate the classes that a writer's schema names.
        var generic = new GenericData().setFastReaderEnabled(false);
        GenericData.get().getConversions().forEach(generic::addLogicalTypeConversion);
        return generic;
    }
}
