// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.route;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.proto.MqttFilters;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttUserProperty;
import io.varve.record.KeyCursor;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Converts between MQTT messages and records. A property is a header whose name begins with {@code mqtt.}. <i>Thread-safe.</i> */
public final class MqttRecords {
    /** The header that identifies a record which must be appended exactly once (M8). */
    public static final String ID = "mqtt.id";

    private static final String PREFIX = "mqtt.";
    private static final String ESCAPED = "mqtt.p.";
    private static final String TOPIC = "mqtt.topic";
    private static final String QOS = "mqtt.qos";
    private static final String CLIENT = "mqtt.client";
    private static final String RETAIN = "mqtt.retain";
    private static final String EXPIRY = "mqtt.expiry";
    private static final String FORMAT = "mqtt.format";
    private static final String CONTENT_TYPE = "mqtt.content-type";
    private static final String RESPONSE_TOPIC = "mqtt.response-topic";
    private static final String CORRELATION = "mqtt.correlation";
    private static final byte[] ID_BYTES = ID.getBytes(UTF_8);
    private static final byte[] TOPIC_BYTES = TOPIC.getBytes(UTF_8);
    private static final byte[] RETAIN_BYTES = RETAIN.getBytes(UTF_8);
    private static final List<RecordHeader> QOS_HEADERS =
            List.of(RecordHeader.of(QOS, "0"), RecordHeader.of(QOS, "1"), RecordHeader.of(QOS, "2"));
    private static final long EXPIRY_SECONDS_MAX = 0xFFFF_FFFFL;
    private static final int STRING_BYTES_MAX = 65_535;

    private MqttRecords() {}

    /**
     * Returns the headers of a message's record.
     *
     * @param key the record's key, which the route has derived from the topic name
     * @param id null unless the message is appended exactly once
     */
    public static List<RecordHeader> headers(MqttMessage message, String key, @Nullable String id) {
        List<RecordHeader> headers = new ArrayList<>();
        headers.add(QOS_HEADERS.get(message.getQos()));
        headers.add(RecordHeader.of(CLIENT, message.getClientId()));
        if (!key.equals(message.getTopic())) {
            headers.add(RecordHeader.of(TOPIC, message.getTopic()));
        }
        if (message.getRetain()) {
            headers.add(RecordHeader.of(RETAIN, "true"));
        }
        if (message.hasExpirySeconds()) {
            headers.add(RecordHeader.of(EXPIRY, Long.toString(message.getExpirySeconds())));
        }
        if (message.hasPayloadFormat()) {
            headers.add(RecordHeader.of(FORMAT, Integer.toString(message.getPayloadFormat())));
        }
        if (message.hasContentType()) {
            headers.add(RecordHeader.of(CONTENT_TYPE, message.getContentType()));
        }
        if (message.hasResponseTopic()) {
            headers.add(RecordHeader.of(RESPONSE_TOPIC, message.getResponseTopic()));
        }
        if (message.hasCorrelationData()) {
            headers.add(
                    RecordHeader.of(CORRELATION, message.getCorrelationData().toByteArray()));
        }
        if (id != null) {
            headers.add(RecordHeader.of(ID, id));
        }
        for (MqttUserProperty property : message.getUserPropertiesList()) {
            String name = property.getName();
            headers.add(RecordHeader.of(name.startsWith(PREFIX) ? ESCAPED + name : name, property.getValue()));
        }
        return headers;
    }

    /**
     * Returns the topic name under which a record is delivered, or null if it has no valid name that one of the routes delivers.
     *
     * @param outward the outward routes of the record's topic
     */
    public static @Nullable String nameOf(KeyCursor record, int partition, List<Route> outward) {
        String named = header(record, TOPIC_BYTES);
        String key = named == null ? text(record.memory(), record.keyAt(), record.keyLength()) : null;
        for (Route route : outward) {
            String name = named != null ? named : route.nameOf(key);
            if (name != null
                    && record.offset() >= route.startOffset(partition)
                    && MqttFilters.nameProblem(name) == null
                    && route.matches(name)) {
                return name;
            }
        }
        return null;
    }

    /** Returns the message of a record. A header with an invalid value is left out, because a client would disconnect on it. */
    public static MqttMessage messageOf(LogRecord record, String name) {
        MqttMessage.Builder message =
                MqttMessage.newBuilder().setTopic(name).setQos(1).setTimestampMs(record.timestampMs());
        ByteBuffer payload = record.value();
        if (payload != null) {
            message.setPayload(ByteString.copyFrom(payload.duplicate()));
        }
        for (RecordHeader header : record.headers()) {
            ByteBuffer value = header.value();
            if (header.key().equals(CORRELATION) && value != null && value.remaining() <= STRING_BYTES_MAX) {
                message.setCorrelationData(ByteString.copyFrom(value.duplicate()));
                continue;
            }
            String text = text(value);
            if (text != null) {
                set(message, header.key(), text);
            }
        }
        return message.build();
    }

    private static void set(MqttMessage.Builder message, String header, String text) {
        switch (header) {
            case QOS -> message.setQos((int) number(text, 2).orElse(1));
            case CLIENT -> message.setClientId(text);
            case RETAIN ->
                message.setRetain(
                        text.strip().equalsIgnoreCase("true") || text.strip().equals("1"));
            case EXPIRY -> number(text, EXPIRY_SECONDS_MAX).ifPresent(message::setExpirySeconds);
            case FORMAT -> number(text, 1).ifPresent(format -> message.setPayloadFormat((int) format));
            case CONTENT_TYPE -> message.setContentType(text);
            case RESPONSE_TOPIC -> {
                if (MqttFilters.nameProblem(text) == null) {
                    message.setResponseTopic(text);
                }
            }
            default -> {
                String name = header.startsWith(ESCAPED) ? header.substring(ESCAPED.length()) : header;
                if ((header.startsWith(ESCAPED) || !header.startsWith(PREFIX)) && text(UTF_8.encode(name)) != null) {
                    message.addUserProperties(
                            MqttUserProperty.newBuilder().setName(name).setValue(text));
                }
            }
        }
    }

    /** Returns whether the record has the header that can ask for its message to be retained. */
    public static boolean mayBeRetained(KeyCursor record) {
        return record.findHeader(RETAIN_BYTES);
    }

    /** Returns the value of the header {@link #ID}, or null if the record has none. */
    public static @Nullable String idOf(KeyCursor record) {
        return header(record, ID_BYTES);
    }

    private static @Nullable String header(KeyCursor record, byte[] name) {
        return record.findHeader(name)
                ? text(record.memory(), record.headerValueAt(), record.headerValueLength())
                : null;
    }

    private static @Nullable String text(@Nullable ByteBuffer bytes) {
        return bytes == null ? null : text(bytes, bytes.position(), bytes.remaining());
    }

    /** Returns null unless the bytes are a valid MQTT string. */
    private static @Nullable String text(ByteBuffer memory, int at, int length) {
        if (length < 0 || length > STRING_BYTES_MAX) {
            return null;
        }
        byte[] bytes = new byte[length];
        memory.get(at, bytes);
        String text = new String(bytes, UTF_8);
        // The decoder replaces malformed input by U+FFFD, so only a text with that character needs the exact check.
        boolean isUtf8 = text.indexOf(0xFFFD) < 0
                || UnsafeByteOperations.unsafeWrap(bytes).isValidUtf8();
        return isUtf8 && text.indexOf(0) < 0 ? text : null;
    }

    private static OptionalLong number(String text, long max) {
        try {
            long number = Long.parseLong(text.strip());
            return number >= 0 && number <= max ? OptionalLong.of(number) : OptionalLong.empty();
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }
}
