// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.varve.loop.Loop;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.MetadataListener;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.ControllerImage;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Sends commands to the active controller: to the voter that the latest image or a hint names, or else to each voter in turn. It retries a command
 * only if it was certainly not applied or is safe to repeat, for example because it has a request id. It stops waiting for a voter that the image
 * shows to be replaced or stalled. <i>Thread-safe.</i> Futures complete on its loop.
 */
public final class ControllerClient implements AutoCloseable {

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** After an orderly handover, the former controller's response is already in transit, and tells the outcome. */
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    private final VoterPort voters;
    private final MetadataSource metadata;
    private final Duration timeout;
    private final Loop loop;
    private volatile boolean closed; // volatile: any thread closes

    // ---- confined to the loop
    private final NavigableMap<Long, List<CompletableFuture<Void>>> awaited = new TreeMap<>(); // by index
    private final Set<Attempt> attempts = new LinkedHashSet<>(); // unanswered, and not yet in their grace period
    private int target;
    private long epoch; // of the controller that the image named last

    private ControllerClient(
            Loop.Factory loops, VoterPort voters, MetadataSource metadata, Duration timeout, TaskWatch watch) {
        this.voters = voters;
        this.metadata = metadata;
        this.timeout = timeout;
        this.target = voters.voters().get(0);
        this.loop = loops.open("controller-client", () -> {}, failure -> watch.broke("controller-client", failure));
    }

