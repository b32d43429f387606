// SPDX-License-Identifier: Apache-2.0
package io.varve.node.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class BlockingReadTest {

    @Test
    void aReadThatHangsTimesOutAndTakesNoSecondThreadUntilItEnds() {
        List<Runnable> started = new ArrayList<>();
        var read = new BlockingRead<String>(started::add, Duration.ofMillis(1));

        assertThatThrownBy(read.get(() -> "first")::join).hasCauseInstanceOf(TimeoutException.class);
        assertThat(read.get(() -> "second")).isCompletedExceptionally();
        assertThat(started).hasSize(1);

        started.get(0).run();
        var unused = read.get(() -> "third");
        assertThat(started).hasSize(2);
    }
}
