// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.util.NetUtil;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each limit holds the greedy one, and leaves the polite one beside them alone. */
class LimitsTest {

    private static final Origin FROM = new Origin("public", NetUtil.LOCALHOST4);

    private final AtomicLong nanos = new AtomicLong();

    private static UserImage user(String name) {
        return new UserImage(name, false, List.of(), 1);
    }

    @Test
    void shouldBoundTheAuditLinesOfOnePrincipalAndStillWriteThoseOfOthers() {
        List<String> lines = new ArrayList<>();
        AtomicLong millis = new AtomicLong(10_000);
        DenialLog log = new DenialLog(new AuditLog(lines::add), millis::get);

        for (int topic = 0; topic < 3 * DenialLog.LINES_PER_SECOND_MAX; topic++) {
            refuse(log, "User:greedy", "topic-" + topic);
        }
        refuse(log, "User:polite", "orders");
        millis.addAndGet(1_000);
        refuse(log, "User:greedy", "later");

        assertThat(lines).hasSize(DenialLog.LINES_PER_SECOND_MAX + 2);
    }

    private static void refuse(DenialLog log, String principal, String topic) {
        log.note(
                new Caller(null, Credential.of(principal), FROM),
                new AccessRequest(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic),
                Optional.empty(),
                AccessMode.ENFORCE);
    }

    @Test
    void shouldRefuseTheCallThatIsOneTooMany() {
        OpenCalls calls = new OpenCalls(() -> SecurityImage.EMPTY, () -> 0, _ -> "");
        List<Runnable> open = Stream.generate(() -> calls.count("User:greedy"))
                .limit(OpenCalls.MOST)
                .toList();
        assertThatThrownBy(() -> calls.count("User:greedy")).hasMessageContainingAll("5001", "5000");
        assertThatCode(() -> calls.count("User:polite")).doesNotThrowAnyException();
        open.get(0).run();
        assertThatCode(() -> calls.count("User:greedy")).doesNotThrowAnyException();
    }

    @Test
    void shouldForgetTheTokenThatWasUnusedLongestAndEachAfterAnHour() {
        Tokens tokens = new Tokens(nanos::get);
        String polite = tokens.issue(user("polite"));
        String unused = tokens.issue(user("greedy"));
        for (int i = 0; i < Tokens.MOST; i++) {
            tokens.issue(user("greedy"));
            assertThat(tokens.find(polite)).isPresent();
        }
        assertThat(tokens.find(unused)).isEmpty();
        nanos.addAndGet(Tokens.LIFETIME.toNanos());
        assertThat(tokens.find(polite)).isEmpty();
    }

    @Test
    void shouldSlowDownWhoeverGuessesAndNobodyElse() {
        try (Passwords passwords = new Passwords(() -> SecurityImage.EMPTY, new AuditLog(line -> {}), nanos::get)) {
            for (int i = 0; i < 5; i++) {
                assertThat(passwords.failed("billing", FROM, "wrong")).isDone();
            }
            assertThat(passwords.failed("billing", FROM, "wrong").isDone()).isFalse();
            assertThat(passwords.turn("billing", FROM).isDone())
                    .as("nor does a right guess show at once")
                    .isFalse();
            assertThat(passwords.failed("billing", new Origin("public", NetUtil.LOCALHOST6), "wrong"))
                    .isDone();
        }
    }

    @Test
    void shouldEndAStreamWithItsCertificate() throws Exception {
        X509Certificate shown = new CertificateBuilder()
                .subject("CN=billing")
                .setIsCertificateAuthority(true)
                .buildSelfSigned()
                .getCertificate();
        AtomicLong millis = new AtomicLong(shown.getNotAfter().toInstant().toEpochMilli());
        OpenCalls calls = new OpenCalls(() -> SecurityImage.EMPTY, millis::get, _ -> "");
        List<String> ends = new ArrayList<>();
        calls.watch(Credential.of(List.of(shown)), ends::add);
        assertThat(ends).isEmpty();
        millis.incrementAndGet();
        calls.endWhatIsVoid();
        calls.endWhatIsVoid();
        assertThat(ends).singleElement().asString().contains("User:CN=billing expired on");
    }
}
