// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import io.varve.node.bootstrap.ClusterNode;
import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.LoadedConfig;
import io.varve.node.logging.NodeLogging;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code varve node run}: runs until SIGTERM or SIGINT, then stops cleanly with exit code 0. */
@Command(
        name = "run",
        description = "Run the node in the foreground. SIGTERM or Ctrl-C starts a graceful shutdown. The storage"
                + " directory must be formatted first with varve node format.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve node run --config node.yaml"},
        mixinStandardHelpOptions = true)
public final class RunCommand implements Callable<Integer> {

    /** After this timeout the process exits anyway, and the next start recovers as after a crash. */
    private static final long STOP_TIMEOUT_SECONDS = 30;

    @Mixin
    @SuppressWarnings("NullAway.Init") // set by picocli
    private ConfigFileOption config;

    @Override
    public Integer call() throws Exception {
        return run(config.load());
    }

    public static int run(LoadedConfig loaded) throws Exception {
        NodeLogging.apply(loaded.config().identity().id(), loaded.config().logging());
        Logger log = LoggerFactory.getLogger(RunCommand.class);
        loaded.effective().forEach((name, value) -> log.info("setting {}: {}", name, value));

        ClusterNode node = ClusterNode.of(loaded);
        AtomicReference<ClusterNode> running = new AtomicReference<>(node);
        AtomicBoolean signalled = new AtomicBoolean();
        AtomicBoolean over = new AtomicBoolean();
        Thread hook = new Thread(
                () -> {
                    if (!over.get()) {
                        signalled.set(true);
                        stopWithin(Objects.requireNonNull(running.get()), log);
                    }
                },
                "shutdown");
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            while (mustStartAgain(node) && !signalled.get()) {
                log.warn("the node is restarting to rebuild its metadata log");
                node = ClusterNode.of(loaded);
                running.set(node);
            }
        } catch (Exception | Error e) {
            over.set(true);
            NodeLogging.flush();
            throw e;
        }
        if (signalled.get()) {
            // The hook ends the process.
            hook.join();
        }
        over.set(true);
        NodeLogging.flush();
        if (node.failure().isPresent()) {
            throw node.failure().get();
        }
        return 0;
    }

    /** Runs the node until it stops, and returns whether it must restart to rebuild its metadata log. */
    private static boolean mustStartAgain(ClusterNode node) throws Exception {
        try {
            node.start();
        } catch (StartFailure e) {
            if (e.reason() != Reason.VOTER_SET_BACK) {
                throw e;
            }
            node.stop();
        }
        node.awaitStopped();
        return node.failure()
                .filter(why -> why.reason() == Reason.VOTER_SET_BACK)
                .isPresent();
    }

    /** Stops the node and halts the process, so that a clean stop exits with 0 instead of the JVM's 143 for SIGTERM. */
    private static void stopWithin(ClusterNode node, Logger log) {
        log.info("stopping");
        Thread stopper = Thread.ofPlatform().name("stop").daemon().start(node::stop);
        try {
            stopper.join(TimeUnit.SECONDS.toMillis(STOP_TIMEOUT_SECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        boolean clean = !stopper.isAlive();
        if (clean) {
            log.info("stopped");
        } else {
            log.warn(
                    "the graceful shutdown did not finish within {} s, so the process exits now; the next start"
                            + " recovers the logs",
                    STOP_TIMEOUT_SECONDS);
        }
        NodeLogging.flush();
        Runtime.getRuntime().halt(clean ? 0 : 1);
    }
}
