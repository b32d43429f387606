// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.security;

import io.varve.broker.Broker;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.DuplicateNames;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.access.Verifier;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.transport.PasswordKeys;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** DescribeUserScramCredentials and AlterUserScramCredentials. */
public record UserScramCredentials(Broker broker) {

    public void serve(Apis apis) {
        apis.serve(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, 0, 0, this::describe)
                .serve(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, 0, 0, this::alter);
    }

    private void describe(Call call, DescribeUserScramCredentialsRequestData request) {
        Map<String, UserImage> users = broker.admin().security().users(call.caller());
        Collection<String> names = request.users() == null || request.users().isEmpty()
                ? users.values().stream()
                        .filter(user -> !user.verifiers().isEmpty())
                        .map(UserImage::name)
                        .toList()
                : request.users().stream().map(user -> user.name()).toList();
        Set<String> twice = DuplicateNames.of(names.stream());
        call.answer(new DescribeUserScramCredentialsResponseData()
                .setResults(names.stream()
                        .distinct()
                        .map(name -> twice.contains(name) ? namedTwice(name) : credentials(users, name))
                        .toList()));
    }

    private static DescribeUserScramCredentialsResult namedTwice(String name) {
        return new DescribeUserScramCredentialsResult()
                .setUser(name)
                .setErrorCode(Errors.DUPLICATE_RESOURCE.code())
                .setErrorMessage("user " + name + " is named twice");
    }

    private static DescribeUserScramCredentialsResult credentials(Map<String, UserImage> users, String name) {
        List<Verifier> verifiers =
                Optional.ofNullable(users.get(name)).map(UserImage::verifiers).orElse(List.of());
        DescribeUserScramCredentialsResult result = new DescribeUserScramCredentialsResult().setUser(name);
        return verifiers.isEmpty()
                ? result.setErrorCode(Errors.RESOURCE_NOT_FOUND.code())
                        .setErrorMessage("there is no user " + name + " with a password")
                : result.setCredentialInfos(verifiers.stream()
                        .map(v -> new CredentialInfo()
                                .setMechanism(code(v.mechanism()))
                                .setIterations(v.iterations()))
                        .toList());
    }

    private static byte code(ScramMechanism mechanism) {
        return (byte) (mechanism.ordinal() + 1);
    }

    private static ScramMechanism mechanism(byte code) {
        if (code < 1 || code > ScramMechanism.values().length) {
            throw Errors.UNSUPPORTED_SASL_MECHANISM.exception(
                    "mechanism " + code + " is neither SCRAM-SHA-256 nor SCRAM-SHA-512");
        }
        return ScramMechanism.values()[code - 1];
    }

    private void alter(Call call, AlterUserScramCredentialsRequestData request) {
        var changes = broker.admin().security().userChanges(call.caller());
        Map<String, List<ScramCredentialUpsertion>> added =
                request.upsertions().stream().collect(Collectors.groupingBy(ScramCredentialUpsertion::name));
        Map<String, List<ScramCredentialDeletion>> removed =
                request.deletions().stream().collect(Collectors.groupingBy(ScramCredentialDeletion::name));
        Set<String> names = new TreeSet<>(added.keySet());
        names.addAll(removed.keySet());
        List<CompletableFuture<AlterUserScramCredentialsResult>> results = names.stream()
                .map(name -> CompletableFuture.completedFuture(name) // An invalid credential fails only its own user.
                        .thenApply(user -> command(
                                user, added.getOrDefault(user, List.of()), removed.getOrDefault(user, List.of())))
                        .thenCompose(changes::submit)
                        .handle((done, failure) -> result(name, failure)))
                .toList();
        call.answer(
                Futures.all(results).thenApply(done -> new AlterUserScramCredentialsResponseData().setResults(done)));
    }

    private static SetUser command(
            String name, List<ScramCredentialUpsertion> added, List<ScramCredentialDeletion> removed) {
        return new SetUser(
                name,
                Optional.empty(),
                added.stream().map(UserScramCredentials::verifier).toList(),
                removed.stream().map(one -> mechanism(one.mechanism())).collect(Collectors.toCollection(TreeSet::new)),
                false,
                added.isEmpty());
    }

    private static AlterUserScramCredentialsResult result(String name, @Nullable Throwable failure) {
        AlterUserScramCredentialsResult result = new AlterUserScramCredentialsResult().setUser(name);
        return failure == null
                ? result
                : result.setErrorCode(Codes.error(failure).code()).setErrorMessage(Codes.describe(failure));
    }

    /** Derives the stored key and the server key from the salted password that the client sent, which is not kept. */
    private static Verifier verifier(ScramCredentialUpsertion one) {
        ScramMechanism mechanism = mechanism(one.mechanism());
        if (one.saltedPassword().length == 0) {
            throw Errors.UNACCEPTABLE_CREDENTIAL.exception("the salted password of user " + one.name() + " is empty");
        }
        PasswordKeys keys = PasswordKeys.ofSalted(mechanism.digest(), one.saltedPassword());
        return new Verifier(
                mechanism,
                SecretBytes.of(one.salt()),
                one.iterations(),
                SecretBytes.of(keys.stored()),
                SecretBytes.of(keys.server()));
    }
}
