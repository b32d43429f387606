// SPDX-License-Identifier: Apache-2.0
package io.varve.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.node.command.ConfigFileOption;
import io.varve.node.command.InitialVoterSpec;
import io.varve.node.command.NodeFormat;
import io.varve.node.command.RunCommand;
import io.varve.node.config.LoadedConfig;
import io.varve.proto.Uuids;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.slf4j.LoggerFactory;

/**
 * Formats and runs a node for the test kit. The process exits when its standard input closes, so it never outlives a killed test. Its only argument
 * is the configuration file, which saves the start-up time of a command-line parser.
 */
public final class AttachedMain {
    /** These classes take half a second to load, so another thread preloads them in the order of their first use. */
    private static final List<String> SLOW_TO_LOAD = List.of(
            "io.netty.buffer.PooledByteBufAllocator",
            "org.apache.kafka.common.protocol.ApiKeys",
            "io.varve.proto.v1.ClusterServiceOuterClass");

    private AttachedMain() {}

    public static void main(String[] args) {
        Thread.ofPlatform().name("parent").daemon().start(AttachedMain::haltAtEndOfInput);
        CompletableFuture<Void> logging = CompletableFuture.runAsync(LoggerFactory::getILoggerFactory);
        var unused = logging.thenRunAsync(AttachedMain::preloadClasses);
        try {
            LoadedConfig loaded = ConfigFileOption.load(Path.of(args[0]));
            logging.join();
            UUID cluster = Uuids.fromText(loaded.config().cluster().clusterId());
            NodeFormat.format(loaded.config(), Optional.of(cluster), InitialVoterSpec.derived(), true);
            System.exit(RunCommand.run(loaded));
        } catch (Exception e) {
            System.exit(NodeMain.printFailure(e, new PrintWriter(System.err, true, UTF_8)));
        }
    }

    private static void preloadClasses() {
        for (String name : SLOW_TO_LOAD) {
            try {
                Class.forName(name);
            } catch (ClassNotFoundException e) {
                LoggerFactory.getLogger(AttachedMain.class)
                        .warn("could not preload class {} because it is not on the class path", name);
            }
        }
        ManagementFactory.getPlatformMBeanServer();
    }

    private static void haltAtEndOfInput() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // A failed read counts as the end of the input.
        }
        Runtime.getRuntime().halt(0);
    }
}
