// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import io.varve.broker.error.BrokerException;
import io.varve.broker.schema.SchemaRef;
import io.varve.proto.v1.CheckSchemaRequest;
import io.varve.proto.v1.CheckSchemaResponse;
import io.varve.proto.v1.Compatibility;
import io.varve.proto.v1.DescribeSubjectRequest;
import io.varve.proto.v1.DescribeSubjectResponse;
import io.varve.proto.v1.DiffSchemaVersionsRequest;
import io.varve.proto.v1.DiffSchemaVersionsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GetSchemaRequest;
import io.varve.proto.v1.GetSchemaResponse;
import io.varve.proto.v1.GetSchemaVersionRequest;
import io.varve.proto.v1.GetSchemaVersionResponse;
import io.varve.proto.v1.ListReferencingSchemasRequest;
import io.varve.proto.v1.ListReferencingSchemasResponse;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.ListSchemasResponse;
import io.varve.proto.v1.ListSubjectsRequest;
import io.varve.proto.v1.ListSubjectsResponse;
import io.varve.proto.v1.LookupSchemaRequest;
import io.varve.proto.v1.LookupSchemaResponse;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaConfig;
import io.varve.proto.v1.SchemaTextFormat;
import io.varve.proto.v1.SubjectListing;
import io.varve.record.Sizes;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.ParsedSchema;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers the reads of {@code schema.proto} from one state. A method throws {@link FormatException} for a schema that cannot be parsed.
 *
 * @param isVisible filters the subjects in lists and in lookups by id
 */
public record Queries(RegistryState state, SchemaParser parser, Predicate<String> isVisible) {
    private static final int LISTED_BYTES_MAX = 8 << 20;
    private static final int FLAWS_MAX = 20;

    public ListSubjectsResponse listSubjects(ListSubjectsRequest request) {
        var response = ListSubjectsResponse.newBuilder();
        subjects(request.getPrefix(), request.getAfter(), request.getIncludeDeleted())
                .limit(limit(request.getLimit()))
                .forEach(versions -> {
                    Version latest = versions.get(versions.size() - 1);
                    SchemaConfig config = state.effectiveConfig(latest.subject());
                    response.addSubjects(SubjectListing.newBuilder()
                            .setSubject(latest.subject())
                            .setType(latest.schema().getType())
                            .setLatestVersion(latest.number())
                            .setLatestId(latest.id())
                            .setVersions(versions.size())
                            .setCompatibility(config.getCompatibility())
                            .setMode(config.getMode())
                            .setDeleted(versions.stream().allMatch(Version::isDeleted)));
                });
        return response.build();
    }

