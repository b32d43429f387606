// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.ErrorCode;
import io.varve.client.KeyedState;
import io.varve.client.VarveException;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Delays the start until the tables that are beans are ready. The web server already answers liveness probes, but the application is not ready
 * for traffic, and no listener has started.
 */
final class TableLoading implements SmartLifecycle {
    private static final Logger log = LoggerFactory.getLogger(TableLoading.class);

    /** An attempt may have begun before {@link ClusterSetup} created the topic. */
    private static final int ATTEMPTS = 3;

    private final ListableBeanFactory beans;
    private final boolean failFast;
    private volatile boolean running;

    TableLoading(ListableBeanFactory beans, boolean failFast) {
        this.beans = beans;
        this.failFast = failFast;
    }

    @Override
    public void start() {
        beans.getBeansOfType(KeyedState.class).forEach(this::await);
        running = true;
    }

    private void await(String name, KeyedState<?, ?> table) {
        log.info("waiting for the table {}", name);
        for (int attempt = 1; !table.isReady(); attempt++) {
            try {
                table.ready().join();
            } catch (CompletionException e) {
                if (e.getCause() instanceof VarveException known
                        && known.code() == ErrorCode.NOT_FOUND
                        && attempt < ATTEMPTS) {
                    continue;
                }
                String description = "The table " + name + " cannot be loaded: "
                        + Objects.requireNonNullElse(e.getCause(), e).getMessage() + ".";
                if (failFast) {
                    throw new StartupException(
                            description, "Check its topic. To start anyway, set varve.fail-fast=false.", e);
                }
                log.warn("{}", description);
                return;
            }
        }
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
        return DEFAULT_PHASE - 200;
    }
}
