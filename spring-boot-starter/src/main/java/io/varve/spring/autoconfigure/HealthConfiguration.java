// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import io.varve.spring.VarveListeners;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The indicators are separate, because a restart of the application can help a listener, but not the cluster. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnEnabledHealthIndicator("varve")
final class HealthConfiguration {
    @Bean
    @ConditionalOnMissingBean(name = "varveHealthIndicator")
    HealthIndicator varveHealthIndicator(VarveClient client) {
        return () -> {
            try {
                ClusterDescription cluster = client.admin().describeCluster().join();
                return Health.up()
                        .withDetail("clusterId", cluster.clusterId())
                        .withDetail("nodes", cluster.nodes().size())
                        .build();
            } catch (CompletionException e) {
                return Health.down(Objects.requireNonNullElse(e.getCause(), e)).build();
            }
        };
    }

    @Bean
    @ConditionalOnMissingBean(name = "varveListenersHealthIndicator")
    HealthIndicator varveListenersHealthIndicator(VarveListeners listeners) {
        return () -> {
            Health.Builder health = Health.up();
            for (String id : listeners.ids()) {
                boolean runs = listeners
                        .subscription(id)
                        .filter(one -> !one.ended().isDone())
                        .isPresent();
                Optional<Throwable> failure = listeners.failure(id);
                failure.ifPresent(cause -> health.down());
                health.withDetail(id, failure.map(cause -> "failed: " + cause).orElse(runs ? "running" : "stopped"));
            }
            return health.build();
        };
    }
}
