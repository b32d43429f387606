// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.io.IOException;
import java.nio.ByteBuffer;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import net.jpountz.xxhash.XXHash32;
import net.jpountz.xxhash.XXHashFactory;

/**
 * The LZ4 frame format as Kafka's clients use it: independent blocks, no dictionary.
 *
 * <pre>
 * magic 0x184d2204 | FLG | BD | [content size int64] | header checksum int8
 * | block...  | end mark int32 0 | [content checksum int32]
 * block: size int32, highest bit: stored as is | bytes | [block checksum int32]
 * </pre>
 *
 * Integers are little-endian. The batch's CRC32C covers everything, so that the content checksum is not checked again. <i>Confined to one thread.</i>
 */
final class Lz4Frame implements BlockDecoder {
    private static final int MAGIC = 0x184d2204;
    private static final int FLG_VERSION = 0x40;
    private static final int FLG_VERSION_MASK = 0xc0;
    private static final int FLG_INDEPENDENT = 0x20;
    private static final int FLG_BLOCK_CHECKSUM = 0x10;
    private static final int FLG_CONTENT_SIZE = 0x08;
    private static final int FLG_CONTENT_CHECKSUM = 0x04;
    private static final int FLG_DICTIONARY = 0x01;
    private static final int FLG_RESERVED = 0x02;
    private static final int BD_RESERVED = 0x8f;
    private static final int BD_64_KIB = 4;
    private static final int BD_SHIFT = 4;
    private static final int BLOCK_BYTES = 64 * 1024;
    private static final int STORED = 0x80000000;
    /** One byte of a length codes at most 255 bytes; the rest is a literal and the end of a match. */
    private static final int RATIO_MAX = 255;

    private static final int RATIO_SLACK_BYTES = 64;

    private static final LZ4Factory LZ4 = LZ4Factory.fastestInstance();
    private static final LZ4Compressor COMPRESSOR = LZ4.fastCompressor();
    private static final LZ4SafeDecompressor DECOMPRESSOR = LZ4.safeDecompressor();
    private static final XXHash32 HASH = XXHashFactory.fastestInstance().hash32();

    private final ByteBuffer source;
    private final boolean isStrict;
    private final int end;
    private final int flags;
    private final int blockMax;
    private int position;
    private boolean hadEmptyBlock;

    /** @param isStrict whether to refuse a readable frame that Kafka's Java consumer cannot read */
    Lz4Frame(ByteBuffer source, boolean isStrict) throws IOException {
        this.source = source;
        this.isStrict = isStrict;
        this.position = source.position();
        this.end = source.limit();
        if (readInt() != MAGIC) {
            throw new IOException("the data is not an LZ4 frame");
        }
        int descriptorAt = position;
        require(2);
        flags = source.get(position++);
        int blockDescriptor = source.get(position++);
        blockMax = blockMax(blockDescriptor);
        if (isStrict && ((flags & FLG_RESERVED) != 0 || (blockDescriptor & BD_RESERVED) != 0)) {
            throw new IOException("the frame header has reserved bits set");
        }
        if ((flags & FLG_VERSION_MASK) != FLG_VERSION || (flags & FLG_DICTIONARY) != 0) {
            throw new IOException("frame flags 0x" + Integer.toHexString(flags & 0xff) + " are not supported");
        }
        if ((flags & FLG_INDEPENDENT) == 0) {
            throw new IOException("linked blocks are not supported");
        }
        if ((flags & FLG_CONTENT_SIZE) != 0) {
            skip(Long.BYTES);
        }
        byte headerChecksum = (byte) (HASH.hash(source, descriptorAt, position - descriptorAt, 0) >>> 8);
        require(1);
        if (source.get(position++) != headerChecksum) {
            throw new IOException("the frame header checksum does not match");
        }
    }

