// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.record.BatchHeader;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot of {@link ProducerStates}. Integers are big-endian, and the CRC is that of its container.
 *
 * <pre>
 *  0 version   int16  1, or 2 if the log has had a transaction (T24)
 *  2 producers int32
 *  then for each, in any order: producerId int64, epoch int16, lastSeenMillis int64, batches int8,
 *                 and for each batch, oldest first: baseSequence int32, recordCount int32, baseOffset int64
 *                 and in version 2: coordinatorEpoch int32, lastMarkerOffset int64, restarted int8
 *  then in version 2: {@link Transactions}
 * </pre>
 *
 * <p>After an eviction, producer -1 has one batch whose base offset is the highest evicted producer id (P57). No batch has that producer, so it needs
 * no version of its own. Release 0.3.0 ignores the entry in version 1, and lists it as an idle producer in version 2.
 */
final class ProducerCodec {
    private static final short VERSION = 1;
    private static final short VERSION_WITH_TRANSACTIONS = 2;
    private static final int HEADER_BYTES = Short.BYTES + Integer.BYTES;
    private static final int BATCHES_AT = ProducerState.ENCODED_BYTES - Byte.BYTES;

    private final boolean withTransactions;
    private long bytes;
    private int producers;
    private long highestEvictedId;

    private ProducerCodec(boolean withTransactions, long highestEvictedId) {
        this.withTransactions = withTransactions;
        this.highestEvictedId = highestEvictedId;
    }

    /** Omits the oldest entries that are not pinned until the rest takes at most {@code bytesMax}. They count as evicted. */
    static ByteBuffer encode(
            ProducerTable table, @Nullable Transactions transactions, long highestEvictedId, int bytesMax) {
        ProducerCodec codec = new ProducerCodec(transactions != null, highestEvictedId);
        codec.bytes = HEADER_BYTES + (transactions == null ? 0 : transactions.encodedBytes());
        table.all().forEach(state -> codec.count(state, 1));
        boolean isMarked = highestEvictedId >= 0 || codec.bytes > bytesMax;
        if (isMarked) {
            codec.count(codec.evictionMark(), 1);
        }
        Stream<ProducerState> kept = table.withoutOldest(state -> codec.omits(state, bytesMax));
        ByteBuffer to = ByteBuffer.allocate(Math.toIntExact(codec.bytes))
                .putShort(transactions == null ? VERSION : VERSION_WITH_TRANSACTIONS)
                .putInt(codec.producers);
        if (isMarked) {
            codec.evictionMark().encode(to, codec.withTransactions);
        }
        kept.forEach(state -> state.encode(to, codec.withTransactions));
        if (transactions != null) {
            transactions.encode(to);
        }
        return to.flip();
    }

    private void count(ProducerState state, int sign) {
        bytes += (long) sign * state.encodedBytes(withTransactions);
        producers += sign;
    }

    private boolean omits(ProducerState state, int bytesMax) {
        if (bytes <= bytesMax) {
            return false;
        }
        count(state, -1);
        highestEvictedId = state.highestEvictedId(highestEvictedId);
        return true;
    }

    private ProducerState evictionMark() {
        ProducerState mark = new ProducerState(BatchHeader.NO_PRODUCER_ID, (short) 0);
        mark.append((short) 0, 0, 1, highestEvictedId, 0);
        return mark;
    }

    /** Loads the oldest producers first, and runs {@code afterEach} so that they can be evicted before all are loaded. */
    static void decode(ByteBuffer from, ProducerStates states, Runnable afterEach) {
        ByteBuffer in = from.duplicate();
        try {
            short version = in.getShort();
            if (version != VERSION && version != VERSION_WITH_TRANSACTIONS) {
                throw new IllegalArgumentException("the producer snapshot has version " + version + ", not " + VERSION
                        + " or " + VERSION_WITH_TRANSACTIONS);
            }
            boolean withTransactions = version == VERSION_WITH_TRANSACTIONS;
            int[] positions = positions(in, withTransactions);
            Transactions transactions = withTransactions ? Transactions.decode(in) : null;
            if (in.hasRemaining()) {
                throw new IllegalArgumentException("the producer snapshot has " + in.remaining() + " extra bytes");
            }
            Map<Long, Transaction> open = new HashMap<>();
            if (transactions != null) {
                transactions.open().forEach(one -> open.put(one.producerId, one));
                states.load(transactions);
            }
            for (int position : positions) {
                long id = in.position(position).getLong();
                states.load(id, in, open.remove(id));
                afterEach.run();
            }
            if (!open.isEmpty()) {
                throw new IllegalArgumentException(
                        "the producer snapshot has a transaction of the unlisted producers " + open.keySet());
            }
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException(
                    "the producer snapshot of " + from.remaining() + " bytes is truncated", e);
        }
    }

    /** Returns the positions of the producers in the order of their last writes, and moves the buffer's position behind them. */
    private static int[] positions(ByteBuffer in, boolean withTransactions) {
        int producers = in.getInt();
        if (producers < 0 || producers > in.remaining() / ProducerState.ENCODED_BYTES) {
            throw new BufferUnderflowException();
        }
        int[] positions = new int[producers];
        long[] keys = new long[producers];
        for (int i = 0; i < producers; i++) {
            positions[i] = in.position();
            keys[i] = skip(in, withTransactions);
        }
        // Each key becomes the upper 31 bits of its offset's distance from the lowest one, and then its position.
        long lowest = Arrays.stream(keys).min().orElse(0);
        long range = Arrays.stream(keys).max().orElse(0) - lowest;
        int shift = Math.max(0, Integer.SIZE + 1 - Long.numberOfLeadingZeros(range));
        Arrays.setAll(keys, i -> (keys[i] - lowest) >>> shift << Integer.SIZE | positions[i]);
        Arrays.sort(keys);
        Arrays.setAll(positions, i -> (int) keys[i]);
        return positions;
    }

    /** Returns the offset of the producer's last batch or marker. */
    private static long skip(ByteBuffer in, boolean withTransactions) {
        long id = in.getLong(advance(in, BATCHES_AT));
        int batches = in.get();
        if (batches < (withTransactions ? 0 : 1) || batches > ProducerState.BATCHES_KEPT) {
            throw new IllegalArgumentException(
                    "the producer snapshot lists producer " + id + " with an invalid count of " + batches + " batches");
        }
        advance(in, batches * ProducerState.ENCODED_BATCH_BYTES);
        long offset = batches == 0 ? -1 : in.getLong(in.position() - Long.BYTES);
        return withTransactions
                ? Math.max(offset, in.getLong(advance(in, ProducerState.ENCODED_TRANSACTIONAL_BYTES) + Integer.BYTES))
                : offset;
    }

    /** Returns the position before the move. */
    private static int advance(ByteBuffer in, int bytes) {
        if (in.remaining() < bytes) {
            throw new BufferUnderflowException();
        }
        int before = in.position();
        in.position(before + bytes);
        return before;
    }
}
