// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Acks;
import io.varve.client.Codec;
import io.varve.client.Isolation;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The starter's properties. Editors show the descriptions of the components, so these are plain text.
 *
 * @param bootstrap Addresses of the nodes' gRPC listeners, each as host:port.
 * @param clientId Client id in the nodes' logs and metrics. The default is spring.application.name.
 * @param rack Rack or availability zone of the application, for reading from the nearest replica.
 * @param requestTimeout Maximum duration of a request, including the check at start-up and the health check.
 * @param tracing Whether sends and listeners are traced if there is an OpenTelemetry bean.
 * @param failFast Whether the application fails to start if it cannot connect, or cannot create a topic or a queue.
 */
@ConfigurationProperties(prefix = "varve", ignoreUnknownFields = false)
record VarveProperties(
        @DefaultValue("localhost:7171") List<String> bootstrap,
        @Nullable String clientId,
        @DefaultValue("") String rack,
        @DefaultValue("10s") Duration requestTimeout,
        @DefaultValue("true") boolean tracing,
        @DefaultValue("true") boolean failFast,
        @DefaultValue Tls tls,
        @DefaultValue Login login,
        @DefaultValue Producer producer,
        @DefaultValue Listener listener) {

    /**
     * @param enabled Whether to use TLS. The default is true if the bundle or one of the files is set.
     * @param bundle Name of an SSL bundle under spring.ssl.bundle, instead of the files.
     * @param ca PEM file with the CA certificates to trust, such as classpath:ca.crt. The default is the JVM's trust store.
     * @param certificate PEM file with the client's certificate, for mTLS.
     * @param key PEM file with the private key of that certificate.
     */
    record Tls(
            @Nullable Boolean enabled,
            @Nullable String bundle,
            @Nullable String ca,
            @Nullable String certificate,
            @Nullable String key) {}

    /**
     * @param user User name for SCRAM or, with token-url, the client id at the identity provider.
     * @param password Password of that user, or the client secret.
     * @param passwordFile File whose first line is the password. It is read again for each login.
     * @param tokenUrl Token endpoint of an OpenID Connect provider, for the client credentials grant.
     * @param scope Scopes to request from the provider, separated by spaces.
     * @param audience Audience to request from the provider.
     * @param accessTokenFile File with an access token that another program renews, instead of a user and a password.
     */
    record Login(
            @DefaultValue("") String user,
            @DefaultValue("") String password,
            @Nullable String passwordFile,
            @Nullable URI tokenUrl,
            @DefaultValue("") String scope,
            @DefaultValue("") String audience,
            @Nullable String accessTokenFile) {
        @Override
        public String toString() {
            return "Login[user=" + user + "]";
        }
    }

    /**
     * @param acks When the leader acknowledges a record. Any value but "all" disables idempotence.
     * @param compression Compression codec of the batches.
     * @param linger How long a batch waits for more records.
     * @param deliveryTimeout How long a record is retried.
     * @param bufferMemory Memory of each producer for buffered and in-flight records.
     * @param maxBlock How long a send blocks when that memory is exhausted.
     */
    record Producer(
            @DefaultValue("all") Acks acks,
            @DefaultValue("none") Codec compression,
            @DefaultValue("2ms") Duration linger,
            @DefaultValue("30s") Duration deliveryTimeout,
            @DefaultValue("64MB") DataSize bufferMemory,
            @DefaultValue("60s") Duration maxBlock) {}

    /**
     * @param autoStartup Whether the listeners start with the application.
     * @param startFrom Where a consumer group starts in a partition without a committed offset.
     * @param isolation Whether a consumer group reads the records of open and aborted transactions.
     * @param skipDeleted Whether a consumer group skips records that were deleted before it read them, instead of
     *     stopping.
     * @param retries How often a consumer group's listener retries a record.
     * @param backoff Pause before the first retry. It doubles with each retry, up to one minute.
     * @param skipFailed Whether a listener without a dead-letter topic skips a record after its last retry, instead of
     *     stopping.
     * @param drainTimeout How long a stop first waits for the records that a listener has received. After that, calls in
     *     progress get 10 more seconds.
     */
    record Listener(
            @DefaultValue("true") boolean autoStartup,
            @DefaultValue("earliest") StartFrom startFrom,
            @DefaultValue("read-committed") Isolation isolation,
            @DefaultValue("false") boolean skipDeleted,
            @DefaultValue("5") int retries,
            @DefaultValue("500ms") Duration backoff,
            @DefaultValue("false") boolean skipFailed,
            @DefaultValue("0s") Duration drainTimeout) {}

    enum StartFrom {
        EARLIEST,
        LATEST
    }
}
