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
 * A node for the test kit: formats and runs in one process, and lives as long as its standard input, so that it never
 * outlives a test that was killed. It has no command line but the name of its configuration: parsing one takes time.
 */
public final class AttachedMain {
    /** Half a second of a start, in the order in which they are needed: another core can have them ready. */
    private static final List<String> SLOW_TO_LOAD = List.of(
            "io.netty.buffer.PooledByteBufAllocator",
            "org.apache.kafka.common.protocol.ApiKeys",
            "io.varve.proto.v1.ClusterServiceOuterClass");

    private AttachedMain() {}

    public static void main(String[] args) {
        Thread parent = new Thread(AttachedMain::endWithInput, "parent");
        parent.setDaemon(true);
        parent.start();
        CompletableFuture<Void> logging = CompletableFuture.runAsync(LoggerFactory::getILoggerFactory);
        var unused = logging.thenRunAsync(AttachedMain::loadAhead);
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

    private static void loadAhead() {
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

    private static void endWithInput() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // As good as its end.
        }
        Runtime.getRuntime().halt(0);
    }
}
