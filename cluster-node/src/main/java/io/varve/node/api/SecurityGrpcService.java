// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.stub.StreamObserver;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.broker.security.Secrets;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.metadata.Controller;
import io.varve.metadata.access.AccessRules;
import io.varve.metadata.access.Asker;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.CommandBody.DeleteUser;
import io.varve.metadata.command.CommandBody.OfSecurity;
import io.varve.metadata.command.CommandBody.RevokeCertificate;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.command.CommandBody.SetQuota;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.ChangeRulesResponse;
import io.varve.proto.v1.DeleteUserRequest;
import io.varve.proto.v1.DeleteUserResponse;
import io.varve.proto.v1.DescribeCertificatesRequest;
import io.varve.proto.v1.DescribeCertificatesResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListQuotasRequest;
import io.varve.proto.v1.ListQuotasResponse;
import io.varve.proto.v1.ListRefusalsRequest;
import io.varve.proto.v1.ListRefusalsResponse;
import io.varve.proto.v1.ListRulesRequest;
import io.varve.proto.v1.ListRulesResponse;
import io.varve.proto.v1.ListUsersRequest;
import io.varve.proto.v1.ListUsersResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.RevokeCertificateRequest;
import io.varve.proto.v1.RevokeCertificateResponse;
import io.varve.proto.v1.SecurityServiceGrpc;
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
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Users and rules: asks the controller for changes, answers questions from the image. <i>Thread-safe.</i> */
public final class SecurityGrpcService extends SecurityServiceGrpc.SecurityServiceImplBase {

    private final Controller controller;
    private final AccessControl control;
    private final Refusals refusals;
    private final NodeCertificates certificates;

    public SecurityGrpcService(
            Controller controller, AccessControl control, Refusals refusals, NodeCertificates certificates) {
        this.controller = controller;
        this.control = control;
        this.refusals = refusals;
        this.certificates = certificates;
    }

    private SecurityImage image() {
        return control.rules().image();
    }

    @Override
    public void whoAmI(WhoAmIRequest request, StreamObserver<WhoAmIResponse> observer) {
        String principal = CallContext.caller().who().principal();
        observer.onNext(WhoAmIResponse.newBuilder()
                .setPrincipal(principal)
                .setSuperUser(image().isSuper(principal))
                .setMode(SecurityMessages.mode(image().mode()))
                .build());
        observer.onCompleted();
    }

    @Override
    public void listUsers(ListUsersRequest request, StreamObserver<ListUsersResponse> observer) {
        var response = ListUsersResponse.newBuilder();
        for (UserImage user : image().users().values()) {
            response.addUsers(UserListing.newBuilder()
                    .setName(user.name())
                    .setSuperUser(user.isSuper())
                    .addAllMechanisms(user.verifiers().stream()
                            .map(v -> v.mechanism().word())
                            .toList()));
        }
        observer.onNext(response.build());
        observer.onCompleted();
    }

    @Override
    public void setUser(SetUserRequest request, StreamObserver<SetUserResponse> observer) {
        Caller rights = CallContext.caller();
        boolean isOwnPassword = rights.who().principal().equals(Asker.USER + request.getName())
                && !request.hasSuperUser()
                && request.getVerifiersCount() > 0;
        if (!isOwnPassword) {
            rights.require(Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, AccessControl.CLUSTER);
        }
        var change = new SetUser(
                request.getName(),
                request.hasSuperUser() ? Optional.of(request.getSuperUser()) : Optional.empty(),
                request.getVerifiersList().stream()
                        .map(SecurityMessages::verifier)
                        .toList(),
                Set.of(),
                request.getMustBeNew(),
                request.getMustExist() || isOwnPassword);
        String what = "user " + request.getName()
                + (request.hasSuperUser() ? (request.getSuperUser() ? ", super" : ", not super") : "")
                + (request.getVerifiersCount() > 0 ? ", new password" : "");
        change(what, change, SetUserResponse.getDefaultInstance(), observer);
    }

    @Override
    public void deleteUser(DeleteUserRequest request, StreamObserver<DeleteUserResponse> observer) {
        var change = new DeleteUser(request.getName(), request.getKeepRules());
        String what = "user " + request.getName() + (request.getKeepRules() ? ", rules stay" : "");
        change(what, change, DeleteUserResponse.getDefaultInstance(), observer);
    }

