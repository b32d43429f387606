// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.logging.Level;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class NodeLoggingTest {
    private static final String LIBRARY = "example.library";

    @Test
    void shouldLogASevereLineOfTheJdksLoggingOnceAsAWarning() {
        var lines = new ListAppender<ILoggingEvent>();
        lines.start();
        ((Logger) LoggerFactory.getLogger(LIBRARY)).addAppender(lines);
        NodeLogging.takeOverJdkLogging();
        NodeLogging.takeOverJdkLogging();

        java.util.logging.Logger.getLogger(LIBRARY).log(Level.SEVERE, "stream {0} failed", 7);

        assertThat(lines.list)
                .map(line -> line.getLevel() + " " + line.getFormattedMessage())
                .containsExactly("WARN stream 7 failed");
    }
}
