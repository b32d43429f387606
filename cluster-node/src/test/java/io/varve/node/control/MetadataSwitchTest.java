// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.MetadataListener;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetadataSwitchTest {

    private final List<String> events = new ArrayList<>();
    private final MetadataSwitch source = new MetadataSwitch();

    /** Appends entries until the log has this index. */
    private static void apply(FakeMetadata log, long index) {
        while (log.image().index() < index) {
            log.append();
        }
    }

    private MetadataListener listener() {
        return new MetadataListener() {
            @Override
            public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
                events.add("applied " + index);
            }

            @Override
            public void onImageReset(MetadataImage image) {
                events.add("reset " + image.index());
            }
        };
    }

    @Test
    void shouldSwitchOnlyWhenTheNextSourceHasCaughtUp() {
        var log = new FakeMetadata();
        var stream = new FakeMetadata();
        source.listen(listener());
        source.follow(log, () -> events.add("log taken"));
        apply(log, 2);

        source.follow(stream, () -> events.add("stream taken"));
        apply(stream, 1);
        apply(log, 3);
        assertThat(source.image().index()).isEqualTo(3);
        apply(stream, 3);
        apply(log, 4);
        apply(stream, 5);

        assertThat(events)
                .containsExactly(
                        "reset 0",
                        "log taken",
                        "applied 1",
                        "applied 2",
                        "applied 3",
                        "reset 3",
                        "stream taken",
                        "applied 4",
                        "applied 5");
        assertThat(source.image().index()).isEqualTo(5);
    }

    @Test
    void shouldGiveALateListenerTheCurrentImage() {
        var log = new FakeMetadata();
        source.listen(listener());
        assertThat(events).isEmpty();
        apply(log, 7);
        source.follow(log, () -> {});
        events.clear();

        source.listen(listener());

        assertThat(events).containsExactly("reset 7");
    }
}
