// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.varve.proto.v1.SchemaTextFormat;
import io.varve.record.Sizes;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.JsonText;
import io.varve.schemas.format.ParsedSchema;
import io.varve.schemas.format.SchemaLimits;
import io.varve.schemas.format.SchemaSource;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A Protobuf schema, given as the text of a .proto file or as a {@code FileDescriptorProto} in Base64. <i>Thread-safe.</i> */
public final class ProtobufSchema implements ParsedSchema {
    private final Linker linker;

    private ProtobufSchema(SchemaSource source) {
        linker = new Linker(source);
    }

    /** Parses a schema, or throws {@link FormatException}. */
    public static ParsedSchema parse(SchemaSource source) {
        if (!source.isNew()) {
            return new ProtobufSchema(source);
        }
        checkSize("the schema", source.text().getBytes(StandardCharsets.UTF_8).length, SchemaLimits.SCHEMA_BYTES);
        // The printed text is what gets stored, so that is what must be valid. A descriptor gets the parser's checks in
        // this way too.
        String printed = new ProtobufSchema(source).print(false);
        var schema = new ProtobufSchema(new SchemaSource(printed, source.dependencies(), true));
        new DeclarationChecks(schema.linker).check();
        OptionChecks.check(schema.linker);
        return schema;
    }

    @Override
    public String print(boolean normalize) {
        return new ProtoPrinter(linker, normalize ? ProtoPrinter.Layout.NORMALIZED : ProtoPrinter.Layout.DECLARED)
                .print();
    }

    /**
     * Converters rebuild a schema from its fields, and put maps elsewhere among the nested messages. That matters only to the index of a nested
     * message in a record. One that is no field's type can serve only as a record, so its index is part of the fingerprint.
     */
    @Override
    public String fingerprint() {
        List<Descriptor> own = linker.messages().values().stream()
                .filter(type -> type.getFile().equals(descriptor()))
                .toList();
        Set<Descriptor> fieldTypes = own.stream()
                .flatMap(type -> type.getFields().stream())
                .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
                .map(FieldDescriptor::getMessageType)
                .collect(Collectors.toSet());
        return new ProtoPrinter(linker, ProtoPrinter.Layout.MAPS_FIRST).print()
                + own.stream()
                        .filter(type -> isOwn(type) && !fieldTypes.contains(type))
                        .map(MessageIndexes::of)
                        .toList();
    }

    @Override
    public @Nullable String format(SchemaTextFormat format) {
        return switch (format) {
            case SCHEMA_TEXT_FORMAT_INDENTED -> print(false);
            case SCHEMA_TEXT_FORMAT_SERIALIZED -> {
                // Clients need a file name, and replace it with that of the reference.
                FileDescriptorProto file =
                        Options.compile(linker).toBuilder().setName("default").build();
                checkSize("the descriptor", file.getSerializedSize(), SchemaLimits.REQUEST_BYTES);
                yield Base64.getEncoder().encodeToString(file.toByteArray());
            }
            default -> null;
        };
    }

    @Override
    public List<String> problemsReading(ParsedSchema writer, String readerName, String writerName) {
        return new ProtobufCompatibility(linker, ((ProtobufSchema) writer).linker, readerName, writerName).problems();
    }

    @Override
    public List<String> warningsReading(ParsedSchema writer, String readerName, String writerName) {
        return new ProtobufCompatibility(linker, ((ProtobufSchema) writer).linker, readerName, writerName).warnings();
    }

    @Override
    public String decode(ByteString payload, Consumer<String> warning) {
        checkSize("the record", payload.size(), SchemaLimits.VALUE_BYTES);
        return RecordReading.decode(linker, payload.toByteArray(), warning);
    }

    @Override
    public ByteString encode(String json, String messageType) {
        return new ProtobufEncoder(linker).encode(message(messageType), JsonText.read(json));
    }

    /** Estimates the heap of the declarations, including those of bundled imports, but not that of long string literals. */
    @Override
    public int heapBytes() {
        return linker.heapBytes();
    }

    FileDescriptor descriptor() {
        return linker.root().descriptor();
    }

    /** Finds a message of this file, with or without its package. */
    private Descriptor message(String name) {
        List<Descriptor> declared = descriptor().getMessageTypes();
        if (declared.isEmpty()) {
            throw new FormatException("the schema declares no message");
        }
        Descriptor type = name.isEmpty()
                ? declared.get(0)
                : linker.messages().get(linker.fullName(name, descriptor().getPackage(), false));
        if (type != null && isOwn(type)) {
            return type;
        }
        String names = linker.messages().values().stream()
                .filter(this::isOwn)
                .limit(10)
                .map(Descriptor::getFullName)
                .collect(Collectors.joining(", "));
        throw new FormatException(
                "the schema declares no message " + Tokens.excerpt(name) + "; choose one such as " + names);
    }

    private boolean isOwn(Descriptor type) {
        return type.getFile().equals(descriptor()) && !type.getOptions().getMapEntry();
    }

    static void checkSize(String what, int bytes, int limit) {
        if (bytes > limit) {
            throw new FormatException(
                    what + " has " + Sizes.of(bytes, limit) + ", but the limit is " + Sizes.of(limit, bytes));
        }
    }
}
