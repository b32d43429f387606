// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.broker.clients.ClientDirectory;
import io.varve.broker.quota.Quotas;
import io.varve.loop.LoopClock;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.AclIndex;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.image.DeadLetterTopics;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.AclWords;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Evaluates the ACLs and quotas of this node's newest metadata. <i>Thread-safe.</i> */
public final class AccessControl {

    /** The name of the cluster resource in Kafka's ACLs. */
    public static final String CLUSTER = AclWords.CLUSTER;

    private static final Set<Operation> CHANGES = EnumSet.of(
            Operation.OPERATION_CREATE,
            Operation.OPERATION_DELETE,
            Operation.OPERATION_ALTER,
            Operation.OPERATION_ALTER_CONFIGS);

    /** These calls are audited as changes, although they need only the permission to read or to write. */
    private static final Set<String> CHANGING_CALLS = Set.of(
            "ResetOffsets", "RemoveMembers", "ResetQueue", "Redrive", "AbortTransaction", "AlterShareGroupOffsets");

    private final Supplier<MetadataImage> image;
    private final AccessMode firstMode;
    private final List<String> openListeners;
    private final AuditLog audit;
    private final LoopClock clock;
    private final OpenCalls calls;
    private final Quotas quotas;
    private final ClientDirectory clients;
    private final DenialLog refusals;
    // Volatile: a thread that finds it outdated rebuilds it, and concurrent rebuilds are equal.
    private volatile AclIndex rules = new AclIndex(SecurityImage.EMPTY);

    /**
     * @param firstMode applies until the cluster has set a mode
     * @param openListeners until then, the ACLs are only observed for the clients of these listeners
     */
    public AccessControl(
            Supplier<MetadataImage> image,
            AccessMode firstMode,
            List<String> openListeners,
            AuditLog audit,
            LoopClock clock) {
        this.openListeners = List.copyOf(openListeners);
        this.clock = clock;
        this.image = image;
        this.firstMode = firstMode;
        this.audit = audit;
        this.quotas = new Quotas(image, System::nanoTime);
        this.clients = new ClientDirectory(clock);
        this.refusals = new DenialLog(audit, clock::currentTimeMillis);
        this.calls = new OpenCalls(() -> image.get().security(), clock::currentTimeMillis, this::whyRefused);
    }

    /** Returns the time by which tokens expire (K8). */
    long nowMillis() {
        return clock.currentTimeMillis();
    }

    public AuditLog audit() {
        return audit;
    }

    public OpenCalls calls() {
        return calls;
    }

    /** Returns whether ACLs are enforced for every client. */
    public boolean isEnforcing() {
        return mode() == AccessMode.ENFORCE;
    }

    /** Returns the most permissive mode that applies to any client of this node. */
    public AccessMode mode() {
        return mode(rules(), !openListeners.isEmpty());
    }

    /** Returns the mode that applies to this client. */
    public AccessMode mode(Caller of) {
        return mode(rules(), of);
    }

    /** A call that another node has forwarded names no listener, so its principal decides. */
    private AccessMode mode(AclIndex now, Caller of) {
        return mode(
                now,
                !openListeners.isEmpty()
                        && (openListeners.contains(of.origin().listener())
                                || of.principal().equals(ClientPrincipal.ANONYMOUS)));
    }

    private AccessMode mode(AclIndex now, boolean isExempt) {
        return now.image().isDecided() ? now.image().mode() : isExempt ? AccessMode.OBSERVE : firstMode;
    }

    /** Returns the listeners whose clients have full access only because the cluster has no mode yet. */
    public List<String> exemptListeners() {
        return rules().image().isDecided() ? List.of() : openListeners;
    }

    ClientDirectory clients() {
        return clients;
    }

    public Quotas quotas() {
        return quotas;
    }

    /** Returns the same object until the ACLs change. */
    public AclIndex rules() {
        SecurityImage now = image.get().security();
        AclIndex known = rules;
        if (known.image() != now) {
            known = new AclIndex(now);
            rules = known;
        }
        return known;
    }

    /** Returns why a token cannot be used with the current ACLs; empty if it can. */
    String whyRefused(Credential proof) {
        if (!proof.omitsGroups() || !isEnforcing() || rules().image().isSuper(proof.principal())) {
            return "";
        }
        return rules().groupDenial()
                .map(
                        acl -> "the provider has left the groups out of the token of " + TokenText.named(proof)
                                + ", so the node cannot tell whether the denials of " + acl.principal()
                                + " apply: let the provider always send the groups claim, with only the groups that are assigned to this"
                                + " application, or set oidc.require.groups.claim: false if it omits the claim only for users without groups")
                .orElse("");
    }

