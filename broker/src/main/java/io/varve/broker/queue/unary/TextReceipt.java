// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.ClientText;
import io.varve.proto.Uuids;
import io.varve.proto.v1.AckRange;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.WorkReceipt;
import io.varve.queue.core.Receipt;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The receipt of one record that {@code Receive} returned. Its text is the URL-safe Base64 of a version byte, the
 * fields, and a CRC-32C that also covers the queue's name. Two queues can have the same epochs and acquisitions, so
 * without that checksum a receipt that is sent to the wrong queue could accept a record there. It is no secret: ACLs
 * decide who may acknowledge. <i>Immutable.</i>
 */
record TextReceipt(UUID topicId, int partition, long offset, Receipt receipt) {
    private static final byte VERSION = 1;
    private static final int FIELDS_BYTES = 1 + Uuids.SIZE_BYTES + Integer.BYTES + 3 * Long.BYTES;
    private static final Pattern FORM = Pattern.compile("[A-Za-z0-9_-]{66}");
    private static final int QUOTED_CHARS_MAX = 80;

    String text(String queue) {
        ByteBuffer bytes = ByteBuffer.allocate(FIELDS_BYTES + Integer.BYTES)
                .put(VERSION)
                .putLong(topicId.getMostSignificantBits())
                .putLong(topicId.getLeastSignificantBits())
                .putInt(partition)
                .putLong(offset)
                .putLong(receipt.stateEpoch())
                .putLong(receipt.acquisition());
        bytes.putInt(checksum(bytes, queue));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    /** @throws BrokerException if this queue did not issue the text */
    static TextReceipt parse(String queue, String text) {
        ByteBuffer bytes = FORM.matcher(text).matches()
                ? ByteBuffer.wrap(Base64.getUrlDecoder().decode(text))
                : null;
        if (bytes == null || bytes.get() != VERSION || bytes.getInt(FIELDS_BYTES) != checksum(bytes, queue)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "\"" + ClientText.escaped(text, QUOTED_CHARS_MAX) + "\" is not a receipt of queue "
                            + ClientText.escaped(queue, QUOTED_CHARS_MAX),
                    "pass the receipt that Receive returned, unchanged and with the same queue");
        }
        return new TextReceipt(
                new UUID(bytes.getLong(), bytes.getLong()),
                bytes.getInt(),
                bytes.getLong(),
                new Receipt(bytes.getLong(), bytes.getLong()));
    }

    AckRange.Builder range() {
        return AckRange.newBuilder()
                .setTopicId(Uuids.toBytes(topicId))
                .setPartition(partition)
                .setFirstOffset(offset)
                .setLastOffset(offset)
                .setReceipt(WorkReceipt.newBuilder()
                        .setStateEpoch(receipt.stateEpoch())
                        .setAcquisition(receipt.acquisition()));
    }

    private static int checksum(ByteBuffer bytes, String queue) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.array(), 0, FIELDS_BYTES);
        crc.update(queue.getBytes(StandardCharsets.UTF_8));
        return (int) crc.getValue();
    }
}
