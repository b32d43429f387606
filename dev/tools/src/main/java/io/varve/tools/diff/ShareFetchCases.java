// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.ForgottenTopic;

/** Share sessions, and the delivery and acknowledgement of records. */
final class ShareFetchCases extends ShareCases {
    private static final int GAP = ShareMember.GAP;
    private static final int ACCEPT = ShareMember.ACCEPT;
    private static final int RELEASE = ShareMember.RELEASE;
    private static final int REJECT = ShareMember.REJECT;
    private static final int RENEW = ShareMember.RENEW;
    private static final byte RECORD_LIMIT = 1;

    ShareFetchCases(Wire wire, String servers) {
        super(wire, servers);
    }

    private static ShareMember.Batch of(long first, long last, int... types) {
        return ShareMember.batch(first, last, types);
    }

    private static ShareFetchRequestData renewing(ShareFetchRequestData request) {
        return request.setIsRenewAck(true)
                .setMaxWaitMs(0)
                .setMinBytes(0)
                .setMaxBytes(0)
                .setMaxRecords(0)
                .setBatchSize(0);
    }

    @Override
    void run() throws Exception {
        sessions();
        partitions();
        malformedAcknowledgements();
        acknowledgements();
        limits();
        endings();
        locks();
    }

    private void sessions() throws Exception {
        try (ShareMember a = member("sessions")) {
            say("share fetch without session", () -> a.ask(a.fetch().setShareSessionEpoch(1)));
            say("share fetch closes no session", () -> a.ask(a.unchanged().setShareSessionEpoch(-1)));
            say(
                    "share acknowledge without session",
                    () -> a.ask(a.acknowledgement().setShareSessionEpoch(1)));
            say(
                    "share acknowledge closes no session",
                    () -> a.ask(a.acknowledgement().setShareSessionEpoch(-1)));
            say("share acknowledge opens session", () -> a.acknowledge(of(0, 0, ACCEPT)));
            say("share fetch opens with acknowledgements", () -> a.ask(a.fetch(of(0, 0, ACCEPT))));
            say("share fetch without group", () -> a.ask(a.fetch().setGroupId(null)));
            say(
                    "share acknowledge without group",
                    () -> a.ask(a.acknowledgement().setGroupId(null)));
            for (String id : new String[] {null, "", "m".repeat(37)}) {
                String of = id == null ? "null" : id.length() + " characters";
                say("share fetch with member id of " + of, () -> a.ask(a.fetch().setMemberId(id)));
                say(
                        "share acknowledge with member id of " + of,
                        () -> a.ask(a.acknowledgement().setMemberId(id)));
            }
            say("share fetch opens without partitions", () -> a.ask(a.unchanged()));
            say("share fetch adds a partition", a::take);
            say("share fetch skips an epoch", () -> a.ask(a.fetch().setShareSessionEpoch(a.sessionEpoch + 1)));
            say("share fetch repeats an epoch", () -> a.ask(a.fetch().setShareSessionEpoch(a.sessionEpoch - 1)));
            say("share fetch with epoch -2", () -> a.ask(a.fetch().setShareSessionEpoch(-2)));
            say(
                    "share acknowledge skips an epoch",
                    () -> a.ask(a.acknowledgement().setShareSessionEpoch(a.sessionEpoch + 1)));
            say("share fetch after wrong epochs", () -> a.ask(a.fetch()));
            produce(a.topic, batch("6"));
            say("share fetch names no partition", () -> a.take(a.unchanged()));
            produce(a.topic, batch("7"));
            say(
                    "share fetch forgets a partition",
                    () -> a.ask(a.unchanged()
                            .setForgottenTopicsData(List.of(
                                    new ForgottenTopic().setTopicId(a.topicId).setPartitions(List.of(0))))));
            say("share acknowledge of a forgotten partition", () -> a.acknowledge(of(0, 2, ACCEPT)));
            say("share fetch adds it again", a::take);
            a.sessionEpoch = 0;
            say("share fetch reopens its session", () -> a.ask(a.fetch()));
            say("share acknowledge after reopening", () -> a.acknowledge(of(3, 5, ACCEPT)));
        }
    }

