// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import static io.varve.broker.fixture.TestSecurity.ORIGIN;
import static io.varve.broker.fixture.TestSecurity.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.NetUtil;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestSecurity;
import io.varve.loop.BoundedPool;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The hashing thread is held until {@code gate} completes, so that the logins of a test are concurrent. */
class LoginStormTest {
    private final TestImage image = new TestImage();
    private final TestSecurity security = new TestSecurity(image);
    private final AtomicLong nanos = new AtomicLong();
    private final CompletableFuture<Void> gate = new CompletableFuture<>();
    private final ThreadPoolExecutor threads = BoundedPool.of("passwords", 1, 1_000);
    private final Passwords passwords =
            new Passwords(() -> image.get().security(), security.control.audit(), nanos::get, threads);
    private final Authentication logins = new Authentication(
            passwords, chain -> "", OwnerFile.draw(), security.control, null, CertificatePrincipals.SUBJECTS);

    LoginStormTest() {
        security.user("fleet");
        threads.execute(gate::join);
    }

    @AfterEach
    void close() {
        gate.complete(null);
        passwords.close();
        security.close();
    }

    @Test
    void shouldHashOnceForAFleetThatSharesAUserAndAnAddress() {
        var fleet = Stream.generate(() -> login("fleet")).limit(15_000).toList();
        assertThat(threads.getQueue()).hasSize(1);
        assertThat(logins.takesPassword(ORIGIN)).isTrue();
        var wrong = logins.byPassword("fleet", "wrong", ORIGIN);
        gate.complete(null);

        assertThat(Futures.all(fleet).join())
                .allMatch(caller -> caller.principal().equals("User:fleet"));
        assertThat(reason(wrong)).isEqualTo(ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED);
    }

    @Test
    void shouldRememberAPasswordWithoutATimeLimit() {
        gate.complete(null);
        login("fleet").join();
        threads.shutdown();
        nanos.addAndGet(TimeUnit.DAYS.toNanos(30));

        assertThat(login("fleet")).isCompleted();
    }

    @Test
    void shouldForgetAPasswordWhenItsUserChanges() {
        gate.complete(null);
        login("fleet").join();
        image.plus(new UserRecord(new UserImage("fleet", false, List.of(), 2)));

        assertThat(reason(login("fleet"))).isEqualTo(ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED);
    }

    @Test
    void shouldReportAFullQueueAsOverloadAndOnlyToItsAddress() {
        IntStream.rangeClosed(0, 100).forEach(i -> security.user("device-" + i));
        var queued = IntStream.range(0, 100).mapToObj(i -> login("device-" + i)).toList();

        assertThat(reason(login("fleet"))).isEqualTo(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
        assertThat(logins.takesPassword(ORIGIN)).isFalse();
        var elsewhere = logins.byPassword(
                "device-100",
                PASSWORD,
                new Origin("public", NetUtil.createInetAddressFromIpAddressString("192.0.2.1")));
        gate.complete(null);
        Futures.all(queued).join();

        assertThat(elsewhere.join().principal()).isEqualTo("User:device-100");
        assertThat(login("fleet").join().principal()).isEqualTo("User:fleet");
        assertThat(security.audit).isEmpty();
    }

    private CompletableFuture<Caller> login(String name) {
        return logins.byPassword(name, PASSWORD, ORIGIN);
    }

    private static ErrorReason reason(CompletableFuture<Caller> login) {
        return login.thenApply(caller -> ErrorReason.ERROR_REASON_UNSPECIFIED)
                .exceptionally(failure -> BrokerException.errorOf(failure).getReason())
                .join();
    }
}
