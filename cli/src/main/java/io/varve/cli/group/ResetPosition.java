// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.ItemFailures;
import io.varve.cli.PartitionName;
import io.varve.cli.Table;
import io.varve.cli.records.Position;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import java.time.Instant;
import java.util.List;

/** Parses the target of an offset reset, a {@link Position} or a shift from the committed offset, and formats the results. Stateless. */
public final class ResetPosition {
    private ResetPosition() {}

    /** @throws IllegalArgumentException if the text is invalid; the message lists the valid forms */
    public static OffsetReset.Builder parse(String text, Instant now) {
        OffsetReset.Builder reset = OffsetReset.newBuilder();
        if (text.matches("[+-]\\d[\\d_,]*")) {
            return reset.setShift(Long.parseLong(text.replaceAll("[_,]", "")));
        }
        return switch (Position.parse(text, now)) {
            case Position.Beginning _ -> reset.setBeginning(true);
            case Position.End _ -> reset.setEnd(true);
            case Position.Offset(long offset) -> reset.setOffset(offset);
            case Position.Time(Instant instant) -> reset.setTimestampMs(instant.toEpochMilli());
        };
    }

    /** Returns the reset of a topic or a partition to the position. */
    public static OffsetReset of(PartitionName target, OffsetReset position) {
        OffsetReset.Builder reset = position.toBuilder().setTopic(target.topic());
        target.partition().ifPresent(reset::setPartition);
        return reset.build();
    }

    /** Returns the table of the partitions that were or would be reset, or an empty text if all have failed. */
    public static String table(List<OffsetResetResult> results, boolean isApplied, ItemFailures failures) {
        Table table =
                new Table("TOPIC", ">PARTITION", isApplied ? ">WAS" : ">IS", isApplied ? ">IS" : ">WOULD BE", ">STEP");
        boolean any = false;
        for (OffsetResetResult one : results) {
            if (failures.note(one.hasError(), one.getError())) {
                any = true;
                table.row(
                        one.getTopic(),
                        one.getPartition(),
                        one.getOldOffset() < 0 ? "-" : one.getOldOffset(),
                        one.getNewOffset(),
                        one.getOldOffset() < 0 ? "-" : "%+d".formatted(one.getNewOffset() - one.getOldOffset()));
            }
        }
        return any ? table.render() : "";
    }
}
