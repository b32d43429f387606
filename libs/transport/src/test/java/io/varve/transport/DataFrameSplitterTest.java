// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DataFrameSplitterTest {
    private static final int FRAME_BYTES_MAX = 300;

    @Test
    void shouldKeepTheMeaningOfAConnectionWhereverReadsEnd() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            int prefaceBytes = seed % 2 * 24;
            ByteBuf wire = Unpooled.buffer().writeZero(prefaceBytes);
            for (int i = 0; i < 20; i++) {
                byte[] payload = new byte[random.nextInt(random.nextBoolean() ? 3 : FRAME_BYTES_MAX + 50)];
                random.nextBytes(payload);
                wire.writeMedium(payload.length)
                        .writeByte(random.nextInt(4) == 0 ? random.nextInt(10) : 0)
                        .writeByte(random.nextInt(4) == 0 ? random.nextInt(10) : 0)
                        .writeInt(random.nextInt(4))
                        .writeBytes(payload);
            }
            String sent = meaning(wire.duplicate().skipBytes(prefaceBytes));
            EmbeddedChannel channel = new EmbeddedChannel(new DataFrameSplitter(prefaceBytes > 0, FRAME_BYTES_MAX));
            while (wire.isReadable()) {
                int size = random.nextInt(random.nextBoolean() ? 12 : 400);
                channel.writeInbound(wire.readSlice(Math.min(size, wire.readableBytes())));
            }
            assertThat(meaning(passedOn(channel).skipBytes(prefaceBytes)))
                    .as("seed %d", seed)
                    .isEqualTo(sent);
        }
    }

    @Test
    void shouldLeaveNoIncompleteDataFrameToMerge() {
        EmbeddedChannel channel = new EmbeddedChannel(new DataFrameSplitter(false, FRAME_BYTES_MAX));
        channel.writeInbound(
                Unpooled.buffer().writeMedium(3).writeShort(0).writeInt(5).writeByte(0xaa));
        assertThat(ByteBufUtil.hexDump(passedOn(channel))).isEqualTo("000001" + "0000" + "00000005" + "aa");
        channel.writeInbound(Unpooled.buffer().writeShort(0xbbcc));
        assertThat(ByteBufUtil.hexDump(passedOn(channel))).isEqualTo("000002" + "0000" + "00000005" + "bbcc");
    }

    private static ByteBuf passedOn(EmbeddedChannel channel) {
        ByteBuf all = Unpooled.buffer();
        for (ByteBuf next = channel.readInbound(); next != null; next = channel.readInbound()) {
            all.writeBytes(next);
        }
        return all;
    }

    /** Lists each byte of valid, plain DATA frames with its stream, and every other frame as a whole. */
    private static String meaning(ByteBuf wire) {
        StringBuilder text = new StringBuilder();
        while (wire.isReadable()) {
            int length = wire.getUnsignedMedium(wire.readerIndex());
            ByteBuf frame = wire.readSlice(9 + length);
            if (frame.getShort(3) == 0 && frame.getInt(5) > 0 && length > 0 && length <= FRAME_BYTES_MAX) {
                for (int i = 0; i < length; i++) {
                    text.append(frame.getInt(5))
                            .append(':')
                            .append(frame.getByte(9 + i))
                            .append(' ');
                }
            } else {
                text.append(ByteBufUtil.hexDump(frame)).append('\n');
            }
        }
        return text.toString();
    }
}
