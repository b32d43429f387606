// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.QueueSession;
import io.varve.proto.Uuids;
import io.varve.proto.v1.AckRange;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.RefusedRange;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Receipt;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Checks the acknowledgements of the native API, and applies them to a session. */
public final class AckRanges {
    private static final int LOCK_MILLIS_MIN = 1_000;
    private static final long LOCK_MILLIS_MAX = TimeUnit.HOURS.toMillis(12);

    /** A core stores less than this, so the rest need not wait with it. */
    private static final int REASON_CHARS_MAX = 256;

    private record Target(UUID topicId, int partition) {}

    /** The acknowledgements of one partition, and their positions in the request. */
    private record Part(List<Ack> acks, List<Integer> indexes) {
        List<RefusedRange> addRefusals(List<RefusedRange> refused, Map<Integer, Error> errors) {
            errors.forEach((index, error) -> refused.add(refusal(indexes.get(index), error)));
            return refused;
        }
    }

    private AckRanges() {}

    /**
     * Applies ranges of any partitions. The future never fails, and completes on any thread when all are committed or
     * refused (Q5).
     *
     * @return the ranges that failed, in order
     */
    public static CompletableFuture<List<RefusedRange>> apply(
            QueueSession session, List<AckRange> ranges, boolean isUrgent) {
        List<RefusedRange> refused = new ArrayList<>();
        Map<Target, Part> parts = new LinkedHashMap<>();
        for (int i = 0; i < ranges.size(); i++) {
            AckRange range = ranges.get(i);
            try {
                Ack ack = toAck(range);
                Part part = parts.computeIfAbsent(
                        new Target(Uuids.fromBytes(range.getTopicId()), range.getPartition()),
                        target -> new Part(new ArrayList<>(), new ArrayList<>()));
                part.acks().add(ack);
                part.indexes().add(i);
            } catch (BrokerException invalid) {
                refused.add(refusal(i, invalid.error()));
            }
        }
        // Each stage follows the previous one, so only one thread at a time uses the list.
        CompletableFuture<List<RefusedRange>> result = CompletableFuture.completedFuture(refused);
        for (Map.Entry<Target, Part> entry : parts.entrySet()) {
            Target target = entry.getKey();
            Part part = entry.getValue();
            var errors = session.acknowledge(target.topicId(), target.partition(), part.acks(), false, isUrgent);
            result = result.thenCombine(errors, part::addRefusals);
        }
        return result.thenApply(all -> {
            all.sort(Comparator.comparingInt(RefusedRange::getIndex));
            return all;
        });
    }

    /** @throws BrokerException unless the lock duration is 0, for the default, or in its range */
    public static void checkLock(int millis) {
        if (millis != 0 && (millis < LOCK_MILLIS_MIN || millis > LOCK_MILLIS_MAX)) {
            throw invalid("lock_ms must be from " + LOCK_MILLIS_MIN + " to " + LOCK_MILLIS_MAX
                    + ", or 0 for the default, but is " + millis);
        }
    }

    static String shorten(String reason) {
        return reason.length() > REASON_CHARS_MAX ? reason.substring(0, REASON_CHARS_MAX) : reason;
    }

    private static Ack toAck(AckRange range) {
        if (!Uuids.isUuid(range.getTopicId())) {
            throw invalid("topic_id has " + range.getTopicId().size() + " bytes, but must have " + Uuids.SIZE_BYTES);
        }
        if (range.getFirstOffset() < 0 || range.getLastOffset() < range.getFirstOffset()) {
            throw invalid("first_offset must be from 0 to last_offset (" + range.getLastOffset() + "), but is "
                    + range.getFirstOffset());
        }
        if (!range.hasReceipt()) {
            throw invalid("an acknowledgement needs the receipt of its grant");
        }
        if (range.getDelayMs() < 0) {
            throw invalid("delay_ms must be 0 or more, but is " + range.getDelayMs());
        }
        checkLock(range.getLockMs());
        Ack.Action action = action(range);
        long millis = switch (action) {
            case RELEASE -> range.hasDelayMs() ? range.getDelayMs() : Ack.DEFAULT_MILLIS;
            case RENEW -> range.getLockMs() == 0 ? Ack.DEFAULT_MILLIS : range.getLockMs();
            case ACCEPT, REJECT, RETURN -> Ack.DEFAULT_MILLIS;
        };
        var receipt = new Receipt(
                range.getReceipt().getStateEpoch(), range.getReceipt().getAcquisition());
        return new Ack(
                range.getFirstOffset(), range.getLastOffset(), action, receipt, millis, shorten(range.getReason()));
    }

    private static Ack.Action action(AckRange range) {
        return switch (range.getAction()) {
            case ACK_ACTION_ACCEPT -> Ack.Action.ACCEPT;
            case ACK_ACTION_RELEASE -> Ack.Action.RELEASE;
            case ACK_ACTION_REJECT -> Ack.Action.REJECT;
            case ACK_ACTION_RENEW -> Ack.Action.RENEW;
            case ACK_ACTION_RETURN -> Ack.Action.RETURN;
            case ACK_ACTION_UNSPECIFIED, UNRECOGNIZED ->
                throw invalid("action must be ACCEPT, RELEASE, REJECT, RENEW or RETURN (1 to 5), but is "
                        + range.getActionValue());
        };
    }

    private static RefusedRange refusal(int index, Error error) {
        return RefusedRange.newBuilder().setIndex(index).setError(error).build();
    }

    static BrokerException invalid(String message) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, message);
    }
}
