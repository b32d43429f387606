// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Finds the addresses of one node as the system does. gRPC's own way wants a name to be one of the web's, which has no `_`,
 * as names of containers have; and it keeps addresses for half a minute beside the JVM, which does so too. *Thread-safe.*
 */
final class HostNames extends NameResolverProvider {
    /** A channel's target has to name one, and says nothing else. */
    static final String TARGET = "varve:///";

    private final String host;
    private final int port;
    private final Lookup lookup;

    /** The system's way from a name to addresses; may take its time. */
    interface Lookup {
        InetAddress[] find(String host) throws UnknownHostException;
    }

    HostNames(String host, int port, Lookup lookup) {
        this.host = host;
        this.port = port;
        this.lookup = lookup;
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        return new Resolver(args.getSynchronizationContext(), Objects.requireNonNull(args.getOffloadExecutor()));
    }

    @Override
    public String getDefaultScheme() {
        return "varve";
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return 5;
    }

    /** *Confined to the channel's synchronization context*, but for the lookup. */
    private final class Resolver extends NameResolver {
        private final SynchronizationContext context;
        private final Executor executor;
        private @Nullable Listener2 listener;
        private boolean looking;
        private boolean closed;

        Resolver(SynchronizationContext context, Executor executor) {
            this.context = context;
            this.executor = executor;
        }

        @Override
        public String getServiceAuthority() {
            return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
        }

        @Override
        public void start(Listener2 told) {
            listener = told;
            refresh();
        }

        @Override
        public void refresh() {
            if (!looking && !closed) {
                looking = true;
                executor.execute(this::look);
            }
        }

        private void look() {
            StatusOr<List<EquivalentAddressGroup>> found;
            try {
                found = StatusOr.fromValue(addresses());
            } catch (UnknownHostException | RuntimeException e) {
                found = StatusOr.fromStatus(Status.UNAVAILABLE
                        .withDescription("could not resolve " + getServiceAuthority())
                        .withCause(e));
            }
            ResolutionResult result =
                    ResolutionResult.newBuilder().setAddressesOrError(found).build();
            context.execute(() -> {
                looking = false;
                if (listener != null && !closed) {
                    listener.onResult2(result);
                }
            });
        }

        private List<EquivalentAddressGroup> addresses() throws UnknownHostException {
            return Arrays.stream(lookup.find(host))
                    .map(found -> new EquivalentAddressGroup(new InetSocketAddress(found, port)))
                    .toList();
        }

        @Override
        public void shutdown() {
            closed = true;
        }
    }
}
