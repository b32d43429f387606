// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.List;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;

/** The requests of transactional producers, in both versions of the transaction protocol. */
final class TransactionCases extends Cases {
    private int count;

    TransactionCases(Wire wire) {
        super(wire);
    }

    @Override
    void run() throws Exception {
        String slow = topic("txn-slow");
        List<TransactionalProducer> timedOut = List.of(abandoned(slow, false), abandoned(slow, true));
        initialization();
        additions();
        for (boolean isV2 : List.of(false, true)) {
            String prefix = isV2 ? "txn V2: " : "txn V1: ";
            String topic = topic(isV2 ? "txn-2" : "txn-1");
            outcomes(prefix, topic, isV2);
            writes(prefix, topic(isV2 ? "txn-writes-2" : "txn-writes-1"), isV2);
            fencing(prefix, topic(isV2 ? "txn-fenced-2" : "txn-fenced-1"), isV2);
            offsets(prefix, topic, isV2);
            refusedOffsets(prefix, topic, isV2);
            timeout(prefix, slow, timedOut.get(isV2 ? 1 : 0));
        }
    }

    private TransactionalProducer unused(boolean isV2) {
        return new TransactionalProducer(wire, RUN + "id-" + ++count, isV2);
    }

    private TransactionalProducer initialized(boolean isV2) throws Exception {
        TransactionalProducer producer = unused(isV2);
        producer.init();
        return producer;
    }

    private TransactionalProducer abandoned(String topic, boolean isV2) throws Exception {
        TransactionalProducer producer = unused(isV2);
        producer.init(5, 2000);
        producer.write(topic, "late");
        return producer;
    }

    private void initialization() throws Exception {
        for (int version : List.of(0, 2, 5)) {
            say("txn init, version " + version, () -> unused(false).init(version, 60_000));
        }
        for (int timeout : List.of(-1, 0, 900_000, 3_600_000, 3_600_001)) {
            say("txn init with timeout " + timeout, () -> unused(false).init(5, timeout));
        }
        TransactionalProducer first = initialized(false);
        TransactionalProducer second = new TransactionalProducer(wire, first.id, false);
        say("txn init of a second instance", second::init);
        say("txn init of a fenced instance", first::init);
        say("txn init of a fenced instance, version 3", () -> first.init(3, 60_000));
        TransactionalProducer retry = second.copy();
        say("txn init for a new epoch", second::init);
        say("txn init for a new epoch, repeated", retry::init);
        retry.producerId += 1_000_000;
        say("txn init with another producer id", retry::init);
        say("txn init of an unknown id with an identity", () -> second.copy(RUN + "unknown-init").init());
        retry.epoch = -1;
        say("txn init with a producer id but no epoch", retry::init);
    }

    private void additions() throws Exception {
        String topic = topic("txn-add");
        TransactionalProducer producer = initialized(false);
        say("txn add an unknown topic", () -> producer.add(3, topic, RUN + "none"));
        say("txn add an unknown partition", () -> producer.add(3, topic + ":9"));
        say("txn add an invalid name", () -> producer.add(3, "a b"));
        say("txn add an internal topic", () -> producer.add(3, "__consumer_offsets"));
        say("txn state after failed adds", producer::describe);
        say("txn add, version 0", () -> producer.add(0, topic));
        say("txn add again", () -> producer.add(3, topic));
        say("txn add nothing", () -> producer.add(3));
        say("txn add for an unknown id", () -> producer.copy(RUN + "unknown-add").add(3, topic));
        say("txn add for an empty id", () -> producer.copy("").add(3, topic));
        TransactionalProducer wrong = producer.copy();
        wrong.epoch++;
        say("txn add with a future epoch", () -> wrong.add(3, topic));
        wrong.producerId += 1_000_000;
        say("txn add with another producer id", () -> wrong.add(3, topic));
        say("txn commit without records", () -> producer.end(true));
    }

    private void outcomes(String prefix, String topic, boolean isV2) throws Exception {
        say(prefix + "commit with nothing open", () -> initialized(isV2).end(true));
        say(prefix + "abort with nothing open", () -> initialized(isV2).end(false));
        say(prefix + "commit for an unknown id", () -> initialized(isV2).copy(RUN + "unknown-end").end(true));
        say(prefix + "commit for an empty id", () -> initialized(isV2).copy("").end(true));
        for (boolean commit : List.of(true, false)) {
            String outcome = prefix + (commit ? "commit" : "abort");
            TransactionalProducer producer = initialized(isV2);
            say(outcome + ", write", () -> producer.write(topic, "a", "b"));
            say(outcome + ", state before", producer::describe);
            TransactionalProducer before = producer.copy();
            say(outcome, () -> producer.end(commit));
            say(outcome + ", state after", producer::describe);
            say(outcome + ", repeated", () -> before.copy().end(commit));
            say(outcome + ", repeated in version 3", () -> before.copy().end(3, commit));
            say(outcome + ", then the opposite", () -> before.copy().end(!commit));
            say(outcome + ", then a delayed write", () -> before.produce(topic, "c"));
            say(outcome + ", then the next write", () -> producer.write(topic, "d"));
            say(outcome + ", then the next commit", () -> producer.end(true));
        }
    }

