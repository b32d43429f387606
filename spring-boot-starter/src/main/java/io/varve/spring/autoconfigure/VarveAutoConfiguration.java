// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.varve.client.OpenTelemetryTracing;
import io.varve.client.Producer;
import io.varve.client.Tracing;
import io.varve.client.VarveClient;
import io.varve.client.VarveClientMetrics;
import io.varve.spring.VarveConnectionDetails;
import io.varve.spring.VarveListeners;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Scope;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;

/** Provides a client, producers and listeners. A {@link VarveClient} bean of the application replaces the client. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.opentelemetry.autoconfigure.OpenTelemetrySdkAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.opentelemetry.OpenTelemetryAutoConfiguration"
        })
@EnableConfigurationProperties(VarveProperties.class)
@Import({HealthConfiguration.class, Boot3HealthConfiguration.class})
public final class VarveAutoConfiguration {
    private final VarveProperties properties;

    VarveAutoConfiguration(VarveProperties properties) {
        this.properties = properties;
    }

    @Bean
    @ConditionalOnMissingBean
    VarveClient varveClient(
            ObjectProvider<VarveConnectionDetails> connections,
            ObjectProvider<Tracing> tracing,
            ObjectProvider<SslBundles> bundles,
            ResourceLoader resources,
            Environment environment) {
        VarveConnectionDetails connection = connections.getIfAvailable(() -> new PropertiesConnectionDetails(
                properties, resources, bundles.getIfAvailable(DefaultSslBundleRegistry::new)));
        try {
            VarveClient.Builder builder = VarveClient.builder()
                    .bootstrap(connection.getBootstrap())
                    .rack(properties.rack())
                    .requestTimeout(properties.requestTimeout());
            Optional.ofNullable(properties.clientId())
                    .or(() -> Optional.ofNullable(environment.getProperty("spring.application.name")))
                    .ifPresent(builder::clientId);
            Optional.ofNullable(connection.getTls()).ifPresent(builder::tls);
            Optional.ofNullable(connection.getCredentials()).ifPresent(builder::credentials);
            tracing.ifAvailable(builder::tracing);
            return builder.build();
        } catch (IllegalArgumentException e) {
            throw new StartupException(
                    "The Varve client cannot be created: " + e.getMessage() + ".",
                    "Correct the properties varve.bootstrap, varve.request-timeout, varve.tls or varve.login.",
                    e);
        }
    }

    @Bean
    Producers varveProducers(VarveClient client, AutowireCapableBeanFactory beans) {
        return new Producers(client, beans, properties.producer());
    }

    @Bean
    static ProducerDefinitions varveProducerDefinitions() {
        return new ProducerDefinitions();
    }

    /** Serves an injection point whose type has no bean, such as one in a test class. */
    @Bean(destroyMethod = "")
    @Fallback
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    @Nullable
    Producer<?, ?> varveProducer(Producers producers) {
        return producers.forInjectionPoint();
    }

    @Bean
    VarveListeners varveListeners() {
        return new VarveListeners(
                properties.listener().autoStartup(), properties.listener().drainTimeout());
    }

    @Bean
    ListenerMethods varveListenerMethods(
            ConfigurableListableBeanFactory beans, VarveClient client, VarveListeners listeners) {
        return new ListenerMethods(beans, client, listeners, properties.listener());
    }

    @Bean
    ClusterSetup varveClusterSetup(VarveClient client, BeanFactory beans, ListenerMethods methods) {
        return new ClusterSetup(client.admin(), beans, methods.usedTopics(), properties.failFast());
    }

    @Bean
    TableLoading varveTableLoading(ListableBeanFactory beans) {
        return new TableLoading(beans, properties.failFast());
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(OpenTelemetry.class)
    @ConditionalOnBooleanProperty(name = "varve.tracing", matchIfMissing = true)
    static final class TracingConfiguration {
        @Bean
        @ConditionalOnBean(OpenTelemetry.class)
        @ConditionalOnMissingBean
        Tracing varveTracing(OpenTelemetry openTelemetry, Environment environment) {
            return environment.getProperty("otel.propagators", "").strip().equals("none")
                    ? OpenTelemetryTracing.of(openTelemetry, TextMapPropagator.noop())
                    : OpenTelemetryTracing.of(openTelemetry);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static final class MetricsConfiguration {
        @Bean
        @ConditionalOnMissingBean
        VarveClientMetrics varveClientMetrics(VarveClient client) {
            return new VarveClientMetrics(client);
        }
    }
}
