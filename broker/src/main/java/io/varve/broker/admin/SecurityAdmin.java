// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Futures;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.broker.security.Secrets;
import io.varve.broker.security.TokenText;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.AclIndex;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.CommandBody.DeleteUser;
import io.varve.metadata.command.CommandBody.OfSecurity;
import io.varve.metadata.command.CommandBody.RevokeCertificate;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.MqttFilters;
import io.varve.proto.internal.v1.ReadCertificateRequest;
import io.varve.proto.internal.v1.ReadCertificateResponse;
import io.varve.proto.internal.v1.ReadRefusalsRequest;
import io.varve.proto.internal.v1.ReadRefusalsResponse;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.ChangeRulesResponse;
import io.varve.proto.v1.DeleteUserRequest;
import io.varve.proto.v1.DeleteUserResponse;
import io.varve.proto.v1.DescribeCertificatesRequest;
import io.varve.proto.v1.DescribeCertificatesResponse;
import io.varve.proto.v1.ListQuotasRequest;
import io.varve.proto.v1.ListQuotasResponse;
import io.varve.proto.v1.ListRefusalsRequest;
import io.varve.proto.v1.ListRefusalsResponse;
import io.varve.proto.v1.ListRulesRequest;
import io.varve.proto.v1.ListRulesResponse;
import io.varve.proto.v1.ListUsersRequest;
import io.varve.proto.v1.ListUsersResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Refusal;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.RevokeCertificateRequest;
import io.varve.proto.v1.RevokeCertificateResponse;
import io.varve.proto.v1.SetAccessModeRequest;
import io.varve.proto.v1.SetAccessModeResponse;
import io.varve.proto.v1.SetQuotaRequest;
import io.varve.proto.v1.SetQuotaResponse;
import io.varve.proto.v1.SetUserRequest;
import io.varve.proto.v1.SetUserResponse;
import io.varve.proto.v1.TestAccessRequest;
import io.varve.proto.v1.TestAccessResponse;
import io.varve.proto.v1.UserListing;
import io.varve.proto.v1.WhoAmIRequest;
import io.varve.proto.v1.WhoAmIResponse;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Manages users, ACLs, quotas and certificates. {@link AdminOperations} states the contract. */
public final class SecurityAdmin {

    private final AdminContext context;
    private final AccessControl access;
    private final QuotaAdmin quotas;

    SecurityAdmin(AdminContext context, AccessControl access) {
        this.context = context;
        this.access = access;
        this.quotas = new QuotaAdmin(context, access);
    }

    private SecurityImage image() {
        return context.image().get().security();
    }

    public RoleAdmin roles() {
        return new RoleAdmin(context, access.audit());
    }

    public PartitionCapAdmin partitionCaps() {
        return new PartitionCapAdmin(context, access.audit());
    }

    /** Needs no permission. */
    public WhoAmIResponse whoAmI(Caller caller, WhoAmIRequest request) {
        return TokenText.whoAmI(caller, access.rules().roles())
                .setPrincipal(caller.principal())
                .setSuperUser(image().isSuper(caller.principal()))
                .setMode(SecurityProtos.mode(access.mode(caller)))
                .addAllExemptListeners(access.exemptListeners())
                .addAllOperations(operations(caller, request.getResource(), request.getName()))
                .build();
    }

    private static List<Operation> operations(Caller caller, Resource resource, String name) {
        if (resource == Resource.RESOURCE_UNSPECIFIED || resource == Resource.UNRECOGNIZED) {
            return List.of();
        }
        return EnumSet.range(Operation.OPERATION_READ, Operation.OPERATION_IDEMPOTENT_WRITE).stream()
                .filter(operation -> caller.sees(operation, resource, name))
                .toList();
    }

    public Map<String, UserImage> users(Caller caller) {
        caller.authorize(ListUsersRequest.getDefaultInstance());
        return image().users();
    }

    public ListUsersResponse listUsers(Caller caller, ListUsersRequest request) {
        var response = ListUsersResponse.newBuilder();
        for (UserImage user : users(caller).values()) {
            response.addUsers(UserListing.newBuilder()
                    .setName(user.name())
                    .setSuperUser(user.isSuper())
                    .addAllMechanisms(user.verifiers().stream()
                            .map(v -> v.mechanism().word())
                            .toList()));
        }
        return response.build();
    }

