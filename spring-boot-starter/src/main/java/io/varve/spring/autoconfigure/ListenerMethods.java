// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Batching;
import io.varve.client.Delivery;
import io.varve.client.Listen;
import io.varve.client.OutOfRange;
import io.varve.client.Retry;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.VarveClient;
import io.varve.spring.VarveListener;
import io.varve.spring.VarveListeners;
import io.varve.spring.VarveQueueListener;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ReflectionUtils;

/** Registers the annotated methods of all beans as listeners. It searches by type, so that it also finds lazy beans. */
final class ListenerMethods implements SmartInitializingSingleton {
    private final ConfigurableListableBeanFactory beans;
    private final VarveClient client;
    private final VarveListeners listeners;
    private final VarveProperties.Listener settings;
    private final Set<String> usedTopics = new TreeSet<>();

    ListenerMethods(
            ConfigurableListableBeanFactory beans,
            VarveClient client,
            VarveListeners listeners,
            VarveProperties.Listener settings) {
        this.beans = beans;
        this.client = client;
        this.listeners = listeners;
        this.settings = settings;
    }

    /** Returns the topics that the listeners read or write dead letters to. */
    Set<String> usedTopics() {
        return usedTopics;
    }

    @Override
    public void afterSingletonsInstantiated() {
        for (String name : beans.getBeanNamesForType(Object.class)) {
            Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
            if (type != null
                    && !ScopedProxyUtils.isScopedTarget(name)
                    && !type.getName().startsWith("org.springframework.")) {
                annotatedMethods(type).forEach(method -> register(name, type, method));
            }
        }
    }

    private static Set<Method> annotatedMethods(Class<?> type) {
        try {
            return MethodIntrospector.selectMethods(type, (ReflectionUtils.MethodFilter) ListenerMethods::isListener);
        } catch (IllegalStateException | NoClassDefFoundError e) {
            return Set.of(); // A library's class has methods for a dependency that the application lacks.
        }
    }

    private static boolean isListener(Method method) {
        return AnnotatedElementUtils.hasAnnotation(method, VarveListener.class)
                || AnnotatedElementUtils.hasAnnotation(method, VarveQueueListener.class);
    }

    private void register(String bean, Class<?> type, Method method) {
        VarveListener group = AnnotatedElementUtils.findMergedAnnotation(method, VarveListener.class);
        VarveQueueListener queue = AnnotatedElementUtils.findMergedAnnotation(method, VarveQueueListener.class);
        String name = bean + "." + method.getName();
        try {
            ListenerMethod handler = ListenerMethod.of(
                    beans.getBean(bean),
                    type,
                    method,
                    new Serdes(beans),
                    group != null && !group.batchSize().isEmpty());
            if (group != null) {
                register(name, group.id(), member(group, handler));
            }
            if (queue != null) {
                register(name, queue.id(), worker(queue, handler));
            }
        } catch (IllegalArgumentException e) {
            throw invalid(name, e);
        }
    }

    private void register(String name, String id, Supplier<Subscription> factory) {
        listeners.register(id.isEmpty() ? name : resolve(id), () -> {
            try {
                return factory.get();
            } catch (IllegalArgumentException e) {
                throw invalid(name, e);
            }
        });
    }

    private static StartupException invalid(String name, IllegalArgumentException cause) {
        return new StartupException(
                "The Varve listener " + name + " is invalid: " + cause.getMessage() + ".",
                "Correct the method, its annotation or the properties under varve.listener.",
                cause);
    }

    private Supplier<Subscription> member(VarveListener annotation, ListenerMethod handler) {
        if (handler.parameter() == Delivery.class) {
            throw new IllegalArgumentException("only a @VarveQueueListener can take a Delivery");
        }
        Retry retry = Retry.exponential(
                        annotation.retries().isEmpty()
                                ? settings.retries()
                                : number("retries", annotation.retries(), "retries"),
                        annotation.backoff().isEmpty() ? settings.backoff() : duration(annotation.backoff()))
                .notFor(annotation.notRetried());
        String deadLetters = resolve(annotation.deadLetterTopic());
        if (!deadLetters.isEmpty()) {
            usedTopics.add(deadLetters);
            retry = retry.thenDeadLetter(deadLetters);
        } else if (settings.skipFailed()) {
            retry = retry.thenSkip();
        }
        Listen options = Listen.concurrency(threads(annotation.concurrency()))
                .orderedBy(annotation.orderedBy())
                .onError(retry);
        List<String> topics = topics(annotation.topics());
        var consumer = client.consumer(handler.keys(), handler.values())
                .group(resolve(annotation.group()))
                .startFrom(settings.startFrom() == VarveProperties.StartFrom.EARLIEST ? Start.EARLIEST : Start.LATEST)
                .onOutOfRange(settings.skipDeleted() ? OutOfRange.NEAREST_AND_REPORT : OutOfRange.FAIL_IF_DELETED)
                .isolation(settings.isolation());
        if (annotation.batchSize().isEmpty()) {
            return () -> consumer.listen(topics, record -> handler.call(record, record), options);
        }
        Batching batching =
                new Batching(number("batchSize", annotation.batchSize(), "records"), duration(annotation.batchWait()));
        return () -> consumer.listenInBatches(topics, handler::call, batching, options);
    }

    private Supplier<Subscription> worker(VarveQueueListener annotation, ListenerMethod handler) {
        List<String> topics = topics(annotation.topics());
        var worker = client.queueConsumer(handler.keys(), handler.values())
                .group(resolve(annotation.queue()))
                .concurrency(threads(annotation.concurrency()));
        return () -> worker.listen(topics, delivery -> handler.call(delivery.record(), delivery));
    }

    private List<String> topics(String[] lists) {
        List<String> topics = Arrays.stream(resolve(String.join(",", lists)).split(",", -1))
                .map(String::strip)
                .toList();
        if (topics.contains("")) {
            throw new IllegalArgumentException("the name of a topic is empty");
        }
        usedTopics.addAll(topics);
        return topics;
    }

    private int threads(String concurrency) {
        return number("concurrency", concurrency, "threads");
    }

    private Duration duration(String text) {
        return DurationStyle.detectAndParse(resolve(text));
    }

    private int number(String attribute, String text, String unit) {
        String number = resolve(text);
        if (!number.matches("\\d{1,9}")) {
            throw new IllegalArgumentException(attribute + " is '" + number + "', but must be a number of " + unit);
        }
        return Integer.parseInt(number);
    }

    private String resolve(String text) {
        String resolved = Objects.requireNonNullElse(beans.resolveEmbeddedValue(text), "");
        if (resolved.contains("${") || resolved.contains("#{")) {
            throw new IllegalArgumentException("'" + resolved + "' names no property that is set");
        }
        return resolved.strip();
    }
}
