// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.varve.broker.Broker;
import io.varve.broker.queue.unary.ReceiveCall;
import io.varve.broker.queue.unary.UnaryQueues;
import io.varve.broker.security.ClientText;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.AcknowledgeRequest;
import io.varve.proto.v1.Acknowledgement;
import io.varve.proto.v1.AcknowledgementResult;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.ReceiveRequest;
import io.varve.proto.v1.ReceiveResponse;
import io.varve.proto.v1.ReceivedRecord;
import io.varve.transport.http.HttpReply;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code /v1/queues/Q/receive} and {@code /acknowledge}. <i>Thread-safe.</i> */
final class Queues {
    private static final String EXAMPLE =
            "write it as in {\"acknowledgements\":[{\"receipt\":\"...\",\"action\":\"accept\"}]}";
    private static final ObjectMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxTokenCount(20_000)
                            .build())
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private record Decisions(@Nullable List<@Nullable Decision> acknowledgements) {}

    private record Decision(
            @Nullable String receipt,
            @Nullable String action,
            @Nullable Long delayMs,
            @Nullable Integer lockMs,
            @Nullable String reason) {}

    private final UnaryQueues queues;

    Queues(Broker broker) {
        this.queues = new UnaryQueues(broker.queues(), broker.data());
    }

    CompletableFuture<HttpReply> receive(Request request) {
        request.allowOnly("topic", "limit", "waitMs", "lockMs");
        String topic = request.one("topic");
        if (topic == null) {
            throw Problems.invalid(
                    "the parameter topic is missing", "name the topic of the records, as in ?topic=mails");
        }
        var wanted = ReceiveRequest.newBuilder()
                .setQueue(request.segment(2))
                .setTopic(topic)
                .setMaxRecords(request.number("limit", 1, 1, 1_000))
                .setMaxWaitMs(request.number("waitMs", 0, 0, Reads.WAIT_MAX_MILLIS))
                .setLockMs(request.number("lockMs", 0, 1_000, 43_200_000));
        ReceiveCall receive = queues.receive(request.caller, wanted.build(), (_, othersWait) -> {
            if (othersWait) {
                request.call.disconnect();
            }
        });
        request.call.whenInterrupted(receive::stopWaiting);
        request.call.whenEnded(isSent -> {
            if (isSent) {
                receive.close();
            } else {
                receive.cancel();
            }
        });
        return receive.response()
                .thenApply(response -> HttpReply.of(
                        200,
                        "application/json",
                        request.once(() -> request.part(json -> write(json, topic, response)))));
    }

    private static void write(JsonGenerator json, String topic, ReceiveResponse response) throws IOException {
        json.writeStartObject();
        json.writeArrayFieldStart("records");
        for (ReceivedRecord job : response.getRecordsList()) {
            json.writeStartObject();
            Request.write(json, topic, job.getPartition(), 0, job.getDeliveryCount(), job.getRecord());
            json.writeStringField("receipt", job.getReceipt());
            json.writeNumberField("lockMs", job.getLockMs());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
        json.writeRaw('\n');
    }

    /** The status is 200 only if every decision took effect. Otherwise the first failure is the problem, and has the results. */
    CompletableFuture<HttpReply> acknowledge(Request request) {
        request.allowOnly();
        var decisions = AcknowledgeRequest.newBuilder().setQueue(request.segment(2));
        parse(request.takeBody()).forEach(decision -> decisions.addAcknowledgements(acknowledgement(decision)));
        return queues.acknowledge(request.caller, decisions.build()).thenApply(response -> {
            Error first = response.getResultsList().stream()
                    .filter(AcknowledgementResult::hasError)
                    .map(AcknowledgementResult::getError)
                    .findFirst()
                    .orElse(null);
            ObjectNode json = first == null ? JSON.createObjectNode() : Problems.json(first);
            ArrayNode results = json.putArray("results");
            response.getResultsList()
                    .forEach(result -> results.add(
                            result.hasError()
                                    ? ErrorReasons.name(result.getError().getReason())
                                    : "OK"));
            return first == null
                    ? HttpReply.of(200, "application/json", json + "\n")
                    : Problems.reply(
                            first,
                            json.put(
                                    "mayBeApplied",
                                    first.getOutcome() == Outcome.OUTCOME_INDETERMINATE
                                            || response.getResultsCount() > 1));
        });
    }

    private static List<@Nullable Decision> parse(byte[] body) {
        try {
            Decisions all = JSON.readValue(body, Decisions.class);
            return all == null || all.acknowledgements == null ? List.of() : all.acknowledgements;
        } catch (UnrecognizedPropertyException e) {
            throw Problems.invalid(
                    "the body has the unknown field \"" + ClientText.escaped(e.getPropertyName(), 40) + "\"", EXAMPLE);
        } catch (IOException e) {
            throw Problems.invalid("the body is not a list of at most 1,000 acknowledgements in JSON", EXAMPLE);
        }
    }

    private static Acknowledgement acknowledgement(@Nullable Decision decision) {
        String action = decision == null || decision.action == null ? "" : decision.action.toUpperCase(Locale.ROOT);
        if (decision == null || decision.receipt == null || !action.matches("ACCEPT|RELEASE|REJECT|RENEW|RETURN")) {
            throw Problems.invalid(
                    "each acknowledgement needs a receipt, and the action accept, release, reject, renew or return",
                    EXAMPLE);
        }
        var result = Acknowledgement.newBuilder()
                .setReceipt(decision.receipt)
                .setAction(AckAction.valueOf("ACK_ACTION_" + action))
                .setLockMs(Objects.requireNonNullElse(decision.lockMs, 0))
                .setReason(Objects.requireNonNullElse(decision.reason, ""));
        return (decision.delayMs == null ? result : result.setDelayMs(decision.delayMs)).build();
    }
}
