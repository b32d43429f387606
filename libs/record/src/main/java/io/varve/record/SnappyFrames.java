// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.xerial.snappy.Snappy;

/**
 * Snappy as Java clients frame it: a 16-byte header, then blocks of [compressed length int32][raw snappy]. Other clients send one raw block without a
 * header, which is read too. <i>Confined to one thread.</i>
 */
final class SnappyFrames implements BlockDecoder {
    private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
    private static final int VERSION = 1;
    private static final int OLDEST_READER_VERSION = 1;
    private static final int HEADER_BYTES = MAGIC.length + 2 * Integer.BYTES;
    private static final int BLOCK_BYTES = 32 * 1024;
    /** The best a snappy block can do is 64 bytes for 3; a block that declares more is damaged. */
    private static final int RATIO_MAX = 32;

    private static final long MAGIC_BITS = ByteBuffer.wrap(MAGIC).getLong();
    private static final ArraySource INPUT = new ThreadArray();

    private final ByteBuffer source;
    private final boolean isFramed;

    SnappyFrames(ByteBuffer source) {
        this.source = source;
        int at = source.position();
        this.isFramed = source.remaining() >= HEADER_BYTES && source.getLong(at) == MAGIC_BITS;
        if (isFramed) {
            source.position(at + HEADER_BYTES);
        }
    }

    static void compress(byte[] source, int at, int length, ByteSink target) {
        target.write(MAGIC, 0, MAGIC.length);
        target.writeIntBigEndian(VERSION);
        target.writeIntBigEndian(OLDEST_READER_VERSION);
        for (int done = 0; done < length; done += BLOCK_BYTES) {
            int block = Math.min(BLOCK_BYTES, length - done);
            byte[] compressed = new byte[Snappy.maxCompressedLength(block)];
            try {
                int size = Snappy.compress(source, at + done, block, compressed, 0);
                target.writeIntBigEndian(size);
                target.write(compressed, 0, size);
            } catch (IOException e) {
                throw new IllegalStateException("snappy cannot compress " + block + " bytes", e);
            }
        }
    }

    @Override
    public boolean next(ByteSink target) throws IOException {
        if (!source.hasRemaining()) {
            return false;
        }
        if (isFramed && source.remaining() < Integer.BYTES) {
            throw new IOException("only " + source.remaining() + " bytes remain where a block length is expected");
        }
        int size = isFramed ? source.getInt() : source.remaining();
        if (size < 0 || size > source.remaining()) {
            throw new IOException("a block declares " + size + " bytes, but only " + source.remaining() + " remain");
        }
        int at = source.position();
        source.position(at + size);
        if (source.hasArray()) {
            block(source.array(), source.arrayOffset() + at, size, target);
        } else {
            byte[] input = INPUT.take(size);
            source.get(at, input, 0, size);
            block(input, 0, size, target);
            INPUT.recycle(input);
        }
        return true;
    }

    private static void block(byte[] source, int at, int size, ByteSink target) throws IOException {
        int declared = Snappy.uncompressedLength(source, at, size);
        if (declared < 0 || declared > (long) size * RATIO_MAX) {
            throw new IOException("a block of " + size + " bytes declares the invalid uncompressed size " + declared);
        }
        // The native decoder writes exactly what is declared, or fails; so the room must be there.
        target.reserve(declared);
        target.skip(Snappy.uncompress(source, at, size, target.array(), target.size()));
    }
}
