// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import com.google.protobuf.Message;
import io.varve.broker.clients.ClientActivity;
import io.varve.broker.clients.ClientConnection;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.quota.QuotaTable;
import io.varve.broker.quota.QuotaType;
import io.varve.group.GroupClient;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.proto.AclWords;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.transport.Revocations;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The client of a request: its principal, origin, permissions and quotas. Every broker operation takes one as a parameter.
 * {@link Authentication} creates it once per login, and {@link #during} adds what belongs to one request. <i>Thread-safe.</i>
 */
public final class Caller {
    /** How long the node works on a request that has no deadline of its own. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    /**
     * What a listener charges to the request quota for each request, in addition to the time that it measures. It stands for the socket's
     * system calls and for the threads of partitions and coordinators, which serve many clients at once.
     */
    public static final long REQUEST_OVERHEAD_NANOS = 20_000;

    private static final long NANOS_PER_PERCENT = 10_000_000;
    private static final int DESCRIBED_CHARS_MAX = 100;
    private static final Origin NODE = new Origin("", InetAddress.getLoopbackAddress());

    private final @Nullable AccessControl control; // null for the node itself
    private final Credential credential;
    private final ClientPrincipal who;
    private final Origin origin;
    private final String call;
    private final String clientId;
    private final long deadlineNanos;
    private ClientActivity activity = ClientActivity.NONE; // set before the caller is shared
    private volatile boolean wasChecked; // volatile: a response may be sent on another thread
    private volatile boolean isMutationDebtPermitted; // volatile: set on an event loop, read on any thread

    Caller(@Nullable AccessControl control, Credential credential, Origin origin) {
        this.control = control;
        this.credential = credential;
        this.who = new ClientPrincipal(
                credential.principal(),
                control == null ? "" : origin.host(),
                credential.groups(),
                credential.omitsGroups());
        this.origin = origin;
        this.call = "";
        this.clientId = "";
        this.deadlineNanos = System.nanoTime() + DEFAULT_TIMEOUT.toNanos();
    }

    private Caller(Caller login, String call, String clientId, Duration timeout) {
        this.control = login.control;
        this.credential = login.credential;
        this.who = login.who;
        this.origin = login.origin;
        this.activity = login.activity;
        this.call = call;
        this.clientId = clientId;
        this.deadlineNanos = System.nanoTime() + timeout.toNanos();
    }

    /** The node itself, which has every permission and no quota. Listeners must not use it. */
    public static Caller cluster() {
        return new Caller(null, Credential.of(ClientPrincipal.CLUSTER), NODE);
    }

    /**
     * Returns the same client within one request.
     *
     * @param call the request's name in the audit log
     * @param clientId untrusted text; empty if the client sent none
     * @param timeout how long the client waits, from now
     */
    public Caller during(String call, String clientId, Duration timeout) {
        return new Caller(this, call, clientId, timeout);
    }

    /** Lists the client, counts the traffic of this request under it, and returns this caller. */
    public Caller listedIn(ClientConnection connection, String software) {
        activity = connection.track(principal(), origin().host(), clientId(), software);
        return this;
    }

    public ClientActivity activity() {
        return activity;
    }

    /** Whether this is {@link #cluster}, and not a client. */
    public boolean isCluster() {
        return control == null;
    }

    public String principal() {
        return who.principal();
    }

    /** The principal and host, as ACLs match them. */
    public ClientPrincipal who() {
        return who;
    }

    /** Returns the serial numbers of the client's certificate chain. */
    public List<String> serials() {
        return credential.chain().stream().map(Revocations::serial).toList();
    }

    public Origin origin() {
        return origin;
    }

    public String clientId() {
        return clientId;
    }

    /**
     * Identifies the application, by its principal, or by its host and client id if it is anonymous. Kafka's Java client names each producer
     * {@code producer-N} by default, so all such names count as one.
     */
    public int applicationHash() {
        if (!principal().equals(ClientPrincipal.ANONYMOUS)) {
            return principal().hashCode();
        }
        return 31 * who.host().hashCode() + (clientId.startsWith("producer-") ? 1 : clientId.hashCode());
    }

    /** The time until the client stops waiting; never negative. */
    public Duration timeLeft() {
        return Duration.ofNanos(Math.max(0, deadlineNanos - System.nanoTime()));
    }

    /** Names the client for operators. The text is safe to print. */
    public String describe() {
        String id = clientId.isEmpty() ? "" : " (client \"" + ClientText.escaped(clientId, DESCRIBED_CHARS_MAX) + "\")";
        return ClientText.escaped(principal(), DESCRIBED_CHARS_MAX) + " at " + origin.host() + id;
    }

    String call() {
        return call;
    }

    Credential credential() {
        return credential;
    }

    /** Charges the produce quota, and returns the milliseconds that the client must now wait. */
    public int produced(long bytes) {
        return charge(QuotaType.PRODUCE, (double) bytes);
    }

    /** Charges the consume quota, and returns the milliseconds that the client must now wait. */
    public int consumed(long bytes) {
        return charge(QuotaType.CONSUME, (double) bytes);
    }

    /** Charges the request quota with the time that a thread has worked for the client, and returns the milliseconds that it must now wait. */
    public int worked(long nanos) {
        return charge(QuotaType.REQUEST, (double) nanos / NANOS_PER_PERCENT);
    }

    /** Charges one request of a protocol whose connections cannot be paused, or refuses it if the request quota is too far in debt. */
    public void admitRequest() {
        int waitMillis = worked(0);
        if (waitMillis >= QuotaType.REQUEST.throttleMillisMax()) {
            throw new BrokerException(quotaExceeded(QuotaType.REQUEST, waitMillis));
        }
        worked(REQUEST_OVERHEAD_NANOS);
    }

    /** Wraps work that a listener cannot measure, because it runs on another thread, so that it is charged to the request quota. */
    public <Q, A> Function<Q, A> metered(Function<Q, A> work) {
        if (quota(QuotaType.REQUEST) == null) {
            return work;
        }
        return request -> {
            long startNanos = System.nanoTime();
            try {
                return work.apply(request);
            } finally {
                worked(System.nanoTime() - startNanos);
            }
        };
    }

    /** Charges the mutation quota, or refunds it if the number is negative, and returns the milliseconds that the client must now wait. */
    public int mutated(long partitions) {
        return charge(QuotaType.MUTATION, (double) partitions);
    }

    private int charge(QuotaType type, double amount) {
        return control == null ? 0 : control.quotas().charge(type, who.principal(), clientId, amount);
    }

    /** Returns the client's quota of this type, or null if it has none. */
    public QuotaTable.@Nullable Limit quota(QuotaType type) {
        return control == null ? null : control.quotas().table().find(type, who.principal(), clientId);
    }

    /** The consume quota in bytes per second; 0 for none. */
    public long consumeQuota() {
        QuotaTable.Limit limit = quota(QuotaType.CONSUME);
        return limit == null ? 0 : (long) limit.value();
    }

    /** Creates the refusal of a request that arrives while the client must wait for a quota. */
    public Error quotaExceeded(QuotaType type, int waitMillis) {
        QuotaTable.Limit limit = quota(type);
        String value = limit == null ? "" : "=" + QuotaType.text(limit.value());
        return Refusals.of(
                ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                describe() + " has exceeded its quota " + type.key() + value,
                "wait at least " + waitMillis + " ms, or raise the quota with varve quota set",
                Map.of("quota", type.key(), "throttle_ms", Integer.toString(waitMillis)));
    }

    /** Lets this request run into debt instead of being refused by the mutation quota, for a client that would not understand the refusal. */
    public void permitMutationDebt() {
        isMutationDebtPermitted = true;
    }

    public boolean isMutationDebtPermitted() {
        return isMutationDebtPermitted;
    }

    /**
     * Watches the password or certificate, and returns the action that stops watching.
     *
     * @param onRevoked receives the reason, once and on any thread, when the credential stops being valid
     */
    public Runnable watch(Consumer<String> onRevoked) {
        return control == null ? () -> {} : control.calls().watch(credential, onRevoked);
    }

    /** Whether the client logged in with a token that has expired since. */
    public boolean hasExpiredToken() {
        return tokenMillisLeft() <= 0;
    }

    /** Returns {@link Long#MAX_VALUE} if the client has no token. */
    long tokenMillisLeft() {
        var token = credential.token();
        return token == null || control == null ? Long.MAX_VALUE : token.expiresMillis() - control.nowMillis();
    }

    /** Whether the name comes from a token or a mapped certificate, and so does not prove that the client is the local user of that name. */
    public boolean hasExternalName() {
        return credential.token() != null
                || (!credential.chain().isEmpty()
                        && !Credential.of(credential.chain()).principal().equals(principal()));
    }

    /** As {@link #watch}, for one of several streams on a connection, which {@link #renewStreams} can extend. */
    public Runnable watchStream(@Nullable Object connection, Consumer<String> onRevoked) {
        return control == null ? () -> {} : control.calls().watch(credential, connection, onRevoked);
    }

    /** If this caller has a token, the streams that the same user has opened on this connection last until it expires. */
    public void renewStreams(@Nullable Object connection) {
        if (control != null && connection != null) {
            control.calls().renew(credential, connection);
        }
    }

    /**
     * Counts one open call of the principal, and returns the action to run when it ends.
     *
     * @throws BrokerException if the principal has too many
     */
    public Runnable openCall() {
        return control == null ? () -> {} : control.calls().count(who.principal());
    }

    public GroupClient asGroupClient() {
        return new GroupClient(clientId, origin.address(), who.principal(), this::readsByPattern);
    }

    /** Whether the client has this permission. Denials and changes are audited. */
    public boolean may(Operation operation, Resource resource, String name) {
        wasChecked = true;
        return control == null
                || (control.passes(this, operation, resource, name)
                        && control.sources(operation, resource, name).stream()
                                .allMatch(source -> Objects.requireNonNull(control)
                                        .passes(this, Operation.OPERATION_READ, resource, source)));
    }

    /** As {@link #may}, but returns the error to report, or null if the client has the permission. */
    public @Nullable Error denial(Operation operation, Resource resource, String name) {
        return may(operation, resource, name) ? null : error(operation, resource, name);
    }

    /** As {@link #may}, but throws a {@link BrokerException} if the client lacks the permission. */
    public void require(Operation operation, Resource resource, String name) {
        if (!may(operation, resource, name)) {
            throw new BrokerException(error(operation, resource, name));
        }
    }

    /**
     * As {@link #require}, with a hint that grants all missing permissions at once.
     *
     * @param superUserAction if not empty, the request also needs a super user, which no ACL can replace
     */
    void requireAll(List<AccessRequest> needed, String superUserAction) {
        int granted = 0;
        for (AccessRequest one : needed) {
            if (!may(one.operation(), one.resource(), one.name())) {
                break;
            }
            granted++;
        }
        if (!superUserAction.isEmpty()) {
            requireSuperUser(superUserAction); // X2
        }
        if (granted < needed.size()) {
            throw new BrokerException(error(needed.subList(granted, needed.size())));
        }
    }

    /** As {@link #require}, for an operation on the cluster. */
    public void requireOnCluster(Operation operation) {
        require(operation, Resource.RESOURCE_CLUSTER, AccessControl.CLUSTER);
    }

    /** While ACLs are enforced, refuses the action unless the client is a super user. */
    public void requireSuperUser(String action) {
        if (control != null
                && control.mode(this) == AccessMode.ENFORCE
                && !control.rules().image().isSuper(principal())) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED,
                    TokenText.named(credential) + " may not " + action + ": only super users may",
                    AclWords.AS_SUPER_USER);
        }
    }

    /** Writes a line about what the client has done to the audit log. */
    public void audit(String what) {
        if (control != null) {
            control.audit().changed(this, what);
        }
    }

    /** Requires every permission that the request's {@code option (authorization)} declares: one denied name refuses the whole request. */
    public void authorize(Message request) {
        wasChecked = true;
        RequestAuthorization.of(request.getDescriptorForType()).check(this, request);
    }

    /** Whether a permission was checked during this request. It exposes an operation that forgot to. */
    public boolean wasChecked() {
        return wasChecked;
    }

    /** As {@link #may}, for filtering a list: nothing is audited. */
    public boolean sees(Operation operation, Resource resource, String name) {
        return control == null
                || (control.sees(this, operation, resource, name)
                        && unreadSources(new AccessRequest(operation, resource, name))
                                .findAny()
                                .isEmpty());
    }

    private Stream<AccessRequest> unreadSources(AccessRequest request) {
        AccessControl access = Objects.requireNonNull(control);
        return access.sources(request.operation(), request.resource(), request.name()).stream()
                .filter(source -> !access.sees(this, Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, source))
                .map(source -> new AccessRequest(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, source));
    }

    /**
     * Whether the client may publish to an MQTT topic name (WRITE), or subscribe to a filter or receive a name (READ). Denials are audited. An allowed
     * filter may match denied names, so check each delivery too.
     *
     * @param nameOrFilter valid; a subscription's {@code $share/GROUP/} prefix is ignored
     */
    public boolean mayUseMqtt(Operation operation, String nameOrFilter, String mqttClientId) {
        wasChecked = true;
        return control == null || control.passesMqtt(this, operation, nameOrFilter, mqttClientId);
    }

    /** As {@link #mayUseMqtt}, for filtering deliveries and lists: nothing is audited. */
    public boolean seesMqtt(Operation operation, String nameOrFilter, String mqttClientId) {
        return control == null || control.seesMqtt(this, operation, nameOrFilter, mqttClientId);
    }

    public boolean seesTopic(String name) {
        return sees(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, name);
    }

    public boolean seesGroup(String id) {
        return sees(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_GROUP, id);
    }

    /** While ACLs are only observed, a pattern includes a denied topic, and the denial is audited. */
    private boolean readsByPattern(String topic) {
        return sees(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic)
                && may(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic);
    }

    /** Whether the error reports a missing ACL, as opposed to another refusal with the same reason. */
    public static boolean isDenial(Error error) {
        return error.containsMetadata("principal") && error.containsMetadata("operation");
    }

    private Error error(Operation operation, Resource resource, String name) {
        return error(List.of(new AccessRequest(operation, resource, name)));
    }

    private Error error(List<AccessRequest> needed) {
        AccessControl access = Objects.requireNonNull(control);
        AccessRequest first = needed.get(0);
        List<AccessRequest> sources = access.sees(this, first.operation(), first.resource(), first.name())
                ? unreadSources(first).toList()
                : List.of();
        return Denials.of(
                access,
                credential,
                this,
                Stream.concat(sources.stream(), needed.stream()).toList());
    }
}
