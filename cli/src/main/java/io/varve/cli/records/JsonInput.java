// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.records.RecordSource.InputRecord;
import io.varve.cli.records.RecordSource.InvalidInputException;
import io.varve.client.Header;
import io.varve.json.JsonRecord;
import io.varve.json.JsonRecordReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the input of {@code produce -f jsonl}. Confined to one thread. */
final class JsonInput implements RecordSource {
    /** The parser holds a text twice, at two bytes for each character. */
    private static final int MAX_VALUE_BYTES =
            (int) Math.min(ByteScanner.MAX_FIELD_BYTES, Runtime.getRuntime().maxMemory() / 8);

    private final JsonRecordReader records;
    private final String objectsCommand;
    private final int targetPartitions;
    private final Consumer<String> notices;
    private boolean hasMoved;
    private boolean hasBegun;

    /**
     * @param objectsCommand the command that sends the same input with {@code -f objects}
     * @param targetPartitions the partition count of the topic that receives the records, or 0 to keep the partitions of the input
     */
    JsonInput(InputStream in, String objectsCommand, int targetPartitions, Consumer<String> notices)
            throws IOException {
        this.records = new JsonRecordReader(in, MAX_VALUE_BYTES);
        this.targetPartitions = targetPartitions;
        this.notices = notices;
        this.objectsCommand = objectsCommand;
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        JsonRecord next;
        try {
            next = records.next();
        } catch (JsonRecordReader.InvalidRecordException e) {
            // After the first record, the other command would send records twice.
            throw new InvalidInputException(
                    String.valueOf(e.getMessage()),
                    hasBegun
                            ? "use the format that varve consume -o jsonl and varve debug dump-records print"
                            : "-f jsonl reads the output of varve consume -o jsonl; to send each JSON object as a value,"
                                    + " optionally with --key-field NAME, run: " + objectsCommand);
        }
        hasBegun = true;
        if (next == null) {
            return null;
        }
        Integer partition = targetPartitions == 0 ? next.partition() : next.partitionIn(targetPartitions);
        if (!hasMoved && !Objects.equals(partition, next.partition())) {
            hasMoved = true;
            notices.accept(
                    "records change their partitions, because keys are hashed for the topic's partition count of "
                            + targetPartitions + "; to prevent this, add --keep-partitions");
        }
        List<Header> headers = new ArrayList<>();
        next.headers().forEach(header -> headers.add(RecordSource.header(header.key(), header.value())));
        return new InputRecord(next.key(), next.value(), partition, next.timestampMillis(), headers, 0);
    }
}
