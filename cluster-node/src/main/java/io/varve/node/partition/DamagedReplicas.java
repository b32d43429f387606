// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.metadata.broker.DamageReports;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.storage.LogId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks this node's damaged replicas (P34). It reports them to the controller, and has each one resumed or reset once the controller no longer
 * relies on it. <i>Thread-safe.</i>
 */
public final class DamagedReplicas {

    private static final Logger LOG = LoggerFactory.getLogger(DamagedReplicas.class);

    private final DamageReports reports = new DamageReports(); // guarded by this
    private final Supplier<BrokerRef> self;
    private final Function<CommandBody, CompletableFuture<Void>> controller;
    private volatile Runnable onChange = () -> {}; // volatile: set once, before there are replicas

    /**
     * @param self this node's current registration
     * @param controller submits a report, and completes when it is in the metadata
     */
    public DamagedReplicas(Supplier<BrokerRef> self, Function<CommandBody, CompletableFuture<Void>> controller) {
        this.self = self;
        this.controller = controller;
    }

    /** Records a replica that has stopped because it is damaged. */
    public void found(LogId log, String why) {
        synchronized (this) {
            reports.found(id(log), why);
        }
        onChange.run();
    }

    /** Sets the listener that is called, on any thread, when the damaged replicas must be checked again. */
    void onChange(Runnable listener) {
        onChange = listener;
    }

    synchronized boolean isEmpty() {
        return reports.isEmpty();
    }

    /** The replicas to replace with empty ones, and those to continue with their prefix (H9). */
    record Due(List<ReplicaId> afresh, List<ReplicaId> resumed) {}

    /** Sends a report if one is due, and returns the replicas to restart now. It must be called with every new image, and periodically. */
    Due check(MetadataImage image, long nowNanos) {
        BrokerRef me = self.get();
        CommandBody report;
        Due now;
        synchronized (this) {
            report = reports.report(me, image, nowNanos).orElse(null);
            now = new Due(reports.startAfresh(me, image), reports.resume(me, image));
        }
        if (report != null) {
            var unused = controller.apply(report).whenComplete((done, failure) -> {
                if (failure != null) {
                    LOG.warn("could not report damaged replicas to the controller, retrying: {}", report, failure);
                }
            });
        }
        return now;
    }

    void started(ReplicaId replica) {
        synchronized (this) {
            reports.started(replica);
        }
        onChange.run();
    }

    synchronized void markedButSound(ReplicaId replica) {
        reports.markedButSound(replica);
    }

    synchronized void foundAtOpen(ReplicaId replica) {
        reports.foundAtOpen(replica);
    }

    synchronized void notResumable(ReplicaId replica) {
        reports.notResumable(replica);
    }

    synchronized void notStarted(ReplicaId replica) {
        reports.notStarted(replica);
    }

    private static ReplicaId id(LogId log) {
        return new ReplicaId(log.topicId(), log.partition());
    }
}
