// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Resolves host names on threads that exist only during lookups, because the JDK's lookup blocks (X24). <i>Thread-safe.</i> */
final class Resolver {
    private static final int THREADS_MAX = 8;

    /** This is enough for all brokers of all links. */
    private static final int WAITING_MAX = 4_000;

    /** A blocking lookup. */
    interface Names {
        InetAddress[] addresses(String host) throws UnknownHostException;
    }

    private final Names names;
    private final Map<String, CompletableFuture<List<InetAddress>>> inFlight = new ConcurrentHashMap<>();
    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            THREADS_MAX,
            THREADS_MAX,
            5,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(WAITING_MAX),
            new DefaultThreadFactory("mirror-dns", true));

    Resolver(Names names) {
        this.names = names;
        threads.allowCoreThreadTimeOut(true);
    }

    /** Completes on any thread, with no address if the name does not resolve. Concurrent callers share a lookup, so a name takes one thread at most. */
    CompletableFuture<List<InetAddress>> resolve(String host) {
        if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
            return CompletableFuture.completedFuture(addresses(host));
        }
        try {
            var lookup = inFlight.computeIfAbsent(
                    host, name -> CompletableFuture.supplyAsync(() -> addresses(name), threads));
            return lookup.whenComplete((found, failure) -> inFlight.remove(host, lookup));
        } catch (RejectedExecutionException busy) {
            return CompletableFuture.completedFuture(List.of());
        }
    }

    private List<InetAddress> addresses(String host) {
        try {
            return List.of(names.addresses(host));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }
}
