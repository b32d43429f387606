// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;

/** A Kafka broker on a loopback port whose answers a test writes. It is broker 1 of cluster "mock", and leads every partition. */
public final class MockBroker implements AutoCloseable {
    public static final String CLUSTER_ID = "mock";
    public static final int EPOCH = 7;

    /** The ports of the brokers that it advertises. They must be the test's own. */
    public final Map<Integer, Integer> brokers = new ConcurrentHashMap<>();

    /** The names that it advertises instead of 127.0.0.1. The test must resolve them itself. */
    final Map<Integer, String> hosts = new ConcurrentHashMap<>();

    public final Map<String, MetadataResponseTopic> topics = new ConcurrentHashMap<>();

    /** The newest version that it offers, where that is not kafka-clients'. With -1 it lacks the request. */
    public final Map<ApiKeys, Integer> newest = new ConcurrentHashMap<>();

    /** Replaces the bytes of a response, which include its length. */
    final Map<ApiKeys, UnaryOperator<byte[]>> rewrites = new ConcurrentHashMap<>();

    final List<Received> received = new CopyOnWriteArrayList<>();
    final List<Socket> sockets = new CopyOnWriteArrayList<>();
    volatile String clusterId = CLUSTER_ID;
    volatile String mechanism = "";
    volatile String password = "";
    volatile int iterations = 4_096;
    volatile long sessionMillis;

    /** Whether it closes a connection after a rewritten response. */
    volatile boolean hangsUp;

    private final ServerSocket server;
    private final Map<ApiKeys, Function<ApiMessage, ApiMessage>> handlers = new ConcurrentHashMap<>();

    record Received(ApiKeys key, int version, ApiMessage body) {}

    public MockBroker() throws IOException {
        this(new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1")));
    }

    MockBroker(ServerSocket server) {
        this.server = server;
        brokers.put(1, port());
        on(ApiKeys.API_VERSIONS, request -> versions());
        on(ApiKeys.METADATA, this::metadata);
        start(() -> {
            try {
                while (true) {
                    Socket socket = server.accept();
                    sockets.add(socket);
                    start(() -> serve(socket));
                }
            } catch (IOException e) {
                // The test has closed it.
            }
        });
    }

    public int port() {
        return server.getLocalPort();
    }

    public String address() {
        return "127.0.0.1:" + port();
    }

    /** Sets a request's handler. Requests without one are not advertised. */
    @SuppressWarnings("unchecked")
    public <Q extends ApiMessage> void on(ApiKeys key, Function<Q, ApiMessage> handler) {
        handlers.put(key, (Function<ApiMessage, ApiMessage>) handler);
    }

    public MetadataResponseTopic addTopic(String name, int partitions) {
        var topic = new MetadataResponseTopic().setName(name).setTopicId(new Uuid(1, name.hashCode()));
        for (int index = partitions - 1; index >= 0; index--) {
            topic.partitions()
                    .add(new MetadataResponsePartition()
                            .setPartitionIndex(index)
                            .setLeaderId(1)
                            .setLeaderEpoch(EPOCH));
        }
        topics.put(name, topic);
        return topic;
    }

    List<Received> received(ApiKeys key) {
        return received.stream().filter(request -> request.key() == key).toList();
    }

    private ApiMessage versions() {
        var response = new ApiVersionsResponseData();
        for (ApiKeys key : ApiKeys.values()) {
            int version = newest.getOrDefault(key, (int) key.latestVersion());
            if (version >= 0 && (handlers.containsKey(key) || key.name().startsWith("SASL"))) {
                response.apiKeys()
                        .add(new ApiVersion()
                                .setApiKey(key.id)
                                .setMinVersion(key.oldestVersion())
                                .setMaxVersion((short) version));
            }
        }
        return response;
    }

    private ApiMessage metadata(MetadataRequestData request) {
        var response = new MetadataResponseData().setClusterId(clusterId);
        brokers.forEach((id, port) -> response.brokers()
                .add(new MetadataResponseBroker()
                        .setNodeId(id)
                        .setHost(hosts.getOrDefault(id, "127.0.0.1"))
                        .setPort(port)));
        var names = request.topics() == null
                ? topics.keySet()
                : request.topics().stream().map(topic -> topic.name()).toList();
        for (String name : names) {
            var unknown =
                    new MetadataResponseTopic().setName(name).setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
            response.topics().add(topics.getOrDefault(name, unknown).duplicate());
        }
        return response;
    }

    private void serve(Socket socket) {
        try (socket) {
            socket.setTcpNoDelay(true);
            var in = new DataInputStream(socket.getInputStream());
            var login = new Login();
            for (int size = in.readInt(); size > 0 && size < 1 << 24; size = in.readInt()) {
                ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(size));
                RequestHeader header = RequestHeader.parse(bytes);
                ApiKeys key = header.apiKey();
                ApiMessage request = key.messageType.newRequest();
                request.read(new ByteBufferAccessor(bytes), header.apiVersion());
                received.add(new Received(key, header.apiVersion(), request));
                if (!login.allows(key)) {
                    return;
                }
                ApiMessage response = key.name().startsWith("SASL")
                        ? login.answer(request)
                        : handlers.get(key).apply(request);
                ByteBuffer body = RequestUtils.serialize(
                        new ResponseHeaderData().setCorrelationId(header.correlationId()),
                        key.responseHeaderVersion(header.apiVersion()),
                        response,
                        header.apiVersion());
                byte[] frame = ByteBuffer.allocate(4 + body.remaining())
                        .putInt(body.remaining())
                        .put(body)
                        .array();
                UnaryOperator<byte[]> rewrite = rewrites.get(key);
                socket.getOutputStream().write(rewrite == null ? frame : rewrite.apply(frame));
                if (rewrite != null && hangsUp) {
                    return;
                }
            }
        } catch (IOException e) {
            // The client has closed the connection.
        }
    }

