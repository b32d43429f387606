// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** One invocation of a test method. A process runs one at a time, so the patched methods find it through {@link #current}. */
final class Case {
    private static volatile @Nullable Case current; // volatile: the test's clients read it on their threads

    final String name;
    private final HostProcess host;
    private final Map<String, String> clusterConfigs;
    private final AtomicReference<String> reasonToSkip = new AtomicReference<>();
    private volatile @Nullable ExternalCluster cluster; // volatile: as above

    private Case(HostProcess host, String name, Map<String, String> clusterConfigs) {
        this.clusterConfigs = clusterConfigs;
        this.host = host;
        this.name = name;
    }

    static void begin(HostProcess host, String name, Map<String, String> clusterConfigs) {
        current = new Case(host, name, clusterConfigs);
    }

    static Case current() {
        return Objects.requireNonNull(current, "no test is running");
    }

    static Optional<ExternalCluster> runningCluster() {
        return Optional.ofNullable(current).map(running -> running.cluster);
    }

    static ExternalCluster cluster() {
        return runningCluster().orElseThrow(() -> skip("uses its cluster before the start"));
    }

    /** Marks the current case as skipped, whatever becomes of the returned error. The tests' waiting loops would swallow an exception. */
    static Error skip(String reason) {
        current().reasonToSkip.compareAndSet(null, reason);
        return new Error("skipped, because it " + reason);
    }

    /** Starts the cluster, unless it runs. Each map has the settings of one broker. */
    void startCluster(List<? extends Map<String, ?>> brokers) {
        if (cluster != null) {
            return;
        }
        if (brokers.isEmpty()) {
            throw skip("has only controllers");
        }
        if (brokers.stream().anyMatch(BrokerSettings::loadsClass)) {
            throw skip("loads a class into the broker");
        }
        cluster = new ExternalCluster(
                host,
                name,
                clusterConfigs,
                brokers.stream()
                        .map(settings -> BrokerSettings.select(name, settings))
                        .toList());
    }

    /** Deletes the cluster, and returns the reason why the test's result does not count. */
    Optional<String> end() {
        Optional<String> reason = Optional.ofNullable(reasonToSkip.get());
        ExternalCluster used = cluster;
        current = null;
        if (used == null) {
            return reason.or(() -> Optional.of("starts no cluster"));
        }
        used.delete();
        return reason;
    }
}
