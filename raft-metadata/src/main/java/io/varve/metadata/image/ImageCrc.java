// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.io.OutputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.zip.CRC32C;

/** Computes {@link SnapshotCodec#crc} for successive images, and encodes only the topics that have changed. <i>Thread-safe.</i> */
public final class ImageCrc {

    // A CRC32C is a polynomial modulo this one. Bit 31 is x^0.
    private static final int POLYNOMIAL = 0x82f63b78;
    private static final int ONE = 1 << 31;
    private static final int[] SQUARES = squares(); // x^(2^i)
    private static final int LOG2_BITS_OF_BYTE = 3;

    private Map<UUID, Piece> pieces = Map.of(); // guarded by this

    /**
     * The CRC of one topic's records.
     *
     * @param shift x to the power of their length in bits, by which the CRC of the preceding bytes is multiplied
     */
    private record Piece(TopicImage topic, int crc, int shift) {}

    public synchronized int of(MetadataImage image) {
        var next = new HashMap<UUID, Piece>();
        int records = 0;
        for (var topic : image.topics().all()) {
            var known = pieces.get(topic.id());
            next.put(topic.id(), known != null && known.topic() == topic ? known : piece(topic));
            records += topic.recordCount();
        }
        pieces = next;
        var before = image.recordsBeforeTopics();
        var after = image.recordsAfterTopics();
        var beginning = new Sum();
        beginning.crc.update(SnapshotCodec.beginning(image, records + before.size() + after.size()));
        SnapshotCodec.write(before, beginning);
        int crc = beginning.value();
        for (var topic : image.topics().all()) {
            var piece = next.get(topic.id());
            if (piece != null) {
                crc = multiply(piece.shift(), crc) ^ piece.crc();
            }
        }
        var end = new Sum();
        SnapshotCodec.write(after, end);
        return multiply(shift(end.bytes), crc) ^ end.value();
    }

    private static Piece piece(TopicImage topic) {
        var sum = new Sum();
        SnapshotCodec.write(topic.records(), sum);
        return new Piece(topic, sum.value(), shift(sum.bytes));
    }

    /** Computes the CRC and the length of the bytes written, without storing them. */
    private static final class Sum extends OutputStream {
        private final CRC32C crc = new CRC32C();
        private long bytes;

        @Override
        public void write(int b) {
            crc.update(b);
            bytes++;
        }

        @Override
        public void write(byte[] from, int offset, int length) {
            crc.update(from, offset, length);
            bytes += length;
        }

        int value() {
            return (int) crc.getValue();
        }
    }

    private static int[] squares() {
        var squares = new int[Long.SIZE];
        squares[0] = ONE >>> 1;
        for (int i = 1; i < squares.length; i++) {
            squares[i] = multiply(squares[i - 1], squares[i - 1]);
        }
        return squares;
    }

    private static int shift(long bytes) {
        int product = ONE;
        int i = LOG2_BITS_OF_BYTE;
        for (long left = bytes; left != 0; left >>>= 1) {
            if ((left & 1) != 0) {
                product = multiply(SQUARES[i], product);
            }
            i++;
        }
        return product;
    }

    private static int multiply(int a, int b) {
        int product = 0;
        int factor = b;
        for (int left = a; left != 0; left <<= 1) {
            if (left < 0) {
                product ^= factor;
            }
            factor = (factor & 1) == 0 ? factor >>> 1 : (factor >>> 1) ^ POLYNOMIAL;
        }
        return product;
    }
}
