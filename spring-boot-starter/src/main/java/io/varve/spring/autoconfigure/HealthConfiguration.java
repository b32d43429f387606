// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.VarveClient;
import io.varve.spring.VarveListeners;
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
        return () -> health(HealthReport.ofCluster(client));
    }

    @Bean
    @ConditionalOnMissingBean(name = "varveListenersHealthIndicator")
    HealthIndicator varveListenersHealthIndicator(VarveListeners listeners) {
        return () -> health(HealthReport.ofListeners(listeners));
    }

    private static Health health(HealthReport report) {
        return Health.status(report.status()).withDetails(report.details()).build();
    }
}
