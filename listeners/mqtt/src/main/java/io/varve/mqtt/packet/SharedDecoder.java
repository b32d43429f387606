// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.packet;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttIdentifierRejectedException;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttVersion;
import io.netty.util.ReferenceCountUtil;
import io.varve.broker.mqtt.device.DeviceRefusal;
import io.varve.broker.security.ClientText;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs Netty's decoder on whole packets. Each thread has one per protocol version, outside any socket's pipeline, so it costs an idle connection
 * nothing, and packets that waited can still be decoded after their socket has closed.
 */
final class SharedDecoder extends ChannelInboundHandlerAdapter {
    private static final ThreadLocal<Map<MqttVersion, SharedDecoder>> OF_THREAD =
            ThreadLocal.withInitial(() -> new EnumMap<>(MqttVersion.class));

    private final EmbeddedChannel channel =
            new EmbeddedChannel(new MqttDecoder(Integer.MAX_VALUE, Integer.MAX_VALUE), MqttEncoder.INSTANCE);
    private @Nullable MqttMessage decoded;

    private SharedDecoder(MqttVersion version) {
        channel.pipeline().addLast(this);
        // The codec learns its version from a CONNECT.
        channel.writeOutbound(MqttMessageBuilders.connect()
                .protocolVersion(version)
                .clientId("decoder")
                .build());
        channel.releaseOutbound();
    }

    /** The packet stays the caller's, who also releases the result. */
    static MqttMessage decode(ByteBuf packet, MqttVersion version) {
        SharedDecoder decoder = OF_THREAD.get().computeIfAbsent(version, SharedDecoder::new);
        decoder.channel.pipeline().fireChannelRead(packet.retain());
        MqttMessage message = decoder.decoded;
        decoder.decoded = null;
        if (message != null && message.decoderResult().isSuccess() && !packet.isReadable()) {
            return message;
        }
        // No state of this packet may reach the next one, which can be another client's.
        OF_THREAD.get().remove(version);
        decoder.channel.finishAndReleaseAll();
        ReferenceCountUtil.release(message);
        Throwable cause = message == null ? null : message.decoderResult().cause();
        throw new DeviceRefusal(
                cause instanceof MqttIdentifierRejectedException
                        ? DeviceRefusal.CLIENT_ID_INVALID
                        : DeviceRefusal.MALFORMED_PACKET,
                cause == null
                        ? "the packet cannot be decoded"
                        : ClientText.escaped(String.valueOf(cause.getMessage()), 200));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        decoded = (MqttMessage) message;
    }
}
