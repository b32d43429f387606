// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.networknt.schema.AbsoluteIri;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.keyword.AnnotationKeyword;
import com.networknt.schema.path.PathType;
import com.networknt.schema.resource.InputStreamSource;
import com.networknt.schema.resource.SchemaLoader;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaReference;
import io.varve.proto.v1.SchemaVersion;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Validates values against a registered JSON Schema, which a node never evaluates (R10). Confined to one thread. */
final class JsonValidation {
    private static final String META_SCHEMA = "https?://json-schema\\.org/draft[-/][\\w/-]+";
    private static final int MAX_PROBLEMS = 3;

    private final ObjectMapper json = new ObjectMapper()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .enable(JsonParser.Feature.ALLOW_COMMENTS);
    private final Map<String, String> documents = new HashMap<>();
    private final com.networknt.schema.Schema compiled;

    JsonValidation(SchemaVersion version, Function<VersionName, Schema> references) {
        // R9: this replaces the library's loader, which would also read any resource on the class path.
        SchemaLoader loader = new SchemaLoader(List.of(), List.of()) {
            @Override
            public InputStreamSource getSchemaResource(AbsoluteIri iri) {
                String text = documents.get(iri.toString());
                if (text != null) {
                    return () -> new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
                }
                if (iri.toString().matches(META_SCHEMA)) {
                    return super.getSchemaResource(iri);
                }
                throw new SchemaException(iri + " is not among its references");
            }
        };
        var config = SchemaRegistryConfig.builder()
                .locale(Locale.ENGLISH)
                .pathType(PathType.JSON_PATH)
                .build();
        try {
            AbsoluteIri root = AbsoluteIri.of("varve://schemas/" + version.getId());
            collect(root, version.getSchema(), references);
            String draft =
                    json.readTree(version.getSchema().getText()).path("$schema").asText();
            compiled = SchemaRegistry.builder()
                    .defaultDialectId(dialect(draft).getId())
                    .dialectRegistry((id, registry) -> dialect(id))
                    .schemaLoader(loader)
                    .schemaRegistryConfig(config)
                    .build()
                    .getSchema(new SchemaLocation(root));
            compiled.initializeValidators();
        } catch (SchemaException | JsonProcessingException | IllegalArgumentException | StackOverflowError e) {
            throw new CommandFailure(
                    ExitStatus.USAGE,
                    "INVALID_SCHEMA",
                    VersionName.of(version) + " cannot be evaluated: " + cause(e),
                    "register a corrected version");
        }
    }

    private void collect(AbsoluteIri location, Schema schema, Function<VersionName, Schema> references)
            throws JsonProcessingException {
        JsonNode document = json.readTree(schema.getText());
        documents.put(location.toString(), document.toString());
        String idKeyword = dialect(document.path("$schema").asText()).getIdKeyword();
        AbsoluteIri base = resolve(location, document.path(idKeyword).asText());
        documents.putIfAbsent(base.toString(), document.toString());
        for (SchemaReference reference : schema.getReferencesList()) {
            AbsoluteIri target = resolve(base, reference.getName());
            if (!documents.containsKey(target.toString())) {
                collect(target, references.apply(VersionName.of(reference)), references);
            }
        }
    }

    /** Selects the dialect by the digits of {@code $schema} alone, because the registry accepts more spellings than the library does. */
    private static Dialect dialect(String uri) {
        Dialect standard = switch (uri.replaceAll("\\D", "")) {
            case "4", "04" -> Dialects.getDraft4();
            case "6", "06" -> Dialects.getDraft6();
            case "201909" -> Dialects.getDraft201909();
            case "202012" -> Dialects.getDraft202012();
            default -> Dialects.getDraft7();
        };
        // Later drafts ignore the id of draft 4, but the library would refuse it.
        return Dialect.builder(standard).keyword(new AnnotationKeyword("id")).build();
    }

    private static AbsoluteIri resolve(AbsoluteIri base, String uri) {
        String document = uri.replaceFirst("#.*", "");
        return document.isEmpty() ? base : base.resolve(document);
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
