// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.avro;

import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.google.protobuf.ByteString;
import io.varve.proto.v1.SchemaTextFormat;
import io.varve.record.Sizes;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.JsonText;
import io.varve.schemas.format.ParsedSchema;
import io.varve.schemas.format.SchemaLimits;
import io.varve.schemas.format.SchemaSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.ParseContext;
import org.apache.avro.Schema;
import org.apache.avro.util.SchemaResolver;
import org.apache.avro.util.Schemas;
import org.jspecify.annotations.Nullable;

/** An Avro schema with the types that it refers to. <i>Immutable.</i> */
public final class AvroSchema implements ParsedSchema {
    /** An optional record takes four levels: the record, its fields, one field, and the union. */
    private static final int JSON_DEPTH = 4 * SchemaLimits.DEPTH;

    private static final int HEAP_BYTES_PER_NODE = 250;

    private final Map<String, String> dependencies;
    private final Map<String, String> typeAliases = new HashMap<>();
    private final Schema schema;
    private final String text;
    private final int heapBytes;

    @SuppressWarnings("deprecation") // No other method prints referenced types by name.
    private AvroSchema(SchemaSource source) {
        dependencies = source.dependencies();
        var heap = new Walk(
                "the schema and its references are too complex: they need more than "
                        + Sizes.of(SchemaLimits.HEAP_BYTES) + " of memory; remove types or shorten namespaces",
                SchemaLimits.HEAP_BYTES,
                0);
        var context = new Names(heap, source.isNew());
        // Other registries accept a default of the wrong type, so a stored schema may have one.
        var parser = new Schema.Parser(context).setValidateDefaults(false);
        for (String dependency : new LinkedHashSet<>(dependencies.values())) {
            // Unlike parse, this does not copy all earlier types again.
            parser.parseInternal(clean(dependency, heap));
            context.commit();
        }
        Map<String, Schema> referenced = Map.copyOf(parser.getTypes());
        schema = parser.parse(clean(source.text(), heap));
        text = schema.toString(referenced.values(), false);
        parser.getTypes()
                .forEach((name, type) -> type.getAliases()
                        // A leading dot stands for the empty namespace.
                        .forEach(alias -> typeAliases.put(alias.startsWith(".") ? alias.substring(1) : alias, name)));
        heapBytes = (int) heap.spent();
        if (source.isNew()) {
            // Printing moves each definition to its first use, which can nest it too deeply to be read again.
            JsonText.read(text, JSON_DEPTH);
            parser.getTypes().values().stream()
                    .filter(type -> !referenced.containsKey(type.getFullName()))
                    .map(context.resolver::getResolved)
                    .forEach(new NewTypeCheck()::check);
        }
    }

    /** @throws FormatException if the schema is invalid or exceeds a limit */
    public static ParsedSchema parse(SchemaSource source) {
        return withAvro(() -> new AvroSchema(source));
    }

    @Override
    public String print(boolean normalize) {
        if (!normalize) {
            return text;
        }
        JsonNode sorted = JsonText.sorted(JsonText.read(text, JSON_DEPTH));
        sortAliases(sorted);
        // Avro prints its own attributes in a fixed order, and keeps the order of the others.
        return parse(new SchemaSource(JsonText.compact(sorted), dependencies, false))
                .print(false);
    }

    /** A generated class sends its schema with the referenced types inlined. */
    @Override
    public String fingerprint() {
        if (dependencies.isEmpty()) {
            return print(true);
        }
        try {
            return parse(new SchemaSource(withAvro(schema::toString), Map.of(), false))
                    .print(true);
        } catch (FormatException e) {
            return print(true); // The inlined form exceeds a limit, so no client can submit it.
        }
    }

    @Override
    public @Nullable String format(SchemaTextFormat format) {
        return switch (format) {
            case SCHEMA_TEXT_FORMAT_INDENTED -> JsonText.indented(JsonText.read(text, JSON_DEPTH));
            case SCHEMA_TEXT_FORMAT_RESOLVED -> withAvro(schema::toString);
            default -> null;
        };
    }

    @Override
    public List<String> problemsReading(ParsedSchema writer, String readerName, String writerName) {
        return new AvroComparison(readerName, writerName).problems(schema, ((AvroSchema) writer).schema);
    }

    @Override
    public List<String> warningsReading(ParsedSchema writer, String readerName, String writerName) {
        boolean isCompatible = problemsReading(writer, readerName, writerName).isEmpty();
        return new AvroWarnings(typeAliases, readerName, writerName, isCompatible)
                .warnings(schema, ((AvroSchema) writer).schema);
    }

    @Override
    public String decode(ByteString payload, Consumer<String> warning) {
        return JsonText.write(out -> new AvroDecoder(payload, out).decode(schema, warning));
    }

    @Override
    public ByteString encode(String json, String messageType) {
        // The name of a union's branch adds a level.
        return new AvroEncoder().encode(schema, JsonText.readWithUniqueKeys(json, 2 * SchemaLimits.DEPTH + 1));
    }

