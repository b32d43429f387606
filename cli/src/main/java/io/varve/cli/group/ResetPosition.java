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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Parses the target of an offset reset, a {@link Position} or a shift from the committed offset, and formats the results. Stateless. */
public final class ResetPosition {
    private static final Pattern PARTITION_AT_OFFSET = Pattern.compile("([\\w.-]+):(\\d{1,9})=(\\d{1,18})");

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

    /** Parses offsets as in {@code orders:0=42,orders:1=7}. It throws as {@link #parse} does. */
    static List<OffsetReset> parseList(String text) {
        return Stream.of(text.split(",", -1))
                .map(one -> {
                    Matcher parts = PARTITION_AT_OFFSET.matcher(one.strip());
                    if (!parts.matches()) {
                        throw new IllegalArgumentException(
                                "'" + one + "' is not TOPIC:PARTITION=OFFSET, such as orders:0=42");
                    }
                    return OffsetReset.newBuilder()
                            .setTopic(parts.group(1))
                            .setPartition(Integer.parseInt(parts.group(2)))
                            .setOffset(Long.parseLong(parts.group(3)))
                            .build();
                })
                .toList();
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
