// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Builds a plausible request from Kafka's schema, and the variants of it in which one argument is null, empty, unknown, repeated or extreme.
 *
 * @param values for the fields whose paths match the keys, which are regular expressions; they take precedence over the usual values
 */
record OddRequests(ApiKeys key, short version, Map<String, Object> values) {
    /** Sets the field at this path. */
    record Change(String path, Object value) {
        @Override
        public String toString() {
            return path + "=" + Arrays.deepToString(new Object[] {value});
        }
    }

    static final Change NONE = new Change("", "");
    private static final String USUALLY_EMPTY =
            ".*(forgotten_topics_data|_filters?|Heartbeat.topic_partitions)|ShareFetch.*acknowledgement_batches|Create.*assignments";
    private static final Object TWICE = "twice";
    private static final Map<List<String>, Boolean> MATCHES = new HashMap<>();

    List<Change> changes() {
        List<Change> changes = new ArrayList<>(List.of(NONE));
        value(
                schema(),
                key.name,
                NONE,
                (type, path) -> oddValues(type, path).forEach(odd -> changes.add(new Change(path, odd))));
        return changes;
    }

    Struct with(Change change) {
        return (Struct) value(schema(), key.name, change, (type, path) -> {});
    }

    private Schema schema() {
        return key.messageType.requestSchemas()[version];
    }

    private static boolean matches(String path, String pattern) {
        return MATCHES.computeIfAbsent(List.of(path, pattern), both -> path.matches(pattern));
    }

    private Object value(Type type, String path, Change change, BiConsumer<Type, String> visitor) {
        if (type instanceof TaggedFields) {
            return new TreeMap<>();
        }
        visitor.accept(type, path);
        boolean isChanged = change.path.equals(path);
        if (isChanged && change.value != TWICE) {
            return change.value instanceof ByteBuffer bytes ? bytes.duplicate() : change.value;
        }
        Object given = values.entrySet().stream()
                .filter(entry -> matches(path, entry.getKey()))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(null);
        if (given != null && !isChanged && !type.isArray() && !(type instanceof Schema) && fits(type, given)) {
            return given;
        }
        if (type instanceof Schema schema) {
            Struct struct = new Struct(schema);
            for (BoundField field : schema.fields()) {
                struct.set(field, value(field.def.type, path + "." + field.def.name, change, visitor));
            }
            return struct;
        }
        if (type.isArray()) {
            Object element = value(type.arrayElementType().orElseThrow(), path + ".", change, visitor);
            boolean isEmpty = matches(path, USUALLY_EMPTY) && !change.path.startsWith(path);
            return Collections.nCopies(isChanged ? 2 : isEmpty ? 0 : 1, element).toArray();
        }
        return usual(type, path);
    }

    private static boolean fits(Type type, Object value) {
        try {
            type.validate(value);
            return true;
        } catch (RuntimeException ofAnotherType) {
            return false;
        }
    }

    private static Object usual(Type type, String path) {
        String[] steps = path.split("[.]");
        String name = steps[steps.length - 1];
        return switch (kind(type)) {
            case "BOOLEAN" -> false;
            case "INT8" ->
                (byte)
                        switch (name.replace("_filter", "")) {
                            case "mechanism", "endpoint_type", "acknowledge_types" -> 1;
                            case "resource_type" -> 2;
                            case "resource_pattern_type", "pattern_type", "operation", "permission_type" -> 3;
                            default -> 0;
                        };
            case "INT16" -> (short) (name.matches("acks|replication_factor") ? 1 : 0);
            case "INT32" ->
                switch (name) {
                    case "session_timeout_ms", "transaction_timeout_ms", "timeout_ms", "iterations" -> 8_192;
                    case "rebalance_timeout_ms",
                            "max_wait_ms",
                            "num_partitions",
                            "broker_ids",
                            "replicas",
                            "max_records" -> 1;
                    case "max_bytes", "partition_max_bytes", "response_partition_limit" -> 1 << 20;
                    case "replica_id", "current_leader_epoch", "last_fetched_epoch" -> -1;
                    case "count" -> 2;
                    default -> 0;
                };
            case "INT64" -> 0L;
            case "FLOAT64" -> 1e9;
            case "UUID" -> Uuid.randomUuid();
            case "BYTES" -> ByteBuffer.wrap(new byte[32]);
            case "RECORDS" -> MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
            default -> type.isNullable() ? null : "unknown";
        };
    }

    /** A request could wait as long as an extreme time allows, so times are only zero or negative. */
    private static List<Object> oddValues(Type type, String path) {
        List<Object> odd = new ArrayList<>(
                switch (kind(type)) {
                    case "ARRAY" -> List.of(new Object[0], TWICE);
                    case "BOOLEAN" -> List.of(true);
                    case "INT8" ->
                        List.of(
                                (byte) -1, (byte) 0, (byte) 1, (byte) 2, (byte) 4, (byte) 8, (byte) 16, (byte) 32,
                                (byte) 99);
                    case "INT16" -> List.of((short) -2, (short) -1, (short) 0, Short.MAX_VALUE);
                    case "INT32" ->
                        path.endsWith("_ms")
                                ? List.of(-1, 0)
                                : List.of(Integer.MIN_VALUE, -2, -1, 0, 99, Integer.MAX_VALUE);
                    case "INT64" -> List.of(Long.MIN_VALUE, -2L, -1L, 99L, Long.MAX_VALUE);
                    case "FLOAT64" -> List.of(Double.NaN, -1.0, 0.0, Double.POSITIVE_INFINITY);
                    case "UUID" -> List.of(Uuid.ZERO_UUID, Uuid.randomUuid());
                    case "BYTES" -> List.of(ByteBuffer.allocate(0), ByteBuffer.wrap(new byte[] {-1, -1, -1}));
                    case "RECORDS" -> List.of(MemoryRecords.EMPTY);
                    case "STRING" -> List.of("", "missing", " (\0", "x".repeat(300));
                    default -> List.of();
                });
        if (type.isNullable()) {
            odd.add(null);
        }
        return odd;
    }

    private static String kind(Type type) {
        return type.isArray()
                ? "ARRAY"
                : type.toString().replace("COMPACT_", "").replace("NULLABLE_", "");
    }
}
