// SPDX-License-Identifier: Apache-2.0
package io.varve.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import io.varve.record.KeyCondition;
import io.varve.record.Sizes;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of {@link JsonRecordWriter} and {@code varve debug dump-records}, as a sequence or an array of objects. It ignores {@code topic},
 * {@code leaderEpoch}, {@code deliveryCount} and the value of {@code offset}. It builds no tree, so its memory follows the records' size. <i>Confined to one
 * thread.</i>
 */
public final class JsonRecordReader {
    /** Each header takes far more heap than its text. */
    public static final int HEADERS_MAX = 100_000;

    private static final int SHOWN_CHARS_MAX = 100;

    private static final List<String> FIELDS = List.of(
            ("deliveryCount headers key keyBase64 leaderEpoch log offset partition partitionCount timestamp timestampMs"
                            + " topic value valueBase64")
                    .split(" "));
    private static final List<String> HEADER_FIELDS = List.of("key", "value", "valueBase64");

    /** The name of a log's directory: a topic id, the partition, and a suffix if the log was set aside. */
    private static final Pattern LOG = Pattern.compile("[\\w-]{22}-(\\d{1,9})(\\..*)?");

    private final JsonParser json;
    private final int valueBytesMax;
    private final CharsetEncoder utf8 = StandardCharsets.UTF_8.newEncoder();
    private boolean inArray;
    private long number;

    /** Input that is not a record. The message begins with the record's number. */
    public static final class InvalidRecordException extends IOException {
        private static final long serialVersionUID = 1L;

        InvalidRecordException(String message) {
            super(message);
        }
    }

    /** @param valueBytesMax a text is refused as soon as it is too long for a value of this size in base64 */
    public JsonRecordReader(InputStream in, int valueBytesMax) throws IOException {
        this.valueBytesMax = valueBytesMax;
        var limits = StreamReadConstraints.builder().maxStringLength(valueBytesMax / 3 * 4 + 4);
        json = JsonFactory.builder()
                .streamReadConstraints(limits.build())
                .build()
                .createParser(in);
    }

