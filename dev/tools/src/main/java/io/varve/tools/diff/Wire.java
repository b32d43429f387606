// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestUtils;

/** Requests as they are, without a client that hides or repeats anything, to the node that a topic or a group is on. */
final class Wire implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int TRIES = 200;
    private static final Pattern ERROR = Pattern.compile("\\berrorCode=(-?\\d+)");

    /** What is another each time, or for people: text of errors, ids that are drawn, addresses, times of the clock. */
    private static final String[][] CHANGING = {
        {"errorMessage='.*?'(?=, \\w+=|\\))", "errorMessage=null"},
        {", errorMessage=null|throttleTimeMs=\\d+, |, throttleTimeMs=\\d+|, nodeEndpoints=\\[.*?\\]|topicConfigErrorCode=0, ", ""},
        {"(leaderId|nodeId|brokerId|controllerId)=\\d+", "$1=N"},
        {"(logAppendTimeMs|timestamp)=\\d{13}", "$1=T"},
        {"(host|clusterId|logDir)='[^']+'", "$1=H"},
        {"((?!NONE)\\b[A-Z]\\w+_\\w+\\b, baseOffset=-1).*?logStartOffset=-?\\d+", "$1"},
        {", divergingEpoch=\\w+\\(epoch=-1, endOffset=-1\\)|, snapshotId=\\w+\\(.*?\\)|, preferredReadReplica=-1|, records=null|, abortedTransactions=(null|\\[\\])", ""},
        {"(replicaNodes|isrNodes)=\\[\\d\\]", "$1=[N]"},
        {"port=\\d+", "port=P"},
        {"(memberId|leader)='[^']{22,}'", "$1=M"},
        {", recordErrors=\\[.*?'\\)\\]", ""},
        {", recordErrors=\\[\\]|topicId=A{22}, |, currentLeader=\\w+\\(leaderId=-1, leaderEpoch=-1\\)", ""},
        {"topicId=[^,)]{22}", "topicId=I"},
        {"(?<=[ (\\[=])\\w+\\(", "("},
    };

    private final String servers;
    private final Map<String, Socket> sockets = new HashMap<>();
    private int asked;

    Wire(String servers) {
        this.servers = servers;
    }

    /** What the first node says. */
    String ask(int version, ApiMessage request) throws IOException {
        return ask(servers.split(",")[0], version, request);
    }

    String askLeader(String topic, int version, ApiMessage request) throws Exception {
        return ask(leader(topic), version, request);
    }

    /** Again for as long as the node reads its groups, as clients do. */
    String askCoordinator(String group, int version, ApiMessage request) throws Exception {
        String node = coordinator(group);
        String answer = ask(node, version, request);
        for (int i = 0; i < TRIES && answer.contains("COORDINATOR"); i++) {
            TimeUnit.MILLISECONDS.sleep(50);
            answer = ask(node, version, request);
        }
        return answer;
    }

    /** An answer as one line, or how the connection ended. */
    String ask(String node, int version, ApiMessage request) throws IOException {
        try {
            return text(data(node, version, request));
        } catch (EOFException | SocketException e) {
            close();
            return "connection closed";
        } catch (SocketTimeoutException e) {
            close();
            return "no answer";
        }
    }

    ApiMessage data(int version, ApiMessage request) throws IOException {
        return data(servers.split(",")[0], version, request);
    }

    ApiMessage data(String node, int version, ApiMessage request) throws IOException {
        send(node, version, request);
        return answer(node, ApiKeys.forId(request.apiKey()), version);
    }

    void send(String node, int version, ApiMessage request) throws IOException {
        ApiKeys key = ApiKeys.forId(request.apiKey());
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey(key.id)
                .setRequestApiVersion((short) version)
                .setCorrelationId(++asked)
                .setClientId("diff");
        ByteBuffer bytes =
                RequestUtils.serialize(header, key.requestHeaderVersion((short) version), request, (short) version);
        byte[] frame = new byte[bytes.remaining()];
        bytes.get(frame);
        send(node, frame.length, frame);
    }

    /** A frame that need not be as long as it says. */
    void send(String node, int length, byte[] frame) throws IOException {
        DataOutputStream out = new DataOutputStream(socket(node).getOutputStream());
        ByteBuffer all = ByteBuffer.allocate(4 + frame.length).putInt(length).put(frame);
        out.write(all.array());
        out.flush();
    }

    ApiMessage answer(String node, ApiKeys key, int version) throws IOException {
        DataInputStream in = new DataInputStream(socket(node).getInputStream());
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        ByteBufferAccessor bytes = new ByteBufferAccessor(ByteBuffer.wrap(frame));
        new ResponseHeaderData(bytes, key.responseHeaderVersion((short) version));
        return AbstractResponse.parseResponse(key, bytes, (short) version).data();
    }

    private Socket socket(String node) throws IOException {
        Socket socket = sockets.get(node);
        if (socket == null) {
            int colon = node.lastIndexOf(':');
            socket = new Socket(node.substring(0, colon), Integer.parseInt(node.substring(colon + 1)));
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.setTcpNoDelay(true);
            sockets.put(node, socket);
        }
        return socket;
    }

    static String text(ApiMessage data) {
        List<String> batches = new ArrayList<>();
        if (data instanceof FetchResponseData) {
            ((FetchResponseData) data).responses().forEach(topic -> topic.partitions().forEach(partition -> {
                if (partition.records() != null) {
                    ((MemoryRecords) partition.records()).batches().forEach(batch -> batches.add(text(batch)));
                    partition.setRecords(null);
                }
            }));
        }
        String text = data.toString();
        text = text.substring(text.indexOf('('));
        text = ERROR.matcher(text).replaceAll(found -> Errors.forCode(Short.parseShort(found.group(1))).name());
        for (String[] change : CHANGING) {
            text = text.replaceAll(change[0], change[1]);
        }
        return batches.isEmpty() ? text : text + " " + String.join(" ", batches);
    }

    private static String text(MutableRecordBatch batch) {
        return batch.baseOffset() + ".." + batch.lastOffset() + "/" + batch.compressionType().name + "/"
                + batch.timestampType();
    }

    /** Waits until there is one. */
    String leader(String topic) throws Exception {
        for (int i = 0; i < TRIES; i++) {
            MetadataResponseData metadata = metadata(topic);
            for (MetadataResponseTopic found : metadata.topics()) {
                if (!found.partitions().isEmpty() && found.partitions().get(0).leaderId() >= 0) {
                    var node = metadata.brokers().find(found.partitions().get(0).leaderId());
                    return node.host() + ":" + node.port();
                }
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
        throw new TimeoutException("no leader of " + topic);
    }

    Uuid id(String topic) throws IOException {
        return metadata(topic).topics().find(topic).topicId();
    }

    int leaderEpoch(String topic) throws IOException {
        return metadata(topic).topics().find(topic).partitions().get(0).leaderEpoch();
    }

    private MetadataResponseData metadata(String topic) throws IOException {
        return (MetadataResponseData) data(
                servers.split(",")[0],
                12,
                new MetadataRequestData()
                        .setAllowAutoTopicCreation(false)
                        .setTopics(List.of(new MetadataRequestTopic().setName(topic))));
    }

    String coordinator(String group) throws Exception {
        for (int i = 0; i < TRIES; i++) {
            var found = (FindCoordinatorResponseData) data(
                    servers.split(",")[0], 4, new FindCoordinatorRequestData().setCoordinatorKeys(List.of(group)));
            if (found.coordinators().get(0).errorCode() == 0) {
                return found.coordinators().get(0).host() + ":"
                        + found.coordinators().get(0).port();
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
        throw new TimeoutException("no coordinator of " + group);
    }

    @Override
    public void close() throws IOException {
        for (Socket socket : sockets.values()) {
            socket.close();
        }
        sockets.clear();
    }
}
