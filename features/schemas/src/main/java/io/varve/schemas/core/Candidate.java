// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.varve.proto.v1.Compatibility;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaReference;
import io.varve.proto.v1.SchemaType;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.ParsedSchema;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A schema that a client submits for a subject, in the form in which it would be stored. Its methods throw {@link FormatException}. */
final class Candidate {
    private static final String NAME = "the new schema";

    private final Versions versions;
    private final SchemaParser parser;
    private final String subject;
    private final Schema given;
    private final String normalized;
    private final ParsedSchema parsed;
    private final Schema schema;
    /** Why it cannot become a new version. It may still match one that a more lenient registry has accepted. */
    private @Nullable FormatException flaw;

    private @Nullable String fingerprint;

    Candidate(RegistryState state, SchemaParser parser, String subject, Schema given, boolean asksToNormalize) {
        this.versions = state.versions();
        this.parser = parser;
        this.subject = subject;
        this.given = given;
        boolean normalize = asksToNormalize || state.effectiveConfig(subject).getNormalize();
        Schema typed = given.getTypeValue() == 0
                ? given.toBuilder().setType(SchemaType.SCHEMA_TYPE_AVRO).build()
                : given;
        if (typed.getText().isBlank()) {
            throw new FormatException("it is empty");
        }
        this.parsed = parse(new References(versions, typed));
        this.normalized = parsed.print(true);
        Schema.Builder stored = Schema.newBuilder()
                .setType(typed.getType())
                .setText(normalize ? normalized : parsed.print(false))
                .setMetadataJson(Contracts.canonical(given.getMetadataJson()))
                .setRuleSetJson(Contracts.canonical(given.getRuleSetJson()));
        for (SchemaReference reference : normalize ? ordered(given) : given.getReferencesList()) {
            stored.addReferences(SchemaReference.newBuilder()
                    .setName(reference.getName())
                    .setSubject(reference.getSubject())
                    .setVersion(References.find(versions, reference, true).number()));
        }
        this.schema = stored.build();
    }

    private ParsedSchema parse(References references) {
        try {
            return references.parseNew(parser);
        } catch (FormatException e) {
            flaw = e;
            return references.parseStored(parser);
        }
    }

    private static List<SchemaReference> ordered(Schema of) {
        return of.getReferencesList().stream()
                .sorted(Comparator.comparing(SchemaReference::getName))
                .toList();
    }

    Schema schema() {
        return schema;
    }

    /**
     * Returns the subject's next version, with what it inherits (R15), or refuses it. A schema that the registry already has keeps its id unless it would then lack its rules, and
     * its flaw is only a warning.
     */
    Version asVersion(int number, Function<Schema, Version> withNewId) {
        Version latest = Iterables.getLast(versions.of(subject, false), null);
        Schema previous = latest == null ? Schema.getDefaultInstance() : latest.schema();
        Schema complete = Contracts.inherit(schema, given, previous, number);
        List<Version> earlier = Lists.reverse(versions.of(subject, true)).stream()
                .filter(this::matches)
                .toList();
        String rules = complete.getRuleSetJson();
        Optional<Version> same = earlier.stream()
                .filter(each -> rules.isEmpty() || rules.equals(each.schema().getRuleSetJson()))
                .findFirst()
                .or(() -> versions.withSchema(complete).findFirst())
                .filter(found -> versions.withId(found.id())
                        .allMatch(each -> each.schema().equals(found.schema())));
        if (flaw != null
                && same.isEmpty()
                && earlier.isEmpty()
                && versions.withSchema(schema).findAny().isEmpty()) {
            throw flaw;
        }
        if (!schema.getRuleSetJson().isEmpty() && !schema.getRuleSetJson().equals(previous.getRuleSetJson())) {
            throw new FormatException(
                    "it has a new rule set, which this registry does not support; remove the field ruleSet");
        }
        schema.getReferencesList().forEach(reference -> References.find(versions, reference, false));
        // Printing and inheriting can make a schema larger, and what is stored must stay usable.
        new References(versions, complete).parseStored(parser);
        return same.map(found -> new Version(subject, number, found.id(), found.schema(), false, found.guid()))
                .orElseGet(() -> withNewId.apply(complete));
    }

    /** Returns the version that a registration finds. Protobuf schemas that only resemble each other can differ in their message indexes. */
    Optional<Version> findIn(List<Version> ascending) {
        return schema.getType() == SchemaType.SCHEMA_TYPE_PROTOBUF
                ? newest(ascending, this::matches)
                : lookUp(ascending);
    }

