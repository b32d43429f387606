// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Only about 2 % of the MQTT seeds lose records, which is too few for {@link Coverage} to require it. */
@Tag("slow")
class MqttLossTest {
    private static final long FIRST_SEED = 8;
    private static final int SEEDS_MAX = 500;

    /** The first seed reaches the event. Later ones run only if a change of the code has shifted the random draws. */
    @Test
    void shouldDeliverOwedMessagesAfterALoss() {
        assertThat(LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS_MAX)
                        .anyMatch(seed -> report(seed).contains("owed deliveries verified after a loss")))
                .as("a seed has verified a delivery after a loss")
                .isTrue();
    }

    private static String report(long seed) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        SimMain main = new SimMain(Worlds.cluster(), new PrintStream(output, true, UTF_8));
        int exitCode = new CommandLine(main).execute("--mqtt", "--seed", Long.toString(seed));
        assertThat(exitCode).as("%s", output.toString(UTF_8)).isZero();
        return output.toString(UTF_8);
    }
}
