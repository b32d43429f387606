// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.schema;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.varve.client.SchemaRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A serde for a generated message class. In the shaded client, every name of a Protobuf class is relocated, even in a string, so the
 * application's messages and descriptors are reached only through the names of their methods. <i>Thread-safe.</i>
 */
public final class ProtobufSerde<T> implements SchemaSerde<T> {
    /** Registries bundle these imports. */
    private static final List<String> WELL_KNOWN = List.of("google/protobuf/", "google/type/", "confluent/");

    private final Subjects subjects;
    private final Class<T> type;
    private final Method parseFrom;
    private final Method toByteArray;
    private final byte[] indexes;
    private final BoundedCache<String, Integer> idsByTopic;

    public ProtobufSerde(Subjects subjects, Class<T> type) {
        this.subjects = subjects;
        this.type = type;
        Object descriptor = invoke(method(type, "getDescriptor"), null);
        this.parseFrom = method(type, "parseFrom", ByteBuffer.class);
        this.toByteArray = method(type, "toByteArray");
        this.indexes = indexes(descriptor);
        this.idsByTopic = new BoundedCache<>(
                topic -> subjects.id(topic, definition(get(descriptor, "getFile"), new HashMap<>())));
    }

    @Override
    public byte[] serialize(String topic, T value) {
        byte[] payload = (byte[]) invoke(toByteArray, value);
        return WireFormat.begin(idsByTopic.get(topic), indexes.length + payload.length)
                .put(indexes)
                .put(payload)
                .array();
    }

    @Override
    public T deserialize(String topic, byte[] bytes) {
        CodedInputStream in = WireFormat.open(bytes);
        try {
            // The indexes are not compared, because another version of the file may order its messages differently.
            for (int left = index(in); left > 0; left--) {
                index(in);
            }
        } catch (IOException e) {
            throw WireFormat.invalid("no valid Protobuf message indexes follow the schema id", e);
        }
        return type.cast(invoke(
                parseFrom, null, ByteBuffer.wrap(bytes).position(WireFormat.HEADER_BYTES + in.getTotalBytesRead())));
    }

    private static int index(CodedInputStream in) throws IOException {
        int index = in.readSInt32();
        if (index < 0) {
            throw new IOException("an index is " + index);
        }
        return index;
    }

    /** @param versions those of the files that are already registered, by path */
    private SchemaRegistry.Definition definition(Object file, Map<String, Integer> versions) {
        List<SchemaRegistry.Reference> references = new ArrayList<>();
        for (Object imported : (List<?>) get(file, "getDependencies")) {
            String path = (String) get(imported, "getName");
            if (WELL_KNOWN.stream().noneMatch(path::startsWith)) {
                if (!versions.containsKey(path)) {
                    versions.put(
                            path,
                            subjects.version(path, definition(imported, versions))
                                    .version());
                }
                references.add(new SchemaRegistry.Reference(path, path, versions.get(path)));
            }
        }
        String text = Base64.getEncoder().encodeToString((byte[]) get(get(file, "toProto"), "toByteArray"));
        return new SchemaRegistry.Definition(SchemaRegistry.Type.PROTOBUF, text, references);
    }

    /** Encodes the length and the steps of the path from the file to the message. A single zero stands for the first message. */
    private static byte[] indexes(Object descriptor) {
        List<Integer> path = new ArrayList<>();
        for (Object message = descriptor; message != null; message = get(message, "getContainingType")) {
            path.add(0, (Integer) get(message, "getIndex"));
        }
        if (!path.equals(List.of(0))) {
            path.add(0, path.size());
        }
        byte[] bytes = new byte
                [path.stream()
                        .mapToInt(CodedOutputStream::computeSInt32SizeNoTag)
                        .sum()];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            for (int number : path) {
                out.writeSInt32NoTag(number);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes;
    }

    private static Object get(Object target, String getter) {
        return invoke(method(target.getClass(), getter), target);
    }

    private static Method method(Class<?> owner, String name, Class<?>... parameters) {
        try {
            return owner.getMethod(name, parameters);
        } catch (NoSuchMethodException e) {
            throw new IllegalArgumentException(
                    owner.getName() + " has no method " + name
                            + ": pass a message class that protoc has generated for the full runtime",
                    e);
        }
    }

    private static Object invoke(Method method, @Nullable Object target, Object... arguments) {
        try {
            return method.invoke(target, arguments);
        } catch (ReflectiveOperationException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            if (cause instanceof Error error) {
                throw error;
            }
            throw WireFormat.invalid("the Protobuf message is invalid: " + cause.getMessage(), cause);
        }
    }
}
