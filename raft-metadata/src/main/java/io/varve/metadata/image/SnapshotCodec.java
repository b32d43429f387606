// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.varve.proto.metadata.v1.ImageRecord;
import io.varve.proto.metadata.v1.SnapshotHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Converts a whole image to bytes and back. Equal images give equal bytes on every node.
 *
 * <pre>
 * magic "VarveMet"  8 bytes
 * version           4 bytes, big-endian: 1
 * SnapshotHeader    length as varint, then the message
 * ImageRecord...    record_count times: length as varint, then the message
 * CRC32C            4 bytes, big-endian: of everything before it
 * </pre>
 */
public final class SnapshotCodec {

    private static final byte[] MAGIC = "VarveMet".getBytes(StandardCharsets.US_ASCII);
    private static final int VERSION = 1;
    private static final int PREAMBLE_LENGTH = MAGIC.length + Integer.BYTES;
    private static final int CRC_LENGTH = Integer.BYTES;

    private SnapshotCodec() {}

    public static byte[] encode(MetadataImage image) {
        var records = image.records();
        var bytes = new ByteArrayOutputStream(64 * (records.size() + 1));
        bytes.writeBytes(beginning(image, records.size()));
        write(records, bytes);
        int crc = crc(bytes.toByteArray(), bytes.size());
        bytes.writeBytes(ByteBuffer.allocate(CRC_LENGTH).putInt(crc).array());
        return bytes.toByteArray();
    }

    /** Returns the bytes that precede the records: the magic number, the version and the header. */
    static byte[] beginning(MetadataImage image, int records) {
        var header = SnapshotHeader.newBuilder()
                .setIndex(image.index())
                .setTerm(image.term())
                .setRecordCount(records)
                .build();
        var bytes = new ByteArrayOutputStream();
        bytes.writeBytes(
                ByteBuffer.allocate(PREAMBLE_LENGTH).put(MAGIC).putInt(VERSION).array());
        try {
            header.writeDelimitedTo(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
        return bytes.toByteArray();
    }

    static void write(List<MetadataRecord> records, OutputStream to) {
        try {
            var out = CodedOutputStream.newInstance(to);
            out.useDeterministicSerialization();
            for (var r : records) {
                out.writeMessageNoTag(RecordCodec.encode(r));
            }
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
    }

    /** Returns the CRC32C at the end of this image's snapshot. */
    public static int crc(MetadataImage image) {
        return new ImageCrc().of(image);
    }

    /** @throws SnapshotException if the bytes are damaged, are not a snapshot, or were written in a newer format */
    public static MetadataImage decode(byte[] bytes) throws SnapshotException {
        if (bytes.length < PREAMBLE_LENGTH + CRC_LENGTH) {
            throw new SnapshotException("the metadata snapshot is too short: it has only " + bytes.length + " bytes");
        }
        var preamble = ByteBuffer.wrap(bytes, 0, PREAMBLE_LENGTH);
        for (byte expected : MAGIC) {
            if (preamble.get() != expected) {
                throw new SnapshotException("the file is not a metadata snapshot: its magic number is wrong");
            }
        }
        int bodyEnd = bytes.length - CRC_LENGTH;
        int stored = ByteBuffer.wrap(bytes).getInt(bodyEnd);
        int computed = crc(bytes, bodyEnd);
        if (stored != computed) {
            throw new SnapshotException(String.format(
                    "the metadata snapshot is damaged: its computed CRC is %08x, but the stored CRC is %08x",
                    computed, stored));
        }
        int version = preamble.getInt();
        if (version != VERSION) {
            throw new SnapshotException("the metadata snapshot has version " + version
                    + ", but this release supports only version " + VERSION);
        }
        try {
            return body(CodedInputStream.newInstance(bytes, PREAMBLE_LENGTH, bodyEnd - PREAMBLE_LENGTH));
        } catch (IOException | IllegalArgumentException e) {
            throw new SnapshotException("the metadata snapshot cannot be read: " + e.getMessage(), e);
        }
    }

    private static MetadataImage body(CodedInputStream in) throws IOException {
        var header = SnapshotHeader.parseFrom(in.readByteArray());
        var image = MetadataImage.EMPTY;
        var shared = new SharedValues();
        for (int i = 0; i < header.getRecordCount(); i++) {
            image = image.plus(shared.in(RecordCodec.decode(ImageRecord.parseFrom(in.readByteArray()))));
        }
        if (!in.isAtEnd()) {
            throw new IllegalArgumentException(
                    "extra bytes follow the last of " + header.getRecordCount() + " records");
        }
        return image.at(header.getIndex(), header.getTerm());
    }

    private static int crc(byte[] bytes, int length) {
        var crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    /** A snapshot that must not be used. */
    public static final class SnapshotException extends IOException {

        private static final long serialVersionUID = 1L;

        SnapshotException(String message) {
            super(message);
        }

        SnapshotException(String message, Throwable cause) {
            super(message, cause);
        }
    }
}
