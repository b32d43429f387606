// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class PartitionListTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "--offline",
                "--under-replicated",
                "--under-min-isr",
                "--at-min-isr",
                "--not-preferred",
                "--leader=3",
                "--broker=3",
                "--internal"
            })
    void shouldListTheInternalPartitionsThatHealthAndNodeCountsInclude(String option) {
        assertThat(includesInternal(option)).isTrue();
    }

    @Test
    void shouldOmitInternalTopicsFromAnUnfilteredList() {
        assertThat(includesInternal()).isFalse();
    }

    private static boolean includesInternal(String... options) {
        return CommandLine.populateCommand(new PartitionList(), options)
                .request()
                .getIncludeInternal();
    }
}
