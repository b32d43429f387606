// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.NewTopic;
import io.varve.client.VarveClient;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Lends nodes to each test under {@link VarveCluster}. <i>Thread-safe.</i> */
final class VarveExtension implements BeforeEachCallback, AfterEachCallback, ParameterResolver {
    private static final ExtensionContext.Namespace OURS = ExtensionContext.Namespace.create(VarveExtension.class);

    private record Shape(int brokers, Map<String, String> settings) {}

    private record Loan(Shape shape, VarveServer server) {}

    @Override
    public void beforeEach(ExtensionContext test) {
        VarveCluster wanted = nearest(test);
        Loan loan = idle(test).take(new Shape(wanted.brokers(), settings(wanted)));
        test.getStore(OURS).put(Loan.class, loan);
        for (String topic : wanted.topics()) {
            loan.server().client().admin().createTopic(NewTopic.of(topic, 1)).join();
        }
    }

    @Override
    public void afterEach(ExtensionContext test) {
        Loan loan = test.getStore(OURS).remove(Loan.class, Loan.class);
        if (loan != null) {
            idle(test).loans.add(loan);
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext test) {
        Class<?> type = parameter.getParameter().getType();
        return type == VarveServer.class || type == VarveClient.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext test) {
        Loan loan = test.getStore(OURS).get(Loan.class, Loan.class);
        if (loan == null) {
            throw new ParameterResolutionException(
                    "the nodes of @VarveCluster belong to one test: declare the parameter on a test or @BeforeEach"
                            + " method, or manage your own nodes with VarveServer.start()");
        }
        return parameter.getParameter().getType() == VarveServer.class
                ? loan.server()
                : loan.server().client();
    }

    private static VarveCluster nearest(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getElement(), VarveCluster.class)
                .orElseGet(() -> nearest(context.getParent().orElseThrow()));
    }

    private static Map<String, String> settings(VarveCluster wanted) {
        Map<String, String> settings = new HashMap<>();
        for (String setting : wanted.settings()) {
            String[] parts = setting.split("[=:]", 2);
            if (parts.length < 2) {
                throw new ExtensionConfigurationException(
                        "the setting '" + setting + "' of @VarveCluster has no value: write KEY=VALUE");
            }
            settings.put(parts[0].strip(), parts[1].strip());
        }
        return settings;
    }

    private static Idle idle(ExtensionContext test) {
        return Objects.requireNonNull(
                test.getRoot().getStore(OURS).getOrComputeIfAbsent(Idle.class, key -> new Idle(), Idle.class));
    }

    /** Nodes between two tests: never more clusters than tests have run at once. */
    @SuppressWarnings("deprecation") // JUnit before 5.13 closes nothing else
    private static final class Idle implements AutoCloseable, ExtensionContext.Store.CloseableResource {
        private final Queue<Loan> loans = new ConcurrentLinkedQueue<>();

        Loan take(Shape shape) {
            for (Loan loan : loans) {
                if (loan.shape().equals(shape) && loans.remove(loan)) {
                    try {
                        // MQTT and a running listener leave topics, and no test may depend on which test ran before it.
                        if (loan.server().reset()
                                && !MqttReset.exists(
                                        loan.server().client().admin().mqtt())) {
                            return loan;
                        }
                        loan.server().close();
                    } catch (RuntimeException e) {
                        loan.server().close(); // whatever the last test has done to them is not this one's failure
                    }
                }
            }
            Loan other = loans.poll();
            if (other != null) {
                other.server().close();
            }
            return new Loan(shape, VarveServer.start(shape.brokers(), shape.settings()));
        }

        @Override
        public void close() {
            loans.forEach(loan -> loan.server().close());
        }
    }
}