    private void partitions() throws Exception {
        try (ShareMember a = member("partitions")) {
            say("share fetch of unknown topic", () -> a.ask(a.fetch(NO_ID, 0)));
            a.sessionEpoch = 0;
            say("share fetch of unknown partition", () -> a.ask(a.fetch(a.topicId, 9)));
            say("share acknowledge of unknown topic", () -> a.ask(a.acknowledgement(NO_ID, 0, of(0, 0, ACCEPT))));
            say(
                    "share acknowledge of unknown partition",
                    () -> a.ask(a.acknowledgement(a.topicId, 9, of(0, 0, ACCEPT))));
            say("share fetch acknowledges unknown partition", () -> a.ask(a.fetch(a.topicId, 9, of(0, 0, ACCEPT))));
        }
    }

    private void malformedAcknowledgements() throws Exception {
        try (ShareMember a = member("malformed")) {
            a.take();
            say("share acknowledge backwards", () -> a.acknowledge(of(2, 1, ACCEPT)));
            say("share acknowledge out of order", () -> a.acknowledge(of(3, 4, ACCEPT), of(0, 1, ACCEPT)));
            say("share acknowledge overlapping", () -> a.acknowledge(of(0, 2, ACCEPT), of(1, 3, ACCEPT)));
            say("share acknowledge without type", () -> a.acknowledge(of(0, 2)));
            say("share acknowledge with too few types", () -> a.acknowledge(of(0, 2, ACCEPT, ACCEPT)));
            say("share acknowledge with type 5", () -> a.acknowledge(of(0, 2, 5)));
            say("share acknowledge with type -1", () -> a.acknowledge(of(0, 2, -1)));
            say("share acknowledge below offset -1", () -> a.acknowledge(of(-5, 2, ACCEPT)));
            say("share acknowledge renews without flag", () -> a.acknowledge(of(0, 2, RENEW)));
            say("share fetch acknowledges backwards", () -> a.ask(a.fetch(of(2, 1, ACCEPT))));
            say(
                    "share fetch renews and asks for records",
                    () -> a.ask(a.fetch(of(0, 2, RENEW)).setIsRenewAck(true)));
            a.sessionEpoch = 0;
            a.version = 1;
            a.ask(a.fetch());
            say("share acknowledge renews in version 1", () -> a.acknowledge(of(0, 2, RENEW)));
            say("share acknowledge in version 1, after refusals", () -> a.acknowledge(of(0, 5, ACCEPT)));
        }
    }

    private void acknowledgements() throws Exception {
        try (ShareMember a = member("acknowledge");
                ShareMember b = beside(a)) {
            say("share fetch acquires", a::take);
            say("share fetch finds all acquired", () -> b.ask(b.fetch()));
            say("share acknowledge of another member", () -> b.acknowledge(of(0, 2, ACCEPT)));
            say("share acknowledge beyond the end", () -> a.acknowledge(of(50, 52, ACCEPT)));
            say("share acknowledge each offset", () -> a.acknowledge(of(0, 4, RELEASE, ACCEPT, REJECT, GAP, RELEASE)));
            say("share acknowledge a released record", () -> a.acknowledge(of(0, 0, ACCEPT)));
            say("share acknowledge twice", () -> a.acknowledge(of(1, 1, ACCEPT)));
            say("share acknowledge with one lost lock", () -> a.acknowledge(of(4, 4, ACCEPT), of(5, 5, ACCEPT)));
            say("share fetch gets released records", b::take);
            say("share acknowledge after a refusal of all", () -> a.acknowledge(of(5, 5, ACCEPT)));
            produce(a.topic, batch("6", "7"));
            say(
                    "share fetch acknowledges and acquires",
                    () -> b.ask(b.fetch(of(0, 0, ACCEPT), of(4, 4, ACCEPT)).setMaxWaitMs(3000)));
            say("share fetch acknowledges a lost lock", () -> a.ask(a.fetch(of(6, 7, ACCEPT))));
            say(
                    "share acknowledge renews",
                    () -> b.ask(b.acknowledgement(of(6, 7, RENEW)).setIsRenewAck(true)));
            produce(a.topic, batch("8"));
            say("share fetch renews", () -> b.ask(renewing(b.fetch(of(6, 7, RENEW, ACCEPT)))));
            say("share fetch renews a lost lock", () -> a.ask(renewing(a.fetch(of(6, 6, RENEW)))));
        }
    }

