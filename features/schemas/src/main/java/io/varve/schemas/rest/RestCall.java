// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Ints;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.SchemaTextFormat;
import io.varve.schemas.core.SchemaError;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.JsonText;
import io.varve.schemas.format.SchemaLimits;
import io.varve.transport.http.HttpCall;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** The parts of one authenticated request. A method refuses a malformed part with a {@link BrokerException}. */
final class RestCall {
    private static final String DEFAULT_CONTEXT = ":.:";
    /** A schema is one string in the body, so only references and metadata add tokens. */
    private static final int BODY_TOKENS = 10_000;

    final Caller caller;
    private final List<String> path;
    private final Map<String, List<String>> parameters;
    private final byte[] body;
    private final boolean takesNewFields;

    RestCall(Caller caller, HttpCall call, List<String> path, byte[] body) {
        this.caller = caller;
        this.path = path;
        this.parameters = call.parameters();
        this.body = body;
        this.takesNewFields = "true".equalsIgnoreCase(call.header("Confluent-Accept-Unknown-Properties"));
    }

    /** Adds a GUID to a response, unless the client is so old that it may refuse the field. */
    ObjectNode withGuid(ObjectNode response, String guid) {
        return takesNewFields ? response.put("guid", guid) : response;
    }

    String segment(int index) {
        return path.get(index);
    }

    /** Returns the subject in the path, or the empty string if the path ends before it. */
    String subject(int segment) {
        return segment < path.size() ? withoutContext(path.get(segment)) : "";
    }

    /** Returns the version in the path; 0 for the latest. */
    int version(int segment) {
        String text = path.get(segment).strip();
        Integer number = Ints.tryParse(text);
        if (text.equalsIgnoreCase("latest") || text.equals("-1")) {
            return 0;
        }
        if (number == null || number < 1) { // Clients match the first sentence.
            throw SchemaError.INVALID_VERSION.exception(
                    "The specified version '" + text + "' is not a valid version id. Use a number from 1, or latest",
                    "");
        }
        return number;
    }

    int id(int segment) {
        Integer id = Ints.tryParse(path.get(segment));
        if (id == null) {
            throw SchemaError.SCHEMA_NOT_FOUND.exception("Schema " + path.get(segment) + " not found", "");
        }
        return id;
    }

    /** Returns a parameter that holds a subject or the beginning of one. */
    String name(String parameter) {
        String text = text(parameter);
        return text.startsWith(":*:") ? text.substring(DEFAULT_CONTEXT.length()) : withoutContext(text); // any context
    }

    private static String withoutContext(String name) {
        return name.startsWith(DEFAULT_CONTEXT) ? name.substring(DEFAULT_CONTEXT.length()) : name;
    }

    private String text(String parameter) {
        return parameters.getOrDefault(parameter, List.of("")).get(0);
    }

    boolean flag(String parameter) {
        return Boolean.parseBoolean(text(parameter));
    }

    /** Returns 0 for an absent or negative number. */
    int count(String parameter) {
        Integer count = Ints.tryParse(text(parameter).isEmpty() ? "0" : text(parameter));
        if (count == null) {
            throw invalid("the parameter " + parameter + " must be a number, but is '" + text(parameter) + "'");
        }
        return Math.max(0, count);
    }

    /** Applies the parameters offset and limit. */
    <T> List<T> page(Stream<T> items) {
        return items.skip(count("offset"))
                .limit(count("limit") == 0 ? Integer.MAX_VALUE : count("limit"))
                .toList();
    }

    SchemaTextFormat format() {
        return switch (text("format").toLowerCase(Locale.ROOT)) {
            case "serialized" -> SchemaTextFormat.SCHEMA_TEXT_FORMAT_SERIALIZED;
            case "resolved" -> SchemaTextFormat.SCHEMA_TEXT_FORMAT_RESOLVED;
            default -> SchemaTextFormat.SCHEMA_TEXT_FORMAT_UNSPECIFIED;
        };
    }

    /** Returns whether the metadata has a property for each pair of the parameters key and value. */
    boolean matchesMetadata(String metadataJson) {
        List<String> keys = parameters.getOrDefault("key", List.of());
        List<String> values = parameters.getOrDefault("value", List.of());
        JsonNode properties =
                JsonText.read(metadataJson.isEmpty() ? "{}" : metadataJson).path("properties");
        return keys.stream()
                .map(key -> properties.path(key).asText(null))
                .toList()
                .equals(values);
    }

    JsonNode json() {
        JsonNode json = parse();
        if (!json.isObject()) {
            throw invalid("the request's body must be a JSON object");
        }
        if (json.hasNonNull("references") && !json.get("references").isArray()) {
            throw invalid("the field references must be an array of objects with a name, a subject and a version");
        }
        return json;
    }

    private JsonNode parse() {
        try {
            return JsonText.read(
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(body))
                            .toString(),
                    SchemaLimits.DEPTH,
                    BODY_TOKENS);
        } catch (CharacterCodingException e) {
            throw invalid("the request's body is not UTF-8");
        } catch (FormatException e) {
            throw invalid("the request's body cannot be read: " + e.getMessage());
        }
    }

    private static BrokerException invalid(String message) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, message);
    }
}
