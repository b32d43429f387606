// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.VarveClient;
import io.varve.spring.VarveListeners;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** {@link HealthConfiguration} for Spring Boot 3, which has the same types in other packages. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnMissingClass("org.springframework.boot.health.contributor.HealthIndicator")
@ConditionalOnEnabledHealthIndicator("varve")
final class Boot3HealthConfiguration {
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
