// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class StoredStateCheckTest {
    @Test
    void shouldEndTheStartOnlyAboveTheCeiling() throws StartFailure {
        StoredStateCheck.require(1, StoredStateCheck.ceilingBytes());

        assertThatThrownBy(() -> StoredStateCheck.require(1, StoredStateCheck.ceilingBytes() + 1))
                .isInstanceOf(StartFailure.class);
    }

    @Test
    void shouldNameTheMemoryThatIsNeeded() {
        StartFailure failure = StoredStateCheck.failure(1, 290L << 20, 256L << 20);

        assertThat(failure.reason()).isEqualTo(StartFailure.Reason.NOT_ENOUGH_MEMORY);
        assertThat(failure.reason().exitCode()).isEqualTo(4);
        assertThat(failure.getMessage()).contains("needs a heap of 448 MiB", "about 290 MiB", "has 256 MiB");
        assertThat(failure.hint()).contains("VARVE_MEMORY=1152m");
    }
}