    public ListSchemasResponse listSchemas(ListSchemasRequest request) {
        List<Version> found = subjects(request.getPrefix(), "", request.getIncludeDeleted())
                .flatMap(versions ->
                        request.getLatestOnly() ? Stream.of(versions.get(versions.size() - 1)) : versions.stream())
                .skip(Math.max(0, request.getOffset()))
                .limit(limit(request.getLimit()))
                .toList();
        long bytes = found.stream().mapToLong(Version::heapBytes).sum();
        if (bytes > LISTED_BYTES_MAX) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "the %d versions take %s, and the limit of one response is %s"
                            .formatted(
                                    found.size(), Sizes.of(bytes, LISTED_BYTES_MAX), Sizes.of(LISTED_BYTES_MAX, bytes)),
                    "request them in pages, with offset and limit");
        }
        var response = ListSchemasResponse.newBuilder();
        found.forEach(version -> response.addVersions(version.describe().setSchema(version.schema())));
        return response.build();
    }

    private Stream<List<Version>> subjects(String prefix, String after, boolean includeDeleted) {
        return state.versions()
                .subjects(after.compareTo(prefix) > 0 ? after : prefix)
                .takeWhile(subject -> subject.startsWith(prefix))
                .filter(subject -> !subject.equals(after) && isVisible.test(subject))
                .map(subject -> state.versions().of(subject, includeDeleted))
                .filter(versions -> !versions.isEmpty());
    }

    private static long limit(int requested) {
        return requested > 0 ? requested : Integer.MAX_VALUE;
    }

    public DescribeSubjectResponse describeSubject(DescribeSubjectRequest request) {
        var response = DescribeSubjectResponse.newBuilder();
        for (Version version : state.versions().require(request.getSubject(), request.getIncludeDeleted())) {
            response.addVersions(version.describe()
                    .setSchema(Schema.newBuilder().setType(version.schema().getType())));
        }
        return response.build();
    }

    public GetSchemaVersionResponse getVersion(GetSchemaVersionRequest request) {
        Version found =
                state.versions().require(request.getSubject(), request.getVersion(), request.getIncludeDeleted());
        return GetSchemaVersionResponse.newBuilder()
                .setVersion(found.describe().setSchema(schema(found, request.getFormat())))
                .build();
    }

    /** Returns a visible version with this id. A migrated id can have several schemas, so it prefers the given subject, and then a live version. */
    public Optional<Version> find(SchemaRef id, String subject) {
        boolean prefersSubject =
                !subject.isEmpty() && state.versions().contains(subject, id) && isVisible.test(subject);
        Supplier<Stream<Version>> found = () -> state.versions()
                .with(id)
                .filter(each -> prefersSubject ? each.subject().equals(subject) : isVisible.test(each.subject()));
        return found.get()
                .filter(each -> !each.isDeleted())
                .findFirst()
                .or(() -> found.get().findFirst());
    }

    public boolean hasSubject(String subject) {
        return !state.versions().of(subject, false).isEmpty();
    }

    /** Returns why the first versions would be refused if they were new, and says so if the time did not suffice for all. */
    public List<String> flaws(BooleanSupplier isLate) {
        List<String> flaws = new ArrayList<>();
        int checked = 0;
        for (Iterator<Version> each = state.versions().all().iterator(); each.hasNext(); checked++) {
            if (flaws.size() == FLAWS_MAX || isLate.getAsBoolean()) {
                flaws.add("only " + checked + " of " + state.versions().size() + " versions were checked for flaws");
                break;
            }
            Version version = each.next();
            try {
                if (!version.isDeleted() && isVisible.test(version.subject())) {
                    new References(state.versions(), version.schema()).parseNew(parser);
                }
            } catch (FormatException e) {
                flaws.add(version.label() + " is served, but " + Candidate.tolerated(e));
            } catch (BrokerException e) {
                flaws.add(version.label() + " was not checked for flaws: " + e.getMessage());
            }
        }
        return flaws;
    }

    public static BrokerException unknownId(SchemaRef id) {
        return SchemaError.SCHEMA_NOT_FOUND.exception(
                "Schema " + id + " not found", "check that it is registered, and that you may read its subject");
    }

    public static SchemaRef named(GetSchemaRequest request) {
        return request.getGuid().isEmpty()
                ? SchemaRef.of(request.getId())
                : new SchemaRef(
                        0,
                        SchemaJson.parseGuid(request.getGuid())
                                .orElseThrow(() -> SchemaError.SCHEMA_NOT_FOUND.exception(
                                        "Schema " + Version.quoted(request.getGuid()) + " not found",
                                        "write a GUID as 32 hexadecimal digits with four hyphens")));
    }

    public GetSchemaResponse getSchema(GetSchemaRequest request) {
        SchemaRef id = named(request);
        Version found = find(id, request.getSubject()).orElseThrow(() -> unknownId(id));
        var response = GetSchemaResponse.newBuilder()
                .setId(found.id())
                .setGuid(found.guid().toString())
                .setSchema(schema(found, request.getFormat()))
                .setMaxId(state.maxId());
        if (request.getIncludeVersions()) {
            state.versions()
                    .withId(found.id())
                    .filter(each -> isVisible.test(each.subject()))
                    .forEach(each -> response.addVersions(each.describe()));
        }
        return response.build();
    }

    public ListReferencingSchemasResponse listReferencing(ListReferencingSchemasRequest request) {
        Version target =
                state.versions().require(request.getSubject(), request.getVersion(), request.getVersion() != 0);
        return ListReferencingSchemasResponse.newBuilder()
                .addAllIds(state.versions()
                        .all()
                        .filter(each -> !each.isDeleted() && each.refersTo(target) && isVisible.test(each.subject()))
                        .map(Version::id)
                        .distinct()
                        .sorted()
                        .toList())
                .build();
    }

    public LookupSchemaResponse lookup(LookupSchemaRequest request) {
        List<Version> versions = state.versions().require(request.getSubject(), request.getIncludeDeleted());
        var candidate = new Candidate(state, parser, request.getSubject(), request.getSchema(), request.getNormalize());
        Version found = candidate
                .lookUp(versions)
                .orElseThrow(() -> SchemaError.SCHEMA_NOT_FOUND.exception(
                        "Schema not found", "register it under " + RegistryState.scope(request.getSubject())));
        return LookupSchemaResponse.newBuilder()
                .setVersion(found.describe().setSchema(schema(found, request.getFormat())))
                .build();
    }

    public CheckSchemaResponse check(CheckSchemaRequest request) {
        String subject = request.getSubject();
        List<Version> versions = state.versions().of(subject, false);
        if (request.getVersion() != 0 || (request.hasVersion() && !versions.isEmpty())) {
            versions = List.of(state.versions().require(subject, request.getVersion(), false));
        }
        var candidate = new Candidate(state, parser, subject, request.getSchema(), request.getNormalize());
        Compatibility level = state.effectiveConfig(subject).getCompatibility();
        var response = CheckSchemaResponse.newBuilder().setCompatibility(level);
        if (candidate.findIn(versions).isEmpty()) { // Registering an existing version always succeeds.
            candidate.asVersion(0, schema -> new Version(subject, 0, 0, schema, false));
            response.addAllProblems(candidate.problems(level, versions));
            if (response.getProblemsCount() == 0) {
                response.addAllWarnings(candidate.warnings(level, versions));
            }
        }
        return response.build();
    }

    public DiffSchemaVersionsResponse diff(DiffSchemaVersionsRequest request) {
        String subject = request.getSubject();
        Version to = state.versions().require(subject, request.getToVersion(), request.getToVersion() != 0);
        Version from = request.getFromVersion() != 0
                ? state.versions().require(subject, request.getFromVersion(), true)
                : state.versions().of(subject, to.isDeleted()).stream()
                        .filter(each -> each.number() < to.number())
                        .reduce((older, newer) -> newer)
                        .orElseThrow(() -> SchemaError.VERSION_NOT_FOUND.exception(
                                to.label() + " has no earlier version to compare with", ""));
        SchemaTextFormat indented = SchemaTextFormat.SCHEMA_TEXT_FORMAT_INDENTED;
        return DiffSchemaVersionsResponse.newBuilder()
                .setFromVersion(from.number())
                .setToVersion(to.number())
                .addAllLines(SchemaDiff.between(schema(from, indented), schema(to, indented)))
                .build();
    }

    private Schema schema(Version version, SchemaTextFormat format) {
        if (format == SchemaTextFormat.SCHEMA_TEXT_FORMAT_UNSPECIFIED) {
            return version.schema();
        }
        try {
            String text = parse(version).format(format);
            return text == null
                    ? version.schema()
                    : version.schema().toBuilder().setText(text).build();
        } catch (FormatException e) {
            if (format != SchemaTextFormat.SCHEMA_TEXT_FORMAT_INDENTED) {
                throw e;
            }
            return version.schema(); // An operator must be able to read a migrated schema that this node cannot parse.
        }
    }

    /** As {@link References#conflict}. The version must have been parsed. */
    @Nullable
    String conflict(Version version) {
        return new References(state.versions(), version.schema()).conflict();
    }

    ParsedSchema parse(Version version) {
        return References.parse(state.versions(), version, parser);
    }
}
