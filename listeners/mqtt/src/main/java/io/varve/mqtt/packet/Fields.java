// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.packet;

import static io.varve.broker.mqtt.device.DeviceRefusal.malformed;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;

/** Steps over the fields of a packet without copying them, and refuses those that are cut off or badly encoded. */
final class Fields {
    private final ByteBuf bytes;
    private final int end;
    private int position;

    Fields(ByteBuf bytes, int position, int end) {
        this.bytes = bytes;
        this.position = position;
        this.end = end;
    }

    boolean hasMore() {
        return position < end;
    }

    int oneByte() {
        return bytes.getUnsignedByte(take(1));
    }

    int twoBytes() {
        return bytes.getUnsignedShort(take(2));
    }

    long fourBytes() {
        return bytes.getUnsignedInt(take(4));
    }

    int variableInteger() {
        int value = 0;
        for (int shift = 0; shift < 28; shift += 7) {
            int digit = oneByte();
            if (digit == 0 && shift > 0) {
                throw malformed("a variable byte integer is not in its shortest form");
            }
            value |= (digit & 0x7F) << shift;
            if (digit < 0x80) {
                return value;
            }
        }
        throw malformed("a variable byte integer has more than 4 bytes");
    }

    /** Returns the properties that begin here, and steps over them. */
    Fields properties() {
        int start = take(variableInteger());
        return new Fields(bytes, start, position);
    }

    /** Steps over binary data, and returns its length. */
    int binary() {
        int length = twoBytes();
        take(length);
        return length;
    }

    /** Steps over a string, and returns its length in bytes. */
    int text() {
        int length = binary();
        int start = position - length;
        boolean printableAscii = bytes.forEachByte(start, length, c -> c >= ' ' && c <= '~') < 0;
        if (!printableAscii
                && !(ByteBufUtil.isText(bytes, start, length, UTF_8)
                        && isAllowed(bytes.toString(start, length, UTF_8)))) {
            throw malformed("a string is not valid UTF-8, or contains a control character or a noncharacter");
        }
        return length;
    }

    /** Clients may close their connection on the other characters, so a publisher could use them to disconnect subscribers (MQTT 5, 5.4.9). */
    static boolean isAllowed(String text) {
        for (int i = 0; i < text.length(); ) {
            int c = text.codePointAt(i);
            if (Character.isISOControl(c) || (c >= 0xFDD0 && c <= 0xFDEF) || (c & 0xFFFE) == 0xFFFE) {
                return false;
            }
            i += Character.charCount(c);
        }
        return true;
    }

    private int take(int length) {
        if (length > end - position) {
            throw malformed("a field needs " + length + " bytes, but only " + (end - position) + " are left");
        }
        position += length;
        return position - length;
    }
}
