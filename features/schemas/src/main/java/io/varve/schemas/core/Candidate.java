// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.google.common.collect.Lists;
import io.varve.proto.v1.Compatibility;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaReference;
import io.varve.proto.v1.SchemaType;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.JsonText;
import io.varve.schemas.format.ParsedSchema;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A schema that a client submits for a subject, in the form in which it would be stored. Its methods throw {@link FormatException}. */
final class Candidate {
    private static final String NAME = "the new schema";

    private final Versions versions;
    private final SchemaParser parser;
    private final String normalized;
    private final ParsedSchema parsed;
    private final Schema schema;
    /** Why it cannot become a new version. It may still match one that a more lenient registry has accepted. */
    private @Nullable FormatException flaw;

    Candidate(RegistryState state, SchemaParser parser, String subject, Schema given, boolean asksToNormalize) {
        this.versions = state.versions();
        this.parser = parser;
        boolean normalize = asksToNormalize || state.effectiveConfig(subject).getNormalize();
        Schema typed = given.getTypeValue() == 0
                ? given.toBuilder().setType(SchemaType.SCHEMA_TYPE_AVRO).build()
                : given;
        if (typed.getText().isBlank()) {
            throw new FormatException("it is empty");
        }
        this.parsed = parse(typed);
        this.normalized = parsed.print(true);
        Schema.Builder stored = Schema.newBuilder()
                .setType(typed.getType())
                .setText(normalize ? normalized : parsed.print(false))
                .setMetadataJson(canonical(given.getMetadataJson()))
                .setRuleSetJson(canonical(given.getRuleSetJson()));
        for (SchemaReference reference : normalize ? ordered(given) : given.getReferencesList()) {
            stored.addReferences(SchemaReference.newBuilder()
                    .setName(reference.getName())
                    .setSubject(reference.getSubject())
                    .setVersion(References.find(versions, reference, true).number()));
        }
        this.schema = stored.build();
    }

    private ParsedSchema parse(Schema typed) {
        try {
            return parser.parse(typed.getType(), References.resolve(versions, typed, true));
        } catch (FormatException e) {
            flaw = e;
            return parser.parse(typed.getType(), References.resolve(versions, typed, false));
        }
    }

    private static String canonical(String json) {
        return json.isEmpty() ? "" : SchemaJson.canonical(JsonText.read(json));
    }

    private static List<SchemaReference> ordered(Schema of) {
        return of.getReferencesList().stream()
                .sorted(Comparator.comparing(SchemaReference::getName))
                .toList();
    }

    Schema schema() {
        return schema;
    }

    /** Refuses a schema that cannot become a new version. */
    void requireValid() {
        if (flaw != null) {
            throw flaw;
        }
        if (!schema.getRuleSetJson().isEmpty()) {
            throw new FormatException(
                    "it has a rule set, which this registry does not support; remove the field ruleSet");
        }
        schema.getReferencesList().forEach(reference -> References.find(versions, reference, false));
        // Printing can make a schema larger, and the stored text must stay usable.
        parser.parse(schema.getType(), References.resolve(versions, schema, false));
    }

    /** Returns the newest of these versions that has this schema. */
    Optional<Version> findIn(List<Version> ascending) {
        return Lists.reverse(ascending).stream().filter(this::matches).findFirst();
    }

    /** A serializer knows only its schema, so absent metadata matches any. */
    boolean matches(Version version) {
        Schema stored = version.schema();
        return stored.getType() == schema.getType()
                && ordered(stored).equals(ordered(schema))
                && (schema.getMetadataJson().isEmpty()
                        || schema.getMetadataJson().equals(stored.getMetadataJson()))
                && (schema.getRuleSetJson().isEmpty() || schema.getRuleSetJson().equals(stored.getRuleSetJson()))
                && (stored.getText().equals(schema.getText()) || hasEqualText(version));
    }

    /** A migrated version has the layout and the order of properties of another registry. */
    private boolean hasEqualText(Version version) {
        return parser.normalizedHash(version, () -> normalize(version).hashCode()) == normalized.hashCode()
                && normalize(version).equals(normalized);
    }

    private String normalize(Version version) {
        try {
            return References.parse(versions, version, parser).print(true);
        } catch (FormatException e) {
            return version.schema().getText(); // It cannot equal a schema that was parsed.
        }
    }

    /** Returns the incompatibilities with the newest of these versions that has any, among those that the level covers. */
    List<String> problems(Compatibility level, List<Version> ascending) {
        String name = SchemaJson.name(level);
        if (level == Compatibility.COMPATIBILITY_NONE) {
            return List.of();
        }
        return Lists.reverse(ascending).stream()
                .limit(name.endsWith("TRANSITIVE") ? ascending.size() : 1)
                .map(version -> problems(version, !name.startsWith("FORWARD"), !name.startsWith("BACKWARD")))
                .filter(problems -> !problems.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    private List<String> problems(Version version, boolean mustRead, boolean mustBeRead) {
        String other = "version " + version.number();
        if (version.schema().getType() != schema.getType()) {
            return List.of("%s has the type %s, but %s has the type %s"
                    .formatted(
                            NAME,
                            SchemaJson.name(schema.getType()),
                            other,
                            SchemaJson.name(version.schema().getType())));
        }
        Set<String> problems = new LinkedHashSet<>();
        try {
            ParsedSchema old = References.parse(versions, version, parser);
            if (mustRead) {
                problems.addAll(parsed.problemsReading(old, NAME, other));
            }
            if (mustBeRead) {
                problems.addAll(old.problemsReading(parsed, other, NAME));
            }
        } catch (FormatException e) {
            problems.add(NAME + " cannot be compared with " + other + ": " + e.getMessage());
        }
        return List.copyOf(problems);
    }
}