    @Override
    public int heapBytes() {
        return heapBytes;
    }

    private static String clean(String text, Walk heap) {
        JsonNode json = JsonText.read(text, JSON_DEPTH);
        charge(json, 0, heap);
        return JsonText.compact(json);
    }

    /** Avro copies a namespace into every name within it, so the size of the text does not bound the heap. */
    private static void charge(JsonNode node, int outerNamespace, Walk heap) {
        int namespace = Math.max(
                outerNamespace,
                Math.max(
                        node.path("namespace").asText().length(),
                        node.path("name").asText().lastIndexOf('.')));
        heap.spend(HEAP_BYTES_PER_NODE + 2L * namespace);
        node.forEach(child -> charge(child, namespace, heap));
    }

    private static void sortAliases(JsonNode node) {
        if (node.isArray()) {
            node.forEach(AvroSchema::sortAliases);
        } else if (node.isObject()) {
            if (node.get("aliases") instanceof ArrayNode aliases) {
                List<JsonNode> sorted = aliases.valueStream()
                        .sorted(Comparator.comparing(JsonNode::asText))
                        .toList();
                aliases.removeAll().addAll(sorted);
            }
            Stream.of("type", "fields", "items", "values").map(node::path).forEach(AvroSchema::sortAliases);
        }
    }

    /** Avro refuses a schema with exceptions of many classes, and follows a chain of named types by recursion. */
    private static <T> T withAvro(Supplier<T> call) {
        try {
            return call.get();
        } catch (FormatException e) {
            throw e;
        } catch (RuntimeException | StackOverflowError e) {
            if (e instanceof StackOverflowError || e.getCause() instanceof StreamConstraintsException) {
                throw new FormatException(
                        "the named types are nested more than " + SchemaLimits.DEPTH + " levels deep");
            }
            String message = String.valueOf(e.getMessage())
                    .replace("For input string", "A default is not a number")
                    .replaceFirst("(?s)^Nested union: .*", "a union contains another union; merge them");
            boolean isReadable = e instanceof AvroRuntimeException || e instanceof IllegalArgumentException;
            throw new FormatException(
                    isReadable
                            ? Walk.shortened(message.replace(
                                    "No enum constant org.apache.avro.Schema.Field.Order.", "Unknown order: "))
                            : "an attribute of the schema has a value of the wrong JSON type");
        }
    }

    /** Resolves the names that are used before their definition is complete, and says which one is missing or defined twice. */
    private static final class Names extends ParseContext {
        private static final int RESOLUTION_STEPS = 5_000_000;

        final SchemaResolver.ResolvingVisitor resolver = new SchemaResolver.ResolvingVisitor(this::getNamedSchema);
        private final Set<String> usedEarly = new LinkedHashSet<>();

        private final Walk heap;
        private final boolean isNew;

        Names(Walk heap, boolean isNew) {
            super(NameValidator.NO_VALIDATION);
            this.heap = heap;
            this.isNew = isNew;
        }

        @Override
        public void put(Schema type) {
            Schema first = getNamedSchema(type.getFullName());
            if (first != null
                    && (!type.equals(first) || (isNew && !resolution(type).equals(resolution(first))))) {
                throw new FormatException(
                        "the type '" + Walk.shortened(type.getFullName())
                                + "' has two different definitions in the schema and its references; use one version of it everywhere, or rename one");
            }
            super.put(type);
        }

        /** Returns what affects a reader, although Avro's equality ignores it. */
        private static List<Object> resolution(Schema type) {
            return List.of(
                    type.getAliases(),
                    switch (type.getType()) {
                        case RECORD ->
                            type.getFields().stream().map(Schema.Field::aliases).toList();
                        case ENUM -> Stream.ofNullable(type.getEnumDefault()).toList();
                        default -> List.of();
                    });
        }

        @Override
        public Schema find(String name, @Nullable String namespace) {
            Schema found = super.find(name, namespace);
            if (SchemaResolver.isUnresolvedSchema(found)) {
                usedEarly.add(SchemaResolver.getUnresolvedSchemaName(found));
            }
            return found;
        }

        @Override
        public Schema resolve(Schema parsed) {
            for (String name : usedEarly) {
                if (!contains(name)) {
                    throw new FormatException("the type '" + Walk.shortened(name)
                            + "' is not defined; correct its name, or add a reference to it");
                }
            }
            // Avro would walk the schema once for each named type. This walks it at most once for each of these names.
            if (heap.spent() / HEAP_BYTES_PER_NODE * usedEarly.size() > RESOLUTION_STEPS) {
                throw new FormatException(
                        usedEarly.size()
                                + " types are recursive or used before their definition, which is too many for a schema of this size; define each type at its first use");
            }
            Schemas.visit(parsed, resolver);
            return resolver.getResolved(parsed);
        }
    }
}