    /** Users may change their own password without any permission. */
    public CompletableFuture<SetUserResponse> setUser(Caller caller, SetUserRequest request) {
        boolean isOwnPassword = caller.principal().equals(ClientPrincipal.USER + request.getName())
                && !caller.hasExternalName()
                && !request.hasSuperUser()
                && request.getVerifiersCount() > 0;
        if (!isOwnPassword) {
            caller.requireOnCluster(Operation.OPERATION_ALTER);
        }
        var change = new SetUser(
                request.getName(),
                request.hasSuperUser() ? Optional.of(request.getSuperUser()) : Optional.empty(),
                request.getVerifiersList().stream()
                        .map(SecurityProtos::verifier)
                        .toList(),
                Set.of(),
                request.getMustBeNew(),
                request.getMustExist() || isOwnPassword);
        String what = "user " + request.getName()
                + (request.hasSuperUser() ? (request.getSuperUser() ? ", super" : ", not super") : "")
                + (request.getVerifiersCount() > 0 ? ", new password" : "");
        return change(caller, change, what, SetUserResponse.getDefaultInstance());
    }

    /** Unlike {@link #setUser}, and as in Kafka, this needs the permission even for the caller's own password. */
    public Authorized<SetUser, SetUser> userChanges(Caller caller) {
        return changes(caller, Operation.OPERATION_ALTER);
    }

    public CompletableFuture<DeleteUserResponse> deleteUser(Caller caller, DeleteUserRequest request) {
        caller.authorize(request);
        String what = "user " + request.getName() + (request.getKeepRules() ? ", rules stay" : "");
        return change(
                        caller,
                        new DeleteUser(request.getName(), request.getKeepRules()),
                        what,
                        DeleteUserResponse.getDefaultInstance())
                .thenCompose(deleted -> request.getKeepRules()
                        ? CompletableFuture.completedFuture(deleted)
                        : quotas.removeAll(caller, ClientPrincipal.USER + request.getName())
                                .thenApply(done -> deleted));
    }

    public Collection<AclEntry> acls(Caller caller) {
        caller.authorize(ListRulesRequest.getDefaultInstance());
        return image().rules();
    }

    public ListRulesResponse listRules(Caller caller, ListRulesRequest request) {
        return ListRulesResponse.newBuilder()
                .addAllRules(acls(caller).stream().map(SecurityProtos::rule).toList())
                .setMode(SecurityProtos.mode(access.mode()))
                .build();
    }

    public CompletableFuture<ChangeRulesResponse> changeRules(Caller caller, ChangeRulesRequest request) {
        caller.authorize(request);
        var change = new ChangeRules(
                request.getAddedList().stream().map(SecurityProtos::rule).toList(),
                request.getRemovedList().stream()
                        .map(acl -> SecurityProtos.storedRule(acl, image().rules()))
                        .toList());
        if (change.added().isEmpty() && change.removed().isEmpty()) {
            throw AdminErrors.invalid("the request neither adds nor removes an ACL");
        }
        String what = "added " + change.added() + ", removed " + change.removed();
        return change(caller, change, what, ChangeRulesResponse.getDefaultInstance());
    }

    public Authorized<ChangeRules, ChangeRules> aclChanges(Caller caller) {
        return changes(caller, Operation.OPERATION_ALTER);
    }

    public CompletableFuture<SetAccessModeResponse> setAccessMode(Caller caller, SetAccessModeRequest request) {
        caller.authorize(request);
        var change = new SetAccessMode(SecurityProtos.mode(request.getMode()), Secrets.draw(), false);
        return change(caller, change, change.mode().name(), SetAccessModeResponse.getDefaultInstance());
    }

    public TestAccessResponse testAccess(Caller caller, TestAccessRequest request) {
        caller.authorize(request);
        ClientPrincipal client = new ClientPrincipal(
                request.getPrincipal(), SecurityProtos.host(request.getHost()), Set.copyOf(request.getGroupsList()));
        AclIndex.Decision decision = request.getResource() == Resource.RESOURCE_MQTT_TOPIC
                ? decideMqtt(client, request)
                : access.decide(client, request.getOperation(), request.getResource(), request.getName());
        var response = TestAccessResponse.newBuilder().setAllowed(decision.isAllowed());
        decision.rule().ifPresent(rule -> response.setRule(SecurityProtos.rule(rule)));
        decision.rule()
                .flatMap(rule -> access.rules().roles().member(rule.principal(), client))
                .ifPresent(response::setRoleMember);
        return response.build();
    }

