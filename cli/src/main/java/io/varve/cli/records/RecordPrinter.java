// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.ConsumerRecord;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/** Writes consumed records, one after the other. Confined to one thread. */
interface RecordPrinter {
    void print(ReadRecord from) throws IOException;

    /** Announces the records from which the next ones are printed, so that work on them can be batched. */
    default void expect(Iterable<ConsumerRecord<byte[], byte[]>> records) {}

    /** Returns whether the record is to be printed and counted. */
    default boolean wants(ConsumerRecord<byte[], byte[]> record) {
        return true;
    }

    /** After the last record; also when there was none. */
    default void end() throws IOException {}

    /** What the user may not expect of the output, after the last record. */
    default Optional<String> notice() {
        return Optional.empty();
    }

    /** The value's bytes and a line feed: what the line format of produce reads. */
    static RecordPrinter raw(OutputStream out) {
        return from -> {
            byte[] value = from.record().value();
            if (value != null) {
                out.write(value);
            }
            out.write('\n');
        };
    }

    static RecordPrinter formatted(RecordFormat format, OutputStream out) {
        return from -> format.write(from, out);
    }
}
