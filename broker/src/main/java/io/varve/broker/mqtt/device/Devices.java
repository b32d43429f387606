// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.device;

import com.google.protobuf.ByteString;
import io.varve.broker.clients.ClientDirectory;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.error.BrokerException;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.broker.security.Origin;
import io.varve.broker.security.SingleSignOn;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.metadata.image.MetadataImage;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.proto.v1.MqttMessage;
import io.varve.record.Sizes;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Admits the MQTT clients of all listeners of one node. No method blocks. <i>Thread-safe.</i> */
public final class Devices {
    /** Sockets beyond the limit of connections, so that their clients can be told why they are refused. */
    private static final int SPARE_SOCKETS = 1_000;

    /** The heap of an idle socket without TLS, with its objects in the listener and the relay. */
    private static final int CONNECTION_BYTES = 3_000;

    /** Connections may exceed a full share by this fraction of the pool, so that devices can return to their sessions. */
    private static final int OVERDRAFT_DIVISOR = 16;

    private static final int LARGE_CONNECTS_BYTES = 4 << 20;

    final DeviceSessions sessions;
    final Supplier<MetadataImage> image;
    final MemoryBudget produceBudget;
    final Semaphore connections;
    final Map<String, Device.Listener> byClientId = new ConcurrentHashMap<>();
    final SystemTopics systemTopics;
    final StateMemory.Account socketsAccount;
    private final DeviceLimits limits;
    private final DataPlane data;
    private final StateMemory memory;
    private final Authentication authentication;
    private final DeviceObserver observer;
    private final DeviceBuffers input;
    private final DeviceBuffers output;
    private final Semaphore largeConnects = new Semaphore(LARGE_CONNECTS_BYTES);
    private final AtomicInteger sockets = new AtomicInteger();

    public Devices(
            DeviceLimits limits,
            StateMemory memory,
            DeviceSessions sessions,
            Authentication authentication,
            DataPlane data,
            Supplier<MetadataImage> image,
            DeviceObserver observer) {
        this.limits = limits;
        this.data = data;
        this.memory = memory;
        this.socketsAccount = memory.open(StateShare.MQTT, "connections");
        this.sessions = sessions;
        this.authentication = authentication;
        this.image = image;
        this.observer = observer;
        this.connections = new Semaphore(limits.connections());
        this.systemTopics = new SystemTopics(sessions, observer, data.clock());
        this.produceBudget = data.budget(MemoryBudget.Kind.PRODUCE);
        this.input = new DeviceBuffers(produceBudget, data.limits(), limits.packetBytes());
        this.output = new DeviceBuffers(data.budget(MemoryBudget.Kind.READ), data.limits(), limits.packetBytes());
    }

    /** What a client has presented. The user and the password are null if its CONNECT has none. */
    public record Login(
            ListenerPolicy policy,
            InetAddress address,
            List<X509Certificate> certificates,
            @Nullable String user,
            @Nullable ByteString password) {}

    /** Returns the time with which messages are stamped, in milliseconds since 1970. */
    public long nowMillis() {
        return data.clock().currentTimeMillis();
    }

    public DeviceLimits limits() {
        return limits;
    }

    /** Returns the largest packet that a client may send now. It is below the setting if the cluster cannot store that much. */
    public int packetBytes() {
        return Math.min(limits.packetBytes(), sessions.packetBytes());
    }

    public DeviceObserver observer() {
        return observer;
    }

    public DeviceBuffers input() {
        return input;
    }

    public DeviceBuffers output() {
        return output;
    }

    /** The bytes that unauthenticated clients share for CONNECT packets above the ordinary size (M11). */
    public Semaphore largeConnects() {
        return largeConnects;
    }

    /** Returns the current values of the topics under {@code $SYS/broker}. */
    public List<MqttMessage> brokerTopics() {
        return systemTopics.broker();
    }

    /** Counts a new socket, and returns whether it may stay. {@link #socketClosed} must follow in either case. */
    public boolean socketOpened() {
        observer.opened();
        socketsAccount.add(CONNECTION_BYTES);
        return sockets.incrementAndGet() - SPARE_SOCKETS <= limits.connections()
                && memory.admit(StateShare.MQTT, -overdraftBytes() - (long) SPARE_SOCKETS * CONNECTION_BYTES);
    }