    private AclIndex.Decision decideMqtt(ClientPrincipal client, TestAccessRequest request) {
        String name = request.getName();
        boolean isPublish = request.getOperation() == Operation.OPERATION_WRITE;
        String problem = isPublish ? MqttFilters.nameProblem(name) : MqttFilters.filterProblem(name);
        if (problem != null) {
            throw AdminErrors.invalid(
                    "no client can " + (isPublish ? "publish" : "subscribe") + " to this MQTT topic: " + problem);
        }
        return access.rules().decideMqtt(client, request.getOperation(), name, request.getMqttClientId());
    }

    /** Merges the denials of all nodes that answer. The latest comes first. */
    public CompletableFuture<ListRefusalsResponse> listRefusals(Caller caller, ListRefusalsRequest request) {
        caller.authorize(request);
        var own = ReadRefusalsResponse.newBuilder()
                .addAllRefusals(access.denials().all())
                .build();
        return context.nodes()
                .ofLiveNodes(context.image().get(), ReadRefusalsRequest.getDefaultInstance(), own)
                .thenApply(SecurityAdmin::merge);
    }

    private static ListRefusalsResponse merge(Map<Integer, ReadRefusalsResponse> byNode) {
        Map<Refusal, Refusal> merged = new LinkedHashMap<>();
        for (ReadRefusalsResponse response : byNode.values()) {
            for (Refusal one : response.getRefusalsList()) {
                Refusal key = one.toBuilder()
                        .clearHost()
                        .clearDisplayName()
                        .clearGroups()
                        .clearCount()
                        .clearLastMs()
                        .build();
                merged.merge(
                        key,
                        one,
                        (a, b) -> (a.getLastMs() >= b.getLastMs() ? a : b)
                                .toBuilder()
                                        .setCount(a.getCount() + b.getCount())
                                        .build());
            }
        }
        var latestFirst = merged.values().stream()
                .sorted(Comparator.comparingLong(Refusal::getLastMs).reversed());
        return ListRefusalsResponse.newBuilder()
                .addAllRefusals(latestFirst.toList())
                .build();
    }

    public QuotaAdmin quotas() {
        return quotas;
    }

    public ListQuotasResponse listQuotas(Caller caller, ListQuotasRequest request) {
        return quotas.list(caller, request);
    }

    public CompletableFuture<SetQuotaResponse> setQuota(Caller caller, SetQuotaRequest request) {
        return quotas.set(caller, request);
    }

    public CompletableFuture<DescribeCertificatesResponse> describeCertificates(
            Caller caller, DescribeCertificatesRequest request) {
        caller.authorize(request);
        MetadataImage image = context.image().get();
        var own = ReadCertificateResponse.newBuilder()
                .setCertificate(context.local().certificate())
                .build();
        return context.nodes()
                .ofLiveNodes(image, ReadCertificateRequest.getDefaultInstance(), own)
                .thenApply(responses -> {
                    var all = DescribeCertificatesResponse.newBuilder()
                            .addAllRevoked(image.security().revoked());
                    for (int id : image.brokers().keySet()) {
                        ReadCertificateResponse response = responses.get(id);
                        if (response != null) {
                            all.addNodes(response.getCertificate());
                        } else {
                            all.addNodesBuilder().setNodeId(id).setProblem("the node does not respond");
                        }
                    }
                    return all.build();
                });
    }

    public CompletableFuture<RevokeCertificateResponse> revokeCertificate(
            Caller caller, RevokeCertificateRequest request) {
        caller.authorize(request);
        String serial = request.getSerial();
        return change(
                caller,
                new RevokeCertificate(serial),
                "certificate " + serial,
                RevokeCertificateResponse.getDefaultInstance());
    }

    /** The operation's result is the command that it has applied. */
    private <C extends OfSecurity> Authorized<C, C> changes(Caller caller, Operation operation) {
        caller.requireOnCluster(operation);
        // No call thread is involved, so commands reach the controller in the order of their submission.
        return command -> Futures.withBrokerErrors(change(caller, command, command.toString(), command)
                .orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS));
    }

    private <T> CompletableFuture<T> change(Caller caller, OfSecurity command, String auditText, T response) {
        return Futures.withBrokerErrors(context.controllerFor(caller).change(command))
                .thenRun(() -> access.audit().changed(caller, auditText))
                .thenApply(
                        audited -> response); // A timeout completes only this stage, so a late change is still audited.
    }
}
