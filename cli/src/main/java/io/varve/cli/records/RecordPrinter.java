// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.ConsumerRecord;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/** Prints consumed records. Confined to one thread. */
interface RecordPrinter {
    void print(ReadRecord from) throws IOException;

    /** Announces the records from which the next ones are printed, so that work on them can be batched. */
    default void expect(Iterable<ConsumerRecord<byte[], byte[]>> records) {}

    /** Returns whether the record is to be printed and counted. */
    default boolean wants(ConsumerRecord<byte[], byte[]> record) {
        return true;
    }

    /** Completes the output after the last record. It is also called if there were no records. */
    default void end() throws IOException {}

    /** Returns a warning about the output, if there is one. It is called after the last record. */
    default Optional<String> notice() {
        return Optional.empty();
    }

    /** Returns a printer that writes each value and a line feed, which is the default input format of {@code produce}. */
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