    /** @param timeout how long a command is retried before it fails with QUORUM_UNAVAILABLE */
    public static ControllerClient start(
            Loop.Factory loops, VoterPort voters, MetadataSource metadata, Duration timeout, TaskWatch watch) {
        ControllerClient client = new ControllerClient(loops, voters, metadata, timeout, watch);
        metadata.listen(new MetadataListener() {
            @Override
            public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
                client.loop.post(client::imageChanged);
            }

            @Override
            public void onImageReset(MetadataImage image) {
                client.loop.post(client::imageChanged);
            }
        });
        return client;
    }

    /**
     * Completes when the command is applied, and this node's image contains it or the timeout has passed. A refusal by the state machine is a normal
     * reply. Fails with a {@link MetadataRejection} if the controller rejected the whole command, or if the outcome is unknown.
     */
    public CompletableFuture<ApplyReply> execute(MetadataCommand command) {
        CompletableFuture<ApplyReply> answer = new CompletableFuture<>();
        loop.post(() -> new Request(command.at(loop.nowMillis()), answer).send());
        return answer;
    }

    /** Completes when the image of this node has this index. */
    public CompletableFuture<Void> reached(long index) {
        CompletableFuture<Void> reached = new CompletableFuture<>();
        loop.post(() -> await(index, reached));
        return reached;
    }

    private void await(long index, CompletableFuture<Void> reached) {
        if (metadata.image().index() >= index) {
            reached.complete(null);
        } else {
            awaited.computeIfAbsent(index, i -> new ArrayList<>()).add(reached);
            metadata.wanted(index);
        }
    }

    private void imageChanged() {
        while (!awaited.isEmpty() && awaited.firstKey() <= metadata.image().index()) {
            awaited.pollFirstEntry().getValue().forEach(reached -> reached.complete(null));
        }
        for (Attempt attempt : attempts.stream().filter(this::isObsolete).toList()) {
            attempts.remove(attempt);
            loop.schedule(GRACE_NANOS, attempt::abandon);
        }
    }

    private boolean isObsolete(Attempt attempt) {
        ControllerImage named = metadata.image().controller();
        return attempt.to() != named.nodeId() && (named.epoch() > attempt.epoch() || isStalled(attempt.to()));
    }

    private boolean isStalled(int voter) {
        return metadata.image().broker(voter).filter(BrokerImage::isStalled).isPresent();
    }

    /** Stops all retries. */
    @Override
    public void close() {
        closed = true;
        loop.close();
    }

    private int target() {
        ControllerImage named = metadata.image().controller();
        if (named.epoch() > epoch) {
            epoch = named.epoch();
            target = voters.voters().contains(named.nodeId()) ? named.nodeId() : target;
        }
        return target;
    }

    /** Switches to the hinted voter, or else to the next one, unless another request has already switched. */
    private void switchTarget(int from, int hint) {
        List<Integer> all = voters.voters();
        if (target == from) {
            target = hint != from && all.contains(hint) ? hint : all.get((all.indexOf(from) + 1) % all.size());
            if (target != hint && all.size() > 2 && isStalled(target)) {
                target = all.get((all.indexOf(target) + 1) % all.size());
            }
        }
    }

    /** One call to one voter, made while the image named the controller of this epoch. Only its first outcome counts. */
    private record Attempt(int to, long epoch, CompletableFuture<VoterAnswer<ApplyReply>> outcome) {
        void abandon() {
            var why = MetadataRejection.indeterminate(
                    ErrorReason.ERROR_REASON_NOT_CONTROLLER,
                    "node " + to + " did not respond, and another node is the controller now");
            outcome.complete(new VoterAnswer.Refused<>(why, 0));
        }
    }

    /** One command in flight. <i>Confined to the loop.</i> */
    private final class Request {

        private final MetadataCommand command;
        private final CompletableFuture<ApplyReply> answer;
        private final long deadlineNanos = loop.nowNanos() + timeout.toNanos();
        private boolean perhapsApplied;
        private int tries;

        Request(MetadataCommand command, CompletableFuture<ApplyReply> answer) {
            this.command = command;
            this.answer = answer;
        }

        void send() {
            int to = target();
            var attempt = new Attempt(to, epoch, voters.execute(to, command).copy());
            attempts.add(attempt);
            var unused = attempt.outcome()
                    .thenAccept(response -> loop.post(() -> {
                        attempts.remove(attempt);
                        take(to, response);
                    }));
        }

        private void take(int from, VoterAnswer<ApplyReply> response) {
            if (response instanceof VoterAnswer.Given<ApplyReply> given) {
                applied(given.value());
            } else if (response instanceof VoterAnswer.Refused<ApplyReply> refused) {
                refused(from, refused.rejection(), refused.hint());
            } else if (response instanceof VoterAnswer.Unreachable<ApplyReply> unreachable) {
                switchTarget(from, 0);
                String message = "node %d cannot be reached: %s".formatted(from, unreachable.why());
                retry(
                        unreachable.sent()
                                ? MetadataRejection.indeterminate(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, message)
                                : MetadataRejection.notApplied(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, message));
            }
        }

        private void applied(ApplyReply reply) {
            CompletableFuture<Void> reached = new CompletableFuture<>();
            await(reply.index(), reached);
            var unused = reached.thenRun(() -> answer.complete(reply));
            if (!reached.isDone()) {
                // The command is applied, so it succeeds at the deadline even if this node's image is still behind.
                loop.schedule(Math.max(0, deadlineNanos - loop.nowNanos()), () -> answer.complete(reply));
            }
        }

        private void refused(int from, MetadataRejection why, int hint) {
            if (why.reason() != ErrorReason.ERROR_REASON_NOT_CONTROLLER) {
                answer.completeExceptionally(
                        perhapsApplied ? new MetadataRejection(why.error(), Outcome.OUTCOME_INDETERMINATE) : why);
                return;
            }
            switchTarget(from, hint);
            retry(why);
        }

        private void retry(MetadataRejection why) {
            perhapsApplied |= why.outcome() != Outcome.OUTCOME_NOT_APPLIED;
            if (closed || (perhapsApplied && !isRepeatable(why))) {
                answer.completeExceptionally(
                        perhapsApplied ? new MetadataRejection(why.error(), Outcome.OUTCOME_INDETERMINATE) : why);
            } else if (loop.nowNanos() - deadlineNanos >= 0) {
                answer.completeExceptionally(timedOut(why));
            } else {
                tries++;
                // The first retry is immediate, and later ones back off.
                loop.schedule(tries == 1 ? 0 : Math.min(MAX_PAUSE_NANOS, PAUSE_NANOS * tries), this::send);
            }
        }

        /** A leader repeats its ISR proposals anyway (P22), so a new controller gets them at once. A slow one gets no extra copies. */
        private boolean isRepeatable(MetadataRejection why) {
            return command.requestId().isPresent()
                    || (command.body() instanceof AlterPartition
                            && why.reason() == ErrorReason.ERROR_REASON_NOT_CONTROLLER);
        }

        private MetadataRejection timedOut(MetadataRejection last) {
            String message = "no active controller accepted the request within %d ms; the last error was: %s"
                    .formatted(timeout.toMillis(), last.getMessage());
            return perhapsApplied
                    ? MetadataRejection.indeterminate(ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE, message)
                    : MetadataRejection.notApplied(ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE, message);
        }
    }
}
