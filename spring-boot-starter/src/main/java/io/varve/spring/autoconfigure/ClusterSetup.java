// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Admin;
import io.varve.client.ConfigEntry;
import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.QueueDescription;
import io.varve.client.TopicDescription;
import io.varve.client.VarveException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Checks the connection, and creates the missing topics and queues that are declared as beans, or compares them. It
 * runs before the web server and the listeners start, and again when a test resumes a cached context.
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
                } else {
                    orNothing(admin.describeTopic(topic.name())).ifPresent(found -> compare(topic, found));
                }
            }
            for (NewQueue queue : beans.getBeanProvider(NewQueue.class)) {
                step = "create the queue " + queue.name();
                if (!queues().contains(queue.name())) {
                    create(queue.name(), admin.queues().create(queue), this::queues);
                } else {
                    orNothing(admin.queues().describe(queue.name())).ifPresent(found -> compare(queue, found));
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

    /** An application need not have the permission to describe, and can start while a leader is down. */
    private static <T> Optional<T> orNothing(CompletableFuture<T> description) {
        return description
                .handle((found, failure) -> Optional.ofNullable(found))
                .join();
    }

    /** Operators tune topics, so most differences must not stop a restart. Two configs decide which records survive. */
    private void compare(NewTopic bean, TopicDescription topic) {
        List<ConfigEntry> actual = new ArrayList<>(topic.configs());
        actual.add(new ConfigEntry("durability", topic.durability(), false));
        Map<String, String> differences = differences(bean.configs(), actual);
        int partitions = bean.assignments().isEmpty()
                ? bean.partitions()
                : bean.assignments().size();
        if (partitions > 0) {
            note(differences, "the number of partitions", topic.partitions().size(), partitions);
        }
        if (bean.replicationFactor() > 0) {
            note(differences, "the replication factor", topic.replicationFactor(), bean.replicationFactor());
        }
        boolean isUnsafe = differences.containsKey("cleanup.policy") || differences.containsKey("durability");
        report("topic", bean.name(), differences, isUnsafe);
    }

    private void compare(NewQueue bean, QueueDescription queue) {
        Map<String, String> differences = differences(bean.configs(), queue.configs());
        if (!queue.configs().isEmpty()) {
            note(
                    differences,
                    "having a dead-letter topic",
                    queue.deadLetterTopic().isPresent(),
                    bean.hasDeadLetterTopic());
        }
        report("queue", bean.name(), differences, false);
    }

    private static Map<String, String> differences(Map<String, String> declared, List<ConfigEntry> actual) {
        Map<String, String> differences = new TreeMap<>();
        for (ConfigEntry config : actual) {
            String wanted = declared.get(config.name());
            if (wanted != null && !config.hasValue(wanted)) {
                note(differences, config.name(), config.value(), wanted);
            }
        }
        return differences;
    }

    private static void note(Map<String, String> differences, String name, Object actual, Object declared) {
        if (!actual.equals(declared)) {
            differences.put(name, name + " is " + actual + " instead of " + declared);
        }
    }

    private void report(String kind, String name, Map<String, String> differences, boolean isUnsafe) {
        String problem = kind + " " + name + " differs from its bean: " + String.join(", ", differences.values());
        String remedy = "the bean, or the " + kind + " with varve " + kind + " alter";
        if (isUnsafe && failFast) {
            throw new StartupException("The " + problem + ".", "Change " + remedy + ".", null);
        } else if (!differences.isEmpty()) {
            log.warn("the {}; change {}", problem, remedy);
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
