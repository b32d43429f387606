// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import io.varve.broker.schema.SchemaRef;
import io.varve.proto.v1.Schema;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedSet;
import org.pcollections.TreePSet;

/** All versions, including the soft-deleted ones, indexed by subject, by id, by GUID and by content. <i>Immutable.</i> */
public final class Versions {
    private static final Comparator<Version> BY_SUBJECT =
            Comparator.comparing(Version::subject).thenComparingInt(Version::number);
    private static final Comparator<Version> BY_ID =
            Comparator.comparingInt(Version::id).thenComparing(BY_SUBJECT);
    private static final Comparator<Version> BY_CONTENT = Comparator.comparingInt(
                    (Version each) -> each.schema().getText().hashCode())
            .thenComparing(BY_ID);

    private static final Comparator<Version> BY_GUID =
            Comparator.comparing(Version::guid).thenComparing(BY_ID);
    private static final UUID NO_GUID = new UUID(0, 0);

    static final Versions NONE = new Versions(
            TreePSet.empty(BY_SUBJECT), TreePSet.empty(BY_ID), TreePSet.empty(BY_GUID), TreePSet.empty(BY_CONTENT), 0);

    private final PSortedSet<Version> bySubject;
    private final PSortedSet<Version> byId;
    private final PSortedSet<Version> byGuid;
    private final PSortedSet<Version> byContent;
    private final long heapBytes;

    private Versions(
            PSortedSet<Version> bySubject,
            PSortedSet<Version> byId,
            PSortedSet<Version> byGuid,
            PSortedSet<Version> byContent,
            long heapBytes) {
        this.bySubject = bySubject;
        this.byId = byId;
        this.byGuid = byGuid;
        this.byContent = byContent;
        this.heapBytes = heapBytes;
    }

    /** Adds a version, or replaces the one with its subject and number. */
    Versions plus(Version version) {
        Versions rest = minus(version.subject(), version.number());
        return new Versions(
                rest.bySubject.plus(version),
                rest.byId.plus(version),
                rest.byGuid.plus(version),
                rest.byContent.plus(version),
                rest.heapBytes + version.heapBytes());
    }

    Versions minus(String subject, int number) {
        Version old = find(subject, number);
        return old == null
                ? this
                : new Versions(
                        bySubject.minus(old),
                        byId.minus(old),
                        byGuid.minus(old),
                        byContent.minus(old),
                        heapBytes - old.heapBytes());
    }

    public int size() {
        return bySubject.size();
    }

    long heapBytes() {
        return heapBytes;
    }

    /** Whether a version of the subject has this schema. */
    public boolean contains(String subject, SchemaRef schema) {
        if (schema.guid() != null) {
            return with(schema).anyMatch(each -> each.subject().equals(subject));
        }
        int id = schema.id();
        Version next = byId.ceiling(probe(subject, 0, id));
        return next != null && next.id() == id && next.subject().equals(subject);
    }

    @Nullable
    Version find(String subject, int number) {
        Version next = bySubject.ceiling(probe(subject, number, 0));
        return next != null && next.number() == number && next.subject().equals(subject) ? next : null;
    }

    /** Returns all versions, ordered by subject and number. */
    Stream<Version> all() {
        return bySubject.stream();
    }

    /** Returns the names of the subjects in ascending order, from the given name on. */
    Stream<String> subjects(String from) {
        return Stream.iterate(
                        bySubject.ceiling(probe(from, 0, 0)),
                        Objects::nonNull,
                        each -> bySubject.higher(probe(each.subject(), Integer.MAX_VALUE, 0)))
                .map(Version::subject);
    }

    /** Returns the versions of a subject in ascending order. */
    List<Version> of(String subject, boolean includeDeleted) {
        return from(bySubject, probe(subject, 0, 0))
                .takeWhile(each -> each.subject().equals(subject))
                .filter(each -> includeDeleted || !each.isDeleted())
                .toList();
    }

    Stream<Version> withId(int id) {
        return from(byId, probe("", 0, id)).takeWhile(each -> each.id() == id);
    }

    /** Returns the versions with this id or GUID, the lowest id first. */
    Stream<Version> with(SchemaRef schema) {
        UUID guid = schema.guid();
        return guid == null
                ? withId(schema.id())
                : from(byGuid, new Version("", 0, 0, Schema.getDefaultInstance(), false, guid))
                        .takeWhile(each -> each.guid().equals(guid));
    }

    /** Returns the versions with exactly this content, the lowest id first. */
    Stream<Version> withSchema(Schema schema) {
        return from(byContent, new Version("", 0, 0, schema, false, NO_GUID))
                .takeWhile(each ->
                        each.schema().getText().hashCode() == schema.getText().hashCode())
                .filter(each -> each.schema().equals(schema));
    }

    /** As {@link #of}, but refuses a subject without versions. */
    List<Version> require(String subject, boolean includeDeleted) {
        List<Version> found = of(subject, includeDeleted);
        if (found.isEmpty()) { // Clients match the text of this message and of the next.
            throw SchemaError.SUBJECT_NOT_FOUND.exception(
                    "Subject " + Version.quoted(subject) + " not found.", "`varve schema list` lists the subjects");
        }
        return found;
    }

    /** @param number 0 for the latest */
    Version require(String subject, int number, boolean includeDeleted) {
        return require(subject, includeDeleted).stream()
                .filter(each -> number == 0 || each.number() == number)
                .reduce((older, newer) -> newer)
                .orElseThrow(() -> SchemaError.VERSION_NOT_FOUND.exception(
                        "Version " + number + " not found.", "`varve schema list SUBJECT` lists the versions"));
    }

    private static Stream<Version> from(PSortedSet<Version> index, Version probe) {
        return Stream.iterate(index.ceiling(probe), Objects::nonNull, index::higher);
    }

    private static Version probe(String subject, int number, int id) {
        return new Version(subject, number, id, Schema.getDefaultInstance(), false, NO_GUID);
    }
}
