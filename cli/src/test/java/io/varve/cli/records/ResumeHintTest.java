// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Consoles;
import io.varve.cli.ExitStatus;
import io.varve.cli.VarveCommand;
import io.varve.client.fake.FakeLog;
import io.varve.client.fake.FakeNode;
import io.varve.record.FaultyBatch;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs varve consume, and then the commands that it suggests, on two partitions with every kind of faulty batch. */
@Tag("slow")
@Timeout(120)
class ResumeHintTest {
    @AutoClose
    private final FakeNode node = FakeNode.start();

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final List<String> readable = new ArrayList<>();

    @BeforeEach
    void store() {
        var topic = node.createTopic("t", 2);
        int batches = 0;
        for (FaultyBatch fault : FaultyBatch.values()) {
            FakeLog log = topic.log(batches++ % 2);
            log.addRaw(fault.bytes().array());
            log.addRaw(FaultyBatch.valid(fault.name()).array());
            readable.addAll(fault.readableValues());
            readable.add(fault.name());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--from 0 -p 0,1", "--tail 50", "-F -n 11", "-g billing -n 11"})
    void shouldPrintEveryReadableRecordOnce(String options) {
        String next = "varve consume t -b " + node.address() + " -f %v; " + options;
        for (int i = 0; i < FaultyBatch.values().length; i++) {
            next = run(next);
            assertThat(next).contains("--format '%v;'");
        }

        assertThat(run(next)).isEmpty();
        assertThat(out.toString(UTF_8).split(";")).containsExactlyInAnyOrderElementsOf(readable);
    }

    @Test
    void shouldKeepAnAddressBeforeTheCommandAndCompleteTheJsonArray() {
        String varve = "varve --bootstrap " + node.address();

        assertThat(run(varve + " consume t -p 0 -o json"))
                .startsWith(varve + " consume t --output json --resume t:0=3");
        assertThat(out.toString(UTF_8).strip()).endsWith("]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"t:2=0", "other:0=0", "t:0=-1", "t:0", "t:0=0 --from 1", "t:0=0 --queue q"})
    void shouldRefusePositionsThatItWouldIgnore(String positions) {
        String[] words = ("consume t -b " + node.address() + " --resume " + positions).split(" ");

        assertThat(VarveCommand.run(Consoles.silent(), words)).isEqualTo(ExitStatus.USAGE.code());
    }

    /** Returns the suggested command line, or an empty string after a success. */
    private String run(String line) {
        for (String command : line.split(" && ", -1)) {
            assertThat(command).contains(node.address());
            ByteArrayOutputStream err = new ByteArrayOutputStream();
            String[] words =
                    command.substring("varve ".length()).replace("'", "").split(" ");
            if (VarveCommand.run(Consoles.writingTo(command.contains(" consume ") ? out : err, err), words) != 0) {
                String error = err.toString(UTF_8);
                assertThat(error).contains("CORRUPT_MESSAGE", "run: ");
                return error.substring(error.indexOf("run: ") + "run: ".length())
                        .strip();
            }
        }
        return "";
    }
}