    public DenialLog denials() {
        return refusals;
    }

    /** Whether the request may proceed. A missing permission and every change are audited. */
    boolean passes(Caller by, Operation operation, Resource resource, String name) {
        AclIndex now = rules();
        AccessMode mode = mode(now, by);
        boolean isAllowed = mode == AccessMode.OFF || isAllowed(now, by.who(), operation, resource, name);
        if (isAllowed && !CHANGES.contains(operation) && !CHANGING_CALLS.contains(by.call())) {
            return true;
        }
        AccessRequest question = new AccessRequest(operation, resource, AclText.shortened(name));
        Optional<AclEntry> rule = mode == AccessMode.OFF
                ? Optional.empty()
                : now.decide(by.who(), operation, resource, name).rule();
        if (isAllowed) {
            audit.allowed(by, question, rule);
        } else {
            refusals.note(by, question, rule, mode);
        }
        return isAllowed || mode == AccessMode.OBSERVE;
    }

    /** Returns the topics that a client must be allowed to read too, because this one holds copies of their records (Q25). */
    List<String> sources(Operation operation, Resource resource, String name) {
        return resource == Resource.RESOURCE_TOPIC
                        && (operation == Operation.OPERATION_READ || operation == Operation.OPERATION_ALTER_CONFIGS)
                ? image.get().topic(name).map(DeadLetterTopics::sources).orElse(List.of())
                : List.of();
    }

    /** Whether a list may include the resource. Only enforced ACLs filter it. */
    boolean sees(Caller by, Operation operation, Resource resource, String name) {
        AclIndex now = rules();
        return mode(now, by) != AccessMode.ENFORCE || isAllowed(now, by.who(), operation, resource, name);
    }

    /** As {@link #passes}, for an MQTT topic name or filter. */
    boolean passesMqtt(Caller by, Operation operation, String nameOrFilter, String clientId) {
        AclIndex now = rules();
        AccessMode mode = mode(now, by);
        if (mode == AccessMode.OFF) {
            return true;
        }
        AclIndex.Decision decision = now.decideMqtt(by.who(), operation, nameOrFilter, clientId);
        if (!decision.isAllowed()) {
            var request = new AccessRequest(operation, Resource.RESOURCE_MQTT_TOPIC, AclText.shortened(nameOrFilter));
            refusals.note(by, request, decision.rule(), mode);
        }
        return decision.isAllowed() || mode == AccessMode.OBSERVE;
    }

    /** As {@link #sees}, for an MQTT topic name or filter. */
    boolean seesMqtt(Caller by, Operation operation, String nameOrFilter, String clientId) {
        AclIndex now = rules();
        return mode(now, by) != AccessMode.ENFORCE
                || now.decideMqtt(by.who(), operation, nameOrFilter, clientId).isAllowed();
    }

    /** What a request would come to if ACLs were enforced. */
    public AclIndex.Decision decide(ClientPrincipal who, Operation operation, Resource resource, String name) {
        return decide(rules(), who, operation, resource, name);
    }

    private static boolean isAllowed(
            AclIndex rules, ClientPrincipal who, Operation operation, Resource resource, String name) {
        return decide(rules, who, operation, resource, name).isAllowed();
    }

    private static AclIndex.Decision decide(
            AclIndex rules, ClientPrincipal who, Operation operation, Resource resource, String name) {
        AclIndex.Decision direct = rules.decide(who, operation, resource, name);
        if (direct.isAllowed()) {
            return direct;
        }
        // As in Kafka, CREATE on the cluster covers every topic, and WRITE on any topic allows idempotence.
        AclIndex.Decision implied = direct;
        if (operation == Operation.OPERATION_CREATE && resource == Resource.RESOURCE_TOPIC) {
            implied = rules.decide(who, operation, Resource.RESOURCE_CLUSTER, CLUSTER);
        } else if (operation == Operation.OPERATION_IDEMPOTENT_WRITE) {
            implied = rules.decideForAny(who, Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC);
        }
        return implied.isAllowed() ? implied : direct;
    }
}
