// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import io.varve.loop.Loop;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.PlanTask;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.CommandPort.Completion;
import io.varve.metadata.controller.ControllerCore;
import io.varve.metadata.controller.HealingPolicy;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link HealingPolicy} while this controller is active, and logs what it does. <i>Confined to the controller's loop.</i> */
final class Healing implements HealingPolicy.Port {

    private static final Logger LOG = LoggerFactory.getLogger(Healing.class);

    private final Loop loop;
    private final ControllerCore core;
    private final Supplier<MetadataImage> image;
    private final HealingSupport support;
    private @Nullable HealingPolicy policy;
    private String status = "";

    Healing(Loop loop, ControllerCore core, Supplier<MetadataImage> image, HealingSupport support) {
        this.loop = loop;
        this.core = core;
        this.image = image;
        this.support = support;
    }

    void tick() {
        long term = core.activeTerm();
        if (term == 0) {
            stop();
            return;
        }
        HealingPolicy active = policy != null && policy.term() == term
                ? policy
                : new HealingPolicy(this, term, support.steady(), loop.nowNanos());
        policy = active;
        active.tick(image.get(), loop.nowNanos());
        String now = active.status();
        if (!now.equals(status)) {
            LOG.info("{}", now.isEmpty() ? "healing has nothing to do" : now);
            report(now);
        }
    }

    void stop() {
        policy = null;
        if (!status.isEmpty()) {
            report("");
        }
    }

    private void report(String now) {
        status = now;
        support.status().accept(now);
    }

    void onHeartbeat(BrokerHeartbeat heartbeat) {
        if (policy != null) {
            policy.onHeartbeat(heartbeat);
        }
    }

    @Override
    public void plan(PlanTask task, Consumer<Optional<Plan>> result) {
        var unused = CompletableFuture.completedFuture(task)
                .thenCompose(support.planner())
                .whenComplete((plan, failure) -> {
                    if (failure != null) {
                        LOG.warn("healing could not plan its reassignments, and will try again", failure);
                    }
                    loop.post(() -> result.accept(Optional.ofNullable(plan)));
                });
    }

    @Override
    public void submit(MetadataCommand command, Completion completion) {
        // The core checks the nodes' memory for partitions, and may refuse at once.
        loop.post(() -> core.execute(command, new Completion() {
            @Override
            public void applied(ApplyReply reply) {
                if (reply.result() instanceof CommandResult.Partitions results) {
                    results.partitions().stream()
                            .filter(one -> one.error().isEmpty())
                            .forEach(Healing.this::log);
                }
                completion.applied(reply);
            }

            @Override
            public void failed(MetadataRejection rejection) {
                completion.failed(rejection);
            }
        }));
    }

    private void log(CommandResult.PartitionResult result) {
        String topic = image.get().topic(result.topicId()).map(TopicImage::name).orElse("a deleted topic");
        result.state()
                .ifPresent(p -> LOG.info(
                        "healing assigns partition {}-{} to nodes {}{}",
                        topic,
                        p.partition(),
                        p.wantedReplicas(),
                        p.move().map(move -> " instead of " + move.from()).orElse("")));
    }
}
