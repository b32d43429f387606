// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.client.Header;
import io.varve.client.Serde;
import io.varve.client.errors.SerializationException;
import io.varve.record.KeyCondition;
import io.varve.record.Murmur2;
import java.io.IOException;
import java.io.InputStream;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the JSON records of {@link JsonPrinter} and {@code varve debug dump-records}, as a sequence or an array of objects. It ignores
 * {@code topic}, {@code leaderEpoch}, {@code deliveryCount} and the value of {@code offset}. Confined to one thread.
 */
final class JsonInput implements RecordSource {
    /** The length of the largest field in base64. */
    private static final int MAX_TEXT_CHARS = ByteScanner.MAX_FIELD_BYTES / 3 * 4 + 4;

    private static final Set<String> FIELDS = Set.of(
            "topic",
            "partition",
            "partitionCount",
            "offset",
            "leaderEpoch",
            "deliveryCount",
            "timestamp",
            "timestampMs",
            "log",
            "key",
            "keyBase64",
            "headers",
            "value",
            "valueBase64");
    /** The name of a log's directory: a topic id, the partition, and a suffix if the log was set aside. */
    private static final Pattern LOG = Pattern.compile("[\\w-]{22}-(\\d{1,9})(\\..*)?");

    private static final Set<String> HEADER_FIELDS = Set.of("key", "value", "valueBase64");

    private final JsonParser json;
    private final String objectsCommand;
    private final int targetPartitions;
    private final Consumer<String> notices;
    private boolean hasMoved;
    private boolean inArray;
    private long number;

