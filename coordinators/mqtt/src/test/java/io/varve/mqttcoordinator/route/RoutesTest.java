// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.route;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttUserProperty;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchReader;
import io.varve.record.KeyCursor;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RoutesTest {
    private static final Route TELEMETRY = new Route("dev/{key}/telemetry/#", new UUID(0, 1), true, false, List.of());
    private static final Route COMMANDS = new Route("dev/{key}/cmd", new UUID(0, 2), false, true, List.of(10L));
    private static final Route DEFAULT = new Route("#", new UUID(0, 3), true, true, List.of());
    private static final Routes ROUTES = new Routes(1, List.of(TELEMETRY, COMMANDS, DEFAULT));

    @Test
    void shouldTakeTheFirstRouteThatMatches() {
        assertThat(ROUTES.first("dev/42/telemetry/heat")).isSameAs(TELEMETRY);
        assertThat(TELEMETRY.keyOf("dev/42/telemetry/heat")).isEqualTo("42");
        assertThat(ROUTES.first("$app/x")).isSameAs(DEFAULT);
        assertThat(DEFAULT.keyOf("$app/x")).isEqualTo("$app/x");
    }

    @Test
    void shouldKnowWhereTheMatchesOfAFilterComeFrom() {
        assertThat(ROUTES.isInwardOnly("dev/+/telemetry/heat")).isTrue();
        assertThat(ROUTES.isInwardOnly("dev/#")).isFalse();
        assertThat(ROUTES.sourcesOf("dev/42/+")).containsExactly(COMMANDS.topicId(), DEFAULT.topicId());
        assertThat(ROUTES.sourcesOf("other")).containsExactly(DEFAULT.topicId());
        assertThat(ROUTES.outwardOf(TELEMETRY.topicId())).isEmpty();
    }

    @Test
    void shouldFillTheKeyIntoTheNameFromTheRoutesStartOn() {
        assertThat(nameOf(record(10, "42"), 0, List.of(COMMANDS))).isEqualTo("dev/42/cmd");
        assertThat(nameOf(record(9, "42"), 0, List.of(COMMANDS))).isNull();
        assertThat(nameOf(record(0, "42"), 1, List.of(COMMANDS))).isEqualTo("dev/42/cmd");
    }

    @Test
    void shouldDeliverNoRecordOutsideItsRoute() {
        assertThat(nameOf(record(10, "4/2"), 0, List.of(COMMANDS))).isNull();
        assertThat(nameOf(record(10, "+"), 0, List.of(COMMANDS))).isNull();
        assertThat(nameOf(record(10, "42", RecordHeader.of("mqtt.topic", "alarm")), 0, List.of(COMMANDS)))
                .isNull();
    }

    @Test
    void shouldKeepEveryPropertyOfAMessageInItsRecord() {
        MqttMessage message = MqttMessage.newBuilder()
                .setTopic("dev/42/cmd")
                .setPayload(ByteString.copyFromUtf8("on"))
                .setQos(2)
                .setRetain(true)
                .setClientId("panel")
                .setTimestampMs(7)
                .setExpirySeconds(0xFFFF_FFFFL)
                .setPayloadFormat(0)
                .setContentType("")
                .setResponseTopic("replies/1")
                .setCorrelationData(ByteString.copyFrom(new byte[] {0, -1}))
                .addUserProperties(property("unit", "°C"))
                .addUserProperties(property("mqtt.retain", "false"))
                .addUserProperties(property("unit", "K"))
                .build();
        BatchBuilder batch = new BatchBuilder(BatchCodec.NONE, 4096);
        batch.tryAppend(
                7,
                "42".getBytes(UTF_8),
                message.getPayload().toByteArray(),
                MqttRecords.headers(message, "42", "id-1"));
        LogRecord stored = BatchReader.of(batch.build(), 4096).next();

        assertThat(MqttRecords.messageOf(stored, nameOf(stored, 0, List.of(DEFAULT))))
                .isEqualTo(message);
        assertThat(stored.headers()).contains(RecordHeader.of(MqttRecords.ID, "id-1"));
    }

    @Test
    void shouldLeaveOutHeadersThatMqttCannotCarry() {
        LogRecord produced = record(
                0,
                "a",
                RecordHeader.of("mqtt.qos", "7"),
                RecordHeader.of("mqtt.expiry", "soon"),
                RecordHeader.of("mqtt.response-topic", "a/#"),
                RecordHeader.of("mqtt.retain", " TRUE"),
                RecordHeader.of("binary", new byte[] {-1}),
                RecordHeader.of("zero", "\0"),
                RecordHeader.of("trace", "t1"));

        assertThat(MqttRecords.messageOf(produced, "a"))
                .isEqualTo(MqttMessage.newBuilder()
                        .setTopic("a")
                        .setQos(1)
                        .setRetain(true)
                        .addUserProperties(property("trace", "t1"))
                        .build());
    }

    private static MqttUserProperty property(String name, String value) {
        return MqttUserProperty.newBuilder().setName(name).setValue(value).build();
    }

    private static LogRecord record(long offset, String key, RecordHeader... headers) {
        return new LogRecord(offset, 0, UTF_8.encode(key), null, List.of(headers));
    }

    private static String nameOf(LogRecord record, int partition, List<Route> outward) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 20);
        builder.tryAppend(record.timestampMs(), record.key(), record.value(), record.headers());
        KeyCursor cursor = KeyCursor.of(builder.build().putLong(0, record.offset()), 0, 1 << 20);
        cursor.next();
        return MqttRecords.nameOf(cursor, partition, outward);
    }
}