    @Override
    public void listRules(ListRulesRequest request, StreamObserver<ListRulesResponse> observer) {
        observer.onNext(ListRulesResponse.newBuilder()
                .addAllRules(
                        image().rules().stream().map(SecurityMessages::rule).toList())
                .setMode(SecurityMessages.mode(image().mode()))
                .build());
        observer.onCompleted();
    }

    @Override
    public void changeRules(ChangeRulesRequest request, StreamObserver<ChangeRulesResponse> observer) {
        var change = new ChangeRules(
                request.getAddedList().stream().map(SecurityMessages::rule).toList(),
                request.getRemovedList().stream().map(SecurityMessages::rule).toList());
        if (change.added().isEmpty() && change.removed().isEmpty()) {
            throw ErrorReasons.toStatus(
                    ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_REQUEST, "no rule is to come or to go"));
        }
        String what = "added " + change.added() + ", removed " + change.removed();
        change(what, change, ChangeRulesResponse.getDefaultInstance(), observer);
    }

    @Override
    public void setAccessMode(SetAccessModeRequest request, StreamObserver<SetAccessModeResponse> observer) {
        var change = new SetAccessMode(SecurityMessages.mode(request.getMode()), Secrets.draw(), false);
        change(change.mode().name(), change, SetAccessModeResponse.getDefaultInstance(), observer);
    }

    private <T> void change(String what, OfSecurity body, T done, StreamObserver<T> observer) {
        Caller by = CallContext.caller();
        Replies.send(
                controller.change(by.who().principal(), body).thenApply(none -> {
                    control.audit().changed(by, what);
                    return done;
                }),
                observer);
    }

    @Override
    public void testAccess(TestAccessRequest request, StreamObserver<TestAccessResponse> observer) {
        AccessRules.Decision decision = control.rules()
                .decide(
                        new Asker(request.getPrincipal(), SecurityMessages.host(request.getHost())),
                        request.getOperation(),
                        request.getResource(),
                        request.getName());
        var response = TestAccessResponse.newBuilder().setAllowed(decision.isAllowed());
        decision.rule().ifPresent(rule -> response.setRule(SecurityMessages.rule(rule)));
        observer.onNext(response.build());
        observer.onCompleted();
    }

    @Override
    public void listRefusals(ListRefusalsRequest request, StreamObserver<ListRefusalsResponse> observer) {
        Replies.send(
                refusals.all()
                        .thenApply(all -> ListRefusalsResponse.newBuilder()
                                .addAllRefusals(all)
                                .build()),
                observer);
    }

    @Override
    public void listQuotas(ListQuotasRequest request, StreamObserver<ListQuotasResponse> observer) {
        var response = ListQuotasResponse.newBuilder();
        image().quotas()
                .forEach((principal, quota) -> response.addQuotasBuilder()
                        .setPrincipal(principal)
                        .setProduceBytesPerSecond(quota.produce())
                        .setConsumeBytesPerSecond(quota.consume()));
        observer.onNext(response.build());
        observer.onCompleted();
    }

    @Override
    public void setQuota(SetQuotaRequest request, StreamObserver<SetQuotaResponse> observer) {
        var quota = request.getQuota();
        var change = new SetQuota(
                quota.getPrincipal(),
                quota.hasProduceBytesPerSecond()
                        ? OptionalLong.of(quota.getProduceBytesPerSecond())
                        : OptionalLong.empty(),
                quota.hasConsumeBytesPerSecond()
                        ? OptionalLong.of(quota.getConsumeBytesPerSecond())
                        : OptionalLong.empty());
        change(change.toString(), change, SetQuotaResponse.getDefaultInstance(), observer);
    }

    @Override
    public void describeCertificates(
            DescribeCertificatesRequest request, StreamObserver<DescribeCertificatesResponse> observer) {
        Replies.send(certificates.all(), observer);
    }

    @Override
    public void revokeCertificate(
            RevokeCertificateRequest request, StreamObserver<RevokeCertificateResponse> observer) {
        change(
                "certificate " + request.getSerial(),
                new RevokeCertificate(request.getSerial()),
                RevokeCertificateResponse.getDefaultInstance(),
                observer);
    }
}
