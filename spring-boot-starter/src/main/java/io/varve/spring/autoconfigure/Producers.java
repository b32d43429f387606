// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Producer;
import io.varve.client.VarveClient;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.core.ResolvableType;

/** Shares one producer for each declared type. Closing the client flushes and closes them. <i>Thread-safe.</i> */
final class Producers {
    private final VarveClient client;
    private final AutowireCapableBeanFactory beans;
    private final VarveProperties.Producer settings;
    private final Map<String, Producer<?, ?>> byType = new ConcurrentHashMap<>();

    Producers(VarveClient client, AutowireCapableBeanFactory beans, VarveProperties.Producer settings) {
        this.client = client;
        this.beans = beans;
        this.settings = settings;
    }

    Producer<?, ?> of(ResolvableType type) {
        Serdes serdes = new Serdes(beans);
        var builder = client.producer(serdes.of(type.getGeneric(0)), serdes.of(type.getGeneric(1)))
                .acks(settings.acks())
                .compression(settings.compression())
                .linger(settings.linger())
                .deliveryTimeout(settings.deliveryTimeout())
                .bufferMemory(settings.bufferMemory().toBytes())
                .maxBlock(settings.maxBlock());
        try {
            return byType.computeIfAbsent(type.toString(), name -> builder.build());
        } catch (IllegalArgumentException e) {
            throw new StartupException(
                    "The Varve producer cannot be created: " + e.getMessage() + ".",
                    "Correct the properties under varve.producer.",
                    e);
        }
    }

    /** Returns null unless Spring is injecting a producer, which leaves the bean out of a search by type. */
    @Nullable
    Producer<?, ?> forInjectionPoint() {
        ResolvableType type;
        try {
            type = beans.createBean(Injection.class).point().getResolvableType().as(Producer.class);
        } catch (BeanCreationException noInjectionPoint) {
            return null;
        }
        return type.resolve() == null ? null : of(type);
    }

    /** Spring reveals the current injection point only as a parameter, and fails if there is none. */
    record Injection(DependencyDescriptor point) {}
}
