// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import com.google.protobuf.ByteString;
import io.varve.metadata.image.MetadataRecord.PrefixPurgedRecord;
import io.varve.metadata.image.MetadataRecord.RemoteStoreRecord;
import io.varve.metadata.image.MetadataRecord.RemovedPrefixRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemoteRecord;
import io.varve.metadata.image.TopicRestore.Phase;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.ImageRecord;
import io.varve.proto.metadata.v1.RestorePhase;
import java.util.Optional;

/** Converts the records about the remote store to messages and back. */
final class RemoteCodec {

    private RemoteCodec() {}

    static void encode(MetadataRecord record, ImageRecord.Builder out) {
        if (record instanceof TopicRemoteRecord r) {
            var topic = out.getTopicRemoteBuilder().setPrefix(r.prefix().toProto());
            r.restore()
                    .ifPresent(
                            restore -> topic.setRestoreSource(restore.source().toProto())
                                    .setRestorePhaseValue(restore.phase().ordinal()));
        } else if (record instanceof RemoteStoreRecord r) {
            out.setRemoteStore(r.storeId().map(Uuids::toBytes).orElse(ByteString.EMPTY));
        } else if (record instanceof RemovedPrefixRecord r) {
            out.getRemovedPrefixBuilder()
                    .setPrefix(r.removed().prefix().toProto())
                    .setName(r.removed().name());
        } else {
            out.setPrefixPurged(((PrefixPurgedRecord) record).prefix().toProto());
        }
    }

    static MetadataRecord decode(ImageRecord in) {
        if (in.hasTopicRemote()) {
            return topic(in.getTopicRemote());
        } else if (in.hasRemoteStore()) {
            return new RemoteStoreRecord(
                    Optional.of(in.getRemoteStore()).filter(id -> !id.isEmpty()).map(Uuids::fromBytes));
        } else if (in.hasRemovedPrefix()) {
            var removed = in.getRemovedPrefix();
            return new RemovedPrefixRecord(new RemovedPrefix(RemotePrefix.of(removed.getPrefix()), removed.getName()));
        }
        return new PrefixPurgedRecord(RemotePrefix.of(in.getPrefixPurged()));
    }

    private static TopicRemoteRecord topic(io.varve.proto.metadata.v1.TopicRemoteRecord in) {
        if (in.getRestorePhase() == RestorePhase.UNRECOGNIZED) {
            throw new IllegalArgumentException("a restore has an unknown phase: this release is too old");
        }
        Phase phase = Phase.values()[in.getRestorePhaseValue()];
        return new TopicRemoteRecord(
                RemotePrefix.of(in.getPrefix()),
                in.hasRestoreSource()
                        ? Optional.of(new TopicRestore(RemotePrefix.of(in.getRestoreSource()), phase))
                        : Optional.empty());
    }
}