    private void limits() throws Exception {
        try (ShareMember a = member("limits")) {
            say(
                    "share fetch of 0 records",
                    () -> a.ask(a.fetch().setMaxRecords(0).setBatchSize(0).setMaxWaitMs(0)));
            say(
                    "share fetch of exactly 2 records",
                    () -> a.take(a.fetch().setMaxRecords(2).setShareAcquireMode(RECORD_LIMIT)));
            say(
                    "share fetch of exactly 2 more",
                    () -> a.take(a.fetch().setMaxRecords(2).setShareAcquireMode(RECORD_LIMIT)));
        }
        try (ShareMember a = member("batches")) {
            say(
                    "share fetch finishes a batch",
                    () -> a.take(a.fetch().setMaxRecords(2).setBatchSize(2)));
            say("share fetch of 1 byte", () -> a.take(a.fetch().setMaxBytes(1)));
        }
        try (ShareMember a = member("attempts", "share.delivery.count.limit=2")) {
            a.take();
            a.acknowledge(of(0, 0, RELEASE), of(1, 5, ACCEPT));
            say("share fetch of the last delivery", a::take);
            a.acknowledge(of(0, 0, RELEASE));
            say("share fetch after the delivery limit", () -> a.ask(a.fetch()));
        }
        String topic = topic("share-latest");
        produce(topic, batch("old"));
        try (ShareMember a = new ShareMember(servers, topic, topic).join()) {
            say(
                    "share fetch starts at the end",
                    () -> a.ask(a.fetch().setMaxWaitMs(1000)) + " "
                            + a.ask(a.fetch().setMaxWaitMs(1000)));
            produce(topic, batch("new"));
            say("share fetch gets what follows the end", a::take);
        }
    }

    private void endings() throws Exception {
        try (ShareMember a = member("close");
                ShareMember b = beside(a)) {
            a.take();
            say(
                    "share acknowledge closes",
                    () -> a.ask(a.acknowledgement(of(0, 2, ACCEPT)).setShareSessionEpoch(-1)));
            say("share fetch after closing", () -> a.ask(a.fetch().setShareSessionEpoch(1)));
            say("share fetch gets a closed session's records", b::take);
        }
        try (ShareMember a = member("close-fetch");
                ShareMember b = beside(a)) {
            a.take();
            say("share fetch closes", () -> a.ask(a.fetch(of(0, 4, ACCEPT)).setShareSessionEpoch(-1)));
            say("share fetch gets what a fetch has left", b::take);
        }
        try (ShareMember a = member("disconnect");
                ShareMember b = beside(a)) {
            a.take();
            a.close();
            say("share fetch gets a lost connection's records", b::take);
            say("share fetch after a disconnect", () -> a.ask(a.fetch()));
        }
    }

    private void locks() throws Exception {
        try (ShareMember a = member("locks", "share.record.lock.duration.ms=1000");
                ShareMember b = beside(a)) {
            say("share fetch with a short lock", a::take);
            TimeUnit.MILLISECONDS.sleep(1500);
            say("share acknowledge after the lock expired", () -> a.acknowledge(of(0, 5, ACCEPT)));
            say("share fetch after the lock expired", b::take);
        }
        try (ShareMember a = member("no-renewal", "share.renew.acknowledge.enable=false")) {
            a.take();
            say(
                    "share acknowledge renews against the config",
                    () -> a.ask(a.acknowledgement(of(0, 5, RENEW)).setIsRenewAck(true)));
        }
    }
}