    /** Returns the newest of these versions that has this schema, or else the newest that a serializer cannot tell from it. */
    Optional<Version> lookUp(List<Version> ascending) {
        return newest(ascending, this::matches).or(() -> newest(ascending, this::resembles));
    }

    private static Optional<Version> newest(List<Version> ascending, Predicate<Version> test) {
        return Lists.reverse(ascending).stream().filter(test).findFirst();
    }

    /** A migrated version has the layout and the order of properties of another registry. */
    boolean matches(Version version) {
        Schema stored = version.schema();
        return isComparable(stored)
                && ordered(stored).equals(ordered(schema))
                && (stored.getText().equals(schema.getText())
                        || (hasEqualHash(version)
                                && print(version, each -> each.print(true)).equals(normalized)));
    }

    /** A generated class sends its schema with the referenced types inlined. */
    private boolean resembles(Version version) {
        return isComparable(version.schema())
                && (schema.getReferencesCount() == 0
                        || ordered(version.schema()).equals(ordered(schema)))
                && hasEqualHash(version)
                && print(version, Candidate::fingerprint).equals(fingerprint);
    }

    private boolean isComparable(Schema stored) {
        return stored.getType() == schema.getType() && Contracts.match(schema, stored);
    }

    private boolean hasEqualHash(Version version) {
        if (fingerprint == null) {
            fingerprint = fingerprint(parsed);
        }
        return fingerprint.hashCode()
                == parser.fingerprintHash(
                        version, () -> print(version, Candidate::fingerprint).hashCode());
    }

    private static String fingerprint(ParsedSchema of) {
        try {
            return of.fingerprint();
        } catch (FormatException e) {
            return of.print(true); // With its references inlined, a schema can exceed a limit.
        }
    }

    private String print(Version version, Function<ParsedSchema, String> form) {
        try {
            return form.apply(References.parse(versions, version, parser));
        } catch (FormatException e) {
            return version.schema().getText(); // It cannot equal a schema that was parsed.
        }
    }

    /** Returns the incompatibilities with the newest of these versions that has any, among those that the level covers. */
    List<String> problems(Compatibility level, List<Version> ascending) {
        return compare(level, ascending, ParsedSchema::problemsReading);
    }

    /** As {@link #problems}, for the harmful changes that the level accepts. A flaw that was tolerated comes first. */
    List<String> warnings(Compatibility level, List<Version> ascending) {
        return Stream.concat(
                        Stream.ofNullable(flaw).map(Candidate::tolerated),
                        compare(level, ascending, ParsedSchema::warningsReading).stream())
                .toList();
    }

    static String tolerated(FormatException flaw) {
        return "it would be refused as a new schema: " + flaw.getMessage();
    }

    private interface Comparison {
        List<String> of(ParsedSchema reader, ParsedSchema writer, String readerName, String writerName);
    }

    private List<String> compare(Compatibility level, List<Version> ascending, Comparison comparison) {
        String name = SchemaJson.name(level);
        if (level == Compatibility.COMPATIBILITY_NONE) {
            return List.of();
        }
        return Lists.reverse(ascending).stream()
                .limit(name.endsWith("TRANSITIVE") ? ascending.size() : 1)
                .map(version -> compare(version, !name.startsWith("FORWARD"), !name.startsWith("BACKWARD"), comparison))
                .filter(findings -> !findings.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    private List<String> compare(Version version, boolean mustRead, boolean mustBeRead, Comparison comparison) {
        String other = "version " + version.number();
        if (version.schema().getType() != schema.getType()) {
            return List.of("%s has the type %s, but %s has the type %s"
                    .formatted(
                            NAME,
                            SchemaJson.name(schema.getType()),
                            other,
                            SchemaJson.name(version.schema().getType())));
        }
        Set<String> findings = new LinkedHashSet<>();
        try {
            ParsedSchema old = References.parse(versions, version, parser);
            if (mustRead) {
                findings.addAll(comparison.of(parsed, old, NAME, other));
            }
            if (mustBeRead) {
                findings.addAll(comparison.of(old, parsed, other, NAME));
            }
        } catch (FormatException e) {
            findings.add(NAME + " cannot be compared with " + other + ": " + e.getMessage());
        }
        return List.copyOf(findings);
    }
}