    private void writes(String prefix, String topic, boolean isV2) throws Exception {
        TransactionalProducer producer = initialized(isV2);
        say(prefix + "write for an unknown id", () -> producer.copy(RUN + "unknown-write").produce(topic, "a"));
        say(prefix + "write for another producer's id", () -> producer.copy(initialized(isV2).id).produce(topic, "a"));
        if (!isV2) {
            say(prefix + "write without an add, version 7", () -> producer.produce(7, topic, "a"));
            say(prefix + "write without an add", () -> producer.produce(topic, "a"));
        }
        TransactionalProducer ahead = initialized(isV2);
        ahead.sequence = 5;
        say(prefix + "first write at a later sequence", () -> ahead.write(topic("txn-ahead-" + isV2), "a"));
        TransactionalProducer retry = producer.copy();
        producer.write(topic, "a");
        say(prefix + "write repeated", () -> retry.produce(topic, "a"));
        retry.sequence = 5;
        say(prefix + "write with a gap", () -> retry.produce(topic, "b"));
        say(prefix + "plain write in an open transaction", () ->
                produce(topic, idempotent(producer.producerId, producer.epoch, producer.sequence, "b")));
        say(prefix + "init in an open transaction", producer::init);
        say(prefix + "write after that init", () -> producer.write(topic, "c"));
        say(prefix + "commit in version 3", () -> producer.end(3, true));
    }

    private void fencing(String prefix, String topic, boolean isV2) throws Exception {
        TransactionalProducer old = initialized(isV2);
        old.write(topic, "a");
        say(prefix + "second instance in an open transaction", new TransactionalProducer(wire, old.id, isV2)::init);
        say(prefix + "fenced write", () -> old.produce(topic, "b"));
        say(prefix + "fenced write to a new partition", () -> old.produceFirst(topic("txn-new-" + isV2)));
        say(prefix + "fenced write to a new partition, at a later sequence", () -> old.produce(topic("txn-later-" + isV2), "b"));
        say(prefix + "fenced offset commit", () -> old.commitOffset(RUN + "fenced", topic, 1));
        say(prefix + "fenced commit", () -> old.end(true));
        say(prefix + "fenced abort", () -> old.end(false));
        if (!isV2) {
            for (int version : List.of(1, 2)) {
                say(prefix + "fenced add, version " + version, () -> old.add(version, topic));
                say(prefix + "fenced add of offsets, version " + version, () -> old.addOffsets(version, RUN + "fenced"));
                say(prefix + "fenced commit, version " + version, () -> old.end(version, true));
            }
        }
    }

    private void offsets(String prefix, String topic, boolean isV2) throws Exception {
        String group = RUN + "txn-group-" + isV2;
        TransactionalProducer producer = initialized(isV2);
        if (!isV2) {
            say(prefix + "offset commit without an add", () -> producer.commitOffset(group, topic, 1));
            say(prefix + "offset commit without an add, version 4", () -> producer.commitOffset(4, group, topic, 1, request -> {}));
        }
        for (boolean commit : List.of(true, false)) {
            String outcome = prefix + "offsets to " + (commit ? "commit" : "abort");
            if (!isV2) {
                say(outcome + ", add", () -> producer.addOffsets(3, group));
            }
            say(outcome, () -> producer.commitOffset(group, topic, commit ? 3 : 4));
            say(outcome + ", fetched", () -> committed(group, topic, false));
            say(outcome + ", fetched stable", () -> committed(group, topic, true));
            producer.end(commit);
            say(outcome + ", fetched afterwards", () -> committed(group, topic, true));
        }
    }

    private void refusedOffsets(String prefix, String topic, boolean isV2) throws Exception {
        String group = RUN + "txn-refused-" + isV2;
        int version = isV2 ? 5 : 3;
        TransactionalProducer producer = initialized(isV2);
        if (!isV2) {
            producer.addOffsets(3, group);
        }
        producer.commitOffset(group, topic, 1);
        say(prefix + "offset of an unknown topic", () -> producer.commitOffset(group, RUN + "none", 1));
        say(prefix + "offset of an unknown member", () ->
                producer.commitOffset(version, group, topic, 2, request -> request.setMemberId("stranger").setGenerationIdOrMemberEpoch(1)));
        say(prefix + "offset of an unknown generation", () ->
                producer.commitOffset(version, group, topic, 2, request -> request.setGenerationIdOrMemberEpoch(1)));
        say(prefix + "offset with too much metadata", () -> producer.commitOffset(version, group, topic, 2, request ->
                request.topics().get(0).partitions().get(0).setCommittedMetadata("m".repeat(5000))));
        say(prefix + "offset for an unknown id", () -> initialized(isV2).copy(RUN + "unknown-offset").commitOffset(group, topic, 2));
        say(prefix + "commit after refused offsets", () -> producer.end(true));
        say(prefix + "offset after refused offsets", () -> committed(group, topic, true));
    }

    private String committed(String group, String topic, boolean requireStable) throws Exception {
        var request = new OffsetFetchRequestData()
                .setGroupId(group)
                .setRequireStable(requireStable)
                .setTopics(List.of(new OffsetFetchRequestTopic().setName(topic).setPartitionIndexes(List.of(0))));
        return wire.askCoordinator(group, 7, request);
    }

    private void timeout(String prefix, String topic, TransactionalProducer producer) throws Exception {
        say(prefix + "timed out, state", () -> producer.awaitState("CompleteAbort"));
        say(prefix + "timed out, write", () -> producer.produce(topic, "a"));
        say(prefix + "timed out, write to a new partition", () -> producer.produceFirst(RUN + "txn-add"));
        say(prefix + "timed out, write to a new partition at a later sequence", () -> producer.produce(RUN + "txn-add", "b"));
        say(prefix + "timed out, add", () -> producer.add(3, topic));
        say(prefix + "timed out, offset commit", () -> producer.commitOffset(RUN + "late", topic, 1));
        say(prefix + "timed out, commit", () -> producer.copy().end(true));
        say(prefix + "timed out, abort", () -> producer.copy().end(false));
        say(prefix + "timed out, init", producer::init);
    }
}
