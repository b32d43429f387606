// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * The format of a group, which is the unit that the journal writes and flushes. Each group begins at a multiple of 4 KiB in its file.
 *
 * <pre>
 * 0  magic           int32
 * 4  crc             uint32  CRC32C of the directory id and the following fields, without the batches, which have their own CRCs.
 *                            The id keeps a producer's bytes, or another directory's group, from passing as a group.
 * 8  sequence        int64   higher than that of every earlier group, across files
 * 16 previous        int64   the sequence of the last flushed group; any groups in between failed
 * 24 floor           int64   the lowest sequence that is still needed
 * 32 entry count     int32
 * 36 reserved        int32
 * 40 entries         topic id (16), partition int32, size int32 (bytes of a batch, or TRUNCATION), offset int64,
 *                    the batch's own CRC32C uint32, reserved int32
 *    batches         in the order of the entries
 * </pre>
 */
final class GroupFormat {
    static final int BLOCK_BYTES = 4096;
    static final int GROUP_MAGIC = 0x5652_4752; // VRGR
    static final int CRC_AT = Integer.BYTES;
    static final int SEQUENCE_AT = CRC_AT + Integer.BYTES;
    static final int PREVIOUS_AT = SEQUENCE_AT + Long.BYTES;
    static final int FLOOR_AT = PREVIOUS_AT + Long.BYTES;
    static final int COUNT_AT = FLOOR_AT + Long.BYTES;
    static final int ENTRIES_AT = COUNT_AT + 2 * Integer.BYTES;
    static final int ENTRY_BYTES = 2 * Long.BYTES + 2 * Integer.BYTES + Long.BYTES + 2 * Integer.BYTES;
    /** The size field of a truncation entry. It cancels the log's earlier batches in the journal from the entry's offset on. */
    static final int TRUNCATION = -1;

    /** No group has this many entries, so a higher count is corrupt. */
    static final int MAX_ENTRIES = 64 << 10;

    /**
     * One entry of a group: a batch or a truncation. The CRC distinguishes the batch from one that an earlier use of the file left at the
     * same position.
     */
    record Entry(LogId log, int sizeBytes, long offset, int crc) {
        static Entry truncation(LogId log, long offset) {
            return new Entry(log, TRUNCATION, offset, 0);
        }
    }

    private GroupFormat() {}

    static long aligned(long position) {
        return (position + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    }

    static ByteBuffer header(UUID directoryId, long sequence, long previous, long floor, List<Entry> entries) {
        ByteBuffer header = ByteBuffer.allocate(ENTRIES_AT + entries.size() * ENTRY_BYTES);
        header.putInt(GROUP_MAGIC).putInt(0).putLong(sequence).putLong(previous).putLong(floor);
        header.putInt(entries.size()).putInt(0);
        for (Entry entry : entries) {
            entry.log().writeTo(header).putInt(entry.sizeBytes()).putLong(entry.offset());
            header.putInt(entry.crc()).putInt(0);
        }
        return header.putInt(CRC_AT, crc(directoryId, header)).flip();
    }

    /** Returns the entry at {@code index} of a complete header. */
    static Entry entry(ByteBuffer header, int index) {
        ByteBuffer in = header.slice(ENTRIES_AT + index * ENTRY_BYTES, ENTRY_BYTES);
        return new Entry(LogId.read(in), in.getInt(), in.getLong(), in.getInt());
    }

    static int crc(UUID directoryId, ByteBuffer header) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(directoryId.getMostSignificantBits())
                .putLong(directoryId.getLeastSignificantBits())
                .flip());
        crc.update(header.array(), SEQUENCE_AT, header.capacity() - SEQUENCE_AT);
        return (int) crc.getValue();
    }
}
