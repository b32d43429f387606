// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.GZIPInputStream;

/** Reads gzip with the JDK's stream, as Kafka's Java clients do. <i>Confined to one thread.</i> */
final class GzipDecoder extends GZIPInputStream implements BlockDecoder {
    private static final int INPUT_BYTES = 2048;

    /** The JDK's {@code read} calls itself for each empty member, so thousands of them would overflow a reader's stack. */
    private static final int EMPTY_MEMBERS_MAX = 100;

    private int nestedReads;

    GzipDecoder(ByteBuffer source) throws IOException {
        super(new Input(source), INPUT_BYTES);
    }

    @Override
    public boolean next(ByteSink target) throws IOException {
        nestedReads = 0;
        int room = target.reserveBlock();
        int count = room == 0 ? read(new byte[1], 0, 1) : read(target.array(), target.size(), room);
        target.skip(Math.max(0, count));
        return count >= 0;
    }

    @Override
    public int read(byte[] target, int at, int length) throws IOException {
        if (nestedReads++ > EMPTY_MEMBERS_MAX) {
            throw new IOException("the stream has too many empty members in a row");
        }
        return super.read(target, at, length);
    }

    private static final class Input extends InputStream {
        private final ByteBuffer source;

        Input(ByteBuffer source) {
            this.source = source;
        }

        @Override
        public int read() {
            return source.hasRemaining() ? source.get() & 0xff : -1;
        }

        @Override
        public int read(byte[] target, int at, int length) {
            int count = Math.min(length, source.remaining());
            source.get(target, at, count);
            return count == 0 && length > 0 ? -1 : count;
        }

        @Override
        public int available() {
            return source.remaining();
        }
    }
}
