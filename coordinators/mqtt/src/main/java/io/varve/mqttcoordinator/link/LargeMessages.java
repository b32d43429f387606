// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.MqttFrame;
import io.varve.proto.v1.MqttMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** Finds the large messages that a frame carries towards subscribers. Every shard reads and delivers such a message by itself. */
public final class LargeMessages {
    private static final int PAYLOAD_BYTES_MIN = 64 << 10;

    private LargeMessages() {}

    public static List<MqttMessage> of(MqttFrame frame) {
        List<MqttMessage> large = new ArrayList<>(0);
        for (LinkMessage part : frame.getMessagesList()) {
            for (MqttMessage message : part.getShard().getMessagesList()) {
                if (isLarge(message)) {
                    large.add(message);
                }
            }
            for (LoggedMessage logged : part.getResponse().getMessagesList()) {
                if (isLarge(logged.getMessage())) {
                    large.add(logged.getMessage());
                }
            }
        }
        return large;
    }

    /** Returns the frame with each large message replaced. */
    public static MqttFrame replace(MqttFrame frame, UnaryOperator<MqttMessage> replacement) {
        if (of(frame).isEmpty()) {
            return frame;
        }
        MqttFrame.Builder copy = frame.toBuilder();
        for (int at = 0; at < frame.getMessagesCount(); at++) {
            LinkMessage part = frame.getMessages(at);
            for (int i = 0; i < part.getShard().getMessagesCount(); i++) {
                MqttMessage message = part.getShard().getMessages(i);
                if (isLarge(message)) {
                    copy.getMessagesBuilder(at).getShardBuilder().setMessages(i, replacement.apply(message));
                }
            }
            for (int i = 0; i < part.getResponse().getMessagesCount(); i++) {
                MqttMessage message = part.getResponse().getMessages(i).getMessage();
                if (isLarge(message)) {
                    copy.getMessagesBuilder(at)
                            .getResponseBuilder()
                            .getMessagesBuilder(i)
                            .setMessage(replacement.apply(message));
                }
            }
        }
        return copy.build();
    }

    private static boolean isLarge(MqttMessage message) {
        return message.getPayload().size() >= PAYLOAD_BYTES_MIN;
    }
}
