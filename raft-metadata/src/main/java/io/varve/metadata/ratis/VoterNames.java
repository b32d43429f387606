// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import com.google.common.net.HostAndPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;
import org.jspecify.annotations.Nullable;

/**
 * Makes Ratis resolve host names with the system resolver. Its gRPC rejects names that contain {@code _}, as those of containers do.
 * <i>Thread-safe.</i>
 */
final class VoterNames extends NameResolverProvider {
    private static final VoterNames INSTANCE = new VoterNames(InetAddress::getAllByName);

    private final Lookup lookup;

    /** Resolves a host name. It may block. */
    interface Lookup {
        InetAddress[] find(String host) throws UnknownHostException;
    }

    VoterNames(Lookup lookup) {
        this.lookup = lookup;
    }

    /** Registers the resolver for the whole process. Only Ratis is affected, because its gRPC is shaded. */
    static void use() {
        NameResolverRegistry.getDefaultRegistry().register(INSTANCE);
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        return new Resolver(target.getPath().substring(1), args);
    }

    @Override
    public String getDefaultScheme() {
        return "dns";
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return 6; // gRPC's DNS resolver has priority 5.
    }

    /** <i>Confined to the channel's synchronization context</i>, but for the lookup. */
    private final class Resolver extends NameResolver {
        private final String address;
        private final Args args;
        private @Nullable Listener2 listener;
        private boolean resolving;
        private boolean closed;

        Resolver(String address, Args args) {
            this.address = address;
            this.args = args;
        }

        @Override
        public String getServiceAuthority() {
            return address;
        }

        @Override
        public void start(Listener2 observer) {
            listener = observer;
            refresh();
        }

        @Override
        public void refresh() {
            if (!resolving && !closed) {
                resolving = true;
                Objects.requireNonNull(args.getOffloadExecutor()).execute(this::resolve);
            }
        }

        private void resolve() {
            StatusOr<List<EquivalentAddressGroup>> found;
            try {
                found = StatusOr.fromValue(addresses());
            } catch (UnknownHostException | RuntimeException e) {
                found = StatusOr.fromStatus(Status.UNAVAILABLE
                        .withDescription("could not resolve " + address)
                        .withCause(e));
            }
            ResolutionResult result =
                    ResolutionResult.newBuilder().setAddressesOrError(found).build();
            args.getSynchronizationContext().execute(() -> {
                resolving = false;
                if (listener != null && !closed) {
                    listener.onResult2(result);
                }
            });
        }

        private List<EquivalentAddressGroup> addresses() throws UnknownHostException {
            HostAndPort target = HostAndPort.fromString(address);
            return Arrays.stream(lookup.find(target.getHost()))
                    .map(found -> new EquivalentAddressGroup(new InetSocketAddress(found, target.getPort())))
                    .toList();
        }

        @Override
        public void shutdown() {
            closed = true;
        }
    }
}
