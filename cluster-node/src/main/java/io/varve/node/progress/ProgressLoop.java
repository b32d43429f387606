// SPDX-License-Identifier: Apache-2.0
package io.varve.node.progress;

import io.varve.loop.Loop;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.progress.Backlog;
import io.varve.metadata.progress.LocalWaits;
import io.varve.metadata.progress.Observation;
import io.varve.metadata.progress.ProgressMonitor;
import io.varve.metadata.progress.ProgressReport;
import io.varve.metadata.progress.ProgressSettings;
import io.varve.metadata.progress.ProgressView;
import io.varve.metadata.progress.Stall;
import io.varve.metadata.runtime.ControllerLoop;
import io.varve.metadata.runtime.RepeatedTask;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.health.TimedPeers;
import io.varve.node.registration.BrokerSession;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loop around {@link ProgressMonitor}. It must keep running whichever other part of the node hangs, so nothing that it calls may block.
 * <i>Thread-safe.</i>
 */
public final class ProgressLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ProgressLoop.class);

    private final ProgressSettings settings;
    private final MetadataSource metadata;
    private final BrokerSession session;
    private final TimedPeers links;
    private final Host host;
    private final Loop loop;
    private volatile Optional<ProgressReport> report = Optional.empty(); // volatile: read by the network threads

    // ---- confined to the loop
    private final Set<Integer> inFlight = new HashSet<>();
    private @Nullable ProgressMonitor monitor;
    private ProgressView view = ProgressView.HEALTHY;

    /** The rest of the node. Its methods are called on the loop. */
    public interface Host {
        Set<Integer> voters();

        Optional<MetadataQuorum> voter();

        Optional<ControllerLoop> controller();

        LocalWaits localWaits(long nowNanos);

        /**
         * Sends the report to a voter, and returns that voter's. The result is empty if its host answers that it is not running yet or any more. The
         * future must fail after a timeout.
         */
        CompletableFuture<Optional<ProgressReport>> exchange(int voter, ProgressReport report);

        /** Is called whenever the view differs from the previous one. */
        void changed(ProgressView view);
    }

    private ProgressLoop(
            Loop loop,
            ProgressSettings settings,
            MetadataSource metadata,
            BrokerSession session,
            TimedPeers links,
            Host host) {
        this.loop = loop;
        this.settings = settings;
        this.metadata = metadata;
        this.session = session;
        this.links = links;
        this.host = host;
    }

    public static ProgressLoop start(
            Loop.Factory loops,
            ProgressSettings settings,
            MetadataSource metadata,
            BrokerSession session,
            TimedPeers links,
            Host host,
            TaskWatch watch) {
        Loop loop = loops.open("progress", () -> {}, failure -> watch.broke("progress", failure));
        var started = new ProgressLoop(loop, settings, metadata, session, links, host);
        RepeatedTask.start(loop, "monitoring progress", Duration.ofNanos(settings.tickNanos()), watch, started::tick);
        return started;
    }

    /** Takes a peer's report, and returns this node's latest one. */
    public Optional<ProgressReport> exchange(ProgressReport theirs) {
        loop.offer(() -> {
            if (monitor != null) {
                monitor.onReport(theirs, loop.nowNanos());
            }
        });
        return report;
    }

    private void tick() {
        MetadataImage image = metadata.image();
        long now = loop.nowNanos();
        if (monitor == null) {
            if (image.brokers().size() < 2 || session.brokerEpoch() == 0) {
                return;
            }
            monitor = new ProgressMonitor(settings, now);
        }
        Optional<MetadataQuorum> quorum = host.voter();
        Optional<ControllerLoop> controller = host.controller();
        Backlog commits = controller.map(ControllerLoop::commits).orElse(Backlog.NONE);
        var own = new Observation(
                session.current(),
                image,
                new TreeSet<>(host.voters()),
                host.localWaits(now),
                links.waitNanos(now),
                session.heartbeatWaitNanos(now),
                quorum.map(voter -> new Observation.Voter(voter.leader(), voter.flushes(), commits)));
        ProgressMonitor.Outcome outcome = monitor.tick(own, now);
        report = Optional.of(outcome.report());
        for (int voter : own.voters()) {
            if (outcome.send() && voter != own.broker().nodeId() && inFlight.add(voter)) {
                send(monitor, voter, outcome.report());
            }
        }
        quorum.ifPresent(voter -> voter.shun(outcome.shunned())); // P67
        controller.ifPresent(here -> {
            here.learnTerm(outcome.controllerTerm());
            here.found(outcome.findings());
        });
        if (outcome.metadataIndex() > image.index()) {
            metadata.wanted(outcome.metadataIndex()); // An observer may be following a stalled voter.
        }
        publish(outcome.view());
    }

    private void send(ProgressMonitor core, int voter, ProgressReport own) {
        var unused = host.exchange(voter, own)
                .whenComplete((theirs, failure) -> loop.post(() -> {
                    inFlight.remove(voter);
                    if (failure == null && theirs.isPresent()) {
                        core.onReport(theirs.get(), loop.nowNanos());
                    } else {
                        core.onFailure(voter, failure == null);
                    }
                }));
    }

    private void publish(ProgressView next) {
        ProgressView before = view;
        view = next;
        if (next.superseded() != before.superseded()) {
            session.superseded(next.superseded());
        }
        if (!next.equals(before)) {
            host.changed(next);
        }
        if (!next.stall().map(Stall::broker).equals(before.stall().map(Stall::broker))) {
            next.stall().ifPresent(stall -> LOG.warn("{}", stall.describe()));
        }
    }

    @Override
    public void close() {
        loop.close();
        host.voter().ifPresent(voter -> voter.shun(0));
    }
}
