// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.security.cert.X509Certificate;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * How voters connect to each other. *Immutable*, but for what the managers say: each connection asks them.
 *
 * @param dials whether this voter dials with TLS; it is dialled as {@code refusals} has it
 */
public record RaftTls(
        X509ExtendedKeyManager keys,
        X509ExtendedTrustManager trust,
        boolean dials,
        Refusals refusals,
        Admission admission) {

    /** Whom this voter does not listen to. */
    public interface Refusals {
        /** Why a connection that begins with TLS, or without, is not taken; empty if it is. */
        String refusal(boolean withTls);
    }

    /** Looks after connections whose certificate may be revoked while they stand. */
    public interface Admission {
        /** Returns what is to be run when the connection is gone. */
        Runnable admit(X509Certificate certificate, Runnable close);
    }
}
