// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.RaiseFeatureLevel;
import io.varve.metadata.command.CommandBody.RaiseToBaseline;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import java.util.Collection;
import java.util.Optional;

/**
 * Raises older metadata to {@link FeatureRange#BASELINE}, below which no node serves.
 *
 * <p>If every node supports the baseline, {@link RaiseFeatureLevel} does it, which the previous release can replay. But a lost machine keeps its old
 * registration, and only a serving cluster can remove it. {@link RaiseToBaseline} therefore skips fenced nodes. A voter of an older release stops at
 * that command, so it may enter the log only when the quorum and the partitions can do without all such nodes.
 */
public final class Baseline {

    private Baseline() {}

    /** Returns whether nodes may serve this cluster. */
    public static boolean isReached(MetadataImage image) {
        return image.featureLevel() >= FeatureRange.BASELINE;
    }

    /** Returns the command that raises this cluster to the baseline. */
    public static CommandBody command(MetadataImage image, Collection<Integer> voters) {
        return FeatureLevels.common(image, voters) >= FeatureRange.BASELINE
                ? new RaiseFeatureLevel(FeatureRange.BASELINE)
                : new RaiseToBaseline(FeatureRange.BASELINE);
    }

    /** Returns why this command must not enter the log yet; empty if it may. The machine cannot check the voters, because no image has them. */
    public static Optional<MetadataError> refusal(MetadataImage image, Collection<Integer> voters, RaiseToBaseline c) {
        long upgraded = voters.stream()
                .flatMap(voter -> image.broker(voter).stream())
                .filter(voter -> understands(voter, c))
                .count();
        int majority = voters.size() / 2 + 1;
        return refusal(image, c)
                .or(() -> upgraded >= majority
                        ? Optional.empty()
                        : FeatureLevels.refuse(
                                below(image, c) + ", and only " + upgraded + " of the " + majority
                                        + " voters that must raise it have registered with this release",
                                "start the other voters with this release"));
    }

    static CommandResult raise(Draft draft, RaiseToBaseline c) {
        var refusal = refusal(draft.image(), c);
        if (refusal.isPresent()) {
            return new CommandResult.Rejected(refusal.get());
        }
        for (BrokerImage node : draft.image().brokers().values()) {
            if (node.features().max() < c.level()) {
                draft.emit(new BrokerRecord(withoutProcess(node, draft.context().index())));
            }
        }
        draft.emit(new FeatureRecord(c.level()));
        return new CommandResult.Done();
    }

    /**
     * A skipped node may only be cut off. Under its old epoch, its next heartbeat would unfence it at a level that it does not know. Now it has to
     * register again, which checks its release. Its last unfenced epoch stays, so its disk still counts as current when it returns (P29).
     */
    private static BrokerImage withoutProcess(BrokerImage node, long epoch) {
        var identity = new BrokerImage.Identity(node.identity().directoryId(), Generations.NO_PROCESS);
        return new BrokerImage(
                node.id(),
                epoch,
                identity,
                node.endpoints(),
                node.rack(),
                node.features(),
                node.liveness(),
                node.damaged());
    }

    private static Optional<MetadataError> refusal(MetadataImage image, RaiseToBaseline c) {
        return FeatureLevels.notHigher(image, c.level())
                .or(() -> image.brokers().values().stream()
                        .filter(node -> !node.fenced() && !understands(node, c))
                        .findFirst()
                        .flatMap(node -> FeatureLevels.refuse(
                                below(image, c) + ", and node " + node.id() + " still runs an older release",
                                "stop all nodes and start them with this release, or go through release 0.6.0 first")));
    }

    private static boolean understands(BrokerImage node, RaiseToBaseline c) {
        return node.features().max() >= Math.max(FeatureRange.SKIPPING_RAISE, c.level());
    }

    private static String below(MetadataImage image, RaiseToBaseline c) {
        return "the cluster is at feature level " + image.featureLevel() + ", but this release serves only from level "
                + c.level() + " on";
    }
}
