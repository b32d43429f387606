// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.record.FaultyBatch;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FaultyBatchDumpTest {
    @ParameterizedTest
    @EnumSource
    void shouldNameAFaultyBatchAndPrintTheRecordsAfterIt(FaultyBatch fault, @TempDir Path directory)
            throws IOException {
        Path segment = Files.write(
                directory.resolve("00000000000000000000.log"), fault.bytes().array());
        Files.write(
                segment,
                FaultyBatch.valid("after").putLong(0, FaultyBatch.OFFSETS).array(),
                StandardOpenOption.APPEND);
        StringWriter out = new StringWriter();
        RecordDump dump = new RecordDump(new PrintWriter(out), false);

        dump.print(segment);

        assertThat(out.toString())
                .contains("after")
                .hasLineCount(fault.readableValues().size() + 1);
        assertThat(dump.unreadableBatches()).singleElement().asString().contains("offsets 0 to 2");
    }
}
