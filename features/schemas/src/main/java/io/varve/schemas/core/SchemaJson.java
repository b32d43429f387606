// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.varve.proto.v1.Compatibility;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaConfig;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaReference;
import io.varve.proto.v1.SchemaType;
import io.varve.proto.v1.SchemaVersion;
import io.varve.schemas.format.JsonText;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Confluent's JSON for schemas and configs, which the records (R6) and the REST API share. A null counts as absent. */
public final class SchemaJson {
    private static final Pattern GUID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private SchemaJson() {}

    public static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }

    public static ObjectNode write(SchemaVersion version) {
        return object().put("subject", version.getSubject())
                .put("version", version.getVersion())
                .put("id", version.getId())
                .setAll(write(version.getSchema()));
    }

    public static ObjectNode write(Schema schema) {
        ObjectNode json = object();
        if (schema.getType() != SchemaType.SCHEMA_TYPE_AVRO) {
            json.put("schemaType", name(schema.getType()));
        }
        for (SchemaReference reference : schema.getReferencesList()) {
            json.withArrayProperty("references")
                    .addObject()
                    .put("name", reference.getName())
                    .put("subject", reference.getSubject())
                    .put("version", reference.getVersion());
        }
        if (!schema.getMetadataJson().isEmpty()) {
            json.putRawValue("metadata", new RawValue(schema.getMetadataJson()));
        }
        if (!schema.getRuleSetJson().isEmpty()) {
            json.putRawValue("ruleSet", new RawValue(schema.getRuleSetJson()));
        }
        return json.put("schema", schema.getText());
    }

    public static Schema readSchema(JsonNode json) {
        if (!json.path("schema").isTextual()) {
            throw SchemaError.INVALID_SCHEMA.exception(
                    "the field schema is missing or is not a string", "send the schema's text as a JSON string");
        }
        String type = json.path("schemaType").asText("");
        Schema.Builder schema = Schema.newBuilder()
                .setType(
                        type.isEmpty()
                                ? SchemaType.SCHEMA_TYPE_AVRO
                                : parse(SchemaType.values(), "schemaType", type, SchemaError.INVALID_SCHEMA))
                .setText(json.path("schema").asText())
                .setMetadataJson(canonical(json.path("metadata")))
                .setRuleSetJson(canonical(json.path("ruleSet")));
        for (JsonNode reference : json.path("references")) {
            schema.addReferences(SchemaReference.newBuilder()
                    .setName(reference.path("name").asText(""))
                    .setSubject(reference.path("subject").asText(""))
                    .setVersion(Math.max(0, reference.path("version").asInt())));
        }
        return schema.build();
    }

    public static Optional<UUID> parseGuid(String text) {
        return GUID.matcher(text).matches() ? Optional.of(UUID.fromString(text)) : Optional.empty();
    }

    /** Prints metadata or a rule set. Clients send absent parts as null or as empty, and all of these must give the same id. */
    static String canonical(JsonNode json) {
        ObjectNode parts = object();
        json.forEachEntry((name, part) -> {
            if (!part.isEmpty()) {
                parts.set(name, part);
            }
        });
        return parts.isEmpty() ? "" : JsonText.compact(JsonText.sorted(parts));
    }

    /** Writes the compatibility level under the given name, and {@code normalize}. */
    public static ObjectNode write(SchemaConfig config, String levelField) {
        ObjectNode json = object();
        if (config.hasNormalize()) {
            json.put("normalize", config.getNormalize());
        }
        return config.getCompatibilityValue() == 0 ? json : json.put(levelField, name(config.getCompatibility()));
    }

    public static SchemaConfig readConfig(JsonNode json, String levelField) {
        SchemaConfig.Builder config = SchemaConfig.newBuilder();
        if (json.hasNonNull(levelField)) {
            config.setCompatibility(parse(
                    Compatibility.values(),
                    "the level",
                    json.path(levelField).asText(),
                    SchemaError.INVALID_COMPATIBILITY));
        }
        if (json.hasNonNull("normalize")) {
            config.setNormalize(json.path("normalize").asBoolean());
        }
        return config.build();
    }

    /** Returns the first field of a config that changes what Confluent's registry does, and that this registry lacks. */
    public static Optional<String> unsupportedConfig(JsonNode json) {
        return Stream.of(
                        "alias",
                        "compatibilityGroup",
                        "defaultMetadata",
                        "overrideMetadata",
                        "defaultRuleSet",
                        "overrideRuleSet")
                .filter(field -> !json.path(field).asText("").isEmpty()
                        || !canonical(json.path(field)).isEmpty())
                .findFirst();
    }

    public static ObjectNode writeMode(SchemaConfig config) {
        return config.getModeValue() == 0 ? object() : object().put("mode", name(config.getMode()));
    }

    public static SchemaMode readMode(JsonNode json) {
        return parse(SchemaMode.values(), "the mode", json.path("mode").asText(""), SchemaError.INVALID_MODE);
    }

    /** Returns the name of a type, a level or a mode. */
    public static String name(Enum<?> value) {
        String name = value.name();
        return name.substring(value instanceof Compatibility ? name.indexOf('_') + 1 : name.lastIndexOf('_') + 1);
    }

    private static <E extends Enum<E>> E parse(E[] values, String what, String text, SchemaError ifUnknown) {
        List<E> known = List.of(values).subList(1, values.length - 1); // without UNSPECIFIED and UNRECOGNIZED
        return known.stream()
                .filter(value -> name(value).equalsIgnoreCase(text.strip()))
                .findFirst()
                .orElseThrow(() -> ifUnknown.exception(
                        what + " must be one of "
                                + known.stream().map(SchemaJson::name).collect(Collectors.joining(", ")) + ", but is "
                                + Version.quoted(text),
                        ""));
    }
}
