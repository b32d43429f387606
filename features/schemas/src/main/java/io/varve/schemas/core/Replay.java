// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.ClientText;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaConfig;
import io.varve.proto.v1.StoredRecord;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.JsonText;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.PSortedMap;

/** Applies the topic's records to a state. It parses no schema, and never fails (R6). A compacted log gives the same state as the whole one. */
public final class Replay {
    private static final int ENTRY_BYTES = 320;
    private static final int KEY_CHARS_MAX = 300;

    private Versions versions;
    private PSortedMap<String, SchemaConfig> configs;
    private PMap<RecordKey, PSet<ByteString>> foreignKeys;
    private PSortedMap<String, String> skipped;
    private int maxId;
    private long mapBytes;

    private Replay(RegistryState state) {
        versions = state.versions();
        configs = state.configs();
        foreignKeys = state.foreignKeys();
        skipped = state.skipped();
        maxId = state.maxId();
        mapBytes = state.mapBytes();
    }

    public static RegistryState apply(RegistryState state, List<StoredRecord> records) {
        Replay next = new Replay(state);
        records.forEach(next::applyOrSkip);
        return new RegistryState(
                next.versions, next.configs, next.foreignKeys, next.skipped, next.maxId, next.mapBytes);
    }

    private void applyOrSkip(StoredRecord record) {
        String problem = null;
        try {
            apply(record);
        } catch (FormatException | BrokerException e) {
            problem = hasValue(record) ? "cannot be used: " + e.getMessage() : null;
        }
        if (problem != null || !skipped.isEmpty()) {
            String key = ClientText.escaped(record.getKey().toStringUtf8(), KEY_CHARS_MAX)
                    .replace("\\\"", "\"");
            int before = skipped.size();
            skipped = problem == null ? skipped.minus(key) : skipped.plus(key, problem);
            charge(skipped.size() - before, Version.heapBytes(key));
        }
    }

    private void apply(StoredRecord record) {
        JsonNode keyJson = JsonText.read(record.getKey().toStringUtf8());
        RecordKey key = key(keyJson);
        JsonNode value = hasValue(record) ? JsonText.read(record.getValue().toStringUtf8()) : null;
        if (value != null
                && key.type() == RecordKey.Type.SCHEMA
                && value.path("id").canConvertToInt()) {
            maxId = Math.max(maxId, value.path("id").asInt()); // R8: records may carry the id of a skipped schema.
        }
        if (value != null && keyJson.has("seq") && keyJson.path("seq").asLong() != record.getOffset()) { // R7
            throw new FormatException("its seq is not its offset " + record.getOffset()
                    + ", so Redpanda discarded it, or a copy has changed the offsets");
        }
        noteSpelling(key, record);
        switch (key.type()) {
            case SCHEMA -> applySchema(key, value);
            case CONFIG -> applyConfig(key.subject(), value == null ? SchemaJson.object() : value);
            case MODE ->
                configure(
                        key.subject(),
                        own -> value == null ? own.clearMode() : own.setMode(SchemaJson.readMode(value)));
            case NOOP ->
                maxId = Math.max(maxId, value == null ? 0 : value.path("maxId").asInt()); // R8
            case DELETE_SUBJECT ->
                versions.of(key.subject(), false).stream()
                        .filter(each -> value != null
                                && each.number() <= value.path("version").asInt(Integer.MAX_VALUE))
                        .forEach(each -> versions = versions.plus(each.deleted()));
            // Dropping soft-deleted versions without tombstones would let compaction bring them back.
            case CLEAR_SUBJECT -> {}
        }
    }

    /** Karapace writes an empty value for a tombstone (R7). */
    private static boolean hasValue(StoredRecord record) {
        return !record.getValue().isEmpty();
    }

    private static RecordKey key(JsonNode json) {
        RecordKey.Type type = Stream.of(RecordKey.Type.values())
                .filter(each -> each.name().equals(json.path("keytype").asText()))
                .findFirst()
                .orElseThrow(() -> new FormatException("its type is unknown"));
        String subject = json.path("subject").asText("");
        if (subject.startsWith(Registration.CONTEXT_PREFIX)) {
            throw new FormatException("it belongs to a context");
        }
        return new RecordKey(
                type,
                subject,
                type == RecordKey.Type.SCHEMA ? json.path("version").asInt() : 0);
    }

    private void applySchema(RecordKey key, @Nullable JsonNode value) {
        if (value == null) {
            versions = versions.minus(key.subject(), key.version());
            return;
        }
        int id = value.path("id").canConvertToInt() ? value.path("id").asInt() : -1;
        if (id < 0 || key.version() < 1 || key.subject().isEmpty()) {
            throw new FormatException("it has no valid subject, version or id");
        }
        Schema schema = SchemaJson.readSchema(value);
        // The GUID that another registry has given the schema is already in records.
        UUID guid = SchemaJson.parseGuid(value.path("guid").asText()).orElseGet(() -> Version.guidOf(schema));
        versions = versions.plus(new Version(
                key.subject(), key.version(), id, schema, value.path("deleted").asBoolean(), guid));
    }

    private void applyConfig(String subject, JsonNode value) {
        configure(
                subject,
                own -> SchemaJson.readConfig(value, "compatibilityLevel").toBuilder()
                        .setMode(own.getMode()));
        SchemaJson.unsupportedConfig(value).ifPresent(field -> {
            throw new FormatException("its field " + field + " has no effect");
        });
    }

    private void configure(String subject, UnaryOperator<SchemaConfig.Builder> change) {
        SchemaConfig none = SchemaConfig.getDefaultInstance();
        SchemaConfig next =
                change.apply(configs.getOrDefault(subject, none).toBuilder()).build();
        int before = configs.size();
        configs = next.equals(none) ? configs.minus(subject) : configs.plus(subject, next);
        charge(configs.size() - before, Version.heapBytes(subject));
    }

    /** R7: a deletion needs a tombstone for every spelling, or compaction would bring the value back. */
    private void noteSpelling(RecordKey key, StoredRecord record) {
        if (!record.getKey().equals(key.bytes())) {
            PSet<ByteString> before = foreignKeys.getOrDefault(key, HashTreePSet.empty());
            ByteString spelling =
                    ByteString.copyFrom(record.getKey().toByteArray()); // It must not keep a whole batch alive.
            PSet<ByteString> after = hasValue(record) ? before.plus(spelling) : before.minus(spelling);
            foreignKeys = after.isEmpty() ? foreignKeys.minus(key) : foreignKeys.plus(key, after);
            charge(after.size() - before.size(), spelling.size());
        }
    }

    private void charge(int entries, long keyBytes) {
        mapBytes += entries * (ENTRY_BYTES + keyBytes);
    }
}
