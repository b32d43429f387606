// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.group.machine.GroupRecord;
import io.varve.metadata.image.MetadataImage;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;

/** Shows an observer only the partitions and groups of its own scenario. */
public record ScopedObserver(UserLogs.Observer observer, Predicate<LogId> partitions, Predicate<String> groups)
        implements UserLogs.Observer {
    @Override
    public void imageCommitted(MetadataImage image) {
        observer.imageCommitted(image);
    }

    @Override
    public void imageApplied(int node, MetadataImage image) {
        observer.imageApplied(node, image);
    }

    @Override
    public void appended(LogId id, BatchSeen batch, ByteBuffer bytes, boolean isFromProducer) {
        if (partitions.test(id)) {
            observer.appended(id, batch, bytes, isFromProducer);
        }
    }

    @Override
    public void committed(LogId id, BatchSeen batch, ByteBuffer bytes) {
        if (partitions.test(id)) {
            observer.committed(id, batch, bytes);
        }
    }

    @Override
    public void cut(LogId id, long endOffset) {
        if (partitions.test(id)) {
            observer.cut(id, endOffset);
        }
    }

    @Override
    public void startDecided(LogId id, long offset) {
        if (partitions.test(id)) {
            observer.startDecided(id, offset);
        }
    }

    @Override
    public void offsetCommitted(GroupRecord.Position position) {
        if (groups.test(position.group())) {
            observer.offsetCommitted(position);
        }
    }

    @Override
    public void offsetsCut(String group, List<GroupRecord> remaining) {
        if (groups.test(group)) {
            observer.offsetsCut(group, remaining);
        }
    }
}
