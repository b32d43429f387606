// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;

/** Compresses a record without a copy of its value, of which {@link BatchBuilder} would make up to three. <i>Thread-safe.</i> */
public final class LargeRecords {
    private LargeRecords() {}

    /**
     * Returns the batch with this value in its record, compressed with zstd.
     *
     * @param batch uncompressed and from {@link BatchBuilder}, with one record that has no value
     * @param keyBytes the length of that record's key; -1 if it has none
     */
    public static ByteBuffer withValue(ByteBuffer batch, int keyBytes, ByteBuffer value) {
        byte[] bytes = batch.array();
        int bodyAt = BatchHeader.SIZE_BYTES + 1;
        while (bytes[bodyAt - 1] < 0) { // the record's length
            bodyAt++;
        }
        // The attributes, both deltas and the missing value have one byte each.
        int valueAt = bodyAt + 3 + Varints.sizeOf(keyBytes) + Math.max(0, keyBytes);
        byte[] length = new byte[Varints.INT_BYTES_MAX];
        ByteSink sink = new ByteSink(batch.limit(), Integer.MAX_VALUE);
        sink.skip(BatchHeader.SIZE_BYTES);
        try (OutputStream out = new ZstdOutputStreamNoFinalizer(sink)) {
            int bodyBytes = batch.limit() - bodyAt - 1 + Varints.sizeOf(value.remaining()) + value.remaining();
            out.write(length, 0, Varints.put(length, 0, bodyBytes));
            out.write(bytes, bodyAt, valueAt - bodyAt);
            out.write(length, 0, Varints.put(length, 0, value.remaining()));
            Channels.newChannel(out).write(value.duplicate());
            out.write(bytes, valueAt + 1, batch.limit() - valueAt - 1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (LinkageError e) {
            throw new CodecMissingException(BatchCodec.ZSTD, e);
        }
        return Recompression.withHeader(sink, batch, BatchCodec.ZSTD);
    }
}