    /**
     * Takes one of the node's connections.
     *
     * @throws DeviceRefusal if the node is cut off, has too many, or has no memory for another
     */
    void acquireConnection() {
        refuseIfCutOff();
        if (!memory.admit(StateShare.MQTT, -overdraftBytes())) {
            throw new DeviceRefusal(
                    ReasonCodes.QUOTA_EXCEEDED,
                    "the connection is refused, because " + memory.describeFull(StateShare.MQTT, Sizes::of)
                            + "; use another node, or give this one more memory with VARVE_MEMORY");
        }
        if (!connections.tryAcquire()) {
            throw new DeviceRefusal(
                    ReasonCodes.QUOTA_EXCEEDED,
                    "the node has reached its limit of " + limits.connections()
                            + " MQTT connections: use another node, or raise mqtt.max.connections");
        }
    }

    private void refuseIfCutOff() {
        if (data.progress().isCutOff()) {
            throw DeviceRefusal.cutOff();
        }
    }

    private long overdraftBytes() {
        return memory.limitBytes() / OVERDRAFT_DIVISOR;
    }

    public void socketClosed(DeviceObserver.Disconnect reason) {
        sockets.decrementAndGet();
        socketsAccount.add(-CONNECTION_BYTES);
        observer.closed(reason);
    }

    ClientDirectory clients() {
        return authentication.clients();
    }

    /** Whether another login may start. Otherwise the listener leaves the CONNECT unread for now. */
    public boolean takesLogin(ListenerPolicy policy, InetAddress address) {
        return authentication.takesPassword(new Origin(policy.name(), address));
    }

    /** Audits a CONNECT that is too large to read, if its password may be a token. */
    public void loginTooLarge(ListenerPolicy policy, InetAddress address, String why) {
        SingleSignOn tokens = authentication.singleSignOn();
        if (tokens != null) {
            var unused = tokens.failed(new Origin(policy.name(), address), why);
        }
    }

    /** Authenticates a client, and waits until MQTT is available. Completes on any thread; {@link DeviceRefusal#of} translates a failure. */
    public CompletableFuture<Device> login(Login login, String clientId) {
        return CompletableFuture.completedFuture(login)
                .thenCompose(this::authenticate)
                .thenCompose(caller -> sessions.ready()
                        .thenCompose(ready -> afterPredecessor(clientId))
                        .thenApply(ready -> new Device(this, caller.during("MQTT", clientId, Duration.ZERO))));
    }

    /** A client that reconnects at once must not overtake its last publishes and its DISCONNECT, which another event loop reads. */
    private CompletableFuture<Void> afterPredecessor(String clientId) {
        Device.Listener predecessor = byClientId.get(clientId);
        return predecessor == null ? CompletableFuture.completedFuture(null) : predecessor.catchUp();
    }

    private CompletableFuture<Caller> authenticate(Login login) {
        refuseIfCutOff();
        Origin origin = new Origin(login.policy().name(), login.address());
        String user = login.user();
        ByteString password = login.password();
        SingleSignOn tokens = authentication.singleSignOn();
        if (tokens != null && password != null && SingleSignOn.isToken(password.toStringUtf8())) {
            return tokens.byAccessToken(
                    password.toStringUtf8(), origin, login.policy().takesPasswordFrom(login.address()));
        }
        // Many devices always send a user name. Where anonymous clients are welcome, one that names no user is ignored.
        if (user != null
                && password != null
                && (login.policy().requiresLogin()
                        || image.get().security().user(user).isPresent())) {
            if (!login.policy().takesPasswordFrom(login.address())) {
                throw new DeviceRefusal(
                        ReasonCodes.NOT_AUTHORIZED,
                        "the password was sent unencrypted and was not checked: use a listener with TLS, or with passwords.without.tls");
            }
            return authentication.byPassword(user, password.toStringUtf8(), origin);
        }
        if (!login.certificates().isEmpty()) {
            try {
                return CompletableFuture.completedFuture(authentication.byCertificate(login.certificates(), origin));
            } catch (BrokerException e) {
                throw new DeviceRefusal(
                        ReasonCodes.NOT_AUTHORIZED, DeviceRefusal.of(e).why());
            }
        }
        if (login.policy().requiresLogin()) {
            throw new DeviceRefusal(
                    ReasonCodes.NOT_AUTHORIZED,
                    "this listener requires authentication: send a user name and a password, or a client certificate");
        }
        return CompletableFuture.completedFuture(authentication.anonymous(origin));
    }
}
