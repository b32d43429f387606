// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.internal.v1.MirrorVerifyCursor;
import io.varve.proto.internal.v1.MirrorVerifyRange;
import io.varve.proto.v1.VerifyMirrorResponse;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LinkVerifierTest {
    private static TopicImage topic(String name, int partitions) {
        UUID id = new UUID(1, 1);
        MetadataImage image =
                MetadataImage.EMPTY.plus(new MetadataRecord.TopicRecord(id, name, new TreeMap<>(), Durability.FLUSHED));
        var assignment = new PartitionImage.Assignment(List.of(1), List.of(id));
        var inSync = new PartitionImage.InSync(List.of(1), List.of(), List.of());
        var leadership = new PartitionImage.Leadership(1, 1);
        for (int number = 0; number < partitions; number++) {
            image = image.plus(new MetadataRecord.PartitionRecord(
                    id, new PartitionImage(number, assignment, inSync, leadership, 1, 1, Durability.FLUSHED, 0)));
        }
        return image.topic(id).orElseThrow();
    }

    @Test
    void shouldVisitEveryPartitionOnceWithABoundedCursor() throws InvalidProtocolBufferException {
        SortedMap<String, TopicImage> topics = new TreeMap<>(Map.of("a", topic("a", 300), "b", topic("b", 400)));
        List<String> finished = new ArrayList<>();
        VerifyMirrorResponse page =
                LinkVerifier.page(VerifyMirrorResponse.newBuilder(), MirrorVerifyCursor.newBuilder(), topics);

        while (!page.getCursor().isEmpty()) {
            assertThat(page.getPartitionsDone()).isEqualTo(finished.size());
            MirrorVerifyCursor.Builder cursor = MirrorVerifyCursor.parseFrom(page.getCursor()).toBuilder();
            assertThat(cursor.getUnfinishedCount()).isLessThanOrEqualTo(256);
            for (int i = 0; i < 99 && cursor.getUnfinishedCount() > 0; i++) {
                MirrorVerifyRange last = cursor.getUnfinished(cursor.getUnfinishedCount() - 1);
                finished.add(last.getTopic() + ":" + last.getPartition());
                cursor.removeUnfinished(cursor.getUnfinishedCount() - 1);
            }
            page = LinkVerifier.page(VerifyMirrorResponse.newBuilder(), cursor, topics);
        }

        assertThat(finished).hasSize(700).doesNotHaveDuplicates();
        assertThat(page.getPartitionsDone()).isEqualTo(page.getPartitions()).isEqualTo(700);
    }

    @Test
    void shouldEndAtOnceWithoutTopics() {
        var page =
                LinkVerifier.page(VerifyMirrorResponse.newBuilder(), MirrorVerifyCursor.newBuilder(), new TreeMap<>());

        assertThat(page.getCursor()).isEmpty();
    }
}
