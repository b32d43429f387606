// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.group.OffsetRisk.Finding;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.GroupDescription;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OffsetScanTest implements OffsetScan.Source {
    private static final long END = 100;
    private static final int OFFLINE_PARTITION = 3;

    private final Map<String, List<Long>> committed = new TreeMap<>();
    private long nowNanos;
    private int scans;
    private final OffsetScan finder = new OffsetScan(this, () -> MetadataImage.EMPTY, () -> nowNanos);

    @Test
    void shouldFindOnlyOffsetsThatAreKnownToBeBeyondTheEnd() {
        committed.put("ahead", List.of(END, END + 1, END + 7, END + 9));
        committed.put("current", List.of(END, -1L, 0L));

        assertThat(finder.find().join()).singleElement().satisfies(found -> {
            assertThat(found.group()).isEqualTo("ahead");
            assertThat(found.partitions()).isEqualTo(2);
            assertThat(found.first().getPartition()).isEqualTo(1);
            assertThat(found.first().getEndOffset()).isEqualTo(END);
        });
    }

    @Test
    void shouldBoundTheWorkAndTheResultWithManyGroups() {
        IntStream.range(0, 10_000).forEach(i -> committed.put("group-" + i, List.of(END + 1)));
        List<Finding> first = finder.find().join();
        assertThat(first).hasSize(OffsetScan.FINDINGS_MAX);

        committed.clear();
        nowNanos += TimeUnit.SECONDS.toNanos(3);
        assertThat(finder.find().join()).isEqualTo(first);
        assertThat(scans).isEqualTo(1);

        nowNanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(finder.find().join()).isEmpty();
    }

    @Override
    public CompletableFuture<List<String>> groups() {
        scans++;
        return CompletableFuture.completedFuture(List.copyOf(committed.keySet()));
    }

    @Override
    public CompletableFuture<List<GroupDescription>> describe(List<String> groups) {
        return CompletableFuture.completedFuture(
                groups.stream().map(this::describe).toList());
    }

    private GroupDescription describe(String group) {
        var description = GroupDescription.newBuilder().setGroup(group);
        for (long offset : committed.getOrDefault(group, List.of())) {
            int partition = description.getOffsetsCount();
            description
                    .addOffsetsBuilder()
                    .setTopic("orders")
                    .setPartition(partition)
                    .setCommitted(offset)
                    .setEndOffset(partition == OFFLINE_PARTITION ? -1 : END);
        }
        return description.build();
    }
}
