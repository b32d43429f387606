// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Compatibility;
import io.varve.proto.v1.SchemaConfig;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaRegistryDescription;
import java.util.stream.Stream;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The result of replaying the registry's topic. Only {@link Replay} creates a new one (R5). <i>Immutable.</i>
 *
 * @param configs what is set for each subject, and under the empty name for the whole registry
 * @param foreignKeys the other spellings in which the topic has a key (R7)
 * @param skipped why the latest record with a key was not used in full (R6)
 * @param maxId the highest id that was used or skipped (R8)
 * @param mapBytes the estimated heap of the three maps
 */
public record RegistryState(
        Versions versions,
        PSortedMap<String, SchemaConfig> configs,
        PMap<RecordKey, PSet<ByteString>> foreignKeys,
        PSortedMap<String, String> skipped,
        int maxId,
        long mapBytes) {
    public static final RegistryState EMPTY =
            new RegistryState(Versions.NONE, TreePMap.empty(), HashTreePMap.empty(), TreePMap.empty(), 0, 0);

    private static final int FINDINGS_MAX = 20;
    private static final SchemaConfig DEFAULTS = SchemaConfig.newBuilder()
            .setCompatibility(Compatibility.COMPATIBILITY_BACKWARD)
            .setMode(SchemaMode.SCHEMA_MODE_READWRITE)
            .build();

    /** Returns the state on which to decide a change that must not issue an id up to this one (R12). */
    public RegistryState withIdsUsed(int highest) {
        return new RegistryState(versions, configs, foreignKeys, skipped, Math.max(maxId, highest), mapBytes);
    }

    public long heapBytes() {
        return versions.heapBytes() + mapBytes;
    }

    /** Returns what is set for a subject, or for the whole registry if the name is empty. */
    public SchemaConfig ownConfig(String subject) {
        return configs.getOrDefault(subject, SchemaConfig.getDefaultInstance());
    }

    public SchemaConfig effectiveConfig(String subject) {
        return effectiveConfig(subject, ownConfig(subject));
    }

    /** Returns what would apply to a scope with these values of its own. */
    SchemaConfig effectiveConfig(String subject, SchemaConfig own) {
        return (subject.isEmpty() ? DEFAULTS : effectiveConfig(""))
                .toBuilder().mergeFrom(own).build();
    }

    void requireWritable(String subject) {
        if (effectiveConfig(subject).getMode() == SchemaMode.SCHEMA_MODE_READONLY) {
            throw SchemaError.NOT_PERMITTED.exception(
                    scope(subject) + " is in read-only mode", "change the mode with `varve schema mode`");
        }
    }

    /** Names a subject or the whole registry in a message. */
    static String scope(String subject) {
        return subject.isEmpty() ? "the schema registry" : "subject " + Version.quoted(subject);
    }

    /** Takes time in proportion to the number of versions. */
    public SchemaRegistryDescription.Builder describe() {
        Stream<String> ofRecords = skipped.entrySet().stream()
                .map(each -> "the record with the key " + each.getKey() + " " + each.getValue());
        return SchemaRegistryDescription.newBuilder()
                .setSubjects((int) versions.subjects("").count())
                .setVersions(versions.size())
                .setMaxId(maxId)
                .setMemoryBytes(heapBytes())
                .setSkippedRecords(skipped.size())
                .addAllFindings(Stream.concat(ofRecords, versions.all().flatMap(this::findings))
                        .limit(FINDINGS_MAX)
                        .toList());
    }

    private Stream<String> findings(Version version) {
        Version first = versions.withId(version.id()).findFirst().orElseThrow();
        if (!first.schema().equals(version.schema())) {
            return Stream.of(version.label() + " and " + first.label() + " share the id " + version.id()
                    + ", but their schemas differ");
        }
        return version.schema().getRuleSetJson().isEmpty()
                ? Stream.empty()
                : Stream.of(version.label() + " has a rule set, which later versions cannot have");
    }
}
