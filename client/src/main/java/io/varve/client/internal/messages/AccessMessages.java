// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import com.google.protobuf.ByteString;
import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.AccessMode;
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
import io.varve.proto.v1.PasswordVerifier;
import io.varve.proto.v1.Quota;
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
import io.varve.proto.v1.WhoAmIRequest;
import io.varve.proto.v1.WhoAmIResponse;
import io.varve.transport.PasswordKeys;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The calls of the security service, see {@code security_service.proto}. <i>Thread-safe.</i> */
public final class AccessMessages {

    private final MessageCalls calls;

    public AccessMessages(ClientContext context) {
        this.calls = new MessageCalls(context);
    }

    /** What is kept of a password, for each way to prove it. No node sees the password itself. */
    public static List<PasswordVerifier> verifiers(char[] password) {
        return List.of(verifier("SHA-256", password), verifier("SHA-512", password));
    }

    private static PasswordVerifier verifier(String hash, char[] password) {
        byte[] salt = new byte[PasswordKeys.SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        PasswordKeys keys = PasswordKeys.of(hash, password, salt, PasswordKeys.ITERATIONS);
        return PasswordVerifier.newBuilder()
                .setMechanism("SCRAM-" + hash)
                .setSalt(ByteString.copyFrom(salt))
                .setIterations(PasswordKeys.ITERATIONS)
                .setStoredKey(ByteString.copyFrom(keys.stored()))
                .setServerKey(ByteString.copyFrom(keys.server()))
                .build();
    }

    public RoleMessages roles() {
        return new RoleMessages(calls);
    }

    public PartitionCapMessages partitionCaps() {
        return new PartitionCapMessages(calls);
    }

    public CompletableFuture<WhoAmIResponse> whoAmI() {
        return calls.question(SecurityServiceGrpc.getWhoAmIMethod(), WhoAmIRequest.getDefaultInstance());
    }

    public CompletableFuture<ListUsersResponse> users() {
        return calls.question(SecurityServiceGrpc.getListUsersMethod(), ListUsersRequest.getDefaultInstance());
    }

    public CompletableFuture<SetUserResponse> setUser(SetUserRequest request) {
        return calls.change(SecurityServiceGrpc.getSetUserMethod(), request);
    }

    public CompletableFuture<DeleteUserResponse> deleteUser(String name, boolean keepRules) {
        return calls.change(
                SecurityServiceGrpc.getDeleteUserMethod(),
                DeleteUserRequest.newBuilder()
                        .setName(name)
                        .setKeepRules(keepRules)
                        .build());
    }

    public CompletableFuture<ListRulesResponse> rules() {
        return calls.question(
                SecurityServiceGrpc.getListRulesMethod(),
                ListRulesRequest.newBuilder()
                        .setIncludeMqtt(true)
                        .setIncludeSubjects(true)
                        .build());
    }

    public CompletableFuture<ChangeRulesResponse> changeRules(ChangeRulesRequest request) {
        return calls.change(SecurityServiceGrpc.getChangeRulesMethod(), request);
    }

    public CompletableFuture<SetAccessModeResponse> setMode(AccessMode mode) {
        return calls.change(
                SecurityServiceGrpc.getSetAccessModeMethod(),
                SetAccessModeRequest.newBuilder().setMode(mode).build());
    }

    public CompletableFuture<TestAccessResponse> test(TestAccessRequest request) {
        return calls.question(SecurityServiceGrpc.getTestAccessMethod(), request);
    }

    public CompletableFuture<ListRefusalsResponse> refusals() {
        return calls.question(
                SecurityServiceGrpc.getListRefusalsMethod(),
                ListRefusalsRequest.newBuilder()
                        .setIncludeMqtt(true)
                        .setIncludeSubjects(true)
                        .build());
    }

    public CompletableFuture<ListQuotasResponse> quotas() {
        return calls.question(
                SecurityServiceGrpc.getListQuotasMethod(),
                ListQuotasRequest.newBuilder().setIncludeClientIds(true).build());
    }

    public CompletableFuture<SetQuotaResponse> setQuota(Quota quota) {
        return calls.change(
                SecurityServiceGrpc.getSetQuotaMethod(),
                SetQuotaRequest.newBuilder().setQuota(quota).build());
    }

    public CompletableFuture<DescribeCertificatesResponse> certificates() {
        return calls.question(
                SecurityServiceGrpc.getDescribeCertificatesMethod(), DescribeCertificatesRequest.getDefaultInstance());
    }

    public CompletableFuture<RevokeCertificateResponse> revoke(String serial) {
        return calls.change(
                SecurityServiceGrpc.getRevokeCertificateMethod(),
                RevokeCertificateRequest.newBuilder().setSerial(serial).build());
    }
}
