// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.SourceFailure.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.channels.Selector;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Opens the sources of one node, which share its memory for responses (X25). While it is unused, it holds no thread, socket or buffer. <i>Thread-safe.</i> */
public final class KafkaSources {
    /** Room for what a Fetch response has besides its one large batch. */
    private static final int FETCH_OVERHEAD_BYTES = 1 << 20;

    /** Responses other than Fetch have their own pool, because fetched records can wait for them. */
    private static final int CONTROL_POOL_BYTES = 8 << 20;

    private static final int FETCH_POOL_BYTES_MAX = 1 << 30;

    private final Path directory;
    private final boolean allowBootstrap;
    private final Resolver resolver;
    private final ResponsePool fetchPool;
    private final ResponsePool controlPool = new ResponsePool(CONTROL_POOL_BYTES);
    private final AtomicLong sessions = new AtomicLong();

    /**
     * @param directory the node's {@code mirror.sources.dir}
     * @param allowBootstrap the node's {@code mirror.allow.bootstrap}
     * @param poolBytes the heap for Fetch responses, which is raised if a batch of {@code maxBatchBytes} would not fit
     */
    public KafkaSources(Path directory, boolean allowBootstrap, long poolBytes, int maxBatchBytes) {
        this(directory, allowBootstrap, poolBytes, maxBatchBytes, InetAddress::getAllByName);
    }

    KafkaSources(Path directory, boolean allowBootstrap, long poolBytes, int maxBatchBytes, Resolver.Names names) {
        this.resolver = new Resolver(names);
        this.directory = directory;
        this.allowBootstrap = allowBootstrap;
        long bytes = Math.max(Math.min(poolBytes, FETCH_POOL_BYTES_MAX), (long) maxBatchBytes + FETCH_OVERHEAD_BYTES);
        this.fetchPool = new ResponsePool((int) Math.min(bytes, Integer.MAX_VALUE - FETCH_OVERHEAD_BYTES));
    }

    /**
     * Returns a client that connects when it is first used. If the link's source file is missing or invalid, its calls fail until that is corrected.
     *
     * @param bootstrap the addresses, or none to read the file {@code NAME.properties} (X2)
     * @param clusterId what every connection must report (X3), or null to accept the first that a broker reports
     */
    public KafkaSource open(String name, List<String> bootstrap, @Nullable String clusterId) {
        return open(name, bootstrap, clusterId, () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
    }

    KafkaSource open(String name, List<String> bootstrap, @Nullable String clusterId, LongSupplier clockMillis) {
        try {
            var shared = new Connection.Shared(
                    Selector.open(),
                    new KnownCluster(clusterId),
                    resolver,
                    fetchPool,
                    controlPool,
                    clockMillis,
                    sessions::incrementAndGet);
            return new KafkaSource(
                    new Router(shared, configs(name, String.join(",", bootstrap))), fetchPool.capacityBytes());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot open a selector for link " + name, e);
        }
    }

    /** Returns the bytes of the responses that have been read and not released. */
    public long usedBytes() {
        return fetchPool.usedBytes() + controlPool.usedBytes();
    }

    /** Returns the most that responses can take. */
    public long capacityBytes() {
        return (long) fetchPool.capacityBytes() + controlPool.capacityBytes();
    }

    int waitingResponses() {
        return fetchPool.waitingClaims();
    }

    // X2
    private Supplier<Answer<SourceConfig>> configs(String name, String bootstrap) {
        if (bootstrap.isEmpty()) {
            return new SourceFile(directory, name)::read;
        }
        Answer<SourceConfig> fixed = allowBootstrap
                ? SourceFile.ofBootstrap(name, bootstrap)
                : Answer.failed(
                        Reason.INVALID_SOURCE_FILE,
                        "--source needs mirror.allow.bootstrap=true on every node: set it, or put bootstrap.servers into "
                                + directory.toAbsolutePath() + "/" + Failures.quote(name) + ".properties");
        return () -> fixed;
    }
}