    static void compress(byte[] source, int at, int length, ByteSink target) {
        target.writeIntLittleEndian(MAGIC);
        byte[] descriptor = {FLG_VERSION | FLG_INDEPENDENT, BD_64_KIB << BD_SHIFT};
        target.write(descriptor, 0, descriptor.length);
        target.write(HASH.hash(descriptor, 0, descriptor.length, 0) >>> 8);
        for (int done = 0; done < length; done += BLOCK_BYTES) {
            int block = Math.min(BLOCK_BYTES, length - done);
            int sizeAt = target.size();
            target.reserve(Integer.BYTES + COMPRESSOR.maxCompressedLength(block));
            target.skip(Integer.BYTES);
            int size = COMPRESSOR.compress(source, at + done, block, target.array(), target.size());
            if (size < block) {
                putSize(target.array(), sizeAt, size);
                target.skip(size);
            } else {
                putSize(target.array(), sizeAt, block | STORED);
                target.write(source, at + done, block);
            }
        }
        target.writeIntLittleEndian(0);
    }

    /** Corrects the header checksum of a frame in message format 0, where Kafka computed it over the magic number too. */
    static void repairHeaderChecksum(byte[] frame) {
        int descriptorAt = Integer.BYTES;
        boolean hasSize = frame.length > descriptorAt && (frame[descriptorAt] & FLG_CONTENT_SIZE) != 0;
        int length = 2 + (hasSize ? Long.BYTES : 0);
        if (frame.length > descriptorAt + length) {
            frame[descriptorAt + length] = (byte) (HASH.hash(frame, descriptorAt, length, 0) >>> 8);
        }
    }

    @Override
    public boolean next(ByteSink target) throws IOException {
        int sizeField = readInt();
        if (sizeField == 0) {
            skip((flags & FLG_CONTENT_CHECKSUM) == 0 ? 0 : Integer.BYTES);
            return false;
        }
        int blockAt = position;
        int sizeBefore = target.size();
        block(sizeField, target);
        if (target.size() == sizeBefore) {
            hadEmptyBlock = true;
        } else if (isStrict && hadEmptyBlock) {
            throw new IOException("data follows an empty block, which Kafka's clients take for the end");
        }
        if ((flags & FLG_BLOCK_CHECKSUM) != 0) {
            int checksum = readInt();
            if (isStrict && checksum != HASH.hash(source, blockAt, sizeField & ~STORED, 0)) {
                throw new IOException("a block checksum does not match");
            }
        }
        return true;
    }

    private void block(int sizeField, ByteSink target) throws IOException {
        int size = sizeField & ~STORED;
        if (size > blockMax) {
            throw new IOException("a block has " + size + " bytes, but the frame allows at most " + blockMax);
        }
        require(size);
        if ((sizeField & STORED) != 0) {
            target.skip(size);
            source.get(position, target.array(), target.size() - size, size);
        } else {
            int most = (int) Math.min(blockMax, (long) size * RATIO_MAX + RATIO_SLACK_BYTES);
            int allowed = Math.min(most, target.room());
            target.reserve(allowed);
            try {
                ByteBuffer output = ByteBuffer.wrap(target.array());
                target.skip(DECOMPRESSOR.decompress(source, position, size, output, target.size(), allowed));
            } catch (LZ4Exception e) {
                target.reserve(most); // throws when the limit, not the input, was the reason
                throw e;
            }
        }
        position += size;
    }

    private static int blockMax(int blockDescriptor) throws IOException {
        int code = blockDescriptor >>> BD_SHIFT & 0x07;
        if (code < BD_64_KIB) {
            throw new IOException("block size code " + code + " is invalid");
        }
        return BLOCK_BYTES << 2 * (code - BD_64_KIB);
    }

    private int readInt() throws IOException {
        require(Integer.BYTES);
        int value = Integer.reverseBytes(source.getInt(position));
        position += Integer.BYTES;
        return value;
    }

    private void skip(int count) throws IOException {
        require(count);
        position += count;
    }

    private void require(int count) throws IOException {
        if (count > end - position) {
            throw new IOException(
                    "the frame is truncated: " + count + " bytes are needed, but only " + (end - position) + " remain");
        }
    }

    private static void putSize(byte[] target, int at, int value) {
        target[at] = (byte) value;
        target[at + 1] = (byte) (value >>> 8);
        target[at + 2] = (byte) (value >>> 16);
        target[at + 3] = (byte) (value >>> 24);
    }
}