    /** The server's side of SASL for the user "link". SCRAM is Kafka's own implementation. */
    private final class Login {
        private SaslServer scram;
        private boolean complete = mechanism.isEmpty();

        boolean allows(ApiKeys key) {
            return complete || key == ApiKeys.API_VERSIONS || key.name().startsWith("SASL");
        }

        ApiMessage answer(ApiMessage request) {
            if (request instanceof SaslHandshakeRequestData handshake) {
                Errors error =
                        handshake.mechanism().equals(mechanism) ? Errors.NONE : Errors.UNSUPPORTED_SASL_MECHANISM;
                return new SaslHandshakeResponseData()
                        .setErrorCode((complete ? Errors.ILLEGAL_SASL_STATE : error).code())
                        .setMechanisms(List.of(mechanism));
            }
            byte[] token = ((SaslAuthenticateRequestData) request).authBytes();
            try {
                return new SaslAuthenticateResponseData()
                        .setAuthBytes(evaluate(token))
                        .setSessionLifetimeMs(sessionMillis);
            } catch (SaslException | SaslAuthenticationException | NoSuchAlgorithmException e) {
                return new SaslAuthenticateResponseData()
                        .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
                        .setErrorMessage(new String(token, UTF_8));
            }
        }

        private byte[] evaluate(byte[] token) throws SaslException, NoSuchAlgorithmException {
            if (mechanism.equals("PLAIN")) {
                if (!new String(token, UTF_8).equals("\0link\0" + password)) {
                    throw new SaslException("wrong password");
                }
                complete = true;
                return new byte[0];
            }
            if (scram == null) {
                ScramMechanism kind = ScramMechanism.forMechanismName(mechanism);
                ScramCredential real = new ScramFormatter(kind).generateCredential(password, 4_096);
                var credential = new ScramCredential(real.salt(), real.storedKey(), real.serverKey(), iterations);
                scram = new ScramSaslServer(kind, Map.of(), callbacks -> {
                    for (var callback : callbacks) {
                        if (callback instanceof ScramCredentialCallback wanted) {
                            wanted.scramCredential(credential);
                        }
                    }
                });
            }
            byte[] reply = scram.evaluateResponse(token);
            complete = scram.isComplete();
            return reply;
        }
    }

    private static void start(Runnable task) {
        var thread = new Thread(task, "mock-broker");
        thread.setDaemon(true);
        thread.start();
    }

    void dropConnections() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        dropConnections();
    }
}
