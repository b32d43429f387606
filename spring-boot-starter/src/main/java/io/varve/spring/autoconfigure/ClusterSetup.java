// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Admin;
import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.VarveException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Checks the connection, and creates the missing topics and queues that are declared as beans. It runs before the web
 * server and the listeners start, and again when a test resumes a cached context.
 */
final class ClusterSetup implements SmartLifecycle {
    private static final Logger log = LoggerFactory.getLogger(ClusterSetup.class);

    private final Admin admin;
    private final BeanFactory beans;
    private final Set<String> usedTopics;
    private final boolean failFast;
    private volatile boolean running;

    ClusterSetup(Admin admin, BeanFactory beans, Set<String> usedTopics, boolean failFast) {
        this.admin = admin;
        this.beans = beans;
        this.usedTopics = usedTopics;
        this.failFast = failFast;
    }

    @Override
    public void start() {
        String step = "connect to Varve";
        try {
            List<String> topics = topics();
            for (NewTopic topic : beans.getBeanProvider(NewTopic.class)) {
                step = "create the topic " + topic.name();
                if (!topics.contains(topic.name())) {
                    create(topic.name(), admin.createTopic(topic), this::topics);
                }
            }
            for (NewQueue queue : beans.getBeanProvider(NewQueue.class)) {
                step = "create the queue " + queue.name();
                if (!queues().contains(queue.name())) {
                    create(queue.name(), admin.queues().create(queue), this::queues);
                }
            }
            step = "connect to Varve";
            List<String> existing = topics();
            usedTopics.stream()
                    .filter(topic -> !existing.contains(topic))
                    .forEach(topic -> log.warn(
                            "a listener uses the topic {}, which does not exist or is not permitted:"
                                    + " declare it as a NewTopic bean, or check its name and its ACLs",
                            topic));
        } catch (CompletionException e) {
            failed(step, e.getCause() instanceof VarveException known ? known : e);
        }
        running = true;
    }

    private static void create(String name, CompletableFuture<?> creation, Supplier<List<String>> existing) {
        try {
            creation.join();
        } catch (CompletionException e) {
            if (!existing.get().contains(name)) { // Otherwise another instance of the application has created it.
                throw e;
            }
        }
    }

    private List<String> topics() {
        return admin.listTopics().join().stream().map(topic -> topic.name()).toList();
    }

    private List<String> queues() {
        return admin.queues().list().join().found().stream()
                .map(queue -> queue.name())
                .toList();
    }

    private void failed(String step, RuntimeException cause) {
        String hint = cause instanceof VarveException known
                ? known.hint().map("; "::concat).orElse("")
                : "";
        String description = "The application cannot " + step + ": " + cause.getMessage() + hint + ".";
        if (failFast) {
            throw new StartupException(
                    description,
                    "Check the cluster and the properties varve.bootstrap, varve.tls and varve.login. To start anyway, set varve.fail-fast=false.",
                    cause);
        }
        log.warn("{}", description);
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return -1; // A plain Lifecycle bean, which has the phase 0, may already send.
    }
}