    /**
     * @param objectsCommand the command that sends the same input with {@code -f objects}
     * @param targetPartitions the partition count of the topic that receives the records, or 0 to keep the partitions of the input
     */
    JsonInput(InputStream in, String objectsCommand, int targetPartitions, Consumer<String> notices)
            throws IOException {
        this.targetPartitions = targetPartitions;
        this.notices = notices;
        this.objectsCommand = objectsCommand;
        JsonFactory factory = JsonFactory.builder()
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxStringLength(MAX_TEXT_CHARS)
                        .build())
                .build();
        json = new ObjectMapper(factory)
                .enable(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY)
                .createParser(in);
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        number++;
        try {
            JsonToken token = json.nextToken();
            if (number == 1 && token == JsonToken.START_ARRAY) {
                inArray = true;
                token = json.nextToken();
            }
            if (inArray && token == JsonToken.END_ARRAY) {
                inArray = false;
                token = json.nextToken();
            }
            if (token == null) {
                return null;
            }
            if (token != JsonToken.START_OBJECT) {
                throw invalid("it is not an object such as {\"key\":\"k\",\"value\":\"v\"}");
            }
            return record(json.readValueAsTree());
        } catch (JsonEOFException e) {
            throw invalid("the input ends in the middle of the record");
        } catch (JsonProcessingException e) {
            throw invalid("it is not valid JSON: " + e.getOriginalMessage().replaceFirst(" for `ObjectNode`.*", ""));
        }
    }

    private InputRecord record(JsonNode from) throws IOException {
        checkFields(from, FIELDS);
        if (!from.has("value") && !from.has("valueBase64")) {
            throw invalid("it has no value; for a tombstone, write \"value\":null");
        }
        JsonNode partition = from.path("partition");
        if (!partition.isMissingNode() && !(partition.canConvertToInt() && partition.isIntegralNumber())) {
            throw invalid("\"partition\" must be an integer, not " + partition);
        }
        byte[] key = bytes(from, "key", "keyBase64");
        Integer source = partition.isMissingNode() ? partitionOf(from.path("log")) : (Integer) partition.intValue();
        return new InputRecord(
                key,
                bytes(from, "value", "valueBase64"),
                source == null ? null : target(from, key, source),
                timestampOf(from),
                headers(from.path("headers")),
                0);
    }

    /** A record with an offset comes from a topic whose partitions may differ from the target's. In any other, the user has chosen the partition. */
    private int target(JsonNode from, byte @Nullable [] key, int source) {
        if (targetPartitions == 0
                || !from.has("offset")
                || from.path("partitionCount").asInt() == targetPartitions) {
            return source;
        }
        int target = key == null ? source % targetPartitions : Murmur2.partitionOf(key, targetPartitions);
        if (target != source && !hasMoved) {
            hasMoved = true;
            notices.accept(
                    "records change their partitions, because keys are hashed for the topic's partition count of "
                            + targetPartitions + "; to prevent this, add --keep-partitions");
        }
        return target;
    }

    private void checkFields(JsonNode object, Set<String> known) throws IOException {
        for (Iterator<String> names = object.fieldNames(); names.hasNext(); ) {
            String name = names.next();
            if (!known.contains(name)) {
                throw invalid("unknown field \"" + name + "\"; the valid fields are "
                        + String.join(", ", known.stream().sorted().toList()));
            }
        }
    }

    /** Extracts the partition from the log's name, because the dumps of earlier releases have no partition field. */
    private static @Nullable Integer partitionOf(JsonNode log) {
        Matcher name = LOG.matcher(log.asText());
        return name.matches() ? Integer.valueOf(name.group(1)) : null;
    }

    private @Nullable Long timestampOf(JsonNode from) throws IOException {
        JsonNode number = from.path("timestampMs");
        if (!number.isMissingNode() && from.has("timestamp")) {
            throw invalid("it has both \"timestamp\" and \"timestampMs\"");
        }
        if (!number.isMissingNode() && !(number.isIntegralNumber() && number.canConvertToLong())) {
            throw invalid("\"timestampMs\" must be a number of milliseconds, not " + number);
        }
        Long millis = number.isMissingNode() ? timestamp(from.path("timestamp")) : (Long) number.longValue();
        // A record that was stored without a timestamp has -1, which no producer may send.
        return millis == null || millis == -1 ? null : millis;
    }

    private @Nullable Long timestamp(JsonNode time) throws IOException {
        if (time.isMissingNode()) {
            return null;
        }
        try {
            return IsoTimes.withZone(time.textValue() == null ? "" : time.textValue())
                    .toEpochMilli();
        } catch (DateTimeException | ArithmeticException e) {
            throw invalid("\"timestamp\" must be a time such as \"2026-01-31T12:00:00.000Z\", not " + time);
        }
    }

    private List<Header> headers(JsonNode all) throws IOException {
        if (!all.isMissingNode() && !all.isArray()) {
            throw invalid("\"headers\" is not an array");
        }
        List<Header> headers = new ArrayList<>();
        for (JsonNode header : all) {
            checkFields(header, HEADER_FIELDS);
            String key = header.path("key").textValue();
            if (key == null) {
                throw invalid("a header has no \"key\"");
            }
            if (!key.equals(KeyCondition.HEADER)) { // T39: an exported record has met its condition.
                headers.add(RecordSource.header(key, bytes(header, "value", "valueBase64")));
            }
        }
        return headers;
    }

    private byte @Nullable [] bytes(JsonNode from, String name, String binaryName) throws IOException {
        JsonNode text = from.path(name);
        JsonNode binary = from.path(binaryName);
        if (!text.isMissingNode() && !binary.isMissingNode()) {
            throw invalid("it has both \"" + name + "\" and \"" + binaryName + "\"");
        }
        if (binary.isTextual()) {
            return binary.binaryValue();
        }
        if (text.isTextual()) {
            return utf8(name, text.textValue());
        }
        JsonNode found = text.isMissingNode() ? binary : text;
        if (!found.isMissingNode() && !found.isNull()) {
            throw invalid("\"" + name + "\" must be a string, even if its content is JSON");
        }
        return null;
    }

    private byte[] utf8(String name, String text) throws IOException {
        try {
            return Serde.string().serialize("", text);
        } catch (SerializationException e) {
            throw invalid("\"" + name + "\" contains an incomplete character (a lone surrogate)");
        }
    }

    private InvalidInputException invalid(String what) {
        // After the first record, the other command would send records twice.
        return new InvalidInputException(
                "record " + number + ": " + what,
                number > 1
                        ? "use the format that varve consume -o jsonl and varve debug dump-records print"
                        : "-f jsonl reads the output of varve consume -o jsonl; to send each JSON object as a value,"
                                + " optionally with --key-field NAME, run: " + objectsCommand);
    }
}
