// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.networknt.schema.AbsoluteIri;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.format.DateTimeFormat;
import com.networknt.schema.format.Format;
import com.networknt.schema.format.TimeFormat;
import com.networknt.schema.keyword.AnnotationKeyword;
import com.networknt.schema.path.PathType;
import com.networknt.schema.resource.InputStreamSource;
import com.networknt.schema.resource.SchemaLoader;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaVersion;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Validates values against a registered JSON Schema, which a node never evaluates (R10). Confined to one thread. */
final class JsonValidation {
    private static final String META_SCHEMA = "https?://json-schema\\.org/draft[-/][\\w/-]+";
    private static final int MAX_PROBLEMS = 3;

    private final ObjectMapper json = new ObjectMapper()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .enable(JsonParser.Feature.ALLOW_COMMENTS);
    private final com.networknt.schema.Schema compiled;

    JsonValidation(SchemaVersion version, Function<VersionName, Schema> references) {
        var config = SchemaRegistryConfig.builder()
                .locale(Locale.ENGLISH)
                .pathType(PathType.JSON_PATH)
                .regularExpressionFactory(new SchemaPatterns())
                .formatAssertionsEnabled(true)
                .strict("duration", false) // pydantic writes signs and fractions of a second.
                .build();
        try {
            compiled = SchemaRegistry.builder()
                    .defaultDialectId(Dialects.getDraft7().getId())
                    .dialectRegistry((id, registry) -> dialect(id))
                    .schemaLoader(loader(new JsonResources(json, version.getSchema(), references)))
                    .schemaRegistryConfig(config)
                    .build()
                    .getSchema(SchemaLocation.of(JsonResources.ROOT));
            compiled.initializeValidators();
        } catch (SchemaException | JsonProcessingException | IllegalArgumentException | StackOverflowError e) {
            throw new CommandFailure(
                    ExitStatus.USAGE,
                    "INVALID_SCHEMA",
                    VersionName.of(version) + " cannot be evaluated: " + cause(e),
                    "register a corrected version");
        }
    }

    /** R9: this replaces the library's loader, which would also read any resource on the class path. */
    private static SchemaLoader loader(JsonResources resources) {
        return new SchemaLoader(List.of(), List.of()) {
            @Override
            public InputStreamSource getSchemaResource(AbsoluteIri iri) {
                JsonNode resource = resources.at(iri.toString());
                if (resource != null) {
                    return () -> new ByteArrayInputStream(resource.toString().getBytes(StandardCharsets.UTF_8));
                }
                if (iri.toString().matches(META_SCHEMA)) {
                    return super.getSchemaResource(iri);
                }
                throw new SchemaException(iri + " is not among its references");
            }
        };
    }

    private static Dialect dialect(String uri) {
        Dialect standard = switch (JsonResources.draft(uri)) {
            case "4" -> Dialects.getDraft4();
            case "6" -> Dialects.getDraft6();
            case "2019-09" -> Dialects.getDraft201909();
            case "2020-12" -> Dialects.getDraft202012();
            default -> Dialects.getDraft7();
        };
        // Later drafts ignore the id of draft 4, but the library would refuse it.
        return Dialect.builder(standard)
                .keyword(new AnnotationKeyword("id"))
                .format(new OptionalZone(new DateTimeFormat()))
                .format(new OptionalZone(new TimeFormat()))
                .build();
    }

    private record OptionalZone(Format zoned) implements Format {
        @Override
        public String getName() {
            return JsonResources.LOCAL + zoned.getName();
        }

        @Override
        public String getMessageKey() {
            return zoned.getMessageKey();
        }

        @Override
        public boolean matches(ExecutionContext context, String value) {
            return zoned.matches(context, value) || zoned.matches(context, value + "Z");
        }
    }

    /** Names the first fields that break the schema; empty if the value is valid. */
    String problems(String value) {
        try {
            return compiled.validate(json.readTree(value)).stream()
                    .limit(MAX_PROBLEMS)
                    .map(error -> error.getInstanceLocation() + ": " + error.getMessage())
                    .collect(Collectors.joining("; "));
        } catch (SchemaException | JsonProcessingException | StackOverflowError e) {
            return "it cannot be validated: " + cause(e);
        }
    }

    private static String cause(Throwable failure) {
        if (failure instanceof StackOverflowError) {
            return "a $ref or a pattern recurses too deeply";
        }
        return failure.getCause() == null ? String.valueOf(failure.getMessage()) : cause(failure.getCause());
    }
}
