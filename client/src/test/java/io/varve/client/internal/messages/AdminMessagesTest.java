// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import static io.varve.proto.v1.RemoteServiceGrpc.getRestoreTopicsMethod;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.varve.client.VarveClient;
import io.varve.proto.v1.CallProperties;
import io.varve.proto.v1.Options;
import io.varve.proto.v1.RestoreTopicsRequest;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** Compares the options of the released RPCs, and what the client does with them, with the record of the release. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AdminMessagesTest {
    private static final long REQUEST_TIMEOUT_SECONDS = 30;

    private final FailingNode node = new FailingNode();
    private final VarveClient client = client(REQUEST_TIMEOUT_SECONDS);
    private final AdminMessages messages = AdminMessages.of(client);

    AdminMessagesTest() throws IOException {}

    @AfterAll
    void stop() {
        client.close();
        node.close();
    }

    @ParameterizedTest
    @CsvFileSource(resources = "/released-calls.csv")
    void shouldCallAnRpcAsTheReleaseDid(String rpc, String repeated, String minTimeoutSeconds, String console)
            throws ReflectiveOperationException {
        MethodDescriptor<Message, ?> method = method(rpc);
        var schema = (ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor());
        CallProperties declared = schema.getMethodDescriptor().getOptions().getExtension(Options.call);
        assertThat(declared.getConsole()).hasToString("CONSOLE_" + console);
        if (repeated.equals("-")) {
            return;
        }
        assertThat(declared.getMinTimeoutSeconds()).hasToString(minTimeoutSeconds);

        Message empty = method.parseRequest(InputStream.nullInputStream());
        assertThat(node.attemptsOf(messages.call(method, empty))).hasSize(repeated.equals("yes") ? 2 : 1);
        for (FieldDescriptor field : empty.getDescriptorForType().getFields()) {
            if (field.getType() == FieldDescriptor.Type.BOOL && !repeated.equals("yes")) {
                Message request = empty.toBuilder().setField(field, true).build();
                assertThat(node.attemptsOf(messages.call(method, request)))
                        .as("the attempts with %s", field.getName())
                        .hasSize(repeated.equals(field.getName()) ? 2 : 1);
            }
        }
    }

    @Test
    void shouldSendTheLongerOfTheRequestTimeoutAndTheMinimum() {
        assertThat(deadlineSeconds(messages)).isBetween(REQUEST_TIMEOUT_SECONDS + 1, 120L);
        try (VarveClient longTimeout = client(3600)) {
            assertThat(deadlineSeconds(AdminMessages.of(longTimeout))).isGreaterThan(120);
        }
    }

    @Test
    void shouldIgnoreTheMinimumWithinTheRequestTimeout() {
        assertThat(deadlineSeconds(messages.withinRequestTimeout())).isLessThanOrEqualTo(REQUEST_TIMEOUT_SECONDS);
    }

    private long deadlineSeconds(AdminMessages caller) {
        var call = caller.call(getRestoreTopicsMethod(), RestoreTopicsRequest.getDefaultInstance());
        return node.attemptsOf(call).get(0).secondsLeft();
    }

    private VarveClient client(long timeoutSeconds) {
        return VarveClient.builder()
                .bootstrap(node.address())
                .requestTimeout(Duration.ofSeconds(timeoutSeconds))
                .build();
    }

    @SuppressWarnings("unchecked")
    private static MethodDescriptor<Message, ?> method(String rpc) throws ReflectiveOperationException {
        String[] names = rpc.split("/", 2);
        return (MethodDescriptor<Message, ?>) Class.forName("io.varve.proto.v1." + names[0] + "Grpc")
                .getMethod("get" + names[1] + "Method")
                .invoke(null);
    }
}
