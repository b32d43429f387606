// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import io.varve.broker.security.ClientText;
import io.varve.tiering.store.StoreException.Kind;
import java.net.UnknownHostException;
import java.util.Objects;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Turns the failures of the AWS SDK into sentences that name the setting to correct. */
final class S3Errors {
    private S3Errors() {}

    static boolean is(S3Exception failure, String code) {
        return code.equals(codeOf(failure));
    }

    private static String codeOf(S3Exception failure) {
        return failure.awsErrorDetails() == null
                ? ""
                : Objects.requireNonNullElse(failure.awsErrorDetails().errorCode(), "");
    }

    private static String reasonOf(S3Exception answer) {
        return ClientText.escaped(
                Objects.requireNonNullElse(answer.awsErrorDetails().errorMessage(), "no reason given"), 500);
    }

    static StoreException notS3(StoreSettings store, String why) {
        return misconfigured(store, "does not answer as S3 does (" + why + "); correct remote.s3.endpoint");
    }

    static StoreException explain(StoreSettings store, String key, Throwable failure) {
        if (failure instanceof S3Exception answer) {
            return ofAnswer(store, key, answer);
        }
        if (failure instanceof StoreException known) { // The SDK wraps what its callbacks throw.
            return known;
        }
        if (failure instanceof SSLException) {
            return unavailable(
                    store,
                    "failed in TLS (" + failure.getMessage() + "); check the scheme of remote.s3.endpoint, and that the"
                            + " JVM's trust store has its CA",
                    failure);
        }
        if (failure instanceof UnknownHostException) {
            return unavailable(
                    store,
                    "has no address (" + failure.getMessage() + "); check remote.s3.endpoint and remote.s3.region, or"
                            + " set remote.s3.path.style=true",
                    failure);
        }
        if (failure.getCause() != null) {
            return explain(store, key, failure.getCause());
        }
        return unavailable(
                store,
                "cannot be reached (" + Objects.requireNonNullElse(failure.getMessage(), failure.toString())
                        + "); check the store and remote.s3.endpoint",
                failure);
    }

    private static StoreException ofAnswer(StoreSettings store, String key, S3Exception answer) {
        int status = answer.statusCode();
        String code = codeOf(answer);
        String said = ("HTTP " + status + " " + code).strip();
        return switch (code) {
            case "NoSuchKey" -> StoreException.notFound(key);
            case "NoSuchBucket", "InvalidBucketName" ->
                misconfigured(
                        store,
                        "has no bucket \"" + store.url().getAuthority() + "\"; create it, or correct remote.url");
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken" ->
                misconfigured(
                        store,
                        "rejects the credentials (" + code + "); correct "
                                + (store.accessKeyId() == null
                                        ? "those that the AWS SDK finds on this node"
                                        : "remote.s3.access.key.id and remote.s3.secret.access.key"));
            case "AccessDenied" ->
                misconfigured(
                        store,
                        "denies access to \"" + key + "\" (" + reasonOf(answer)
                                + "); allow the credentials s3:GetObject,"
                                + " s3:PutObject, s3:DeleteObject and s3:ListBucket, or set remote.s3.encryption if"
                                + " the bucket's policy requires it");
            case "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException" ->
                misconfigured(
                        store,
                        answer.awsErrorDetails()
                                        .sdkHttpResponse()
                                        .firstMatchingHeader("x-amz-bucket-region")
                                        .map(region -> "is in the region " + region + ", not in ")
                                        .orElse("is not in the region ")
                                + store.region() + "; correct remote.s3.region");
            case "RequestTimeTooSkewed" ->
                misconfigured(store, "rejects this node's time; synchronize the clocks of the node and the store");
            default -> {
                // A copy can fail after its status 200 was sent.
                if (status >= 500 || status < 300 || status == 408 || status == 429 || code.equals("RequestTimeout")) {
                    yield unavailable(store, "is failing or overloaded (" + said + "); check the store", answer);
                }
                yield code.isEmpty()
                        ? notS3(store, said)
                        : misconfigured(
                                store,
                                "refuses a request for \"" + key + "\" (" + said + ": " + reasonOf(answer)
                                        + "); check the bucket's settings");
            }
        };
    }

    private static StoreException misconfigured(StoreSettings store, String what) {
        return new StoreException(Kind.MISCONFIGURED, "the remote store " + store + " " + what);
    }

    private static StoreException unavailable(StoreSettings store, String what, Throwable cause) {
        return new StoreException(Kind.UNAVAILABLE, "the remote store " + store + " " + what, cause);
    }
}
