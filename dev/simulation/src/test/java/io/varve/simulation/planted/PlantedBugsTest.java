// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.planted;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.difflib.patch.PatchFailedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Only applies the patches. {@code dev/planted-bugs} compiles them, and proves that each bug is detected. */
@Tag("slow")
class PlantedBugsTest {
    static List<PlantedBug> bugs() throws IOException {
        return PlantedBug.all();
    }

    @ParameterizedTest
    @MethodSource("bugs")
    void shouldApplyToTheSources(PlantedBug bug) throws IOException, PatchFailedException {
        assertThat(bug.patchedSources()).isNotEmpty();
    }

    @Test
    void shouldNameOnlyTestsThatExist() throws IOException {
        List<String> tests = new ArrayList<>();
        for (PlantedBug bug : bugs()) {
            if (bug.finder() instanceof PlantedBug.Finder.Schedule schedule) {
                tests.add(schedule.test());
            }
        }
        assertThat(OneSchedule.existing(tests)).containsAll(tests).doesNotHaveDuplicates();
    }
}