    /** Returns null at the end of the input. */
    public @Nullable JsonRecord next() throws IOException {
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
            if (token != null && token != JsonToken.START_OBJECT) {
                throw invalid("it is not an object such as {\"key\":\"k\",\"value\":\"v\"}");
            }
            return token == null ? null : record();
        } catch (JsonEOFException e) {
            throw invalid("the input ends in the middle of the record");
        } catch (StreamConstraintsException e) {
            throw invalid("a field is nested too deeply, or exceeds the limit of " + Sizes.of(valueBytesMax));
        } catch (JsonProcessingException e) {
            throw invalid("it is not valid JSON: " + e.getOriginalMessage());
        } catch (CharConversionException e) {
            throw invalid("it is not valid JSON: " + e.getMessage());
        }
    }

    private JsonRecord record() throws IOException {
        byte[] key = null;
        byte[] value = null;
        List<JsonRecord.Header> headers = List.of();
        Long millis = null;
        Integer partition = null;
        Integer ofLog = null;
        int partitionCount = 0;
        Fields fields = new Fields(FIELDS);
        for (String name; (name = fields.next()) != null; json.skipChildren()) {
            switch (name) {
                case "key", "keyBase64" -> key = bytes(name);
                case "value", "valueBase64" -> value = bytes(name);
                case "headers" -> headers = headers();
                case "timestamp" -> millis = timestamp();
                case "timestampMs" -> millis = integer(name, "a number of milliseconds", Long.MAX_VALUE);
                case "partition" -> partition = (int) integer(name, "an integer", Integer.MAX_VALUE);
                case "partitionCount" -> partitionCount = json.getValueAsInt();
                case "log" -> ofLog = partitionOfLog();
                default -> {}
            }
        }
        fields.refuseBoth("key", "keyBase64");
        fields.refuseBoth("value", "valueBase64");
        fields.refuseBoth("timestamp", "timestampMs");
        if (!fields.has("value") && !fields.has("valueBase64")) {
            throw invalid("it has no value; for a tombstone, write \"value\":null");
        }
        return new JsonRecord(
                key,
                value,
                headers,
                millis == null || millis == -1 ? null : millis, // -1 is stored for none, but no producer may send it.
                partition == null ? ofLog : partition,
                partitionCount,
                fields.has("offset"));
    }

    /** The dumps of earlier releases have no partition field. */
    private @Nullable Integer partitionOfLog() throws IOException {
        Matcher name = LOG.matcher(json.getText());
        return name.matches() ? Integer.valueOf(name.group(1)) : null;
    }

    private long integer(String name, String kind, long max) throws IOException {
        if (json.currentToken() != JsonToken.VALUE_NUMBER_INT
                || json.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                || json.getLongValue() > max
                || json.getLongValue() < -max) {
            throw invalid("\"" + name + "\" must be " + kind + ", not " + shown());
        }
        return json.getLongValue();
    }

    private long timestamp() throws IOException {
        try {
            return Times.withZone(json.getTextLength() > SHOWN_CHARS_MAX ? "" : json.getText())
                    .toEpochMilli();
        } catch (DateTimeException | ArithmeticException e) {
            throw invalid("\"timestamp\" must be a time such as \"2026-01-31T12:00:00.000Z\", not " + shown());
        }
    }

    private List<JsonRecord.Header> headers() throws IOException {
        if (json.currentToken() != JsonToken.START_ARRAY) {
            throw invalid("\"headers\" is not an array");
        }
        List<JsonRecord.Header> headers = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            String key = null;
            byte[] value = null;
            Fields fields = new Fields(HEADER_FIELDS);
            boolean isObject = json.currentToken() == JsonToken.START_OBJECT;
            for (String name; isObject && (name = fields.next()) != null; json.skipChildren()) {
                if (!name.equals("key")) {
                    value = bytes(name);
                } else if (json.currentToken() == JsonToken.VALUE_STRING) {
                    key = json.getText();
                }
            }
            fields.refuseBoth("value", "valueBase64");
            if (key == null) {
                throw invalid("a header has no \"key\"");
            }
            if (headers.size() == HEADERS_MAX) {
                throw invalid("it has more than " + HEADERS_MAX + " headers");
            }
            if (!key.equals(KeyCondition.HEADER)) { // T39: an exported record has met its condition.
                headers.add(new JsonRecord.Header(key, value));
            }
        }
        return headers;
    }

    private byte @Nullable [] bytes(String name) throws IOException {
        if (json.currentToken() == JsonToken.VALUE_NULL) {
            return null;
        }
        if (json.currentToken() != JsonToken.VALUE_STRING) {
            throw invalid("\"" + name + "\" must be a string, even if its content is JSON");
        }
        if (name.endsWith("Base64")) {
            return binary(name);
        }
        try {
            ByteBuffer bytes =
                    utf8.encode(CharBuffer.wrap(json.getTextCharacters(), json.getTextOffset(), json.getTextLength()));
            return Arrays.copyOf(bytes.array(), bytes.limit());
        } catch (CharacterCodingException e) {
            throw invalid("\"" + name + "\" contains an incomplete character (a lone surrogate)");
        }
    }

    /** The text is read first, because the parser decodes base64 of any length. */
    private byte[] binary(String name) throws IOException {
        try {
            return json.getTextLength() == 0 ? new byte[0] : json.getBinaryValue();
        } catch (IllegalArgumentException e) {
            throw invalid("\"" + name + "\" is not base64");
        }
    }

    private String shown() throws IOException {
        String text = "%.100s".formatted(json.getText());
        return json.currentToken() == JsonToken.VALUE_STRING ? '"' + text + '"' : text;
    }

    private InvalidRecordException invalid(String what) {
        return new InvalidRecordException("record " + number + ": " + what);
    }

    /** The fields of the current object. */
    private final class Fields {
        private final List<String> known;
        private int seen;

        Fields(List<String> known) {
            this.known = known;
        }

        /** Returns the next name, with the parser at its value, or null at the end of the object. */
        @Nullable
        String next() throws IOException {
            String name = json.nextFieldName();
            if (name == null) {
                return null;
            }
            int index = known.indexOf(name);
            if (index < 0) {
                throw invalid(
                        "unknown field \"%.100s\"; the valid fields are %s".formatted(name, String.join(", ", known)));
            }
            if ((seen & 1 << index) != 0) {
                throw invalid("it has the field \"" + name + "\" twice");
            }
            seen |= 1 << index;
            json.nextToken();
            return name;
        }

        boolean has(String name) {
            return (seen & 1 << known.indexOf(name)) != 0;
        }

        void refuseBoth(String name, String other) throws IOException {
            if (has(name) && has(other)) {
                throw invalid("it has both \"" + name + "\" and \"" + other + "\"");
            }
        }
    }
}
