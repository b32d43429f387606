// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.group.GroupClient;
import java.net.InetAddress;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/** A caller as Kafka's state machine asks for it. *Immutable.* */
public record KafkaCaller(GroupClient caller, ApiKeys key, short version) implements AuthorizableRequestContext {
    /** One who speaks the newest version. */
    KafkaCaller(GroupClient caller, ApiKeys key) {
        this(caller, key, key.latestVersion());
    }

    @Override
    public String listenerName() {
        return "varve";
    }

    @Override
    public SecurityProtocol securityProtocol() {
        return SecurityProtocol.PLAINTEXT;
    }

    @Override
    public KafkaPrincipal principal() {
        return KafkaPrincipal.ANONYMOUS;
    }

    @Override
    public InetAddress clientAddress() {
        return caller.host();
    }

    @Override
    public int requestType() {
        return key.id;
    }

    @Override
    public int requestVersion() {
        return version;
    }

    @Override
    public String clientId() {
        return caller.clientId();
    }

    @Override
    public int correlationId() {
        return 0;
    }
}
