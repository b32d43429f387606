// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Reads one segment of the Raft log as Ratis does.
 *
 * <pre>
 * "RaftLog1"                                   8 bytes
 * entries: length varint | LogEntryProto | CRC32C (4 bytes, big-endian) of length and entry
 * zeros to the end of the file (allocated in advance)
 * </pre>
 */
final class SegmentScan {

    private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
    private static final int CRC_LENGTH = Integer.BYTES;
    /** Every entry begins with its term: field 1, varint. */
    private static final byte FIRST_TAG = 0x08;

    private final byte[] bytes;
    private final int maxEntryLength;

    private int position = HEADER.length;
    private long nextIndex;
    private String damage = "";

    SegmentScan(Path file, long firstIndex, int maxEntryLength) throws IOException {
        this(Files.readAllBytes(file), firstIndex, maxEntryLength);
    }

    SegmentScan(byte[] bytes, long firstIndex, int maxEntryLength) {
        this(bytes, firstIndex, maxEntryLength, entry -> {});
    }

    private SegmentScan(byte[] bytes, long firstIndex, int maxEntryLength, Consumer<LogEntryProto> onEntry) {
        this.bytes = bytes;
        this.nextIndex = firstIndex;
        this.maxEntryLength = maxEntryLength;
        if (bytes.length < HEADER.length || !Arrays.equals(bytes, 0, HEADER.length, HEADER, 0, HEADER.length)) {
            damage = "its header is damaged";
            position = 0;
        } else {
            run(onEntry);
        }
    }

    /** Returns the entries of a segment up to the first damage, without those beyond the end that its name gives. */
    static List<LogEntryProto> entries(LogSegmentFile segment, int maxEntryLength) throws IOException {
        var entries = new ArrayList<LogEntryProto>();
        var unused = new SegmentScan(Files.readAllBytes(segment.file()), segment.first(), maxEntryLength, entries::add);
        entries.removeIf(entry -> !segment.isOpen() && entry.getIndex() > segment.last());
        return entries;
    }

    /** Returns whether only zeros follow the place of the header. */
    static boolean isBlank(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        return IntStream.range(HEADER.length, bytes.length).allMatch(i -> bytes[i] == 0);
    }

    private void run(Consumer<LogEntryProto> onEntry) {
        while (position < bytes.length && bytes[position] != 0) {
            int end = entryEnd(position);
            var entry = end < 0 ? null : entryAt(position, end);
            if (entry == null) {
                damage = "entry " + nextIndex + " at byte " + position + " is damaged";
                return;
            }
            if (entry.getIndex() != nextIndex) {
                damage = "found entry " + entry.getIndex() + " where entry " + nextIndex + " was expected";
                return;
            }
            onEntry.accept(entry);
            nextIndex++;
            position = end;
        }
        for (int i = position; i < bytes.length; i++) {
            if (bytes[i] != 0) {
                damage = "zeros at byte " + position + " are followed by data at byte " + i;
                return;
            }
        }
    }

    /** Returns a description of the damage, or an empty string. */
    String damage() {
        return damage;
    }

    /** Returns the index after the last valid entry. */
    long nextIndex() {
        return nextIndex;
    }

    /** Returns the file position at which the valid data ends. */
    int position() {
        return position;
    }

    /**
     * A summary of the intact entries after the damage.
     *
     * @param lastIndex their highest index, or -1
     * @param commitIndex the highest leader commit index that they record, or -1
     */
    record Behind(long lastIndex, long commitIndex) {}

    Behind behindDamage() {
        long last = -1;
        long committed = -1;
        int end = bytes.length;
        while (end > position && bytes[end - 1] == 0) {
            end--;
        }
        for (int at = Math.max(position, HEADER.length); at < end; at++) {
            int entryEnd = bytes[at] == 0 ? -1 : entryEnd(at);
            if (entryEnd < 0) {
                continue;
            }
            var entry = entryAt(at, entryEnd);
            if (entry != null) {
                last = Math.max(last, entry.getIndex());
                committed = Math.max(
                        committed,
                        entry.hasMetadataEntry() ? entry.getMetadataEntry().getCommitIndex() : -1);
            }
        }
        return new Behind(last, committed);
    }

    /** Returns the end of an entry that begins at this position, or -1 if none can begin there. */
    private int entryEnd(int at) {
        int varint = varintLength(at);
        if (varint < 0) {
            return -1;
        }
        long length = varint(at, varint);
        long end = at + varint + length + CRC_LENGTH;
        boolean plausible = length > 0 && length <= maxEntryLength && end <= bytes.length;
        return plausible && bytes[at + varint] == FIRST_TAG ? (int) end : -1;
    }

    private @Nullable LogEntryProto entryAt(int at, int end) {
        var crc = new CRC32C();
        crc.update(bytes, at, end - CRC_LENGTH - at);
        if ((int) crc.getValue() != ByteBuffer.wrap(bytes).getInt(end - CRC_LENGTH)) {
            return null;
        }
        int from = at + varintLength(at);
        try {
            return LogEntryProto.parseFrom(UnsafeByteOperations.unsafeWrap(bytes, from, end - CRC_LENGTH - from));
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    private int varintLength(int at) {
        for (int i = 0; i < 5 && at + i < bytes.length; i++) {
            if (bytes[at + i] >= 0) {
                return i + 1;
            }
        }
        return -1;
    }

    private long varint(int at, int length) {
        long value = 0;
        for (int i = 0; i < length; i++) {
            value |= (bytes[at + i] & 0x7fL) << (7 * i);
        }
        return value;
    }
}
