// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import com.google.protobuf.ByteString;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.Quota;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.access.Verifier;
import io.varve.metadata.image.MetadataRecord.AccessModeRecord;
import io.varve.metadata.image.MetadataRecord.OfSecurity;
import io.varve.metadata.image.MetadataRecord.QuotaRecord;
import io.varve.metadata.image.MetadataRecord.RevocationRecord;
import io.varve.metadata.image.MetadataRecord.RuleRecord;
import io.varve.metadata.image.MetadataRecord.RuleRemovedRecord;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.metadata.image.MetadataRecord.UserRemovedRecord;
import io.varve.proto.metadata.v1.ImageRecord;
import io.varve.proto.metadata.v1.ScramVerifier;
import io.varve.proto.metadata.v1.SecurityRecord;

/** Converts the security records, users and ACLs to Protobuf messages and back. */
public final class SecurityCodec {

    private SecurityCodec() {}

    static void encode(OfSecurity record, ImageRecord.Builder out) {
        switch (record) {
            case AccessModeRecord m ->
                out.setSecurity(
                        SecurityRecord.newBuilder().setMode(mode(m.mode())).setSecret(bytes(m.secret())));
            case UserRecord u ->
                out.setUser(io.varve.proto.metadata.v1.UserRecord.newBuilder()
                        .setName(u.user().name())
                        .setSuperUser(u.user().isSuper())
                        .addAllVerifiers(u.user().verifiers().stream()
                                .map(SecurityCodec::verifier)
                                .toList())
                        .setIndex(u.user().index()));
            case UserRemovedRecord u ->
                out.setUserRemoved(io.varve.proto.metadata.v1.UserRemovedRecord.newBuilder()
                        .setName(u.name()));
            case RuleRecord r -> out.setRule(rule(r.rule()));
            case RuleRemovedRecord r -> out.setRuleRemoved(rule(r.rule()));
            case QuotaRecord q ->
                out.getQuotaBuilder()
                        .setPrincipal(q.principal())
                        .setProduceBytesPerSecond(q.quota().produce())
                        .setConsumeBytesPerSecond(q.quota().consume());
            case RevocationRecord r -> out.getRevokedCertificateBuilder().setSerial(r.serial());
        }
    }

    static MetadataRecord decode(ImageRecord in) {
        return switch (in.getRecordCase()) {
            case SECURITY ->
                new AccessModeRecord(
                        mode(in.getSecurity().getMode()),
                        secret(in.getSecurity().getSecret()));
            case USER ->
                new UserRecord(new UserImage(
                        in.getUser().getName(),
                        in.getUser().getSuperUser(),
                        in.getUser().getVerifiersList().stream()
                                .map(SecurityCodec::verifier)
                                .toList(),
                        in.getUser().getIndex()));
            case USER_REMOVED -> new UserRemovedRecord(in.getUserRemoved().getName());
            case RULE -> new RuleRecord(rule(in.getRule()));
            case RULE_REMOVED -> new RuleRemovedRecord(rule(in.getRuleRemoved()));
            case QUOTA ->
                new QuotaRecord(
                        in.getQuota().getPrincipal(),
                        new Quota(
                                in.getQuota().getProduceBytesPerSecond(),
                                in.getQuota().getConsumeBytesPerSecond()));
            case REVOKED_CERTIFICATE ->
                new RevocationRecord(in.getRevokedCertificate().getSerial());
            default -> throw new IllegalArgumentException("the record is not a security record: " + in.getRecordCase());
        };
    }

    public static ScramVerifier verifier(Verifier v) {
        return ScramVerifier.newBuilder()
                .setMechanism(mechanism(v.mechanism()))
                .setSalt(bytes(v.salt()))
                .setIterations(v.iterations())
                .setStoredKey(bytes(v.storedKey()))
                .setServerKey(bytes(v.serverKey()))
                .build();
    }

    public static Verifier verifier(ScramVerifier v) {
        return new Verifier(
                mechanism(v.getMechanism()),
                secret(v.getSalt()),
                v.getIterations(),
                secret(v.getStoredKey()),
                secret(v.getServerKey()));
    }

    public static io.varve.proto.metadata.v1.ScramMechanism mechanism(ScramMechanism m) {
        return switch (m) {
            case SHA_256 -> io.varve.proto.metadata.v1.ScramMechanism.SCRAM_MECHANISM_SHA_256;
            case SHA_512 -> io.varve.proto.metadata.v1.ScramMechanism.SCRAM_MECHANISM_SHA_512;
        };
    }

    public static ScramMechanism mechanism(io.varve.proto.metadata.v1.ScramMechanism m) {
        return switch (m) {
            case SCRAM_MECHANISM_SHA_256 -> ScramMechanism.SHA_256;
            case SCRAM_MECHANISM_SHA_512 -> ScramMechanism.SHA_512;
            case SCRAM_MECHANISM_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("unknown mechanism " + m);
        };
    }

    public static io.varve.proto.metadata.v1.AccessMode mode(AccessMode mode) {
        return switch (mode) {
            case OFF -> io.varve.proto.metadata.v1.AccessMode.ACCESS_MODE_OFF;
            case OBSERVE -> io.varve.proto.metadata.v1.AccessMode.ACCESS_MODE_OBSERVE;
            case ENFORCE -> io.varve.proto.metadata.v1.AccessMode.ACCESS_MODE_ENFORCE;
        };
    }

    public static AccessMode mode(io.varve.proto.metadata.v1.AccessMode mode) {
        return switch (mode) {
            case ACCESS_MODE_OFF -> AccessMode.OFF;
            case ACCESS_MODE_OBSERVE -> AccessMode.OBSERVE;
            case ACCESS_MODE_ENFORCE -> AccessMode.ENFORCE;
            case ACCESS_MODE_UNSPECIFIED, UNRECOGNIZED -> throw new IllegalArgumentException("unknown mode " + mode);
        };
    }

    public static io.varve.proto.metadata.v1.AccessRule rule(AclEntry r) {
        return io.varve.proto.metadata.v1.AccessRule.newBuilder()
                .setPrincipal(r.principal())
                .setHost(r.host())
                .setResource(r.resource())
                .setName(r.name())
                .setIsPrefix(r.isPrefix())
                .setOperation(r.operation())
                .setAllows(r.allows())
                .build();
    }

    public static AclEntry rule(io.varve.proto.metadata.v1.AccessRule r) {
        return new AclEntry(
                r.getPrincipal(),
                r.getHost(),
                r.getResource(),
                r.getName(),
                r.getIsPrefix(),
                r.getOperation(),
                r.getAllows());
    }

    public static ByteString bytes(SecretBytes secret) {
        return ByteString.copyFrom(secret.bytes());
    }

    public static SecretBytes secret(ByteString bytes) {
        return SecretBytes.of(bytes.toByteArray());
    }
}
