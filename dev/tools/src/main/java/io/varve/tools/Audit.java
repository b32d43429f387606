// SPDX-License-Identifier: Apache-2.0
package io.varve.tools;

import io.varve.client.NewTopic;
import io.varve.client.PartitionDescription;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/** The part of a campaign that generates its load and checks the result, while a script injects the faults. */
public abstract class Audit {
    protected static final Duration TIMEOUT = Duration.ofMinutes(5);

    protected final VarveClient client;
    protected final int nodes;
    private final Duration timeout;

    /** The cluster must have one node for each of the addresses. */
    protected Audit(String bootstrap) {
        this(bootstrap, TIMEOUT);
    }

    /** @param timeout how long {@link #require} waits */
    protected Audit(String bootstrap, Duration timeout) {
        this(VarveClient.builder(), bootstrap, timeout);
    }

    protected Audit(VarveClient.Builder builder, String bootstrap, Duration timeout) {
        this.timeout = timeout;
        client = builder.bootstrap(bootstrap).build();
        nodes = bootstrap.split(",").length;
    }

    /** Returns the answer to a command of the script, or throws what is wrong. */
    public abstract Object answer(String[] command) throws Exception;

    /** Returns the partitions of all topics, including the internal ones. */
    protected final Stream<PartitionDescription> partitions() {
        return client.admin().listTopics(true).join().stream()
                .flatMap(topic -> client.admin().describeTopic(topic.name()).join().partitions().stream());
    }

    protected final boolean areNodesUp() {
        return nodes
                == client.admin().describeCluster().join().nodes().stream()
                        .filter(node -> !node.fenced())
                        .count();
    }

    protected final boolean isInSync() {
        return areNodesUp()
                && partitions()
                        .map(PartitionDescription::replicaSets)
                        .allMatch(sets -> sets.isr().containsAll(sets.replicas()));
    }

    /** Creates a topic with three partitions once all nodes are up. */
    protected final void createTopic(String name) throws Exception {
        require("the nodes did not start", this::isInSync);
        require("the topic " + name + " was not created", () -> {
            client.admin().createTopics(List.of(NewTopic.of(name, 3, nodes))).join();
            return client.admin().describeTopic(name).join() != null;
        });
    }

    /** Returns the state of the run for a failure's message. */
    protected abstract String status();

    protected final void require(String otherwise, Callable<Boolean> condition) throws Exception {
        if (!await(timeout, condition)) {
            throw new IllegalStateException(otherwise + " within " + timeout.toSeconds() + " s; " + status());
        }
    }

    /** Returns whether the condition came true in time. A call may fail while a node is down, so it is repeated. */
    protected static boolean await(Duration timeout, Callable<Boolean> condition) throws Exception {
        for (long began = System.nanoTime(); System.nanoTime() - began < timeout.toNanos(); Thread.sleep(100)) {
            try {
                if (condition.call()) {
                    return true;
                }
            } catch (ExecutionException | CompletionException | VarveException e) {
                System.err.println(LocalTime.now() + " retrying after " + e);
            }
        }
        return false;
    }
}
