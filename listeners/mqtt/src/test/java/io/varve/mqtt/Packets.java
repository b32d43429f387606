// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.proto.v1.MqttMessage;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;

/** Writes packets as text: pairs of hexadecimal digits, {@code 'strings'} with their length, and {@code [parts]} with their variable length. */
final class Packets {
    static final String CONNECT_3 = "10['MQTT' 04 02 0000 'c']";
    static final String CONNECT_5 = connect5("");

    private Packets() {}

    static String connect5(String properties) {
        return "10['MQTT' 05 02 0000 [" + properties + "] 'c']";
    }

    static byte[] bytes(String text) {
        Deque<ByteArrayOutputStream> open = new ArrayDeque<>(List.of(new ByteArrayOutputStream()));
        for (int i = 0; i < text.length(); i++) {
            switch (text.charAt(i)) {
                case ' ' -> {}
                case '[' -> open.push(new ByteArrayOutputStream());
                case ']' -> {
                    byte[] part = open.pop().toByteArray();
                    int length = part.length;
                    for (; length >= 0x80; length >>= 7) {
                        open.element().write(length | 0x80);
                    }
                    open.element().write(length);
                    open.element().writeBytes(part);
                }
                case '\'' -> {
                    int end = text.indexOf('\'', i + 1);
                    byte[] string = text.substring(i + 1, end).getBytes(UTF_8);
                    open.element().write(string.length >> 8);
                    open.element().write(string.length);
                    open.element().writeBytes(string);
                    i = end;
                }
                default -> open.element().write(HexFormat.fromHexDigits(text, i, ++i + 1));
            }
        }
        return open.element().toByteArray();
    }

    /** Returns the reason code of the CONNACK or DISCONNECT with which the bytes begin. */
    static int reason(byte[] packet) {
        int body = packet[1] < 0 ? 3 : 2;
        assertThat(packet[0] & 0xFF).as("the packet type").isIn(0x20, 0xE0);
        return packet[packet[0] == 0x20 ? body + 1 : body] & 0xFF;
    }

    static MqttMessage message(String topic, int payloadBytes) {
        return MqttMessage.newBuilder()
                .setTopic(topic)
                .setPayload(ByteString.copyFrom(new byte[payloadBytes]))
                .build();
    }

    static ToDevice.Deliver delivery(int packetId, int qos, MqttMessage message) {
        return new ToDevice.Deliver(packetId, message, qos, false, false, List.of());
    }
}
