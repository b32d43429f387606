// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class WatchOptionsTest {
    private final Console console = Consoles.silent();

    @Test
    void shouldKeepWatchingWhileTheClusterIsUnavailableButNotAfterAnotherFailure() {
        WatchOptions watch = CommandLine.populateCommand(new WatchOptions(), "--watch=1ms");
        Iterator<ExitStatus> failures = List.of(ExitStatus.UNAVAILABLE, ExitStatus.UNAVAILABLE, ExitStatus.DENIED)
                .iterator();

        assertThatThrownBy(() -> watch.run(console, () -> {
                    ExitStatus status = failures.next();
                    throw new CommandFailure(status, "REASON", status.name(), "");
                }))
                .hasMessage("DENIED");
        assertThat(failures).isExhausted();
    }
}
