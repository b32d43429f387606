// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.packet;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttUserProperty;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a PUBLISH that are the same for all subscribers. A thread remembers them for the small messages that it has sent last, so a fan-out
 * encodes them once. <i>Immutable.</i>
 */
final class EncodedMessage {
    private static final int CACHE_SLOTS = 512;
    private static final int CACHED_BYTES_MAX = 1024;
    private static final int FIELD_BYTES_MAX = 0xFFFF;
    private static final ThreadLocal<EncodedMessage[]> CACHE =
            ThreadLocal.withInitial(() -> new EncodedMessage[CACHE_SLOTS]);

    final boolean hasValidTopic;
    final byte[] topic;
    final byte[] properties;

    /** Null for a large message, which is not copied. */
    final byte @Nullable [] payload;

    private final MqttMessage message;

    /** Records of other protocols can have headers that MQTT cannot carry, which are left out. */
    private EncodedMessage(MqttMessage message, boolean small) {
        this.message = message;
        this.hasValidTopic = fits(message.getTopic());
        this.topic = message.getTopic().getBytes(UTF_8);
        this.payload = small ? message.getPayload().toByteArray() : null;
        ByteBuf out = Unpooled.buffer(0);
        if (message.hasPayloadFormat()) {
            out.writeByte(Property.PAYLOAD_FORMAT.id).writeBoolean(message.getPayloadFormat() == 1);
        }
        if (message.hasContentType() && fits(message.getContentType())) {
            PacketWriter.text(out.writeByte(Property.CONTENT_TYPE.id), message.getContentType());
        }
        if (message.hasResponseTopic() && fits(message.getResponseTopic())) {
            PacketWriter.text(out.writeByte(Property.RESPONSE_TOPIC.id), message.getResponseTopic());
        }
        ByteString correlation = message.getCorrelationData();
        if (message.hasCorrelationData() && correlation.size() <= FIELD_BYTES_MAX) {
            out.writeByte(Property.CORRELATION_DATA.id)
                    .writeShort(correlation.size())
                    .writeBytes(correlation.toByteArray());
        }
        for (MqttUserProperty property : message.getUserPropertiesList()) {
            if (fits(property.getName()) && fits(property.getValue())) {
                PacketWriter.text(out.writeByte(Property.USER_PROPERTY.id), property.getName());
                PacketWriter.text(out, property.getValue());
            }
        }
        this.properties = ByteBufUtil.getBytes(out);
        out.release();
    }

    @SuppressWarnings("ReferenceEquality") // A message that fans out is one object.
    static EncodedMessage of(MqttMessage message) {
        if (message.getSerializedSize() > CACHED_BYTES_MAX) {
            return new EncodedMessage(message, false);
        }
        EncodedMessage[] cache = CACHE.get();
        int slot = System.identityHashCode(message) & (CACHE_SLOTS - 1);
        if (cache[slot] == null || cache[slot].message != message) {
            cache[slot] = new EncodedMessage(message, true);
        }
        return cache[slot];
    }

    private static boolean fits(String text) {
        return Fields.isAllowed(text) && ByteBufUtil.utf8Bytes(text) <= FIELD_BYTES_MAX;
    }
}
